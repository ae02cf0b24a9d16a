// The namespace settings for job queues, which `cachectl namespace create --queue` expands to.

import { setTimeout as delay } from "node:timers/promises";
import { introducedIn } from "../../src/model/feature-versions.js";
import { newNamespaceConfig } from "../../src/model/namespace-config.js";
import { canonicalName, parseNamespaceAssignments } from "../../src/model/namespace-schema.js";
import type { Context } from "../context.js";

const durable = "durable=true";
/** A new cluster serves before it reaches the newest version. Each step takes up to 5 s. */
const upgradeWait = { intervalMs: 250, pollsMax: 80 };

/** Job queues must lose nothing, and their scripts may use any key. */
export const queueSettings: readonly string[] = [
  "one_slot=true",
  "eviction=none",
  "write_concern=insync",
  "trusted_outage=none",
  "max_step_elements=1000000",
  durable,
];

/** Adds the preset to the given settings, which take precedence. */
export async function withQueueSettings(
  context: Context,
  given: readonly string[],
): Promise<readonly string[]> {
  const nameOf = (assignment: string): string => canonicalName(assignment.split("=")[0] ?? "");
  const overridden = new Set(given.map(nameOf));
  const all = [...queueSettings.filter((one) => !overridden.has(nameOf(one))), ...given];
  const others = all.filter((one) => one !== durable);
  // Other invalid settings are reported by the caller.
  if (overridden.has("durable") || !parseNamespaceAssignments(others, newNamespaceConfig).ok)
    return all;
  const parsed = parseNamespaceAssignments(all, newNamespaceConfig);
  const blocker = parsed.ok ? await versionBlocker(context) : parsed.problems.join("; ");
  if (blocker === undefined) {
    context.note(`--queue sets ${durable}: nodes journal this namespace to disk`);
    return all;
  }
  context.note(
    `warning: --queue cannot set ${durable} (${blocker}), so a crash of all replicas loses jobs`,
  );
  return others;
}

async function versionBlocker(context: Context): Promise<string | undefined> {
  for (let poll = 1; ; poll++) {
    const status = await context.query("the cluster version", (admin, options) =>
      admin.status(options),
    );
    if (status.version >= introducedIn.durableNamespaces) return undefined;
    const isUpgrading = status.nextVersion !== null && status.nextVersionWaitsFor.length === 0;
    if (!isUpgrading || poll === upgradeWait.pollsMax) {
      const needed = introducedIn.durableNamespaces;
      return `it needs cluster version ${needed}, and this cluster has ${status.version}`;
    }
    await delay(upgradeWait.intervalMs);
  }
}
