// Waits until a live cluster is fully replicated, after its start and after each fault.

import { demand } from "../../invariants/violation.js";
import type { LiveCluster } from "../../world/live/live-cluster.js";
import { HarnessFailure } from "./live-report.js";

/** Generous, since the machine may be busy. */
const waitMsMax = 90_000;
/** After this time, the run logs what the cluster still lacks. */
const quietMs = 5000;

export async function boot(cluster: LiveCluster): Promise<void> {
  const missing = await cluster.untilHealthy(waitMsMax);
  if (missing !== undefined) throw new HarnessFailure(`the cluster did not boot: ${missing}`);
}

/** Undoes all faults. @throws {Violation} if the cluster does not recover, or a node crashed */
export async function heal(
  cluster: LiveCluster,
  after: string,
  log: (line: string) => void,
): Promise<void> {
  cluster.healAll();
  const start = performance.now();
  const missing = await cluster.untilHealthy(waitMsMax, (what) => {
    if (performance.now() - start > quietMs) log(`  still ${what}`);
  });
  const output = (): string => cluster.lastOutput(6).join("\n");
  demand(missing === undefined, "I22", () => {
    return `after ${after}: ${waitMsMax} ms later ${missing}\n${output()}`;
  });
  const [end] = cluster.unexpectedExits;
  demand(end === undefined, "crash", () => {
    return `${end?.node} ended by itself (${end?.how}) around ${after}\n${output()}`;
  });
}
