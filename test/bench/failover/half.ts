// Measures the loss of half the primaries: of four nodes in two zones, the zone without the Raft
// leader is killed. Alternate rounds kill a single node for comparison. Each round uses a new
// cluster, since replicas rebuilt after a crash are no longer spread over the zones.

import { ProcessCluster } from "../../support/cluster.js";
import { type BenchOptions, log, type TimeBudget } from "../../support/command-line.js";
import { median, rounded } from "../../support/samples.js";
import { ShardLoad } from "../../support/shard-load.js";
import { crash } from "./crash.js";

/** The result of losing half of the primaries: medians of the time until all shards are back. */
export type HalfResult = {
  readonly rounds: number;
  readonly ms: number;
  readonly single: number;
  /** Shards that were without a primary. */
  readonly shards: number;
  readonly singleShards: number;
  readonly ratio: number;
  readonly targetRatio: number;
  readonly met: boolean;
};

type Case = { readonly victims: readonly string[]; readonly times: number[]; shards: number };

const targetRatio = 1.5;
const writePauseMs = 10;
const roundMs = 30_000;
const startsMax = 10;
/** Nodes of the zone that keeps the quorum come first; the other zone is killed. */
const zones = ["a", "a", "b", "b"];

/** Measures both cases alternately. */
export async function measureHalf(
  options: BenchOptions,
  budget: TimeBudget,
  roundsMax: number,
): Promise<HalfResult> {
  const single: Case = { victims: ["n4"], times: [], shards: 0 };
  const half: Case = { victims: ["n3", "n4"], times: [], shards: 0 };
  let rounds = 0;
  while (rounds < roundsMax && (rounds === 0 || budget.fits(roundMs))) {
    for (const one of rounds % 2 === 0 ? [single, half] : [half, single]) {
      await measureCase(options, one);
    }
    rounds++;
    log(`half ${rounds}: one node ${single.times.at(-1)} ms, zone ${half.times.at(-1)} ms`);
  }
  const ms = rounded(median(half.times));
  const singleMs = rounded(median(single.times));
  const ratio = rounded(ms / singleMs);
  return {
    rounds,
    ms,
    single: singleMs,
    shards: half.shards,
    singleShards: single.shards,
    ratio,
    targetRatio,
    met: ratio <= targetRatio,
  };
}

async function measureCase(options: BenchOptions, one: Case): Promise<void> {
  await using cluster = await startWithLeaderInZoneA(options);
  const primaryShards = await Promise.all(
    one.victims.map((victim) => cluster.primaryShardsOf(victim)),
  );
  const load = await ShardLoad.start(cluster, { shards: primaryShards.flat(), writePauseMs });
  one.times.push(Math.max(...(await crash(cluster, one.victims, load))));
  one.shards = load.writers.length;
  await load.stop();
}

/**
 * Leader election is random, so start clusters until the leader is in the surviving zone and every
 * node has shards.
 */
async function startWithLeaderInZoneA(spec: BenchOptions): Promise<ProcessCluster> {
  const options = { nodes: zones.length, basePort: spec.basePort, zones };
  for (let attempt = 1; ; attempt++) {
    const cluster = await ProcessCluster.start(options);
    const { leader, nodes } = await cluster.untilHealthy();
    const isLeaderInZoneA = nodes.some((node) => node.id === leader && node.zone === zones[0]);
    // A node that started late on a busy machine has no primaries.
    if (isLeaderInZoneA && nodes.every((node) => node.primaries > 0)) return cluster;
    await cluster[Symbol.asyncDispose]();
    if (attempt === startsMax) throw new Error(`no fitting cluster in ${attempt} starts`);
  }
}
