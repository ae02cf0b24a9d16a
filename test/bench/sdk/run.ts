// `npm run bench -- sdk`: one application process and one server process. Compares the SDK with
// ioredis on Redis, and with a bare gRPC stream. 16 B keys, 64 B values, no eviction on either
// side. The CPU time of an operation, servers and client together, is reported first, since a busy
// machine distorts it least. `--only gets,sets,near`; `--processes N` measures instead what
// several nodes on one machine gain.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ProcessCluster } from "../../support/cluster.js";
import {
  type BenchOptions,
  type BenchResult,
  log,
  runBench,
  type TimeBudget,
} from "../../support/command-line.js";
import { holdfastVersion, processCpuUs, repoRoot } from "../../support/machine.js";
import { RedisProcess, redisVersion } from "../../support/redis-server.js";
import { Subprocess } from "../../support/subprocess.js";
import { measureNear, nearRatio } from "./near.js";
import { ResourceStack, type SubjectProcess, startSubject } from "./process.js";
import { benchProcesses } from "./processes.js";
import { cpuRatiosOf, type Row, ratiosOf, reportText, targets } from "./report.js";
import type { Load, SubjectKind } from "./subject.js";

/** `warmUpMs` is the length of each row's JIT warm-up run. */
const full = { runs: 7, ms: 2000, warmUpMs: 2000 };
const quick = { runs: 3, ms: 600, warmUpMs: 1500 };
/** The peers' offsets from the base port. */
const redisOffset = 150;
const echoOffset = 160;

async function bench(options: BenchOptions, budget: TimeBudget): Promise<BenchResult> {
  if (options.processes > 1)
    return await benchProcesses(options, options.quick ? quick : full, budget);
  const wants = (part: string) => options.only === undefined || options.only.has(part);
  const redis = redisVersion();
  const rows = [
    ...(wants("gets") ? await measureGets(options, redis !== undefined, budget) : []),
    ...(wants("sets") ? await measureSets(options, redis !== undefined, budget) : []),
  ];
  const near = wants("near")
    ? await measureNear(options, options.quick ? quick : full, budget)
    : [];
  const ratios = { ...ratiosOf(rows), nearVsLruCache: nearRatio(near, false) };
  const cpuRatios = cpuRatiosOf(rows);
  const ioredis = JSON.parse(
    readFileSync(join(repoRoot, "node_modules/ioredis/package.json"), "utf8"),
  ) as { version: string };
  return {
    versions: {
      holdfast: holdfastVersion(),
      ioredis: ioredis.version,
      redis: redis ?? "not installed: skipped (apt-get install redis-server)",
    },
    text: reportText(rows, near, ratios, cpuRatios),
    record: {
      cpuRatios,
      ratios,
      targets,
      rows,
      near,
      nearVsLruCacheAwaited: nearRatio(near, true),
    },
  };
}

async function measureGets(
  options: BenchOptions,
  hasRedis: boolean,
  budget: TimeBudget,
): Promise<Row[]> {
  log("gets: one node, one Redis, one echo");
  await using cluster = await ProcessCluster.start({ nodes: 1, basePort: options.basePort });
  await disableEviction(cluster);
  await using subjects = new ResourceStack();
  const echoAddress = `127.0.0.1:${options.basePort + echoOffset}`;
  subjects.use(await Subprocess.start("test/bench/sdk/echo.ts", { args: [echoAddress] }));
  const redisPort = options.basePort + redisOffset;
  const redisPids: number[] = [];
  if (hasRedis) redisPids.push(subjects.use(await RedisProcess.start({ port: redisPort })).pid);
  const rows: [SubjectProcess, Row][] = [];
  const ms = options.quick ? quick.ms : full.ms;
  const row = (kind: SubjectKind, operation: "get" | "load", inFlight: number): Row => {
    const servers = kind === "holdfast" ? pidsOf(cluster, ["n1"]) : redisPids;
    return { kind, load: { operation, inFlight, ms }, runs: [], servers, processorUs: [] };
  };
  const add = async (kind: SubjectKind, address: string, depths: readonly number[]) => {
    const subject = subjects.use(await startSubject(kind, address));
    for (const inFlight of depths) rows.push([subject, row(kind, "get", inFlight)]);
    return subject;
  };
  const ours = await add("holdfast", cluster.addresses[0] ?? "", [1, 64, 512]);
  rows.push([ours, row("holdfast", "load", 64)]);
  if (hasRedis) {
    await add("ioredis", `127.0.0.1:${redisPort}`, [1, 64, 512]);
    await add("ioredis-auto-pipelining", `127.0.0.1:${redisPort}`, [1, 64, 512]);
  }
  await add("echo", echoAddress, [1]);
  return await alternate(rows, options, budget);
}

