// `npm run bench -- hotkey`: eight application processes send 90% of their reads to one key, and
// accept values that are up to a second old. Measures the cost to the nodes and the latency of
// other keys, with and without client-side mitigation, and against Redis Cluster.

import { table } from "../../../cli/output/table.js";
import {
  type BenchOptions,
  type BenchResult,
  runBench,
  type TimeBudget,
} from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { redisVersion } from "../../support/redis-server.js";
import { median, quantile, rounded } from "../../support/samples.js";
import type { HotSubject, HotTask } from "./client.js";
import { type FleetOutcome, HotFleet } from "./fleet.js";

const targets = {
  ratio: 1 / 3,
  vsRedisCluster: 1 / 3,
  mostLoadedToMean: 1.3,
  neighboursP99Ratio: 1.5,
  toldMs: 2000,
};
/**
 * The read rate for measuring the latency of other keys, low enough not to saturate the machine.
 */
const moderatePerSecond = 12_000;
const hotShare = 0.9;
/** Time for clients to detect a new hot key. */
const warmUpMs = 3000;

type Round = {
  readonly plainUs: number;
  readonly mitigatedUs: number;
  readonly redisUs: number | undefined;
  readonly mostLoadedToMean: number;
  readonly p99Ratio: number;
  readonly detectedMs: number;
};

function sum(values: readonly number[]): number {
  return values.reduce((all, one) => all + one, 0);
}

/** Microseconds of the servers' CPU time for each read. */
function usPerRead({ serverUs, reads }: FleetOutcome): number {
  return sum(serverUs) / reads;
}

async function round(fleet: HotFleet, ms: number): Promise<Round> {
  const { hot, beside } = await fleet.newKey();
  const run = async (subject: HotSubject, more: Partial<HotTask> = {}): Promise<FleetOutcome> => {
    const outcome = await fleet.run({ subject, hot, beside, perSecond: 0, ms, ...more });
    if (outcome.errors > 0) throw new Error(`${outcome.errors} reads of ${subject} failed`);
    return outcome;
  };
  const coldOnly = { perSecond: moderatePerSecond * (1 - hotShare), hot: "" };
  const baseline = await run("helping", coldOnly);
  const warmUp = await run("helping", { ms: warmUpMs });
  const shared = await run("helping", { perSecond: moderatePerSecond });
  const mitigated = await run("helping");
  const plain = await run("plain");
  const redis = fleet.redis === undefined ? undefined : await run("redis");
  const mean = sum(mitigated.serverUs) / mitigated.serverUs.length;
  return {
    plainUs: usPerRead(plain),
    mitigatedUs: usPerRead(mitigated),
    redisUs: redis && usPerRead(redis),
    mostLoadedToMean: Math.max(...mitigated.serverUs) / mean,
    p99Ratio: quantile(shared.sameShardMs, 0.99) / quantile(baseline.sameShardMs, 0.99),
    detectedMs: warmUp.detectedMs ?? Number.POSITIVE_INFINITY,
  };
}

async function bench(options: BenchOptions, budget: TimeBudget): Promise<BenchResult> {
  await using fleet = await HotFleet.start(options.basePort);
  const ms = options.quick ? 1500 : 3000;
  const rounds: Round[] = [];
  while (rounds.length < (options.quick ? 1 : 5) && (rounds.length === 0 || budget.fits(10 * ms))) {
    rounds.push(await round(fleet, ms));
  }
  const medianOf = (metric: (one: Round) => number): number => rounded(median(rounds.map(metric)));
  const hasRedis = fleet.redis !== undefined;
  const figures = {
    cpuPerRead: {
      ratio: medianOf(({ mitigatedUs, plainUs }) => mitigatedUs / plainUs),
      vsRedisCluster: hasRedis
        ? medianOf(({ mitigatedUs, redisUs = Number.NaN }) => mitigatedUs / redisUs)
        : null,
    },
    mostLoadedToMean: medianOf((one) => one.mostLoadedToMean),
    neighboursP99Ratio: medianOf((one) => one.p99Ratio),
    toldMs: Math.round(median(rounds.map((one) => one.detectedMs))),
  };
  const us = {
    plain: medianOf(({ plainUs }) => plainUs),
    helped: medianOf(({ mitigatedUs }) => mitigatedUs),
    redisCluster: hasRedis ? medianOf(({ redisUs = Number.NaN }) => redisUs) : null,
  };
  const { ratio, vsRedisCluster } = figures.cpuPerRead;
  const rows: [string, string | number, string][] = [
    ["processor time per read, with help to without", ratio, "≤ 0.33"],
    [
      "processor time per read, to Redis Cluster",
      vsRedisCluster ?? "skipped: redis-server is not installed",
      "≤ 0.33",
    ],
    ["most loaded node to the mean", figures.mostLoadedToMean, "≤ 1.3"],
    ["p99 of other keys in the shard, to without", figures.neighboursP99Ratio, "≤ 1.5"],
    ["hot key found after, ms", figures.toldMs, "≤ 2000"],
  ];
  const costs = `µs of the servers per read: ${us.plain} without help, ${us.helped} with it`;
  const text = [
    table([{ head: "WHAT" }, { head: "FOUND", align: "right" }, { head: "TARGET" }], rows),
    "",
    us.redisCluster === null ? costs : `${costs}, ${us.redisCluster} at Redis Cluster`,
  ].join("\n");
  const redis = redisVersion();
  const versions = {
    holdfast: holdfastVersion(),
    ...(redis === undefined ? {} : { "Redis Cluster": redis }),
  };
  return { versions, text, record: { rounds: rounds.length, us, targets, ...figures } };
}

runBench("bench hotkey", bench);
