// Redis databases and memory: their eviction policy, and what a full one still allows.
import type { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { type RedisNode, startRedisNode } from "./redis-node.js";

let node: RedisNode;
let sdk: CacheClient;
beforeAll(async () => {
  node = await startRedisNode();
  sdk = await connect({ endpoints: [node.endpoint], shared: false });
});
afterAll(async () => {
  await sdk.close();
  await node[Symbol.asyncDispose]();
});

async function database(db: number, config: Record<string, string>): Promise<Redis> {
  const { index } = await sdk.admin.createNamespace(`n${db}`, { ...config, redis_db: `${db}` });
  await sdk.admin.waitEffective(`n${db}`, index, { timeoutMs: 20_000 });
  return node.client({ db });
}

const evictionOf = async (name: string) => (await sdk.admin.namespace(name)).config.eviction;

it("sets the policy of the selected database only, and new ones take that of database 0", async () => {
  const [first, second] = [node.client(), node.client({ db: 1 })];
  await second.config("SET", "maxmemory-policy", "Volatile-LFU");
  expect([await evictionOf("default"), await evictionOf("db1")]).toEqual([
    "adaptive",
    "volatile-lfu",
  ]);
  expect(await second.info("memory")).toContain("maxmemory_policy:volatile-lfu\r");
  await first.config("SET", "maxmemory-policy", "noeviction");
  await node.client({ db: 2 }).set("k", "v");
  expect((await sdk.admin.namespace("db2")).config).toMatchObject({
    eviction: "none",
    maxBytesPct: 100,
  });
  await first.config("SET", "maxmemory-policy", "allkeys-lfu");
  expect(await first.config("GET", "maxmemory-policy")).toEqual([
    "maxmemory-policy",
    "allkeys-lfu",
  ]);
  await expect(first.config("SET", "maxmemory-policy", "lru")).rejects.toThrow(/must be one of/);
});

it.each([
  [20, { one_slot: "true" }],
  [21, { write_concern: "insync" }],
])("never makes database %i with %j evict", async (db, config) => {
  const redis = await database(db, { ...config, eviction: "none", max_bytes: "1mb" });
  await expect(redis.config("SET", "maxmemory-policy", "allkeys-lru")).rejects.toThrow(/queues/);
  expect(await redis.config("SET", "maxmemory-policy", "noeviction")).toBe("OK");
  expect(await evictionOf(`n${db}`)).toBe("none");
});

it.each([
  [22, "volatile-lru"],
  [23, "volatile-lfu"],
])("evicts only keys that have a TTL now, in database %i under %s", async (db, eviction) => {
  const redis = await database(db, { eviction, max_items: "3" });
  await redis
    .pipeline()
    .set("a", 1)
    .set("b", 1, "EX", 900)
    .set("c", 1)
    .persist("b")
    .expire("c", 900)
    .exec();
  await redis.set("d", 1);
  expect((await redis.keys("*")).sort()).toEqual(["a", "b", "d"]);
  await expect(redis.set("e", 1, "EX", 900)).rejects.toThrow(/^OOM.*without a TTL/);
  await redis.set("a", 2, "EX", 900);
  await redis.set("e", 1);
  expect((await redis.keys("*")).sort()).toEqual(["b", "d", "e"]);
});
