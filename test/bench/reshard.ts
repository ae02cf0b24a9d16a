// `npm run bench -- reshard`: the same items move from one node to another and back, in Holdfast
// and in a Redis Cluster, alternately, while an application reads and writes. Measures the duration
// and the impact on the application.

import { setTimeout as delay } from "node:timers/promises";
import { table } from "../../cli/output/table.js";
import { slotOfText } from "../../src/model/slot.js";
import { ProcessCluster, withRetries } from "../support/cluster.js";
import {
  type BenchOptions,
  type BenchResult,
  log,
  runBench,
  type TimeBudget,
} from "../support/command-line.js";
import { holdfastVersion } from "../support/machine.js";
import { RedisCluster } from "../support/redis-cluster.js";
import { redisVersion } from "../support/redis-server.js";
import { median, quantile, rounded } from "../support/samples.js";

/** One of the two clusters, as the benchmark sees it. */
type Subject = {
  readonly name: string;
  /** Whether the items of this slot move. */
  readonly isMoved: (slot: number) => boolean;
  readonly get: (key: string) => Promise<unknown>;
  readonly set: (key: string, value: Buffer) => Promise<unknown>;
  /** Moves the slots to the target node, or back. */
  readonly move: (back: boolean) => Promise<void>;
};

type Run = {
  readonly seconds: number;
  readonly p99BeforeMs: number;
  readonly p99DuringMs: number;
  readonly errors: number;
};

const valueBytes = 1000;
/** Megabytes of values that move. */
const defaultMegabytes = { quick: 100, full: 1000 } as const;
const runs = { quick: 2, full: 4 } as const;
/** The first Redis master's offset from the base port. Holdfast's Redis listeners begin at 150. */
const redisOffset = 170;
const slotsOfShard = 256;
const shardsOfCluster = 64;
const namespace = "moved";
/** A node's memory overhead per item, in bytes. */
const overheadBytes = 250;
/** Items of the application, in all slots of the cluster. */
const appItems = 20_000;
/** Writes in flight while the clusters are filled. */
const writers = 512;
/** The application's concurrent callers. Each pauses between operations. */
const callers = 8;
const pauseMs = 4;
const writeEvery = 10;
const baselineMs = 2000;
const moveMsMax = 180_000;

const keyOf = (at: number): string => `item:${at}`;

/** Writes the application's items, and `megabytes` of values into the slots that move. */
async function fill(
  { name, set, isMoved }: Subject,
  megabytes: number,
  budget: TimeBudget,
): Promise<void> {
  const count = (megabytes * 1e6) / valueBytes;
  log(`${name}: writing ${count} items`);
  const value = Buffer.alloc(valueBytes, "v");
  let at = 0;
  let moved = 0;
  const write = async (): Promise<void> => {
    while (at < appItems || moved < count) {
      const key = keyOf(at++);
      const willMove = isMoved(slotOfText(key));
      if (willMove) moved++;
      if (!willMove && at > appItems) continue;
      await withRetries(
        () => budget.fits(0),
        () => set(key, value),
      );
    }
  };
  await Promise.all(Array.from({ length: writers }, write));
}

/** Application latencies at baseline and while the slots move. */
async function measureMove({ get, set, move }: Subject, back: boolean): Promise<Run> {
  const value = Buffer.alloc(valueBytes, "w");
  let times: number[] = [];
  let errors = 0;
  let isRunning = true;
  const caller = async (): Promise<void> => {
    for (let turn = 0; isRunning; turn++) {
      const key = keyOf(Math.floor(Math.random() * appItems));
      const from = performance.now();
      await (turn % writeEvery === 0 ? set(key, value) : get(key)).catch(() => errors++);
      times.push(performance.now() - from);
      await delay(pauseMs);
    }
  };
  const all = Array.from({ length: callers }, caller);
  await delay(baselineMs);
  const before = times;
  times = [];
  const from = performance.now();
  await move(back);
  const seconds = (performance.now() - from) / 1000;
  const during = times;
  isRunning = false;
  await Promise.all(all);
  return {
    seconds: rounded(seconds),
    p99BeforeMs: rounded(quantile(before, 0.99)),
    p99DuringMs: rounded(quantile(during, 0.99)),
    errors,
  };
}

