// A request costs what it reads or changes, whatever else is stored. This counts the bytes copied
// from and to large values, and the items taken from the index, before and after a tenfold growth.

import type { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { HashIndex } from "../../src/core/cache/index/hash-index.js";
import { Pieces } from "../../src/core/cache/item/pieces.js";
import { NodeMemory } from "../../src/core/cache/node-memory.js";
import { CacheShardStore } from "../../src/core/cache/shard-store.js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";

type Cost = { bytes: number; items: number };
type Method = (...args: never[]) => unknown;

let node: RedisNode;
let redis: Redis;
let cache: CacheClient;
let cost: Cost = { bytes: 0, items: 0 };

/** Replaces a method by one that calls it through `around`. */
function intercept(
  owner: object,
  name: string,
  around: (call: () => unknown, args: readonly unknown[]) => unknown,
): void {
  const methods = owner as Record<string, Method>;
  const original = methods[name] as Method;
  vi.spyOn(methods, name).mockImplementation(function (this: unknown, ...args: never[]) {
    return around(() => original.apply(this, args), args);
  });
}

function count(owner: object, name: string, unit: keyof Cost, argument?: number): void {
  intercept(owner, name, (call, args) => {
    const result = call();
    cost[unit] += ((argument === undefined ? result : args[argument]) as ArrayLike<never>).length;
    return result;
  });
}

function exempt(owner: object, name: string): void {
  intercept(owner, name, (call) => {
    const before = { ...cost };
    const result = call();
    cost = before;
    return result;
  });
}

async function costOf(request: () => Promise<unknown>): Promise<Cost> {
  count(Pieces.prototype, "copy", "bytes");
  count(Pieces.prototype, "write", "bytes", 2);
  count(HashIndex.prototype, "range", "items", 1);
  // Background work may run during a request.
  exempt(CacheShardStore.prototype, "sweep");
  exempt(CacheShardStore.prototype, "digestRange");
  exempt(NodeMemory.prototype, "maintain");
  cost = { bytes: 0, items: 0 };
  try {
    await request();
    return cost;
  } finally {
    vi.restoreAllMocks();
  }
}

beforeAll(async () => {
  node = await startRedisNode();
  redis = node.client();
  cache = await connect({ endpoints: [node.endpoint] });
});
afterAll(async () => {
  await cache.close();
  await node[Symbol.asyncDispose]();
});

async function sdkKeys(): Promise<unknown[]> {
  const keys: unknown[] = [];
  for await (const key of cache.namespace("default").keys()) keys.push(key);
  return keys;
}

const commands = [
  ...["TTL k", "PTTL k", "EXPIRETIME k", "EXPIRE k 9000", "EXPIRE k 10", "PERSIST k", "TOUCH k"],
  ...["TYPE k", "EXISTS k", "OBJECT ENCODING k", "MEMORY USAGE k", "DEL k", "UNLINK k"],
  ...["STRLEN k", "GETRANGE k 30000 30100", "GETRANGE k -5 -1", "GETBIT k 250000"],
  ...["BITCOUNT k 30000 30100", "BITCOUNT k -90 -3 BIT", "BITPOS k 1", "BITPOS k 0 30000"],
  ...["SET k v", "SET k v NX", "SET k v XX KEEPTTL", "SETNX k v", "SET k v IFEQ v", "MSETNX k v"],
  ...["DELEX k IFEQ v", "DELIFEQ k v", "INCR k", "INCRBYFLOAT k 1", "HGET k f", "LPUSH k v"],
  ...["SETRANGE k 30000 abc", "SETBIT k 250000 1", "BITFIELD k INCRBY u8 250001 1 GET u8 0"],
  ...["BITFIELD_RO k GET u16 250001", "APPEND k abc"],
];

/** Each runs a command on another path. An error is a reply like any other here. */
const modes: Record<string, (args: [string, ...string[]]) => Promise<unknown>> = {
  alone: (args) => redis.call(...args).catch((error: unknown) => expectReplyError(error)),
  transaction: (args) =>
    redis
      .multi([
        ["call", ...args],
        ["exists", "{k}2"],
      ])
      .exec(),
  script: (args) => redis.eval("return {redis.pcall(unpack(ARGV))}", 1, "k", ...args),
  "long script": (args) => {
    const busy = "for i = 1, 5000 do redis.call('EXISTS', '{k}2') end";
    return redis.eval(`${busy} return redis.call('${args[0]}', 'k')`, 1, "k");
  },
};

function expectReplyError(error: unknown): void {
  expect(String(error)).toMatch(/WRONGTYPE|not an integer|not a valid float/);
}

describe("with ten times the value size", () => {
  const sizes = [40_000, 400_000];

  async function bytesOf(request: () => Promise<unknown>, tags: string[] = []): Promise<number[]> {
    const bytes: number[] = [];
    for (const size of sizes) {
      await redis.call("HOLDFAST.SET", "k", "x".repeat(size), "EX", 1000, ...tags);
      bytes.push((await costOf(request)).bytes);
    }
    return bytes;
  }

  async function expectSmall(name: string, request: () => Promise<unknown>, tags?: string[]) {
    for (const bytes of await bytesOf(request, tags)) expect.soft(bytes, name).toBeLessThan(2000);
  }

  it.each(["alone", "transaction", "script"])(
    "a Redis command copies no more: %s",
    async (mode) => {
      for (const command of commands) {
        const request = async () => modes[mode]?.(command.split(" ") as [string]);
        await expectSmall(command, request, mode === "transaction" ? ["TAGS", "t"] : []);
      }
    },
  );

  it("a script in the background thread copies no more", async () => {
    for (const name of ["TYPE", "TTL", "STRLEN", "DEL"]) {
      await expectSmall(name, async () => modes["long script"]?.([name]));
    }
  });

  it("a listing or a request of another protocol copies no more", async () => {
    const requests: Record<string, () => Promise<unknown>> = {
      KEYS: () => redis.keys("*"),
      "SCAN TYPE": () => redis.scan(0, "COUNT", 1000, "TYPE", "string"),
      DBSIZE: () => redis.dbsize(),
      scan: () => sdkKeys(),
      touch: () => cache.namespace("default").touch("k", { ttl: 5000 }),
      delete: () => cache.namespace("default").delete("k"),
      "set if absent": () => cache.namespace("default").set("k", "v", { ifAbsent: true }),
      "set if present": () => cache.namespace("default").set("k", "v", { ifPresent: true }),
      increment: () => expect(cache.namespace("default").increment("k")).rejects.toThrow(/integer/),
      HTTP: async () => {
        const headers = { Authorization: "Bearer none" };
        const response = await fetch(`${node.url}/ttl/k`, { headers });
        expect(await response.text()).toMatch(/"result":\d{3}/);
      },
    };
    for (const [name, request] of Object.entries(requests)) await expectSmall(name, request);
  });

  it("a read copies its value once", async () => {
    for (const request of [() => redis.get("k"), () => redis.mget("k", "other")]) {
      const bytes = await bytesOf(request);
      expect(bytes.map((one, at) => Math.floor(one / (sizes[at] ?? 1)))).toEqual([1, 1]);
    }
  });
});

it("with ten times the neighbours, a listing visits no more items", async () => {
  const pairs = (from: number, length: number) =>
    Array.from({ length }, (_, at) => [`key${from + at}`, "v"]).flat();
  await redis.flushdb();
  await redis.mset(pairs(0, 40));
  const neighbours = node.client({ db: 1 });
  const listings: Record<string, () => Promise<unknown>> = {
    KEYS: async () => expect(await redis.keys("*")).toHaveLength(40),
    SCAN: async () => expect((await redis.scan(0, "COUNT", 100))[1]).toHaveLength(40),
    DBSIZE: async () => expect(await redis.dbsize()).toBe(40),
    scan: async () => expect(await sdkKeys()).toHaveLength(40),
  };
  for (const [from, length] of [
    [0, 1000],
    [1000, 9000],
  ] as const) {
    await neighbours.mset(pairs(from, length));
    for (const [name, listing] of Object.entries(listings)) {
      const { items } = await costOf(listing);
      expect.soft(items, `${name} beside ${from + length}`).toBeLessThanOrEqual(40);
    }
  }
});
