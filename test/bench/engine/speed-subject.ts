// Caches of 2 million items that serve random requests, each in its own process. The requests of a
// round are generated before timing starts; every value's first byte is read. Hot path: this is the
// loop that the engine benchmark times.

import { readFileSync } from "node:fs";
import { LRUCache } from "lru-cache";
import { Random } from "../../../src/base/random.js";
import { ShardedEngine, setRequest, shardOf } from "./sharded-engine.js";
import type { SubjectApi } from "./subject.js";
import { keyLength, keyText, textAt, valueFor, valueLength, writeKey } from "./workload.js";

const ttlMs = 3_600_000;
const budgetBytes = 4 * 2 ** 30;
/**
 * The commands of the store `kind`. Each runs a number of requests and returns their rate per
 * second.
 */
export function speedSubject(kind: string, items: number): SubjectApi {
  const random = new Random(1);
  switch (kind) {
    case "holdfast":
      return holdfast(items, random);
    case "map": {
      const map = new Map<string, Buffer>();
      return stringKeyed(items, random, map, (key, value) => map.set(key, value));
    }
    case "lru-cache": {
      const cache = new LRUCache<string, Buffer>({ max: items, ttl: ttlMs });
      return stringKeyed(items, random, cache, (key, value) => cache.set(key, value));
    }
    default:
      throw new Error(`no holder is called ${kind}`);
  }
}

/** Request keys laid out contiguously, as in a socket buffer. */
function keyLog(count: number, items: number, random: Random): Buffer {
  const log = Buffer.alloc(count * keyLength);
  for (let at = 0; at < log.length; at += keyLength) {
    writeKey(log.subarray(at, at + keyLength), random.between(0, items - 1));
  }
  return log;
}

function holdfast(items: number, random: Random): SubjectApi {
  const node = new ShardedEngine(budgetBytes);
  const key = new Uint8Array(keyLength);
  const value = new Uint8Array(valueLength);
  for (let n = 0; n < items; n++) {
    writeKey(key, n);
    value.fill(n & 0xff);
    node.mutate(shardOf(key), setRequest(key, value, ttlMs));
  }
  const keyWords = new Uint32Array(key.buffer);
  /** Copies the key of a request, as a decoder does. */
  const copyKey = (log: Uint32Array, at: number) => {
    keyWords[0] = log[4 * at] as number;
    keyWords[1] = log[4 * at + 1] as number;
    keyWords[2] = log[4 * at + 2] as number;
    keyWords[3] = log[4 * at + 3] as number;
  };
  /** Precomputes each request's shard, since a node routes it before the engine sees it. */
  const shardsOf = (log: Buffer) =>
    Uint8Array.from({ length: log.length / keyLength }, (_, at) =>
      shardOf(log.subarray(at * keyLength, (at + 1) * keyLength)),
    );
  return {
    gets: (count) => {
      const bytes = keyLog(count, items, random);
      const shards = shardsOf(bytes);
      const log = new Uint32Array(bytes.buffer);
      let sum = 0;
      const startMs = cpuMs();
      for (let at = 0; at < count; at++) {
        copyKey(log, at);
        if (!node.read(shards[at] as number, key)) throw new Error("a key is missing");
        sum += node.out.bytes[node.out.start] as number;
      }
      return perSecond(count, startMs, sum);
    },
    sets: (count) => {
      const bytes = keyLog(count, items, random);
      const shards = shardsOf(bytes);
      const log = new Uint32Array(bytes.buffer);
      const startMs = cpuMs();
      for (let at = 0; at < count; at++) {
        copyKey(log, at);
        value[0] = at;
        node.set(shards[at] as number, key, value, ttlMs);
      }
      return perSecond(count, startMs, 1);
    },
  };
}

type StringKeyed = { readonly get: (key: string) => Buffer | undefined };

function stringKeyed(
  items: number,
  random: Random,
  store: StringKeyed,
  put: (key: string, value: Buffer) => void,
): SubjectApi {
  // The strings that the store holds: their hashes are cached, and they compare by identity.
  const keys = Array.from({ length: items }, (_, n) => keyText(n));
  for (let n = 0; n < items; n++) put(keys[n] as string, valueFor(n));
  const randomKeys = (count: number) =>
    Array.from({ length: count }, () => keys[random.between(0, items - 1)] as string);
  const values = Array.from({ length: 1000 }, (_, n) => valueFor(n));
  return {
    gets: (count) => {
      const requests = randomKeys(count);
      let sum = 0;
      const startMs = cpuMs();
      for (let at = 0; at < count; at++) {
        sum += (store.get(requests[at] as string) as Buffer)[0] as number;
      }
      return perSecond(count, startMs, sum);
    },
    getsFromBytes: (count) => {
      const log = keyLog(count, items, random);
      let sum = 0;
      const startMs = cpuMs();
      for (let at = 0; at < log.length; at += keyLength) {
        sum += (store.get(textAt(log, at)) as Buffer)[0] as number;
      }
      return perSecond(count, startMs, sum);
    },
    sets: (count) => {
      const requests = randomKeys(count);
      const startMs = cpuMs();
      for (let at = 0; at < count; at++) {
        put(requests[at] as string, values[at % 1000] as Buffer);
      }
      return perSecond(count, startMs, 1);
    },
    setsOfCopies: (count) => {
      const requests = randomKeys(count);
      const startMs = cpuMs();
      for (let at = 0; at < count; at++) {
        put(requests[at] as string, Buffer.from(values[at % 1000] as Buffer));
      }
      return perSecond(count, startMs, 1);
    },
  };
}

function perSecond(count: number, startMs: number, sum: number): number {
  const elapsedMs = cpuMs() - startMs;
  if (sum === 0) throw new Error("no value was read");
  return (1000 * count) / elapsedMs;
}

/**
 * This thread's CPU time in milliseconds, which other processes affect less than wall time. Falls
 * back to wall time if the kernel does not report it.
 */
function cpuMs(): number {
  try {
    return Number(readFileSync("/proc/self/schedstat", "latin1").split(" ")[0]) / 1e6;
  } catch {
    return performance.now();
  }
}
