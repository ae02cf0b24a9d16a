// `npm run bench -- failover`: how long shards are without a primary, after crashes and during
// planned handovers, on a cluster of real processes. The part `redis` measures Redis Cluster.

// Imported first, so that the client runs with a node's engine flags.
import "../../../src/server/engine-flags.js";
import { table } from "../../../cli/output/table.js";
import { ProcessCluster } from "../../support/cluster.js";
import {
  type BenchOptions,
  type BenchResult,
  log,
  runBench,
  type TimeBudget,
} from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { newestRedis } from "../../support/redis-server.js";
import { type CrashResult, measureCrashes } from "./crash.js";
import { type HalfResult, measureHalf } from "./half.js";
import { type HandOverResult, measureShardFailover, measureSigterm } from "./hand-over.js";
import { measureRedisFailovers, type RedisFailover } from "./redis.js";

/** Rounds of each part; a run that is short of time does fewer and reports the count. */
const fullRounds = {
  crash: 15,
  lease300: 10,
  leader: 10,
  sigterm: 6,
  shard: 128,
  half: 5,
  redis: 5,
};
const quickRounds = { crash: 2, lease300: 2, leader: 2, sigterm: 2, shard: 16, half: 1, redis: 1 };
type Rounds = typeof fullRounds;
const redisRoundMs = 40_000;

type Results = {
  crash?: CrashResult;
  crashLease300?: CrashResult;
  leaderAndPrimary?: CrashResult;
  sigterm?: HandOverResult;
  shardFailover?: HandOverResult;
  halfThePrimaries?: HalfResult;
  redis?: RedisFailover[];
};

async function bench(options: BenchOptions, budget: TimeBudget): Promise<BenchResult> {
  const rounds = options.quick ? quickRounds : fullRounds;
  const wants = (part: keyof Rounds) => options.only === undefined || options.only.has(part);
  const results: Results = {};
  if (wants("half")) results.halfThePrimaries = await measureHalf(options, budget, rounds.half);
  if (wants("crash") || wants("leader") || wants("sigterm") || wants("shard")) {
    await withDefaults(options, budget, { rounds, wants, results });
  }
  if (wants("lease300")) {
    log("starting 3 nodes with a lease of 300 ms");
    await using cluster = await ProcessCluster.start({
      nodes: 3,
      basePort: options.basePort,
      leaseMs: 300,
    });
    const kind = { name: "crash, 300 ms lease", victim: "follower", targetP50Ms: 500 } as const;
    const series = { ...kind, rounds: rounds.lease300 };
    results.crashLease300 = await measureCrashes(cluster, series, budget);
  }
  const peer = wants("redis") ? newestRedis() : undefined;
  if (peer !== undefined && budget.fits(rounds.redis * redisRoundMs)) {
    const plan = { program: peer.program, basePort: options.basePort, rounds: rounds.redis };
    results.redis = await measureRedisFailovers(plan);
  }
  const { sigterm, shardFailover, ...others } = results;
  return {
    versions: { holdfast: holdfastVersion(), ...(peer && { peer: peer.name }) },
    text: textOf(results),
    record: { rounds, ...others, handOver: { sigterm, shardFailover } },
  };
}

/** The parts that share one cluster with default settings. */
async function withDefaults(
  options: BenchOptions,
  budget: TimeBudget,
  plan: {
    readonly rounds: Rounds;
    readonly wants: (part: keyof Rounds) => boolean;
    readonly results: Results;
  },
): Promise<void> {
  const { rounds, wants, results } = plan;
  log("starting 3 nodes");
  await using cluster = await ProcessCluster.start({ nodes: 3, basePort: options.basePort });
  if (wants("crash")) {
    const targets = { targetP50Ms: 1200, targetP99Ms: 1800 };
    const series = { name: "crash", victim: "follower", rounds: rounds.crash, ...targets } as const;
    results.crash = await measureCrashes(cluster, series, budget);
  }
  if (wants("leader")) {
    const kind = { name: "leader and primary", victim: "leader", targetP99Ms: 3000 } as const;
    const series = { ...kind, rounds: rounds.leader };
    results.leaderAndPrimary = await measureCrashes(cluster, series, budget);
  }
  if (wants("sigterm")) results.sigterm = await measureSigterm(cluster, rounds.sigterm, budget);
  if (wants("shard")) {
    results.shardFailover = await measureShardFailover(cluster, rounds.shard, budget);
  }
}

