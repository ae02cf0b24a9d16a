// Detects that a database URL leads to a new primary. If the former one keeps running, open
// connections continue to work, and merely see no more changes.

import { connectionConfig } from "./database.js";
import { loadPg } from "./packages.js";
import type { ServerRole } from "./server-role.js";
import { inspectSession } from "./session-settings.js";

export const probeEveryMs = 5000;

/** Opens a connection, and reports to `role` which primary it has reached, if any. */
export async function probePrimary(url: string, role: ServerRole): Promise<void> {
  const pg = await loadPg();
  const client = new pg.Client({ ...connectionConfig(url), query_timeout: probeEveryMs });
  client.on("error", () => undefined);
  try {
    await client.connect();
    const reached = await inspectSession(client);
    if (!reached.isStandby && !role.isDemoted(reached)) role.admit(reached);
  } finally {
    await client.end();
  }
}
