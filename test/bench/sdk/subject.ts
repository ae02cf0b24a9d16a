// One application process of the sdk benchmark: it holds one client (Holdfast's, ioredis, or a bare
// gRPC stream) and generates load on command. Each client has its own process, so that JIT state is
// not shared.

import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import { Redis } from "ioredis";
import type { connect } from "../../../src/sdk/index.js";
import { repoRoot } from "../../support/machine.js";
import { median } from "../../support/samples.js";
import { serve } from "../../support/subprocess.js";

/** The kinds of clients that a process may hold. */
export type SubjectKind = "holdfast" | "ioredis" | "ioredis-auto-pipelining" | "echo";

/**
 * `insync`: sets acknowledged by all in-sync replicas (one replica in Redis). `mixed`: nine gets
 * per set. `load`: `getOrLoad` of cached items.
 */
export type Operation = "get" | "set" | "insync" | "mixed" | "load";

/** The parameters of a run. */
export type Load = {
  readonly operation: Operation;
  /** The number of concurrent workers, each with one operation in flight. */
  readonly inFlight: number;
  readonly ms: number;
};

/** The result of a load run. */
export type LoadResult = {
  readonly opsPerSecond: number;
  /** With one in flight; 0 otherwise, where it would measure the queue. */
  readonly p50Us: number;
};

/** The client interface of the load generator. Reads return the number of bytes received. */
type Subject = {
  readonly get: (key: string) => Promise<number>;
  readonly set: (key: string) => Promise<unknown>;
  readonly insync?: (key: string) => Promise<unknown>;
  readonly load?: (key: string) => Promise<number>;
};

/** Generous, so that a busy machine delays operations instead of failing them. */
const timeoutMs = 30_000;
const keyCount = 10_000;
const keyLength = 16;
const value = Buffer.alloc(64, "v");
const keys = Array.from({ length: keyCount }, (_, n) => `key:${n}`.padEnd(keyLength, "."));

async function holdfast(address: string): Promise<Subject> {
  // Use the built package, as for the peer.
  const sdk = (await import(join(repoRoot, "dist/src/sdk/index.js"))) as {
    connect: typeof connect;
  };
  const client = await sdk.connect({ endpoints: [address], timeoutMs });
  const items = client.namespace("default");
  return {
    get: async (key) => (await items.get(key))?.length ?? 0,
    set: (key) => items.set(key, value),
    insync: (key) => items.set(key, value, { writeConcern: "insync" }),
    load: async (key) => (await items.getOrLoad(key, failOnMiss))?.length ?? 0,
  };
}

/** Every item is cached, so this loader never runs. */
function failOnMiss(): never {
  throw new Error("an item is not there");
}

function ioredis(address: string, enableAutoPipelining: boolean): Subject {
  const redis = new Redis({ port: Number(address.split(":")[1]), enableAutoPipelining });
  return {
    get: async (key) => (await redis.getBuffer(key))?.length ?? 0,
    set: (key) => redis.set(key, value),
    // Pipelined: WAIT returns once a replica has the write.
    insync: (key) => Promise.all([redis.set(key, value), redis.wait(1, timeoutMs)]),
  };
}

/** The path of the method that the echo serves. */
const echoPath = "/bench.Echo/Echo";

function echo(address: string): Subject {
  const asIs = (bytes: Buffer): Buffer => bytes;
  const client = new Client(address, credentials.createInsecure());
  const stream = client.makeBidiStreamRequest(echoPath, asIs, asIs);
  let onReply: (length: number) => void = () => {};
  stream.on("data", (data: Buffer) => onReply(data.length));
  const get = () =>
    new Promise<number>((resolve) => {
      onReply = resolve;
      stream.write(value);
    });
  return { get, set: get };
}

/** One call of an operation on a key. @param turn counts the calls of a worker */
function callOf(
  subject: Subject,
  operation: Operation,
): (key: string, turn: number) => Promise<unknown> {
  const { set, insync = failOnMiss, load = failOnMiss } = subject;
  const checkedRead = (read: (key: string) => Promise<number>) => async (key: string) => {
    if ((await read(key)) !== value.length) throw new Error(`${key} is not there`);
  };
  const get = checkedRead(subject.get);
  const calls = { get, set, insync, load: checkedRead(load) };
  if (operation !== "mixed") return calls[operation];
  return (key, turn) => (turn % 10 === 0 ? set(key) : get(key));
}

async function run(subject: Subject, load: Load): Promise<LoadResult> {
  const { operation, inFlight, ms } = load;
  const call = callOf(subject, operation);
  const startedAt = performance.now();
  const endsAt = startedAt + ms;
  const times: number[] = [];
  let operations = 0;
  const work = async (_: unknown, worker: number): Promise<void> => {
    for (let at = worker, turn = worker; performance.now() < endsAt; operations++) {
      at = (at * 7 + 13) % keyCount;
      await call(keys[at] ?? "", turn++);
    }
  };
  const runTimed = async (): Promise<void> => {
    for (let at = 0, now = startedAt; now < endsAt; operations++) {
      at = (at * 7 + 13) % keyCount;
      await call(keys[at] ?? "", operations);
      const then = now;
      now = performance.now();
      times.push(now - then);
    }
  };
  if (inFlight === 1) await runTimed();
  else await Promise.all(Array.from({ length: inFlight }, work));
  const seconds = (performance.now() - startedAt) / 1000;
  const p50Us = inFlight === 1 ? Math.round(median(times) * 10_000) / 10 : 0;
  return { opsPerSecond: Math.round(operations / seconds), p50Us };
}

async function main(kind: SubjectKind, address: string): Promise<void> {
  const isAuto = kind === "ioredis-auto-pipelining";
  const subject =
    kind === "holdfast"
      ? await holdfast(address)
      : kind === "echo"
        ? echo(address)
        : ioredis(address, isAuto);
  if (kind !== "echo") {
    for (let from = 0; from < keyCount; from += 500) {
      await Promise.all(keys.slice(from, from + 500).map(subject.set));
    }
  }
  serve({ run: (load: Load) => run(subject, load) });
}

const [kind, address = ""] = process.argv.slice(2);
await main(kind as SubjectKind, address);
