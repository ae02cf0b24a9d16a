// `npm run bench -- restart`: measures the restart of a node with many items, with and without a
// checkpoint, against a Redis save and load; the resynchronization traffic after missed writes; and
// the impact of a rolling restart on an application.

import { readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { table } from "../../cli/output/table.js";
import { ProcessCluster } from "../support/cluster.js";
import { type BenchOptions, type BenchResult, log, runBench } from "../support/command-line.js";
import { holdfastVersion } from "../support/machine.js";
import { RedisProcess, redisVersion } from "../support/redis-server.js";
import { quantile, rounded } from "../support/samples.js";

const valueBytes = 1000;
/** Two replicas over three nodes: each node has two thirds of the items. */
const itemCount = { quick: 150_000, full: 1_500_000 } as const;
const missedShare = 0.01;
const node = "n2";
const callers = 8;
const pauseMs = 4;
const baselineMs = 3000;
/** A node's downtime, as when a machine or pod restarts. */
const downtimeMs = 20_000;
/** A node that reads less than this between checks is receiving only heartbeats. */
const idleBytes = 1_000_000;
const pollMs = 500;

const keyOf = (at: number): string => `item:${at}`;

async function write(
  set: (key: string, value: Buffer) => Promise<unknown>,
  keys: readonly number[],
  fill: string,
): Promise<void> {
  const value = Buffer.alloc(valueBytes, fill);
  for (let at = 0; at < keys.length; at += 500) {
    await Promise.all(keys.slice(at, at + 500).map((key) => set(keyOf(key), value)));
  }
}

/** Seconds for a node to shut down, and to bring all its replicas in sync after restarting. */
async function timeRestart(
  cluster: ProcessCluster,
  whileDown: () => Promise<void> | void,
): Promise<number> {
  const program = cluster.program(node);
  await cluster.untilHealthy();
  let from = performance.now();
  program.terminate();
  await program.ended();
  const down = performance.now() - from;
  await whileDown();
  await delay(downtimeMs);
  from = performance.now();
  program.start(undefined, ["--trust-outages", "on"]);
  await cluster.untilHealthy();
  return (down + performance.now() - from) / 1000;
}

/** Bytes that a process has read, from files and from the network. */
function bytesReadBy(pid: number | undefined): number {
  return Number(/^rchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))?.[1] ?? Number.NaN);
}

/**
 * Waits for reads to settle first: checkpoints of replaced replicas are still being read after the
 * cluster is healthy.
 */
async function bytesReadWhileIdle(pid: number | undefined): Promise<number> {
  for (let before = 0; ; ) {
    const read = bytesReadBy(pid);
    if (read - before < idleBytes) return read;
    before = read;
    await delay(pollMs);
  }
}

/** Seconds that a Redis needs to save and load as many items as a node has. */
async function redisRestart(port: number, count: number): Promise<number> {
  await using server = await RedisProcess.start({ port });
  const client = server.client({ enableAutoPipelining: true, retryStrategy: () => 50 });
  await write((key, value) => client.set(key, value), range(count), "v");
  const from = performance.now();
  await client.call("SHUTDOWN", "SAVE").catch(() => undefined);
  await server.restart();
  while ((await client.dbsize().catch(() => 0)) < count) await delay(20);
  return (performance.now() - from) / 1000;
}

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

/** Measures a rolling restart from an application's point of view. */
async function measureRollingRestart(cluster: ProcessCluster, count: number) {
  const data = cluster.client.namespace("default");
  let times: number[] = [];
  let [errors, hits, reads] = [0, 0, 0];
  let isRunning = true;
  const caller = async (): Promise<void> => {
    while (isRunning) {
      const from = performance.now();
      const cached = await data.get(keyOf(Math.floor(Math.random() * count))).catch(() => {
        errors++;
      });
      times.push(performance.now() - from);
      reads++;
      if (cached !== undefined) hits++;
      await delay(pauseMs);
    }
  };
  const all = range(callers).map(caller);
  await delay(baselineMs);
  const before = quantile(times, 0.99);
  [times, errors, hits, reads] = [[], 0, 0, 0];
  for (const { id } of (await cluster.untilHealthy()).nodes) {
    const program = cluster.program(id);
    program.terminate();
    await program.ended();
    program.start();
    await cluster.untilHealthy();
  }
  isRunning = false;
  await Promise.all(all);
  const p99Ratio = rounded(quantile(times, 0.99) / before);
  return { errors, p99Ratio, hitRatio: rounded(hits / reads) };
}

async function bench(options: BenchOptions): Promise<BenchResult> {
  const count = itemCount[options.quick ? "quick" : "full"];
  const itemsPerNode = Math.round((count * 2) / 3);
  const peer = redisVersion();
  const memory = options.quick ? "512mb" : "2gb";
  await using cluster = await ProcessCluster.start({
    nodes: 3,
    basePort: options.basePort,
    memory,
  });
  const { admin } = cluster.client;
  await admin.setNamespace("default", { max_bytes: options.quick ? "512mb" : "2gb" });
  const data = cluster.client.namespace("default");
  const set = (key: string, value: Buffer): Promise<unknown> => data.set(key, value);
  log(`writing ${count} items`);
  await write(set, range(count), "v");
  const checkpoint = join(cluster.folderOf(node), "copies");

  const seconds = rounded(await timeRestart(cluster, () => undefined));
  log(`a node came back in ${seconds} s`);
  const isMissed = (_: unknown, at: number): boolean => at % (1 / missedShare) === 0;
  let checkpointBytes = 0;
  await timeRestart(cluster, async () => {
    checkpointBytes = statSync(checkpoint).size;
    await write(set, range(count).filter(isMissed), "w");
  });
  const sent = (await bytesReadWhileIdle(cluster.program(node).pid)) - checkpointBytes;
  const returnedBytesShare = rounded(sent / (itemsPerNode * valueBytes));
  log(`${Math.round(sent / 1e6)} MB were sent to a node that missed ${missedShare * 100} %`);
  const withoutCheckpoint = rounded(await timeRestart(cluster, () => rmSync(checkpoint)));
  log(`without its copies it took ${withoutCheckpoint} s`);
  const impact = await measureRollingRestart(cluster, count);
  log(`rolling restart: ${JSON.stringify(impact)}`);
  const redis =
    peer === undefined ? null : rounded(await redisRestart(options.basePort + 150, itemsPerNode));

  const rows = [
    ["node back in sync, its copies kept", `${seconds} s`, "≤ 0.5 × without"],
    ["without", `${withoutCheckpoint} s`, ""],
    ["Redis: SHUTDOWN SAVE and load", redis === null ? "not installed" : `${redis} s`, "≥ kept"],
    ["sent to a node that missed 1 %, of its items", returnedBytesShare, "≤ 0.05"],
    ["rolling restart: errors", impact.errors, "0"],
    ["rolling restart: p99 against at rest", `${impact.p99Ratio} ×`, "≤ 2 ×"],
    ["rolling restart: hit ratio", impact.hitRatio, "1"],
  ];
  return {
    versions: { Holdfast: holdfastVersion(), ...(peer && { Redis: peer }) },
    text: [
      `${itemsPerNode} items of ${valueBytes} bytes on the node`,
      table([{ head: "WHAT" }, { head: "MEASURED", align: "right" }, { head: "TARGET" }], rows),
    ].join("\n"),
    record: {
      nodeRestart: { seconds, withoutCheckpoint, redis },
      returnedBytesShare,
      rolling: impact,
    },
  };
}

runBench("bench restart", bench);
