// Waits until a live cluster is fully replicated, after its start and after each fault.

import { setTimeout as delay } from "node:timers/promises";
import { demand } from "../../../src/drill/checkers/violation.js";
import { CacheError } from "../../../src/model/cache-error.js";
import type { LiveCluster } from "../../world/live/live-cluster.js";
import { HarnessFailure } from "./live-report.js";

/** Generous, since the machine may be busy. */
const waitMsMax = 90_000;
/** After this time, the run logs what the cluster still lacks. */
const quietMs = 5000;
const pollMs = 200;

export async function boot(cluster: LiveCluster): Promise<void> {
  const missing = await cluster.untilHealthy(waitMsMax);
  if (missing !== undefined) throw new HarnessFailure(`the cluster did not boot: ${missing}`);
}

/**
 * Creates a namespace, waiting for memory if necessary. Only active nodes count towards budgets,
 * and the leader drains a node for a minute after it has lost its lease twice.
 */
export async function createWhenItFits(
  { operator }: LiveCluster,
  name: string,
  config: Readonly<Record<string, string>>,
): Promise<void> {
  for (const deadline = performance.now() + waitMsMax; ; await delay(pollMs)) {
    try {
      await operator.createNamespace(name, config);
      return;
    } catch (error) {
      const lacksMemory = error instanceof CacheError && error.code === "BUDGET_EXCEEDED";
      if (!lacksMemory || performance.now() > deadline) throw error;
    }
  }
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

/** Waits until no operation is in progress, and `holds`. @throws {Violation} if one is stuck */
export async function untilSettled(
  { operator }: LiveCluster,
  holds: () => Promise<boolean> = async () => true,
): Promise<void> {
  for (const deadline = performance.now() + waitMsMax; ; await delay(pollMs)) {
    const running = await operator.operations(false);
    if (running?.length === 0 && (await holds())) return;
    demand(
      performance.now() < deadline,
      "I22",
      () => `a change is stuck: ${JSON.stringify(running)}`,
    );
  }
}

/** Repeats an idempotent command until it succeeds. @throws {Violation} if it never does */
export async function retryCachectl(cluster: LiveCluster, ...args: string[]): Promise<void> {
  for (const deadline = performance.now() + waitMsMax; ; await delay(pollMs)) {
    const { code, output } = await cluster.runCachectl(...args);
    if (code === 0) return;
    demand(performance.now() < deadline, "I22", () => `cachectl ${args.join(" ")}: ${output}`);
  }
}