function textOf(results: Results): string {
  const { crash, crashLease300, leaderAndPrimary, sigterm, shardFailover } = results;
  const parts = [
    "Crash: SIGKILL to the first acknowledged insync write, each shard of the node",
    crashTable([
      ["primary", crash],
      ["primary, 300 ms lease", crashLease300],
      ["leader that is primary", leaderAndPrimary],
    ]),
    "",
    "Planned hand-over under load: longest time that a write of a shard waited",
    handOverTable([
      ["SIGTERM", sigterm],
      ["shard failover", shardFailover],
    ]),
    "",
    "Half of the primaries at once: SIGKILL until all shards are back, medians",
    halfTable(results.halfThePrimaries),
    "",
    "Redis Cluster: SIGKILL of a primary until its replica accepts a write",
    table(
      ["NODE TIMEOUT MS", "P50 MS", "MAX MS", "ROUNDS"].map((head) => ({ head })),
      (results.redis ?? []).map((one) => [one.nodeTimeoutMs, one.p50Ms, one.maxMs, one.samples]),
    ),
  ];
  return parts.join("\n");
}

function crashTable(rows: readonly (readonly [string, CrashResult | undefined])[]): string {
  const rightAligned = (head: string) => ({ head, align: "right" as const });
  const heads = ["ROUNDS", "SHARDS", "P50 MS", "P99 MS", "MAX MS", "ERRORS", "LOST", "TARGET"];
  const cells = rows.flatMap(([name, result]) => {
    if (result === undefined) return [];
    const { rounds, samples, p50Ms, p99Ms, maxMs, errors, lost, met } = result;
    const targets = [
      ...(result.targetP50Ms === undefined ? [] : [`p50 ${result.targetP50Ms}`]),
      ...(result.targetP99Ms === undefined ? [] : [`p99 ${result.targetP99Ms}`]),
    ].join(", ");
    return [[name, rounds, samples, p50Ms, p99Ms, maxMs, errors, lost, targets, yesOrNo(met)]];
  });
  return table([{ head: "KILLED" }, ...heads.map(rightAligned), { head: "MET" }], cells);
}

function handOverTable(rows: readonly (readonly [string, HandOverResult | undefined])[]): string {
  const rightAligned = (head: string) => ({ head, align: "right" as const });
  const heads = ["ROUNDS", "SHARDS", "P50 MS", "P99 MS", "MAX MS", "AT REST P50/P99/MAX"];
  const more = ["OTHER SHARDS", "WRITES", "READS", "ERRORS", "LOST", "TARGET"];
  const cells = rows.flatMap(([name, result]) => {
    if (result === undefined) return [];
    const { pauseMs, restMs, othersMs, rounds, samples, writes, reads, errors, lost } = result;
    const slashed = (one: typeof restMs) => `${one.p50}/${one.p99}/${one.max}`;
    const times = [pauseMs.p50, pauseMs.p99, pauseMs.max, slashed(restMs), slashed(othersMs)];
    const counts = [writes, reads, errors, lost, `p99 ${result.targetP99Ms}`, yesOrNo(result.met)];
    return [[name, rounds, samples, ...times, ...counts]];
  });
  return table([{ head: "HOW" }, ...[...heads, ...more].map(rightAligned), { head: "MET" }], cells);
}

function halfTable(result: HalfResult | undefined): string {
  const rightAligned = (head: string) => ({ head, align: "right" as const });
  const heads = ["ROUNDS", "ONE NODE MS", "SHARDS", "ONE ZONE MS", "SHARDS", "RATIO", "TARGET"];
  const cells = result === undefined ? [] : [halfCells(result)];
  return table([...heads.map(rightAligned), { head: "MET" }], cells);
}

function halfCells(result: HalfResult): (string | number)[] {
  const { rounds, single, singleShards, ms, shards, ratio, targetRatio, met } = result;
  return [rounds, single, singleShards, ms, shards, ratio, targetRatio, yesOrNo(met)];
}

function yesOrNo(met: boolean): string {
  return met ? "yes" : "NO";
}

runBench("bench failover", bench, Object.keys(fullRounds));
