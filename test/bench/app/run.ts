// `npm run bench -- app`: the CPU time that an application and all its cache servers spend on a
// page, beside ioredis with Redis Cluster. `--only baseline` adds the last release, or the build
// that BASELINE names. Linux only.

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { table } from "../../../cli/output/table.js";
import { latestRelease } from "../../compat/releases.js";
import { shippedBuildOf } from "../../compat/upgrade/release-build.js";
import { ProcessCluster } from "../../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion, processCpuUs, repoRoot, threadCpuUs } from "../../support/machine.js";
import { RedisCluster } from "../../support/redis-cluster.js";
import { newestRedis } from "../../support/redis-server.js";
import { quantile, rounded } from "../../support/samples.js";
import { Subprocess } from "../../support/subprocess.js";

type Load = { count: number; perSecond?: number; concurrency?: number };
type Served = { latencies: number[]; loads: number };
type Application = { run(load: Load): Served; startMs(): number };
type Turn = Served & { appUs: number; serversUs: number };
type Side = { name: string; app: Subprocess<Application>; servers: readonly number[] };

const perSecond = 200;
const full = { coldSeconds: 10, roundPages: 24_000, roundsMax: 20, turns: 10 };
const quick = { coldSeconds: 1, roundPages: 1000, roundsMax: 1, turns: 1 };
/** If the main threads' share of CPU time is below this, V8 is still compiling. */
const warmMainShare = 0.93;
/** Fractions of a warm-up round, and their concurrency. Unbatched requests take other branches. */
const round = [
  [0.03, 2],
  [0.7, 128],
  [0.2, 32],
  [0.07, 2],
] as const;
const warmPhases = {
  saturated: { count: 1000, concurrency: 32 },
  steady: { count: perSecond, perSecond },
  light: { count: 20, perSecond: 20 },
};
const peers = { "ioredis, pipelined": true, ioredis: false };

async function startSide(name: string, servers: number[], settings: object): Promise<Side> {
  const args = [JSON.stringify(settings)];
  const app = await Subprocess.start<Application>("test/bench/app/application.mjs", { args });
  return { name, app, servers };
}

/** The processes end with this one. */
async function startHoldfast(name: string, port: number): Promise<Side> {
  const baseline =
    name.startsWith("baseline") &&
    (process.env["BASELINE"] ?? shippedBuildOf(latestRelease.commit));
  // A long lease, so that a busy machine causes no failover.
  const options = { nodes: 3, basePort: port, leaseMs: 5000, release: baseline || repoRoot };
  const cluster = await ProcessCluster.start(options);
  await cluster.client.close();
  const servers = ["n1", "n2", "n3"].map((id) => cluster.program(id).pid ?? 0);
  const sdk = baseline ? join(baseline, "dist/src/sdk/index.js") : undefined;
  const near = name.endsWith("near cache") ? { maxBytes: "32mb" } : undefined;
  return startSide(name, servers, { client: "holdfast", prefix: "h", port, sdk, near });
}

async function measure({ app, servers }: Side, load: Load): Promise<Turn> {
  const serversUs = () => servers.reduce((sum, pid) => sum + processCpuUs(pid), 0);
  const [appBefore, serversBefore] = [processCpuUs(app.pid), serversUs()];
  const served = await app.call("run", load);
  // Backups finish their part.
  await delay(10);
  const appUs = processCpuUs(app.pid) - appBefore;
  return { ...served, appUs, serversUs: serversUs() - serversBefore };
}

async function runRound(side: Side, plan: typeof full): Promise<void> {
  for (const [fraction, concurrency] of round) {
    await measure(side, { count: Math.ceil(fraction * plan.roundPages), concurrency });
  }
}

/** Returns whether compilation settled, in the application and the servers, within the limit. */
async function warmUp(side: Side, plan: typeof full): Promise<boolean> {
  const pids = [side.app.pid, ...side.servers];
  const sum = (cpuOf: (pid: number) => number) => pids.reduce((us, pid) => us + cpuOf(pid), 0);
  for (let rounds = 0; rounds < plan.roundsMax; rounds++) {
    const [all, main] = [sum(processCpuUs), sum(threadCpuUs)];
    await runRound(side, plan);
    const share = (sum(threadCpuUs) - main) / (sum(processCpuUs) - all);
    if (rounds > 0 && share > warmMainShare) return true;
  }
  return false;
}

