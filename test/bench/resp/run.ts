// `npm run bench:resp`: one node's Redis door beside Redis itself. redis-benchmark asks both in
// turns, on the same cores. `cpuRatios` compare the server's processor time for a request, which
// other work on the machine spoils least, `ratios` requests a second; 1 = as Redis. With `--idle
// N`, it measures what N idle connections cost, and with `--only full` caches that evict.

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { table } from "../../../cli/output/table.js";
import { BenchCluster } from "../../support/cluster.js";
import {
  type BenchResult,
  type BenchWish,
  runBench,
  say,
  type TimeBudget,
} from "../../support/command-line.js";
import { firstLineOf, holdfastVersion, processorUsOfThreads } from "../../support/machine.js";
import { RedisProcess, redisVersion } from "../../support/redis-server.js";
import { median, rounded } from "../../support/samples.js";
import { idleBytesMax, measureIdle } from "./idle.js";

const connections = 50;
const pipelines = [1, 16] as const;
const verbs = ["get", "set"] as const;
/** Different keys, and bytes of a value. */
const keys = 100_000;
const valueBytes = 100;
/** Bytes for about half of the items. */
const fullBytes = 8 * 1024 * 1024;
/** What Redis counts beside its items: itself, and its clients. */
const redisOwnBytes = 3 * 1024 * 1024;
const full = { rounds: 7, requests: 200_000, idleRounds: 3 };
const quick = { rounds: 3, requests: 15_000, idleRounds: 1 };
/** Times as many requests when several go at once. */
const pipelinedTimes = 4;
/** Where a local cluster has the proxy port of its first node, after the base port. */
const proxyOffset = 50;
const redisOffset = 190;
/** Milliseconds that one run of redis-benchmark may take. */
const runMsMax = 60_000;
const leaseMs = 10_000;

/** The subject of a row of the table. */
type Case = { readonly verb: (typeof verbs)[number]; readonly pipeline: number };
/** Requests a second, and the server's processor time for a request in microseconds. */
type Figures = { readonly perSecond: number; readonly cpuUs: number };
type Round = { readonly holdfast: Figures; readonly redis: Figures };

async function bench(wish: BenchWish, budget: TimeBudget): Promise<BenchResult> {
  if (wish.idle > 0) return benchIdle(wish);
  const redis = redisVersion();
  if (redis === undefined || firstLineOf("redis-benchmark", ["--version"]) === undefined)
    throw new Error("Redis is not installed: apt-get install redis-server redis-tools");
  const { rounds, requests } = wish.quick ? quick : full;
  say("starting one node, and Redis");
  // A node that shares its cores with this load must not lose its lease by it.
  const options = { nodes: 1, basePort: wish.basePort, leaseMs };
  await using cluster = await BenchCluster.start(options);
  await using peer = await RedisProcess.start({ port: wish.basePort + redisOffset });
  if (wish.only?.has("full")) await limitBoth(cluster, peer.port);
  const subjects = {
    holdfast: { port: wish.basePort + proxyOffset, pid: cluster.program("n1").pid ?? 0 },
    redis: { port: peer.port, pid: peer.pid },
  };
  const cases = pipelines.flatMap((pipeline) => verbs.map((verb): Case => ({ verb, pipeline })));
  const roundsByCase = new Map(cases.map((one) => [one, [] as Round[]]));
  // The first round fills both, and compiles the node's code: it does not count.
  let roundMs = 0;
  for (let round = 0; round <= rounds && (round < 2 || budget.fits(roundMs)); round++) {
    const from = performance.now();
    say(round === 0 ? "warm-up" : `round ${round} of ${rounds}`);
    for (const [{ verb, pipeline }, seen] of roundsByCase) {
      const count = requests * (pipeline === 1 ? 1 : pipelinedTimes);
      const ask = async ({ port, pid }: { port: number; pid: number }): Promise<Figures> => {
        const before = processorUsOfThreads(pid);
        const rate = await perSecond(port, { verb, pipeline }, count);
        return { perSecond: rate, cpuUs: (processorUsOfThreads(pid) - before) / count };
      };
      const one = { holdfast: await ask(subjects.holdfast), redis: await ask(subjects.redis) };
      if (round > 0) seen.push(one);
    }
    roundMs = performance.now() - from;
  }
  const rows = cases.map((one) => ({ ...one, ...medians(roundsByCase.get(one) ?? []) }));
  const byCase = (field: "ratio" | "cpuRatio") =>
    Object.fromEntries(rows.map((row) => [`${row.verb}P${row.pipeline}`, row[field]]));
  const lines = rows.map((row) => [
    `${row.verb}, pipeline ${row.pipeline}`,
    ...[row.cpuUs, row.redisCpuUs, row.cpuRatio, row.holdfast, row.redis, row.ratio].map(String),
  ]);
  const right = (head: string) => ({ head, align: "right" }) as const;
  const heads = ["CPU µs", "REDIS", "RATIO", "A SECOND", "REDIS", "RATIO"];
  const head = [{ head: "HOLDFAST AND REDIS" }, ...heads.map(right)];
  return {
    versions: { holdfast: holdfastVersion(), redis },
    text: table(head, lines),
    record: {
      connections,
      valueBytes,
      keys,
      rows,
      cpuRatios: byCase("cpuRatio"),
      ratios: byCase("ratio"),
    },
  };
}

