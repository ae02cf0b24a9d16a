// A single-slot database, as seen by cluster clients, proxy port clients and the SDK.
import { Cluster } from "ioredis";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type CacheClient, connect, json } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let node: RedisNode;
let sdk: CacheClient;
beforeAll(async () => {
  node = await startRedisNode();
  sdk = await connect({ endpoints: [node.endpoint], shared: false });
  await eventually(() => sdk.admin.setNamespace("default", { one_slot: "true" }));
});
afterAll(async () => {
  await sdk.close();
  await node[Symbol.asyncDispose]();
});
beforeEach(() => node.client().flushall());

describe("a single-slot database", () => {
  it("redirects cluster clients to the same node for any key", async () => {
    const cluster = new Cluster([{ host: "127.0.0.1", port: node.cluster }]);
    try {
      await cluster.set("a", "1");
      const script = "redis.call('SET', KEYS[2], redis.call('GET', KEYS[1])) return KEYS[2]";
      expect(await cluster.eval(script, 2, "a", "b")).toBe("b");
      expect(await cluster.get("b")).toBe("1");
      const slots = (await cluster.cluster("SLOTS")) as [number, number][];
      expect(slots.map(([lo, hi]) => [lo, hi])).toEqual([[0, 16_383]]);
    } finally {
      cluster.disconnect();
    }
  });

  it("returns each of a few keys from RANDOMKEY", async () => {
    const redis = node.client();
    await redis.mset("foo", 1, "bar", 2);
    const keys = await Promise.all(Array.from({ length: 100 }, () => redis.randomkey()));
    expect(new Set(keys)).toEqual(new Set(["foo", "bar"]));
  });

  it("shares its keys with the SDK in both directions", async () => {
    const redis = node.client();
    const cache = sdk.namespace("default", { codec: json() });
    await redis.set("from-redis", '"one"');
    await cache.set("from-sdk", "two");
    expect(await cache.get("from-redis")).toBe("one");
    expect(await redis.get("from-sdk")).toBe('"two"');
    expect(await cache.increment("n", 2)).toMatchObject({ value: 2 });
    expect(await redis.incr("n")).toBe(3);
    expect(await cache.getOrLoad("loaded", () => "three")).toBe("three");
    expect((await redis.keys("*")).sort()).toEqual(["from-redis", "from-sdk", "loaded", "n"]);
    const scanned: string[] = [];
    for await (const key of cache.keys({ prefix: "from-" })) scanned.push(String(key));
    expect(scanned.sort()).toEqual(["from-redis", "from-sdk"]);
    await cache.delete("from-redis");
    expect(await redis.exists("from-redis", "from-sdk")).toBe(1);
    await cache.invalidateAll();
    expect(await redis.exists("from-redis", "from-sdk")).toBe(0);
  });

  it("sends tracking invalidations with the client's key names", async () => {
    const [reader, subscriber] = [node.client(), node.client({ protocol: 2 })];
    const messages: string[] = [];
    const id = await subscriber.client("ID");
    await reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", String(id));
    subscriber.on("message", (_channel, keys) => messages.push(String(keys)));
    await subscriber.subscribe("__redis__:invalidate");
    await reader.set("seen", "1");
    await reader.get("seen");
    await node.client().set("seen", "2");
    await eventually(() => expect(messages).toEqual(["seen"]));
  });

  it("has the whole budget in its one shard", async () => {
    const limits = { one_slot: "true", redis_db: "30", eviction: "none", max_bytes: "1mb" };
    await sdk.admin.createNamespace("small", limits);
    const redis = node.client({ db: 30 });
    const value = "x".repeat(100_000);
    for (let at = 0; at < 8; at++) await redis.set(`key:${at}`, value);
    expect(await redis.dbsize()).toBe(8);
    await expect(redis.set("more", value.repeat(4))).rejects.toThrow("OOM");
  });

  it("cannot be changed while it has keys", async () => {
    await node.client().set("a", "1");
    const change = () => sdk.admin.setNamespace("default", { one_slot: "false" });
    await expect(change()).rejects.toThrow("has keys, which cannot move to other slots");
    await node.client().flushall();
    await change();
    await sdk.admin.setNamespace("default", { one_slot: "true" });
  });
});