/** The ratio is to the cheaper way of using ioredis. */
function rowsOf(phase: string, bySide: ReadonlyMap<Side, readonly Turn[]>) {
  const rows = [...bySide].map(([{ name }, turns]) => {
    const latencies = turns.flatMap((turn) => turn.latencies);
    const total = (field: Exclude<keyof Turn, "latencies">) =>
      turns.reduce((sum, turn) => sum + turn[field], 0);
    const appUs = Math.round(total("appUs") / latencies.length);
    const serversUs = Math.round(total("serversUs") / latencies.length);
    const [p50, p99] = [rounded(quantile(latencies, 0.5)), rounded(quantile(latencies, 0.99))];
    return { phase, name, loads: total("loads"), p50, p99, appUs, serversUs };
  });
  const sumOf = ({ appUs, serversUs }: (typeof rows)[number]) => appUs + serversUs;
  const peerUs = Math.min(...rows.filter(({ name }) => name in peers).map(sumOf));
  return rows.map((row) => ({ ...row, ratio: rounded(sumOf(row) / peerUs) }));
}

async function bench({ basePort, quick: isQuick, only }: BenchOptions): Promise<BenchResult> {
  const plan = isQuick ? quick : full;
  const peer = newestRedis();
  if (peer === undefined) throw new Error("redis-server is not installed");
  const port = basePort + 150;
  await using redis = await RedisCluster.start(port, { program: peer.program, replicas: true });
  const pids = [...redis.masters, ...redis.replicas].map(({ pid }) => pid);
  const cold = new Map<Side, Turn[]>();
  const startMs: Record<string, number> = {};
  const unsettled: string[] = [];
  const add = async (side: Side): Promise<void> => {
    log(side.name);
    startMs[side.name] = Math.round(await side.app.call("startMs"));
    cold.set(side, [await measure(side, { count: plan.coldSeconds * perSecond, perSecond })]);
    if (!(await warmUp(side, plan))) unsettled.push(side.name);
  };
  for (const [name, enableAutoPipelining] of Object.entries(peers)) {
    const settings = { client: "ioredis", prefix: cold.size, port, enableAutoPipelining };
    await add(await startSide(name, pids, settings));
  }
  for (const build of ["Holdfast", ...(only ?? [])]) {
    for (const name of [build, `${build}, near cache`]) {
      await add(await startHoldfast(name, basePort + 5 * cold.size));
    }
  }
  const rows = rowsOf("cold", cold);
  // A process that has idled for minutes is slower at first, which would favour the last side.
  for (const side of [...cold.keys(), ...cold.keys()]) await runRound(side, plan);
  for (const [phase, load] of Object.entries(warmPhases)) {
    const bySide = new Map<Side, Turn[]>([...cold.keys()].map((side) => [side, []]));
    for (let left = plan.turns; left > 0; left--) {
      for (const [side, turns] of bySide) turns.push(await measure(side, load));
    }
    rows.push(...rowsOf(phase, bySide));
  }
  const heads = ["PHASE", "CACHE", "LOADS", "P50 ms", "P99 ms", "APP µs", "SERVERS µs", "RATIO"];
  const text = [
    table(
      heads.map((head) => ({ head })),
      rows.map((row) => Object.values(row)),
    ),
    table([{ head: "CACHE" }, { head: "IMPORT AND CONNECT, CPU ms" }], Object.entries(startMs)),
    ...unsettled.map((name) => `${name}: compilation had not settled at the warm-up's limit.`),
  ].join("\n\n");
  const versions = { Holdfast: holdfastVersion(), peer: peer.name };
  return { versions, text, record: { rows, startMs, unsettled } };
}

runBench("bench app", bench, ["baseline"]);
