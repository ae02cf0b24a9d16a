// Redis databases and memory: their eviction policy, and what a full one still allows.
import type { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { type CacheClient, connect } from "../../../src/sdk/index.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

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

it("sets the policy of the selected database only, and new ones inherit database 0's", async () => {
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
  [24, { durable: "true" }],
])("never makes database %i with %j evict", async (db, config) => {
  const redis = await database(db, { ...config, eviction: "none", max_bytes: "1mb" });
  for (const policy of ["allkeys-lru", "allkeys-lfu", "volatile-lru", "VOLATILE-TTL"]) {
    await expect(redis.config("SET", "maxmemory-policy", policy)).rejects.toThrow(/queues/);
  }
  await node.client().config("SET", "maxmemory-policy", "allkeys-lru");
  await node.client().config("SET", "maxmemory-policy", "allkeys-lfu");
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

it("creates no namespace for reads, and lets them see the first write", async () => {
  const [reader, writer] = [node.client({ db: 7 }), node.client({ db: 7 })];
  const reads = reader.pipeline().get("k").hgetall("k").mget("a", "b").ttl("k").exists("k");
  expect((await reads.exec())?.map(([error, reply]) => error ?? reply)).toEqual([
    null,
    {},
    [null, null],
    -2,
    0,
  ]);
  expect(await reader.xread("BLOCK", 1, "STREAMS", "s", "0")).toBeNull();
  expect((await sdk.admin.namespaces()).map(({ name }) => name)).not.toContain("db7");
  const blocked = reader.xread("BLOCK", 0, "STREAMS", "s", "0");
  await writer.xadd("s", "1-1", "a", "b");
  expect(await blocked).toEqual([["s", [["1-1", ["a", "b"]]]]]);
});

it("delivers from a stream that fills its database alone", async () => {
  const redis = await database(26, { eviction: "none", max_bytes: "64kb" });
  await redis.xgroup("CREATE", "s", "g", "0", "MKSTREAM");
  const adds = Array.from({ length: 200 }, () => ["xadd", "s", "*", "body", "x".repeat(500)]);
  const stored = (await redis.pipeline(adds).exec())?.filter(([error]) => error === null).length;
  expect(stored).toBeLessThan(130);
  await redis.xreadgroup("GROUP", "g", "c", "STREAMS", "s", ">");
  expect((await redis.xpending("s", "g"))[0]).toBe(stored);
});

it("lets consumers work in a full database, and rejects producers", async () => {
  const redis = await database(25, { one_slot: "true", eviction: "none", max_items: "3" });
  await redis
    .pipeline()
    .xadd("s", "1-1", "a", "b")
    .sadd("set", "a", "b")
    .rpush("list", "a", "b")
    .exec();
  await redis.xgroup("CREATE", "s", "g", "0");
  await sdk.admin.waitEffective(
    "n25",
    (await sdk.admin.setNamespace("n25", { max_items: "2" })).index,
  );
  await expect(redis.xadd("t", "*", "a", "b")).rejects.toThrow(/^OOM/);
  const [pop, add] = ["redis.call('LPOP', 'list')", "redis.call('SET', 'active', 1)"];
  await expect(redis.eval(`${add} ${pop}`, 0)).rejects.toThrow(/OOM/);
  await redis.eval(`${pop} ${add}`, 0);
  expect(await redis.xreadgroup("GROUP", "g", "c".repeat(200), "STREAMS", "s", ">")).toHaveLength(
    1,
  );
  expect([
    await redis.smove("set", "done", "a"),
    await redis.rename("list", "l".repeat(200)),
  ]).toEqual([1, "OK"]);
});
