// Time-dependent and node-local features that cannot be compared with Redis per request: hash field
// expiry, keyspace notifications, SLOWLOG, INFO and max_step_elements.
import type { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { connect, text } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let endpoint: RedisNode;
let redis: Redis;
beforeAll(async () => {
  endpoint = await startRedisNode();
  redis = endpoint.client();
});
afterAll(() => endpoint[Symbol.asyncDispose]());
beforeEach(() => redis.flushall());

const names = (count: number, from = 0) =>
  Array.from({ length: count }, (_, at) => `f${from + at}`);
const expire = (key: string, ms: number, fields: readonly string[]) =>
  redis.call("HPEXPIRE", key, ms, "FIELDS", fields.length, ...fields);
const fill = (key: string, fields: readonly string[]) =>
  redis.hset(key, ...fields.flatMap((field) => [field, "1"]));

describe("expiring hash fields", () => {
  it("are hidden from every read, including chunked ones", async () => {
    for (let from = 0; from < 2500; from += 250) await fill("h", names(250, from));
    const expired = names(2500).filter((_, at) => at % 3 > 0);
    const remaining = names(2500)
      .filter((_, at) => at % 3 === 0)
      .sort();
    await expire("h", 600_000, remaining.slice(0, 100));
    for (let at = 0; at < expired.length; at += 200)
      await expire("h", 1, expired.slice(at, at + 200));
    await eventually(async () => expect(await redis.hlen("h")).toBe(remaining.length));
    expect(Object.keys(await redis.hgetall("h")).sort()).toEqual(remaining);
    expect(((await redis.hrandfield("h", 5000)) as string[]).sort()).toEqual(remaining);
    const scanned: string[] = [];
    for await (const part of redis.hscanStream("h", { count: 500 })) scanned.push(...part);
    expect(scanned.filter((arg) => arg !== "1").sort()).toEqual(remaining);
    expect(await redis.hmget("h", "f0", "f1")).toEqual(["1", null]);
    expect(await redis.call("HTTL", "h", "FIELDS", 2, "f1", "f999")).toEqual([-2, -1]);
    expect([await redis.hdel("h", "f998"), await redis.hsetnx("h", "f997", "new")]).toEqual([0, 1]);
    expect(await redis.hincrby("h", "f995", 5)).toBe(5);
    expect(await redis.call("HTTL", "h", "FIELDS", 2, "f995", "f997")).toEqual([-1, -1]);
  });

  it("delete the key with the last field, and leave its own TTL intact until then", async () => {
    await fill("h", names(2));
    await redis.expire("h", 5000);
    await expire("h", 600_000, names(2));
    expect(await redis.ttl("h")).toBeGreaterThan(4000);
    await fill("h", ["stays"]);
    expect(await redis.ttl("h")).toBeGreaterThan(4000);
    await redis.persist("h");
    await expire("h", 20, [...names(2), "stays"]);
    await eventually(async () => expect(await redis.keys("*")).toEqual([]));
  });

  it("free their memory while others are written", async () => {
    await fill("h", ["stays"]);
    const sizes: number[] = [];
    for (let round = 0; round < 5; round++) {
      await fill("h", names(200, round * 200));
      await expire("h", 1, names(200, round * 200));
      await eventually(async () => expect(await redis.hlen("h")).toBe(1));
      sizes.push(Number(await redis.memory("USAGE", "h")));
    }
    expect(sizes.at(-1)).toBeLessThan(2 * (sizes[0] ?? 0));
  });

  it("invalidate a tracking client's cached hash", async () => {
    const [reader, listener] = [endpoint.client(), endpoint.client({ protocol: 2 })];
    const invalidated: string[] = [];
    listener.on("messageBuffer", (_channel, keys) => invalidated.push(String(keys)));
    const id = await listener.client("ID");
    await listener.subscribe("__redis__:invalidate");
    await fill("h", names(2));
    await reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", id, "NOLOOP");
    await reader.multi().call("HPEXPIRE", "h", 50, "FIELDS", 1, "f0").hgetall("h").exec();
    await eventually(() => expect(invalidated).toContain("h"));
    reader.disconnect();
  });
});

describe("keyspace notifications", () => {
  async function listen(classes: string): Promise<string[]> {
    const subscriber = endpoint.client();
    const events: string[] = [];
    subscriber.on("pmessage", (_pattern, channel, key) => events.push(`${channel} ${key}`));
    await subscriber.psubscribe("__keyevent@*");
    await redis.config("SET", "notify-keyspace-events", classes);
    return events;
  }
  afterAll(() => redis.config("SET", "notify-keyspace-events", ""));

  it("report each expired key once, and no flushed or renewed key", async () => {
    await redis.set("flushed", "a", "PX", 300);
    await redis.flushall();
    const events = await listen("Ex");
    await redis.multi().set("renewed", "a", "PX", 1).set("renewed", "b").exec();
    await Promise.all(names(3000).map((key) => redis.set(key, "a", "PX", 300)));
    await eventually(() => expect(events.length).toBeGreaterThanOrEqual(3000));
    expect(events.sort()).toEqual(
      names(3000)
        .map((key) => `__keyevent@0__:expired ${key}`)
        .sort(),
    );
    expect(Number(/expired_keys:(\d+)/.exec(await redis.info())?.[1])).toBeGreaterThan(2999);
  });

  it("cover SDK deletes, evictions and databases created later", async () => {
    const events = await listen("Ege");
    expect(await redis.config("GET", "notify-keyspace-events")).toEqual([
      "notify-keyspace-events",
      "geE",
    ]);
    await using cache = await connect({ endpoints: [endpoint.endpoint], shared: false });
    const items = cache.namespace("default", { codec: text });
    await items.set("a", "1");
    await items.delete("absent");
    await items.delete("a");
    await endpoint.client({ db: 3 }).pipeline().set("b", "1").del("b").exec();
    const config = { redis_db: "20", one_slot: "true", keyspace_events: "Ee", max_bytes: "64kb" };
    await cache.admin.createNamespace("small", config);
    const small = endpoint.client({ db: 20 });
    for (const key of names(40)) await small.set(key, "x".repeat(4000));
    await eventually(() => expect(events[2]).toMatch(/^__keyevent@20__:evicted f\d+$/));
    expect(events.slice(0, 2)).toEqual(["__keyevent@0__:del a", "__keyevent@3__:del b"]);
  });

  it("reject event classes that are never emitted", async () => {
    await expect(redis.config("SET", "notify-keyspace-events", "Em")).rejects.toThrow(
      "Invalid event class",
    );
  });
});

describe("SLOWLOG and INFO", () => {
  it("keep the latest commands, shortened and without secrets", async () => {
    await redis.config("SET", "slowlog-log-slower-than", 0, "slowlog-max-len", 3);
    await redis.get("early");
    await redis.call("AUTH", "a secret").catch(() => undefined);
    await redis.set("k", "x".repeat(130));
    await redis.sadd("s", ...names(40));
    const entries = (await redis.slowlog("GET")) as [number, number, number, string[]][];
    await redis.config("SET", "slowlog-log-slower-than", 10_000);
    expect(entries.map(([, , , args]) => args)).toEqual([
      ["sadd", "s", ...names(29), "... (11 more arguments)"],
      ["set", "k", `${"x".repeat(128)}... (2 more bytes)`],
      ["AUTH", "(redacted)"],
    ]);
  });

  it("count calls, failures and refusals", async () => {
    await redis.config("RESETSTAT");
    await redis.set("k", "v");
    await redis.pipeline().lpush("k", "a").lpush("l", "a").call("LPUSH", "l").exec();
    const info = await redis.info("everything");
    expect(info).toMatch(/cmdstat_set:calls=1,/);
    expect(info).toMatch(/cmdstat_lpush:calls=2,.*,rejected_calls=1,failed_calls=1\r/);
    expect(info).toContain("errorstat_WRONGTYPE:count=1\r");
    expect(info).toContain("total_error_replies:2\r");
    expect(await redis.info()).not.toContain("cmdstat_");
    await expect(redis.get("l")).rejects.toThrow("WRONGTYPE");
    expect(await redis.info("everything")).toMatch(/cmdstat_get:calls=1,.*,failed_calls=1\r/);
  });
});

it("counts no flushed keys in INFO keyspace", async () => {
  await redis.mset(...names(200));
  const [, , info] = (await redis.pipeline().flushdb().set("k", "v").info("keyspace").exec()) ?? [];
  expect(info?.[1]).toContain("db0:keys=1,");
});

describe("an operation above max_step_elements", () => {
  beforeAll(async () => {
    await using sdk = await connect({ endpoints: [endpoint.endpoint] });
    const { index } = await sdk.admin.setNamespace("default", { max_step_elements: "20000" });
    await sdk.admin.waitEffective("default", index, { timeoutMs: 20_000 });
  });
  beforeEach(async () => {
    for (let from = 0; from < 21_000; from += 1000) await redis.rpush("{a}l", ...names(1000, from));
  });

  it("has no effect, so that a transaction does not delete what it could not read", async () => {
    const drained = redis.multi().lrange("{a}l", 0, -1).del("{a}l").exec();
    await expect(drained).rejects.toThrow("max_step_elements");
    const script = "redis.pcall('LRANGE', KEYS[1], 0, -1) return redis.call('DEL', KEYS[1])";
    await expect(redis.eval(script, 1, "{a}l")).rejects.toThrow("max_step_elements");
    expect(await redis.lrange("{a}l", 0, -1)).toEqual(names(21_000));
  });

  it("counts the scans of a transaction", async () => {
    await redis.sadd("s", names(2000));
    const scans = redis.multi(names(100).map(() => ["sscan", "s", "0", "COUNT", "2000"]));
    await expect(scans.exec()).rejects.toThrow(/exceeds 20000 elements/);
  });

  it("does not include work near a list's ends or against a small set", async () => {
    expect(await redis.lrem("{a}l", -1, "f20990")).toBe(1);
    expect(await redis.lpos("{a}l", "f70")).toBe(70);
    await expect(redis.lrem("{a}l", 0, "f5")).rejects.toThrow("max_step_elements");
    for (let from = 0; from < 21_000; from += 1000)
      await redis.sadd("{a}large", ...names(1000, from));
    await redis.zadd("{a}small", 2, "f7", 3, "other");
    expect(await redis.zinter(2, "{a}large", "{a}small", "WITHSCORES")).toEqual(["f7", "3"]);
    expect(await redis.zdiff(2, "{a}small", "{a}large")).toEqual(["other"]);
    await redis.ltrim("{a}l", 5, 7);
    expect(await redis.lrange("{a}l", 0, -1)).toEqual(["f5", "f6", "f7"]);
  });
});