/** Moves n1's primaries that have no replica on n3 to n3 and back. Their backups do not move. */
async function holdfastSubject(
  cluster: ProcessCluster,
  megabytes: number,
): Promise<{ subject: Subject; shards: number }> {
  const { admin } = cluster.client;
  const shards = (await admin.shards())
    .map(({ record }) => record)
    .filter((one) => one.primary?.node === "n1")
    .filter(({ inSync }) => inSync.every(({ node }) => node !== "n3"));
  const ids = shards.map(({ id }) => Number(id));
  // Each shard has its part of the budget, and only some shards are filled.
  const part = shards.length / shardsOfCluster;
  const megabytesMax = Math.ceil((megabytes * (1 + overheadBytes / valueBytes)) / part) + 64;
  const { index } = await admin.createNamespace(namespace, { max_bytes: `${megabytesMax}mb` });
  await admin.waitEffective(namespace, index);
  /** One query for all moves: each makes every node report on its shards. */
  const untilDone = async (ids: readonly number[]): Promise<void> => {
    const deadline = performance.now() + moveMsMax;
    for (;;) {
      const operations = await admin.operations({ ids });
      const left = operations.filter(({ phase }) => phase !== "done");
      if (operations.length === ids.length && left.length === 0) return;
      const failed = left.find(({ underWay }) => !underWay);
      if (failed !== undefined)
        throw new Error(`operation ${failed.id}: ${JSON.stringify(failed)}`);
      if (performance.now() > deadline) throw new Error(`${left.length} moves did not end`);
      await delay(20);
    }
  };
  const data = cluster.client.namespace(namespace);
  const subject: Subject = {
    name: "Holdfast",
    isMoved: (slot) => shards.some(({ slots }) => slots.lo <= slot && slot <= slots.hi),
    get: (key) => data.get(key),
    set: (key, value) => data.set(key, value),
    move: async (back) => {
      const [from, to] = back ? ["n3", "n1"] : ["n1", "n3"];
      const started = await Promise.all(ids.map((shard) => admin.moveShard({ shard, from, to })));
      await untilDone(started.map(({ id }) => id));
    },
  };
  return { subject, shards: ids.length };
}

/** The first slots of the first master. */
function redisSubject(cluster: RedisCluster, slots: number): Subject {
  return {
    name: "Redis Cluster",
    isMoved: (slot) => slot < slots,
    get: (key) => cluster.client.getBuffer(key),
    set: (key, value) => cluster.client.set(key, value),
    move: (back) => cluster.reshard(back ? 2 : 0, back ? 0 : 2, slots),
  };
}

async function bench(options: BenchOptions, budget: TimeBudget): Promise<BenchResult> {
  const size = options.quick ? "quick" : "full";
  const megabytes = options.megabytes || defaultMegabytes[size];
  const version = redisVersion();
  const memory = `${256 + 8 * megabytes}mb`;
  await using own = await ProcessCluster.start({
    nodes: 3,
    basePort: options.basePort,
    memory,
    shards: shardsOfCluster,
  });
  const { subject, shards } = await holdfastSubject(own, megabytes);
  if (shards === 0) throw new Error("n1 leads no shard that could go to n3");
  const slots = shards * slotsOfShard;
  await using peer =
    version === undefined ? undefined : await RedisCluster.start(options.basePort + redisOffset);
  const subjects = [subject, ...(peer === undefined ? [] : [redisSubject(peer, slots)])];
  for (const one of subjects) await fill(one, megabytes, budget);
  const runsBySubject = new Map<string, Run[]>(subjects.map(({ name }) => [name, []]));
  let roundMs = 0;
  for (let round = 0; round < runs[size]; round++) {
    // Always run at least one round, however long filling the clusters took.
    if (round > 0 && !budget.fits(roundMs * 1.2)) break;
    const from = performance.now();
    for (const one of subjects) {
      const run = await measureMove(one, round % 2 === 1);
      runsBySubject.get(one.name)?.push(run);
      log(`${one.name}: ${run.seconds} s, p99 ${run.p99BeforeMs} → ${run.p99DuringMs} ms`);
    }
    roundMs = performance.now() - from;
  }
  return resultOf(runsBySubject, { slots, megabytes, version });
}

function resultOf(
  runsBySubject: ReadonlyMap<string, readonly Run[]>,
  moved: {
    readonly slots: number;
    readonly megabytes: number;
    readonly version: string | undefined;
  },
): BenchResult {
  const { slots, megabytes, version } = moved;
  const rows = [...runsBySubject].map(([name, all]) => {
    const medianOf = (field: keyof Run): number => rounded(median(all.map((run) => run[field])));
    const [before, during] = [medianOf("p99BeforeMs"), medianOf("p99DuringMs")];
    const errors = all.reduce((sum, run) => sum + run.errors, 0);
    const seconds = medianOf("seconds");
    return { name, seconds, before, during, times: rounded(during / before), errors, runs: all };
  });
  const [own, peer] = rows;
  const faster = own && peer && rounded(peer.seconds / own.seconds);
  const heads = ["SECONDS", "APP P99 BEFORE", "DURING", "×", "ERRORS", "RUNS"].map((head) => ({
    head,
    align: "right" as const,
  }));
  const cells = rows.map((row) => [
    row.name,
    row.seconds,
    `${row.before} ms`,
    `${row.during} ms`,
    row.times,
    row.errors,
    row.runs.length,
  ]);
  const verdict =
    faster === undefined
      ? "Redis is not installed: nothing to compare with (apt-get install redis-server)"
      : `Holdfast moves them ${faster} × as fast; target 5. App p99 during a move: target ≤ 2 ×`;
  const what = `${slots} slots with ${megabytes} MB of values, medians; backups only in Holdfast`;
  return {
    versions: { Holdfast: holdfastVersion(), ...(version && { Redis: version }) },
    text: [what, table([{ head: "CLUSTER" }, ...heads], cells), verdict].join("\n"),
    record: { slots, megabytes, rows, faster: faster ?? null, targets: { faster: 5, p99: 2 } },
  };
}

runBench("bench reshard", bench);
