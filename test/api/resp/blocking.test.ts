// Blocking commands: which clients receive elements, and in which order.
import { connect } from "node:net";
import type { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let node: RedisNode;
let redis: Redis;
beforeAll(async () => {
  node = await startRedisNode();
  redis = node.client();
});
afterAll(() => node[Symbol.asyncDispose]());
beforeEach(() => redis.flushall());

/** Resolves once `count` clients are blocked. */
async function untilBlocked(count: number): Promise<void> {
  await eventually(async () => {
    expect(await redis.info("clients")).toContain(`blocked_clients:${count}\r`);
  });
}

/** Blocks a client behind the others. It adds its name to `served` when it is unblocked. */
async function blockBehind(others: number, served: string[], name: string): Promise<void> {
  const client = node.client();
  client.blpop("{q}", 0).then(
    (reply) => served.push(`${name} ${reply?.[1]}`),
    () => undefined,
  );
  await untilBlocked(others + 1);
}

it("serves blocked clients in FIFO order, one element each", async () => {
  const served: string[] = [];
  for (const [at, name] of ["a", "b", "c"].entries()) await blockBehind(at, served, name);
  await redis.rpush("{q}", "1", "2");
  await eventually(() => expect(served).toEqual(["a 1", "b 2"]));
  expect(await redis.exists("{q}")).toBe(0);
  await redis.multi().rpush("{q}", "3").rpush("{q}", "4").exec();
  await eventually(() => expect(served).toEqual(["a 1", "b 2", "c 3"]));
  expect(await redis.lrange("{q}", 0, -1)).toEqual(["4"]);
});

it("delivers nothing to disconnected or unblocked clients", async () => {
  const [gone, ended, last] = [node.client(), node.client(), node.client()];
  gone.brpop("q", 0).catch(() => undefined);
  await untilBlocked(1);
  const id = await ended.client("ID");
  const failed = ended.brpop("q", 0).catch((error: Error) => error.message);
  await untilBlocked(2);
  const reply = last.brpop("q", 0);
  await untilBlocked(3);
  gone.disconnect();
  expect(await redis.call("CLIENT", "UNBLOCK", String(id), "ERROR")).toBe(1);
  expect(await failed).toContain("UNBLOCKED");
  await untilBlocked(1);
  await redis.lpush("q", "x");
  expect(await reply).toEqual(["q", "x"]);
});

it("never waits in a script, as in Redis 7.4", async () => {
  const pop = "return redis.call('BLPOP', KEYS[1], 0)";
  expect(await redis.eval(pop, 1, "q")).toBeNull();
  await redis.rpush("q", "1");
  expect(await redis.eval(pop, 1, "q")).toEqual(["q", "1"]);
});

it("chains an element through several lists, and stays blocked on a wrong type", async () => {
  const [first, second] = [node.client(), node.client()];
  const moved = first.blmove("{q}a", "{q}b", "LEFT", "RIGHT", 0);
  const taken = second.blpop("{q}b", "{q}c", 0);
  await untilBlocked(2);
  await redis.set("{q}a", "text");
  await redis.del("{q}a");
  await redis.rpush("{q}a", "x");
  expect(await moved).toBe("x");
  expect(await taken).toEqual(["{q}b", "x"]);
});

it("blocks on sorted sets and times out", async () => {
  const client = node.client();
  expect(await client.bzpopmin("z", 0.05)).toBeNull();
  const reply = client.bzpopmax("z", 0);
  await untilBlocked(1);
  await redis.zadd("z", 1, "a", 2, "b");
  expect(await reply).toEqual(["z", "b", "2"]);
  expect(await client.zrange("z", 0, -1)).toEqual(["a"]);
});

it("does not treat a tiny timeout as infinite", async () => {
  expect(await node.client().bzpopmin("z", 0.0001)).toBeNull();
});

it("detects a disconnect despite commands pipelined behind a blocking one", async () => {
  const socket = connect(node.proxy, "127.0.0.1").setNoDelay();
  socket.write("BRPOP q 0\r\n");
  for (let sent = 0; sent < 40; sent++) {
    await untilBlocked(1);
    socket.write("PING\r\n");
  }
  socket.end();
  await untilBlocked(0);
  await redis.lpush("q", "x");
  expect(await redis.llen("q")).toBe(1);
});
