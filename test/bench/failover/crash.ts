// Measures the time from SIGKILL of a node until each of its shards accepts writes again. Variants
// kill or spare the Raft leader, and use the default or a shorter lease.

import type { ProcessCluster } from "../../support/cluster.js";
import { log, type TimeBudget } from "../../support/command-line.js";
import { rounded, type Summary, summarize } from "../../support/samples.js";
import { emptyVerdict, errorCount, mergeVerdicts, ShardLoad } from "../../support/shard-load.js";

/** The result of a series of crashes; times from the kill to the first write of each shard. */
export type CrashResult = Summary & {
  readonly rounds: number;
  readonly errors: number;
  readonly lost: number;
  readonly targetP50Ms?: number;
  readonly targetP99Ms?: number;
  readonly met: boolean;
};

/** The plan of a series of crashes. */
export type CrashOptions = {
  readonly name: string;
  readonly rounds: number;
  readonly victim: "leader" | "follower";
  readonly targetP50Ms?: number;
  readonly targetP99Ms?: number;
};

/** The interval between writes to a shard, which is the resolution of the measurement. */
const writePauseMs = 10;
/** About how long a round takes. */
const roundMs = 8000;

/** Kills a node repeatedly. The cluster is healthy before and after. */
export async function measureCrashes(
  cluster: ProcessCluster,
  options: CrashOptions,
  budget: TimeBudget,
): Promise<CrashResult> {
  const samples: number[] = [];
  let verdict = emptyVerdict;
  let rounds = 0;
  while (rounds < options.rounds && (rounds === 0 || budget.fits(roundMs))) {
    const victim = await chooseVictim(cluster, options.victim);
    const load = await ShardLoad.start(cluster, {
      shards: await cluster.primaryShardsOf(victim),
      writePauseMs,
    });
    const times = await crash(cluster, [victim], load);
    await restart(cluster, [victim]);
    verdict = mergeVerdicts(verdict, await load.stop());
    samples.push(...times);
    rounds++;
    const { p50Ms, maxMs } = summarize(times);
    log(`${options.name} ${rounds}: ${times.length} shards of ${victim}, ${p50Ms} to ${maxMs} ms`);
  }
  const summary = summarize(samples);
  const { targetP50Ms, targetP99Ms } = options;
  const met =
    summary.p50Ms <= (targetP50Ms ?? Number.POSITIVE_INFINITY) &&
    summary.p99Ms <= (targetP99Ms ?? Number.POSITIVE_INFINITY);
  return {
    ...summary,
    rounds,
    errors: errorCount(verdict),
    lost: verdict.lost,
    ...(targetP50Ms === undefined ? {} : { targetP50Ms }),
    ...(targetP99Ms === undefined ? {} : { targetP99Ms }),
    met,
  };
}

/** Kills the nodes at once; milliseconds until each shard of the load is written again. */
export async function crash(
  cluster: ProcessCluster,
  victims: readonly string[],
  load: ShardLoad,
): Promise<number[]> {
  const before = load.ordinals();
  const killedAt = performance.now();
  for (const victim of victims) cluster.program(victim).kill();
  const times = await load.untilTakenOver(killedAt, before);
  return times.map(rounded);
}

/** Restarts stopped nodes and waits until the cluster is healthy. */
export async function restart(cluster: ProcessCluster, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    await cluster.program(id).ended();
    cluster.program(id).start();
  }
  await cluster.untilHealthy();
}

/** A node of the requested kind that has its share of primaries. */
async function chooseVictim(
  cluster: ProcessCluster,
  kind: CrashOptions["victim"],
): Promise<string> {
  const { nodes, leader, shards } = await cluster.untilHealthy();
  const candidates = nodes
    .filter((node) => (node.id === leader) === (kind === "leader"))
    .sort((a, b) => b.primaries - a.primaries || b.backups - a.backups);
  const victim = candidates[0]?.id ?? "";
  await cluster.assignPrimaries(victim, Math.floor(shards.total / nodes.length));
  return victim;
}