async function limitBoth({ client: { admin } }: BenchCluster, redisPort: number): Promise<void> {
  const { index } = await admin.setNamespace("default", { max_bytes: `${fullBytes}` });
  await admin.waitEffective("default", index);
  const settings = ["maxmemory", `${fullBytes + redisOwnBytes}`, "maxmemory-policy", "allkeys-lru"];
  await run("redis-cli", ["-p", `${redisPort}`, "config", "set", ...settings]);
}

async function benchIdle({ idle, basePort, quick: isQuick }: BenchWish): Promise<BenchResult> {
  say(`starting one node, and ${idle} idle connections`);
  await using cluster = await BenchCluster.start({ nodes: 1, basePort, leaseMs });
  const port = basePort + proxyOffset;
  const { requests, idleRounds: rounds } = isQuick ? quick : full;
  const pid = cluster.program("n1").pid ?? 0;
  const cost = await measureIdle({ connections: idle, port, pid, rounds }, () =>
    perSecond(port, { verb: "get", pipeline: 1 }, requests),
  );
  const { bytesEach, othersRatio } = cost;
  const lines = [
    ["bytes each", `${bytesEach}`, `≤ ${idleBytesMax}`, bytesEach <= idleBytesMax ? "yes" : "no"],
    ["GET of others, to without them", `${othersRatio}`, "1", othersRatio > 0.9 ? "yes" : "no"],
  ];
  const heads = [`${idle} IDLE CONNECTIONS`, "VALUE", "TARGET", "MET"].map((head) => ({ head }));
  return {
    versions: { holdfast: holdfastVersion() },
    text: table(heads, lines),
    record: { idle: cost },
  };
}

/** Of each round's figures the middle one; ratios are taken within a round. */
function medians(rounds: readonly Round[]) {
  const of = (figure: (round: Round) => number): number => rounded(median(rounds.map(figure)));
  return {
    cpuUs: of(({ holdfast }) => holdfast.cpuUs),
    redisCpuUs: of(({ redis }) => redis.cpuUs),
    cpuRatio: of(({ holdfast, redis }) => holdfast.cpuUs / redis.cpuUs),
    holdfast: Math.round(of(({ holdfast }) => holdfast.perSecond)),
    redis: Math.round(of(({ redis }) => redis.perSecond)),
    ratio: of(({ holdfast, redis }) => holdfast.perSecond / redis.perSecond),
  };
}

const run = promisify(execFile);

/** Requests a second as redis-benchmark counts them. */
async function perSecond(port: number, { verb, pipeline }: Case, count: number): Promise<number> {
  const load = ["-c", `${connections}`, "-n", `${count}`, "-P", `${pipeline}`, "-t", verb];
  const items = ["-r", `${keys}`, "-d", `${valueBytes}`];
  const words = ["-h", "127.0.0.1", "-p", `${port}`, ...load, ...items, "--csv"];
  const { stdout } = await run("redis-benchmark", words, { timeout: runMsMax });
  const figure = /^"[^"]+","([\d.]+)"/m.exec(stdout.slice(stdout.indexOf("\n")))?.[1];
  if (figure === undefined) throw new Error(`redis-benchmark said: ${stdout}`);
  return Number(figure);
}

runBench("bench:resp", bench, ["full"]);
