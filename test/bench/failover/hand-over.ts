// Planned handovers under a steady load of gets and insync sets: SIGTERM of a node, and shards
// handed over one by one. Reports pauses, client errors and lost writes.

import { setTimeout as delay } from "node:timers/promises";
import type { ProcessCluster } from "../../support/cluster.js";
import { log, type TimeBudget } from "../../support/command-line.js";
import { rounded, type Summary, summarize } from "../../support/samples.js";
import { errorCount, type LoadVerdict, ShardLoad } from "../../support/shard-load.js";
import type { ShardWriter } from "../../support/shard-writer.js";
import { restart } from "./crash.js";

/** The result of a series of handovers. */
export type HandOverResult = {
  /** The longest write latency of each shard that was handed over. */
  readonly pauseMs: Quantiles;
  /** The same for the other shards during that time. */
  readonly othersMs: Quantiles;
  /** The baseline without handovers: the cost of the load and the machine alone. */
  readonly restMs: Quantiles;
  readonly rounds: number;
  readonly samples: number;
  readonly writes: number;
  readonly reads: number;
  readonly errors: number;
  readonly errorCodes: Readonly<Record<string, number>>;
  readonly lost: number;
  readonly targetP99Ms: number;
  readonly met: boolean;
};

type Quantiles = { readonly p50: number; readonly p99: number; readonly max: number };
type Window = { readonly from: number; readonly to: number };
type Pauses = { readonly moved: number[]; readonly others: number[]; readonly baseline: number[] };

/**
 * Only one in this many shards is written, but often, since a pause between writes is invisible.
 */
const writtenEvery = 4;
/** Milliseconds between operations of one shard. */
const writePauseMs = 5;
const readPauseMs = 50;
/** Unmeasured warm-up time for JIT compilation. */
const warmUpMs = 10_000;
/** How long the measurement window extends past a handover. */
const afterMs = 300;
const sigtermRoundMs = 10_000;
const targetP99Ms = 30;
const handOverMsMax = 10_000;

/** Restarts each node in turn with SIGTERM, including the leader. */
export async function measureSigterm(
  cluster: ProcessCluster,
  roundsMax: number,
  budget: TimeBudget,
): Promise<HandOverResult> {
  const pauses: Pauses = { moved: [], others: [], baseline: [] };
  const load = await startLoad(cluster);
  let rounds = 0;
  while (rounds < roundsMax && (rounds === 0 || budget.fits(sigtermRoundMs))) {
    const { leader, nodes, shards } = await cluster.untilHealthy();
    // Round-robin, skipping nodes that rejoined a fully replicated cluster and have no replicas.
    const nodeAt = (index: number): string => nodes[(rounds + index) % nodes.length]?.id ?? "";
    const isEligible = (id: string): boolean =>
      nodes.some((node) => node.id === id && hasReplicas(node));
    const victim = [0, 1, 2].map(nodeAt).find(isEligible) ?? nodeAt(0);
    // Primaries accumulate on nodes that have not left yet, so rebalance them.
    const share = Math.floor(shards.total / nodes.length);
    for (const { id } of nodes) if (id !== victim) await cluster.assignPrimaries(id, share);
    await cluster.assignPrimaries(victim, share);
    const moved = new Set(await cluster.primaryShardsOf(victim));
    await measureBaseline(load, pauses);
    const earlier = pauses.moved.length;
    const from = performance.now();
    cluster.program(victim).terminate();
    await cluster.program(victim).ended();
    const tookMs = Math.round(performance.now() - from);
    await delay(afterMs);
    collect(load, moved, { from, to: performance.now() }, pauses);
    await restart(cluster, [victim]);
    rounds++;
    const who = victim === leader ? `${victim}, the leader` : victim;
    const longest = Math.round(Math.max(...pauses.moved.slice(earlier)));
    log(
      `SIGTERM ${rounds}: ${moved.size} shards of ${who}, gone in ${tookMs} ms, pause ${longest}`,
    );
  }
  return resultOf(pauses, await load.stop(), rounds);
}

async function startLoad(cluster: ProcessCluster): Promise<ShardLoad> {
  const { shards } = await cluster.client.admin.status();
  const all = Array.from({ length: shards.total }, (_, shard) => shard);
  const written = all.filter((shard) => shard % writtenEvery === 0);
  const load = await ShardLoad.start(cluster, { shards: written, writePauseMs, readPauseMs });
  await delay(warmUpMs);
  return load;
}

function hasReplicas({ primaries, backups }: { primaries: number; backups: number }): boolean {
  return primaries + backups > 0;
}

/** Hands shards over one by one, as an operator would. */
export async function measureShardFailover(
  cluster: ProcessCluster,
  roundsMax: number,
  budget: TimeBudget,
): Promise<HandOverResult> {
  const pauses: Pauses = { moved: [], others: [], baseline: [] };
  await cluster.untilHealthy();
  const load = await startLoad(cluster);
  let rounds = 0;
  while (rounds < roundsMax && (rounds === 0 || budget.fits(1000))) {
    const writer = load.writers[rounds % load.writers.length];
    if (writer === undefined) break;
    if (rounds % 8 === 0) await measureBaseline(load, pauses);
    const before = writer.ordinal;
    const from = performance.now();
    await cluster.client.admin.failover({ shard: writer.shard });
    await untilNewEpoch(writer, before);
    await delay(afterMs);
    collect(load, new Set([writer.shard]), { from, to: performance.now() }, pauses);
    rounds++;
  }
  log(`shard failover: ${rounds}, longest pause ${Math.round(Math.max(...pauses.moved))} ms`);
  return resultOf(pauses, await load.stop(), rounds);
}

async function untilNewEpoch(writer: ShardWriter, ordinal: number): Promise<void> {
  const deadline = performance.now() + handOverMsMax;
  while (writer.ordinal <= ordinal) {
    if (performance.now() > deadline) throw new Error(`shard ${writer.shard} was not handed over`);
    await delay(1);
  }
}

/** The baseline: the same load without a handover, over a typical window. */
async function measureBaseline(load: ShardLoad, pauses: Pauses): Promise<void> {
  await delay(afterMs);
  const from = performance.now();
  await delay(2 * afterMs);
  const window = { from, to: performance.now() };
  for (const writer of load.writers) pauses.baseline.push(writer.longestPause(window));
}

function collect(load: ShardLoad, moved: ReadonlySet<number>, window: Window, pauses: Pauses) {
  for (const writer of load.writers) {
    const pause = writer.longestPause(window);
    (moved.has(writer.shard) ? pauses.moved : pauses.others).push(pause);
    writer.forget(window.from);
  }
}

function resultOf(pauses: Pauses, verdict: LoadVerdict, rounds: number): HandOverResult {
  const pauseMs = quantilesOf(summarize(pauses.moved));
  const errors = errorCount(verdict);
  return {
    pauseMs,
    othersMs: quantilesOf(summarize(pauses.others)),
    restMs: quantilesOf(summarize(pauses.baseline)),
    rounds,
    samples: pauses.moved.length,
    writes: verdict.writes,
    reads: verdict.reads,
    errors,
    errorCodes: verdict.errors,
    lost: verdict.lost,
    targetP99Ms,
    met: pauseMs.p99 <= targetP99Ms && errors === 0 && verdict.lost === 0,
  };
}

function quantilesOf({ p50Ms, p99Ms, maxMs }: Summary): Quantiles {
  return { p50: rounded(p50Ms), p99: rounded(p99Ms), max: rounded(maxMs) };
}
