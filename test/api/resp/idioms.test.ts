// Common idioms that would give a wrong result without an error if Holdfast differed from Redis.
import type { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let node: RedisNode;
let redis: Redis;
beforeAll(async () => {
  node = await startRedisNode();
  redis = node.client();
});
afterAll(() => node[Symbol.asyncDispose]());

const draw = "return math.random() .. math.random(1e9)";

it.each([
  ["math.random in a batch", draw, 50],
  ["math.random in a step", `redis.call('PING') ${draw}`, 50],
  ["math.random in the background", `for i = 1, 3e5 do end ${draw}`, 3],
  ["TIME", "return table.concat(redis.call('TIME'), '.')", 200],
])("gives scripts unique ids from %s", async (_name, script, length) => {
  const ids = await Promise.all(Array.from({ length }, () => redis.eval(script, 1, "k")));
  expect(new Set(ids).size).toBe(length);
});

it("repeats the released sequence of a seed, in that script only", async () => {
  const seeded =
    "math.randomseed(7) return { math.random(1000), math.random(-50, 50), math.random() * 1e6 }";
  const next = async (): Promise<unknown> => {
    expect(await redis.eval(seeded, 0)).toEqual([300, 4, 987091]);
    return redis.eval(draw, 0);
  };
  expect(await next()).not.toBe(await next());
});

it.each(["FLUSHDB", "FLUSHALL"])("lists a blocked consumer, and wakes it on %s", async (flush) => {
  await redis.xgroup("CREATE", "events", "g", "$", "MKSTREAM");
  const pop = node.client().blpop("list", 0);
  const read = node
    .client()
    .xreadgroup("GROUP", "g", "ann", "BLOCK", 0, "STREAMS", "events", ">")
    .catch(String);
  const blockedShards = (): number =>
    [...node.running.node.shardDrivers()].filter((one) => one.hasBlockedClients).length;
  await eventually(() => expect(blockedShards()).toBe(2));
  expect(String(await redis.xinfo("CONSUMERS", "events", "g"))).toContain("ann");
  await redis.call(flush);
  expect(blockedShards()).toBe(1);
  expect(await read).toContain("NOGROUP");
  await redis.rpush("list", "x");
  expect(await pop).toEqual(["list", "x"]);
});
