// Drives one server with one workload: raw Redis commands, BullMQ jobs or calls of the SDK
// and their equivalents in Redis.

import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import { Queue, Worker } from "bullmq";
import { type CacheClient, text as textCodec } from "../../../src/sdk/index.js";
import { batchOf, type Command, RespClient } from "./resp-client.js";
import { type Fixture, scatter, sequence, text, type Workload } from "./workloads.js";

/** A server, or all nodes of a cluster. */
export type Subject = {
  readonly name: string;
  /** The port that serves all keys; 0 if there is none. */
  readonly port: number;
  /** The ports of Redis' primaries; empty for Holdfast. */
  readonly primaries: readonly number[];
  readonly pids: readonly number[];
  readonly fixtures: Set<Fixture>;
  /** The operation count so far, used to number the next operations. */
  operations: number;
};

export type Load = AsyncDisposable & {
  /** Prepares operations with these numbers, and returns the part that is measured. */
  plan(numbers: readonly number[]): Promise<() => Promise<unknown>>;
};

export async function loadFixture(subject: Subject, fixture: Fixture | undefined): Promise<void> {
  if (fixture === undefined || subject.fixtures.has(fixture)) return;
  subject.fixtures.add(fixture);
  using client = await RespClient.open(subject.port);
  await client.load(fixture());
}

/** Runs a task for each item, with one in flight per worker. */
function distribute<W, T>(
  workers: readonly W[],
  items: readonly T[],
  task: (worker: W, item: T) => Promise<unknown>,
): Promise<unknown> {
  const rest = items.values();
  return Promise.all(
    workers.map(async (worker) => {
      for (const item of rest) await task(worker, item);
    }),
  );
}

function concurrently<T>(count: number, items: readonly T[], task: (item: T) => Promise<unknown>) {
  return distribute(sequence(count, Number), items, (_worker, item) => task(item));
}

/** 32 connections that send one operation at a time, or 4 that send `depth`. */
export async function respLoad(subject: Subject, workload: Workload, depth: number): Promise<Load> {
  const { needs, operation, prepare } = workload;
  await loadFixture(subject, needs);
  const clients = await Promise.all(
    sequence(depth === 1 ? 32 : 4, () => RespClient.open(subject.port)),
  );
  return {
    async plan(numbers) {
      if (prepare !== undefined) await clients[0]?.load(numbers.map(prepare));
      const batches = sequence(Math.ceil(numbers.length / depth), (at) =>
        batchOf(numbers.slice(at * depth, (at + 1) * depth).flatMap(operation)),
      );
      return () => distribute(clients, batches, (client, batch) => client.send(batch));
    },
    async [Symbol.asyncDispose]() {
      for (const client of clients) client[Symbol.dispose]();
    },
  };
}

/** The database of job queues, which is a single-slot namespace in Holdfast. */
export const jobDatabase = 1;

/** An operation is one job, from `add` until it is completed. */
export function jobLoad({ port }: Subject): Load {
  const connection = { host: "127.0.0.1", port, db: jobDatabase };
  const queue = new Queue("mix", { connection });
  const worker = new Worker("mix", async () => "done", { connection, concurrency: 16 });
  let pending = 0;
  let failure: Error | undefined;
  worker.on("completed", () => pending--);
  worker.on("failed", (_job, error) => {
    failure = error;
  });
  return {
    plan: async (numbers) => async () => {
      pending += numbers.length;
      await concurrently(8, numbers, (id) =>
        queue.add("job", { id, text }, { removeOnComplete: 100 }),
      );
      while (pending > 0 && failure === undefined) await delay(2);
      if (failure !== undefined) throw failure;
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([worker.close(true), queue.close()]);
    },
  };
}

type Cache = ReturnType<typeof cacheOf>;

function cacheOf(client: CacheClient) {
  return client.namespace("default", { codec: textCodec });
}

/** Sends commands to the primary that a number is assigned to. */
type Send = (number: number, ...commands: Command[]) => Promise<void>;

