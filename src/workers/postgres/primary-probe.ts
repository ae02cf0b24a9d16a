// Detects that a database URL leads to a new primary. If the former one keeps running, open
// connections continue to work, and merely see no more changes.

import { connectionConfig } from "./database.js";
import { loadPg } from "./packages.js";
import type { ServerRole } from "./server-role.js";

export const probeEveryMs = 5000;
/** How long probes continue after a use, since the name may lag behind a failover. */
const afterUseMs = 60_000;

/** Probes until the signal is aborted, but not when idle: a serverless database may suspend. */
export function probeWhileUsed(
  url: string,
  role: ServerRole,
  uses: () => number,
  signal: AbortSignal,
): void {
  let last = { uses: 0, until: 0 };
  const timer = setInterval(() => {
    if (uses() !== last.uses) last = { uses: uses(), until: performance.now() + afterUseMs };
    const isNeeded = performance.now() < last.until || role.isAlternating;
    if (isNeeded) probePrimary(url, role).catch(() => undefined);
  }, probeEveryMs);
  signal.addEventListener("abort", () => clearInterval(timer));
}

/** Opens a connection, and reports to `role` which primary it has reached, if any. */
export async function probePrimary(url: string, role: ServerRole): Promise<void> {
  const pg = await loadPg();
  const client = new pg.Client({ ...connectionConfig(url), query_timeout: probeEveryMs });
  client.on("error", () => undefined);
  try {
    await client.connect();
    const reached = await role.inspect(client);
    if (!reached.isStandby && !role.isDemoted(reached)) role.admit(reached);
  } finally {
    await client.end();
  }
}
