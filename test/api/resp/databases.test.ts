// Redis clients share data with other protocols: namespaces as databases, key scans and change
// notifications.
import { afterAll, beforeAll, expect, it } from "vitest";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let endpoint: RedisNode;
let client: CacheClient;
beforeAll(async () => {
  endpoint = await startRedisNode();
  client = await connect({ endpoints: [endpoint.endpoint] });
  const { admin } = client;
  const { index } = await admin.createNamespace("sessions", { redis_db: "3" });
  await admin.waitEffective("sessions", index, { timeoutMs: 20_000 });
});
afterAll(async () => {
  await client.close();
  await endpoint[Symbol.asyncDispose]();
});

it("selects a namespace by number and rejects unknown numbers", async () => {
  const redis = endpoint.client({ db: 3 });
  await redis.set("user:1", "Ann");
  expect(await client.namespace("sessions", { codec: text }).get("user:1")).toBe("Ann");
  expect(await endpoint.client().get("user:1")).toBeNull();
  await expect(redis.select(16)).rejects.toThrow(/out of range/);
  await expect(client.admin.createNamespace("other", { redis_db: "3" })).rejects.toThrow(
    /sessions/,
  );
});

it("moves a client to the namespace that its unused database gets later", async () => {
  const redis = endpoint.client({ db: 9 });
  await redis.ping();
  const { index } = await client.admin.createNamespace("late", { redis_db: "9", max_bytes: "1mb" });
  await client.admin.waitEffective("late", index, { timeoutMs: 20_000 });
  await redis.set("k", "v");
  expect(await client.namespace("late", { codec: text }).get("k")).toBe("v");
  await client.admin.deleteNamespace("late");
});

it("has sixteen isolated databases that are created on first use", async () => {
  const [shop, blog, empty] = [0, 1, 2].map((db) => endpoint.client({ db }));
  if (shop === undefined || blog === undefined || empty === undefined) throw new Error("no client");
  await shop.set("session:1", "of the shop");
  expect([await blog.dbsize(), await blog.keys("*")]).toEqual([0, []]);
  expect(await blog.get("session:1")).toBeNull();
  await blog.multi().set("session:1", "of the blog").sadd("tags", "a").exec();
  expect([await shop.get("session:1"), await blog.get("session:1")]).toEqual([
    "of the shop",
    "of the blog",
  ]);
  expect([await empty.dbsize(), await empty.scan(0), await empty.flushdb()]).toEqual([
    0,
    ["0", []],
    "OK",
  ]);
  await blog.flushdb();
  expect(await shop.get("session:1")).toBe("of the shop");
  const names = (await client.admin.namespaces()).map(({ name }) => name);
  expect(names).toContain("db1");
  expect(names).not.toContain("db2");
  // The first write waits for its namespace, and later commands wait for that write.
  const third = endpoint.client({ db: 4 });
  const replies = await third.pipeline().set("k", "v").del("k").get("k").exec();
  expect(replies?.map(([, reply]) => reply)).toEqual(["OK", 1, null]);
  // An unused database is available on first use.
  await client.admin.createNamespace("carts", { redis_db: "2" });
  const carts = endpoint.client({ db: 2 });
  await carts.set("cart:1", "full");
  expect(await client.namespace("carts", { codec: text }).get("cart:1")).toBe("full");
});

it("lists every key once while shards are split", async () => {
  const items = client.namespace("default", { codec: text });
  const keys = Array.from({ length: 3000 }, (_, at) => `listed:${at}`);
  // A busy node may refuse some items.
  await eventually(() => items.setMany(keys.map((key) => [key, "v"] as const)));
  const listed: string[] = [];
  for await (const key of items.keys({ prefix: "listed:", pageSize: 100 })) {
    listed.push(String(key));
    if (listed.length === 500) await client.admin.splitShard({ shard: 0 });
  }
  expect(listed.sort()).toEqual(keys.sort());
  const redis = endpoint.client();
  const scanned: string[] = [];
  let cursor = "0";
  do {
    const [next, page] = await redis.scan(cursor, "MATCH", "listed:*9", "COUNT", 500);
    scanned.push(...page);
    cursor = next;
  } while (cursor !== "0");
  expect(scanned.sort()).toEqual(keys.filter((key) => key.endsWith("9")).sort());
});

it("notifies prefix-tracking clients of other clients' writes", async () => {
  const redis = endpoint.client();
  // This client is notified through a channel only in RESP2.
  const listener = endpoint.client({ protocol: 2 });
  const received: string[] = [];
  listener.on("message", (_channel, message) => received.push(String(message)));
  const id = String(await listener.client("ID"));
  await listener.subscribe("__redis__:invalidate");
  await redis.call("CLIENT", "TRACKING", "ON", "REDIRECT", id, "BCAST", "PREFIX", "near:");
  await eventually(async () => {
    await client.namespace("default", { codec: text }).set("near:1", "v");
    expect(received.join()).toContain("near:1");
  });
});

it("lets a blocking pop time out in a database that has too few replicas for writes", async () => {
  const config = { redis_db: "12", max_bytes: "1mb", write_concern: "insync", min_in_sync: "2" };
  const { index } = await client.admin.createNamespace("degraded", config);
  await client.admin.waitEffective("degraded", index, { timeoutMs: 20_000 });
  const redis = endpoint.client({ db: 12 });
  await expect(redis.rpush("list", "a")).rejects.toThrow("NOREPLICAS");
  expect(await redis.blpop("list", 0.05)).toBeNull();
});
