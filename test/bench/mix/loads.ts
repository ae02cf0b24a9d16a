// Drives one server with one workload: raw Redis commands, BullMQ jobs or calls of the SDK.

import { setTimeout as delay } from "node:timers/promises";
import { Queue, Worker } from "bullmq";
import { type CacheClient, text as textCodec } from "../../../src/sdk/index.js";
import { batchOf, RespClient } from "./resp-client.js";
import { type Fixture, scatter, sequence, text, type Workload } from "./workloads.js";

/** A server, or all nodes of a cluster. */
export type Subject = {
  readonly name: string;
  readonly port: number;
  readonly pids: readonly number[];
  readonly fixtures: Set<Fixture>;
  /** Operations so far, which numbers the next ones. */
  operations: number;
};

export type Load = AsyncDisposable & {
  /** Prepares operations with these numbers, and returns the part that is measured. */
  plan(numbers: readonly number[]): Promise<() => Promise<unknown>>;
};

export async function provide(subject: Subject, fixture: Fixture | undefined): Promise<void> {
  if (fixture === undefined || subject.fixtures.has(fixture)) return;
  subject.fixtures.add(fixture);
  using client = await RespClient.open(subject.port);
  await client.load(fixture());
}

/** Runs a task for each item, with one in flight per worker. */
function share<W, T>(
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
  return share(sequence(count, Number), items, (_worker, item) => task(item));
}

/** 32 connections that send one operation at a time, or 4 that send `depth`. */
export async function respLoad(subject: Subject, workload: Workload, depth: number): Promise<Load> {
  const { needs, operation, prepare } = workload;
  await provide(subject, needs);
  const clients = await Promise.all(
    sequence(depth === 1 ? 32 : 4, () => RespClient.open(subject.port)),
  );
  return {
    async plan(numbers) {
      if (prepare !== undefined) await clients[0]?.load(numbers.map(prepare));
      const batches = sequence(Math.ceil(numbers.length / depth), (at) =>
        batchOf(numbers.slice(at * depth, (at + 1) * depth).flatMap(operation)),
      );
      return () => share(clients, batches, (client, batch) => client.send(batch));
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
  let open = 0;
  let failure: Error | undefined;
  worker.on("completed", () => open--);
  worker.on("failed", (_job, error) => {
    failure = error;
  });
  return {
    plan: async (numbers) => async () => {
      open += numbers.length;
      await concurrently(8, numbers, (id) =>
        queue.add("job", { id, text }, { removeOnComplete: 100 }),
      );
      while (open > 0 && failure === undefined) await delay(2);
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

type SdkWorkload = {
  readonly call: (cache: Cache, n: number) => Promise<unknown>;
  readonly prepare?: (cache: Cache, n: number) => Promise<unknown>;
  /** Calls in flight. Default: 32. */
  readonly width?: number;
};

const ttl = "1h";

export const sdkWorkloads = {
  "sdk-set": { call: (cache, n) => cache.set(`item:${scatter(n, 10_000)}`, text, { ttl }) },
  "sdk-set-tagged": {
    call: (cache, n) => {
      const row = scatter(n, 10_000);
      return cache.set(`row:${row}`, text, { ttl, tags: [`tenant:${row % 100}`, `row:${row}`] });
    },
  },
  "sdk-delete": {
    prepare: (cache, n) => cache.set(`doomed:${n}`, text),
    call: (cache, n) => cache.delete(`doomed:${n}`),
  },
  "sdk-load": { call: (cache, n) => cache.getOrLoad(`loaded:${n}`, async () => text, { ttl }) },
  "sdk-invalidate-tag": {
    call: (cache, n) => cache.invalidateTags([`row:${scatter(n, 10_000)}`]),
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