export type SdkWorkload = {
  readonly call: (cache: Cache, n: number) => Promise<unknown>;
  readonly prepare?: (cache: Cache, n: number) => Promise<unknown>;
  /** The equivalent operation on Redis. */
  readonly peer: (send: Send, n: number) => Promise<unknown>;
  readonly preparePeer?: (send: Send, n: number) => Promise<unknown>;
  /** Whether Holdfast responds only after replicating, so that Redis needs WAIT. */
  readonly awaitsReplica?: boolean;
  /** Calls in flight. Default: 32. */
  readonly width?: number;
};

const ttl = "1h";
const rowOf = (n: number): number => scatter(n, 10_000);
const set = (key: string): Command => ["SET", key, text, "EX", 3600];

export const sdkWorkloads = {
  "sdk-set": {
    call: (cache, n) => cache.set(`item:${rowOf(n)}`, text, { ttl }),
    peer: (send, n) => send(rowOf(n), set(`item:${rowOf(n)}`)),
  },
  "sdk-set-tagged": {
    call: (cache, n) => {
      const row = rowOf(n);
      return cache.set(`row:${row}`, text, { ttl, tags: [`tenant:${row % 100}`, `row:${row}`] });
    },
    peer: (send, n) => {
      const row = rowOf(n);
      return Promise.all([
        send(row, set(`row:${row}`), ["SADD", `tag:row:${row}`, `row:${row}`]),
        send(row % 100, ["SADD", `tag:tenant:${row % 100}`, `row:${row}`]),
      ]);
    },
  },
  "sdk-delete": {
    prepare: (cache, n) => cache.set(`doomed:${n}`, text),
    call: (cache, n) => cache.delete(`doomed:${n}`),
    preparePeer: (send, n) => send(n, ["SET", `doomed:${n}`, text]),
    peer: (send, n) => send(n, ["DEL", `doomed:${n}`]),
    awaitsReplica: true,
  },
  "sdk-load": {
    call: (cache, n) => cache.getOrLoad(`loaded:${n}`, async () => text, { ttl }),
    peer: async (send, n) => {
      await send(n, ["GET", `loaded:${n}`], ["SET", `lock:${n}`, 1, "NX", "PX", 5000]);
      await send(n, set(`loaded:${n}`), ["UNLINK", `lock:${n}`]);
    },
  },
  "sdk-invalidate-tag": {
    call: (cache, n) => cache.invalidateTags([`row:${rowOf(n)}`]),
    // Redis has no tags. The cheapest substitute is a version counter per tag.
    peer: (send, n) => send(rowOf(n), ["INCR", `version:${rowOf(n)}`]),
    awaitsReplica: true,
    width: 1,
  },
} satisfies Record<string, SdkWorkload>;

export function sdkLoad(client: CacheClient, { call, prepare, width = 32 }: SdkWorkload): Load {
  const cache = cacheOf(client);
  return {
    async plan(numbers) {
      if (prepare !== undefined) await concurrently(128, numbers, (n) => prepare(cache, n));
      return () => concurrently(width, numbers, (n) => call(cache, n));
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

/** Like a cluster client with automatic pipelining: one pipeline is in flight to each primary. */
export async function routedLoad({ primaries }: Subject, workload: SdkWorkload): Promise<Load> {
  const { peer, preparePeer, awaitsReplica, width = 32 } = workload;
  const clients = await Promise.all(primaries.map((port) => RespClient.open(port)));
  const tail: Command[] = awaitsReplica ? [["WAIT", 1, 30_000]] : [];
  const routes = clients.map((client) => ({
    client,
    queued: [] as Command[],
    last: Promise.resolve(),
  }));
  const send: Send = (number, ...commands) => {
    const route = routes[scatter(number, routes.length)] as (typeof routes)[number];
    if (route.queued.length === 0) {
      route.last = route.last.then(async () => {
        await nextTurn();
        await route.client.send(batchOf([...route.queued.splice(0), ...tail]));
      });
    }
    route.queued.push(...commands);
    return route.last;
  };
  return {
    async plan(numbers) {
      if (preparePeer !== undefined) await concurrently(128, numbers, (n) => preparePeer(send, n));
      return () => concurrently(width, numbers, (n) => peer(send, n));
    },
    async [Symbol.asyncDispose]() {
      for (const client of clients) client[Symbol.dispose]();
    },
  };
}
