// `npm run bench -- durable`: what the journal costs a job queue, compared with Redis with an
// append-only file: CPU per operation, the time to recover after kill -9, and disk use under churn.

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Queue, Worker } from "bullmq";
import { Redis } from "ioredis";
import { table } from "../../cli/output/table.js";
import { createQueueDatabase, queueDatabase } from "../queues/all-programs.js";
import { ProcessCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { holdfastVersion, processCpuUs } from "../support/machine.js";
import { RedisProcess, redisVersion } from "../support/redis-server.js";
import { quantile, rounded } from "../support/samples.js";

const inFlight = 64;
const payload = { text: "x".repeat(200) };
type Metrics = Record<string, number>;

const connectionTo = (port: number) => ({ host: "127.0.0.1", port, db: queueDatabase });

/** Adds jobs, then takes and completes each. Returns the servers' CPU µs per operation. */
async function cpuPerOperation(
  port: number,
  pids: readonly number[],
  jobs: number,
): Promise<number> {
  const connection = connectionTo(port);
  const queue = new Queue("cpu", { connection });
  const worker = new Worker("cpu", null, { connection, autorun: false });
  const cpu = (): number => pids.reduce((sum, pid) => sum + processCpuUs(pid), 0);
  const cycle = async (): Promise<void> => {
    for (let at = 0; at < jobs / inFlight; at++) {
      await queue.add("job", payload, { removeOnComplete: true });
      const job = await worker.getNextJob("token", { block: false });
      await job?.moveToCompleted("done", "token", false);
    }
  };
  const before = cpu();
  await Promise.all(Array.from({ length: inFlight }, cycle));
  const used = cpu() - before;
  await Promise.all([worker.close(true), queue.close()]);
  return used / (3 * jobs);
}

/** The modes alternate, and each figure is the median of its rounds. */
async function cpu({ basePort, quick }: BenchOptions): Promise<Metrics> {
  const nodes = ["n1", "n2", "n3"];
  await using cluster = await ProcessCluster.start({ nodes: nodes.length, basePort });
  await createQueueDatabase(cluster.client, { durable: "true" });
  const pids = nodes.map((node) => cluster.program(node).pid ?? 0);
  await using redis = await RedisProcess.start({ port: basePort + 150 });
  const admin = redis.client();
  const jobs = quick ? 1920 : 6400;
  const samples = new Map<string, number[]>();
  const addSample = (name: string, value: number) =>
    samples.set(name, [...(samples.get(name) ?? []), value]);
  for (let round = 0; round < 6; round++) {
    for (const [journal, appendfsync] of [["off"], ["written", "everysec"], ["synced", "always"]]) {
      await cluster.client.admin.setCluster({ journal: `${journal}` });
      await admin.config("SET", "appendonly", appendfsync ? "yes" : "no");
      await admin.config("SET", "appendfsync", appendfsync ?? "no");
      await delay(300);
      const own = await cpuPerOperation(basePort + 50, pids, jobs);
      const other = await cpuPerOperation(redis.port, [redis.pid], jobs);
      log(`${journal}: ${rounded(own)} µs, Redis ${rounded(other)} µs`);
      // The first round warms the compiler up.
      if (round === 0) continue;
      addSample(`CPU µs, journal=${journal}`, own);
      addSample(`CPU µs, Redis ${appendfsync ?? "without AOF"}`, other);
    }
  }
  return Object.fromEntries([...samples].map(([name, values]) => [name, quantile(values, 0.5)]));
}

/** Jobs as BullMQ stores them, without its script: a hash each, and an entry in a list. */
async function writeJobs(
  client: Redis,
  from: number,
  to: number,
  isReplacing = false,
): Promise<void> {
  const fields = { name: "job", data: JSON.stringify(payload), opts: '{"attempts":0}', delay: 0 };
  for (let at = from; at < to; at += 500) {
    const pipeline = client.pipeline();
    const ids = Array.from({ length: 500 }, (_, offset) => at + offset);
    for (const id of ids) pipeline.hset(`bull:q:${id}`, { ...fields, timestamp: Date.now() });
    if (!isReplacing) pipeline.lpush("bull:q:wait", ...ids);
    const error = (await pipeline.exec())?.find(([failure]) => failure)?.[0];
    if (error) throw error;
  }
}

/** Seconds from the start of a process until the queue has all its jobs. */
async function secondsToRecover(port: number, jobs: number, start: () => unknown): Promise<number> {
  const client = new Redis({
    ...connectionTo(port),
    retryStrategy: () => 20,
    maxRetriesPerRequest: null,
  });
  client.on("error", () => undefined);
  const from = performance.now();
  await start();
  while ((await client.llen("bull:q:wait").catch(() => 0)) < jobs) await delay(20);
  client.disconnect();
  return (performance.now() - from) / 1000;
}

async function recovery({ basePort, quick }: BenchOptions): Promise<Metrics> {
  const jobs = quick ? 200_000 : 1_000_000;
  await using cluster = await ProcessCluster.start({ nodes: 1, basePort, memory: "1536mb" });
  await createQueueDatabase(cluster.client, { durable: "true", max_bytes: "600mb" });
  const flags = ["--appendonly", "yes", "--appendfsync", "everysec"];
  await using redis = await RedisProcess.start({ port: basePort + 150, flags });
  for (const port of [basePort + 50, redis.port]) {
    const client = new Redis(connectionTo(port));
    await writeJobs(client, 0, jobs);
    client.disconnect();
  }
  await delay(2000);
  const node = cluster.program("n1");
  node.kill();
  await node.ended();
  const own = await secondsToRecover(basePort + 50, jobs, () => node.start());
  process.kill(redis.pid, "SIGKILL");
  const other = await secondsToRecover(redis.port, jobs, () => redis.restart());
  return { [`recovery of ${jobs} jobs, s`]: own, "recovery, Redis, s": other };
}

async function disk({ basePort, quick }: BenchOptions): Promise<Metrics> {
  const jobs = 100_000;
  await using cluster = await ProcessCluster.start({ nodes: 1, basePort });
  await createQueueDatabase(cluster.client, { durable: "true" });
  const client = new Redis(connectionTo(basePort + 50));
  await writeJobs(client, 0, jobs);
  const live = Number(/^used_memory:(\d+)/m.exec(await client.info("memory"))?.[1]);
  const folder = join(cluster.folderOf("n1"), "journal");
  const sizeOf = (name: string) =>
    statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0;
  let peak = 0;
  const watch = setInterval(() => {
    peak = Math.max(
      peak,
      readdirSync(folder).reduce((sum, name) => sum + sizeOf(name), 0),
    );
  }, 5);
  for (let round = 0; round < (quick ? 4 : 10); round++) await writeJobs(client, 0, jobs, true);
  clearInterval(watch);
  client.disconnect();
  return { "live data, MiB": live / 2 ** 20, "peak journal size, MiB": peak / 2 ** 20 };
}

const parts = { cpu, recovery, disk };

async function bench(options: BenchOptions): Promise<BenchResult> {
  const record: Metrics = {};
  for (const [name, part] of Object.entries(parts)) {
    if (options.only?.has(name) ?? true) Object.assign(record, await part(options));
  }
  const rows = Object.entries(record).map(([name, value]) => [name, rounded(value)]);
  const text = table([{ head: "FIGURE" }, { head: "VALUE", align: "right" }], rows);
  return { versions: { holdfast: holdfastVersion(), redis: redisVersion() ?? "" }, text, record };
}

runBench("bench durable", bench, Object.keys(parts));