async function measureSets(
  options: BenchOptions,
  hasRedis: boolean,
  budget: TimeBudget,
): Promise<Row[]> {
  log("sets: one primary and one backup each");
  await using cluster = await ProcessCluster.start({ nodes: 2, basePort: options.basePort });
  await cluster.assignPrimaries("n1", (await cluster.client.admin.shards()).length);
  await disableEviction(cluster);
  await using subjects = new ResourceStack();
  const redisPort = options.basePort + redisOffset;
  const redisPids: number[] = [];
  if (hasRedis) {
    const primary = subjects.use(await RedisProcess.start({ port: redisPort }));
    redisPids.push(primary.pid, subjects.use(await primary.startReplica(redisPort + 1)).pid);
  }
  const nodes = pidsOf(cluster, ["n1", "n2"]);
  const rows: [SubjectProcess, Row][] = [];
  const add = async (kind: SubjectKind, address: string) => {
    const subject = subjects.use(await startSubject(kind, address));
    const ms = options.quick ? quick.ms : full.ms;
    const servers = kind === "holdfast" ? nodes : redisPids;
    for (const [operation, inFlight] of writes) {
      const load: Load = { operation, inFlight, ms };
      rows.push([subject, { kind, load, runs: [], servers, processorUs: [] }]);
    }
  };
  await add("holdfast", cluster.addresses[0] ?? "");
  if (hasRedis) {
    await add("ioredis", `127.0.0.1:${redisPort}`);
    await add("ioredis-auto-pipelining", `127.0.0.1:${redisPort}`);
  }
  return await alternate(rows, options, budget);
}

const pidsOf = (cluster: ProcessCluster, ids: readonly string[]): number[] =>
  ids.map((id) => cluster.program(id).pid ?? 0);

/**
 * By default Redis neither evicts nor maintains an eviction order. Configure the namespace alike.
 */
async function disableEviction({ client: { admin } }: ProcessCluster): Promise<void> {
  const { index } = await admin.setNamespace("default", { eviction: "none" });
  await admin.waitEffective("default", index);
}

/** The workloads measured with one backup, and how many operations are in flight. */
const writes = [
  ["set", 64],
  ["set", 512],
  ["insync", 64],
  ["mixed", 64],
] as const;

/** Runs all subjects alternately. The first round is a warm-up and is not counted. */
async function alternate(
  rows: readonly [SubjectProcess, Row][],
  options: BenchOptions,
  budget: TimeBudget,
): Promise<Row[]> {
  const { runs, ms, warmUpMs } = options.quick ? quick : full;
  for (let round = 0; round <= runs; round++) {
    if (!budget.fits(ms * rows.length)) break;
    for (const [subject, row] of rows) {
      if (round > 0) await measure(subject, row);
      else await subject.call("run", { ...row.load, ms: warmUpMs });
    }
  }
  return rows.map(([, row]) => row);
}

async function measure(subject: SubjectProcess, row: Row): Promise<void> {
  const pids = [...row.servers, subject.pid];
  const before = pids.map(processCpuUs);
  const result = await subject.call("run", row.load);
  const operations = (result.opsPerSecond * row.load.ms) / 1000;
  row.runs.push(result);
  row.processorUs.push(pids.map((pid, at) => (processCpuUs(pid) - (before[at] ?? 0)) / operations));
}

runBench("bench sdk", bench, ["gets", "sets", "near"]);
