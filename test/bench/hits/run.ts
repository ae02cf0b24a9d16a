// `npm run bench -- hits`: the database loads of cache-aside traffic on a full three-node cluster,
// beside Redis with the same memory. The first half of each case's requests warms the caches up.

import { setTimeout as delay } from "node:timers/promises";
import { table } from "../../../cli/output/table.js";
import { ProcessCluster } from "../../support/cluster.js";
import { untilStatus } from "../../support/cluster-health.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../../support/command-line.js";
import { holdfastVersion } from "../../support/machine.js";
import { newestRedis } from "../../support/redis-server.js";
import { type Cache, holdfastCache, nodeMemory, RedisCache } from "./caches.js";
import { groups, type Request, type Workload, workloads } from "./workloads.js";

type Step = () => Promise<unknown>;
type Disturbance = (cluster: ProcessCluster, peers: readonly RedisCache[]) => Step[];
type Case = {
  readonly workload: keyof typeof workloads;
  readonly namespaces?: number;
  readonly disturbance?: Disturbance;
  /** The pause after each batch. Such a case takes long, so it runs only if named. */
  readonly pauseMs?: number;
};
/** Each list has Holdfast, Redis with LRU, and Redis with LFU. */
type Result = { readonly reads: number; readonly loads: number[]; readonly items: number[] };

const batchSize = 500;
/** Disturbances are tied to requests, not to the clock: each step overlaps this many batches. */
const batchesPerStep = 2;
const stepPauseMs = 300;

function stop(cluster: ProcessCluster, id: string, signal: NodeJS.Signals): Step {
  return () => {
    cluster.program(id).signal(signal);
    return cluster.program(id).ended();
  };
}

function start(cluster: ProcessCluster, id: string): Step {
  return () => {
    cluster.program(id).start();
    return untilServing(cluster, id);
  };
}

async function untilServing(cluster: ProcessCluster, id: string): Promise<void> {
  await cluster.untilHealthy();
  const hasPrimaries = async () => (await cluster.primaryShardsOf(id)).length >= 4;
  await untilStatus(cluster.client, `has primaries on ${id}`, hasPrimaries);
  await cluster.untilHealthy();
}

const rollingRestart: Disturbance = (cluster, peers) => [
  ...["n3", "n2", "n1"].flatMap((id) => [stop(cluster, id, "SIGTERM"), start(cluster, id)]),
  () => Promise.all(peers.map((peer) => peer.reload())),
];

/** Redis is left alone. */
const crash: Disturbance = (cluster) => [
  stop(cluster, "n2", "SIGKILL"),
  () => Promise.resolve(),
  start(cluster, "n2"),
];

const addedNode: Disturbance = (cluster, peers) => [
  async () => {
    const joined = cluster.join("n4", { memory: nodeMemory });
    await Promise.all([joined, ...peers.map((peer) => peer.resize(4 / 3))]);
    await untilServing(cluster, "n4");
  },
];

const cases: Readonly<Record<string, Case>> = {
  zipf: { workload: "zipf" },
  "zipf-five": { workload: "zipf", namespaces: groups },
  "zipf-restart": { workload: "zipf", disturbance: rollingRestart },
  "zipf-kill": { workload: "zipf", disturbance: crash },
  "zipf-add": { workload: "zipf", disturbance: addedNode },
  small: { workload: "small" },
  sizes: { workload: "sizes" },
  mixed: { workload: "mixed" },
  "mixed-five": { workload: "mixed", namespaces: groups },
  "mixed-five-slow": { workload: "mixed", namespaces: groups, pauseMs: 10_000 },
  oltp: { workload: "oltp" },
  "oltp-five": { workload: "oltp", namespaces: groups },
  web12: { workload: "web12" },
  pools: { workload: "pools" },
  multi3: { workload: "multi3" },
  ps: { workload: "ps" },
  sprite: { workload: "sprite" },
};

const countReads = (all: readonly Request[]): number =>
  all.filter(({ kind }) => kind === "read").length;

/** Returns the loads. Concurrent misses of one key share a load. */
async function serve(cache: Cache, batch: readonly Request[]): Promise<number> {
  const reads = batch.filter(({ kind }) => kind !== "write");
  const found = await cache.read(reads);
  const missed = new Map(reads.filter((_, at) => !found[at]).map((one) => [one.key, one]));
  await cache.write([...missed.values(), ...batch.filter(({ kind }) => kind === "write")]);
  return countReads([...missed.values()]);
}

async function measure(
  { namespaces = 1, disturbance, pauseMs = 0 }: Case,
  workload: Workload,
  { basePort, program }: { readonly basePort: number; readonly program: string },
): Promise<Result> {
  const shape = { nodes: 3, basePort, memory: nodeMemory, leaseMs: 5000 };
  await using cluster = await ProcessCluster.start(shape);
  await using lru = await RedisCache.start(program, "lru");
  await using lfu = await RedisCache.start(program, "lfu");
  const caches = [await holdfastCache(cluster, namespaces), lru, lfu];
  const half = Math.floor(workload.length / batchSize / 2);
  let loads = caches.map(() => 0);
  let reads = 0;
  let sent = 0;
  const send = async (batches: number, pause: Step = () => delay(pauseMs)): Promise<void> => {
    for (const end = sent + batches; sent < end; sent++) {
      const batch = Array.from({ length: batchSize }, workload.next);
      // All get each batch at the same time, since Redis ages items by the clock.
      const missed = await Promise.all(caches.map((cache) => serve(cache, batch)));
      await pause();
      if (sent < half) continue;
      reads += countReads(batch);
      loads = loads.map((sum, at) => sum + (missed[at] ?? 0));
    }
  };
  await send(half);
  for (const step of disturbance?.(cluster, [lru, lfu]) ?? []) {
    const done = step();
    await Promise.all([done, send(batchesPerStep, () => Promise.race([done, delay(stepPauseMs)]))]);
  }
  await send(2 * half - sent);
  return { reads, loads, items: await Promise.all(caches.map((cache) => cache.items())) };
}

function tableOf(results: Readonly<Record<string, Result>>): string {
  const heads = ["READS", "HOLDFAST", "REDIS LRU", "REDIS LFU", "× BETTER", "ITEMS", "IN REDIS"];
  const rows = Object.entries(results).map(([name, { reads, loads, items }]) => {
    const [own = 0, ...peers] = loads;
    return [name, reads, ...loads, (own / Math.min(...peers)).toFixed(2), ...items.slice(0, 2)];
  });
  const columns = heads.map((head) => ({ head, align: "right" as const }));
  return table([{ head: "LOADS IN CASE" }, ...columns], rows);
}

async function bench({ only, quick, basePort }: BenchOptions): Promise<BenchResult> {
  const redis = newestRedis();
  if (redis === undefined) throw new Error("install redis-server, or set OLD_REDIS_SERVERS");
  const chosen = only ?? (quick ? new Set(["zipf", "mixed", "mixed-five"]) : undefined);
  const results: Record<string, Result> = {};
  for (const [name, one] of Object.entries(cases)) {
    if (!(chosen?.has(name) ?? one.pauseMs === undefined)) continue;
    const workload = await workloads[one.workload]();
    if (workload === undefined) {
      log(`${name}: skipped, since its trace is not in the folder that TRACES names`);
      continue;
    }
    results[name] = await measure(one, workload, { basePort, program: redis.program });
    log(`${name}: ${results[name].loads.join(", ")}`);
  }
  const versions = { Holdfast: holdfastVersion(), peer: redis.name };
  return { versions, text: tableOf(results), record: { results } };
}

runBench("bench hits", bench, Object.keys(cases));
