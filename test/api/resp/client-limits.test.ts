// Limits on clients that send too much, read too little or stay silent. Other clients are
// unaffected.
import { connect, type Socket } from "node:net";
import type { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { limits } from "../../../src/model/limits.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

const mib = 2 ** 20;

let node: RedisNode;
let redis: Redis;
const sockets: Socket[] = [];
beforeAll(async () => {
  node = await startRedisNode();
  redis = node.client();
});
afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  await node[Symbol.asyncDispose]();
});

/** A raw connection and the data received on it. */
async function rawClient(port = node.proxy) {
  const socket = connect(port, "127.0.0.1");
  sockets.push(socket);
  const output = { text: "", isClosed: false };
  socket.on("data", (data) => {
    output.text += data.toString("latin1");
  });
  socket.on("error", () => undefined);
  socket.on("close", () => {
    output.isClosed = true;
  });
  await new Promise<void>((resolve) => socket.once("connect", resolve));
  return { socket, output };
}

async function clientMemory(): Promise<number> {
  return Number(/mem_clients_normal:(\d+)/.exec(await redis.info("memory"))?.[1]);
}

it("reads no more requests of a client that leaves its replies unread", async () => {
  await redis.set("large", Buffer.alloc(mib, "v"));
  const { socket, output } = await rawClient();
  socket.pause();
  // Two gigabytes of replies, through the fast path and through steps.
  socket.write("GET large\r\nGETRANGE large 0 -1\r\n".repeat(1000));
  await eventually(async () => expect(await clientMemory()).toBeGreaterThan(0));
  expect(await redis.ping()).toBe("PONG");
  expect(await clientMemory()).toBeLessThan(32 * mib);
  expect(output.isClosed).toBe(false);
  socket.destroy();
  // Only the client names remain.
  await eventually(async () => expect(await clientMemory()).toBeLessThan(1000));
});

it("rejects a stream counter that it cannot store, and keeps the stream", async () => {
  const setAdded = (count: number) => redis.call("XSETID", "s", "1-0", "ENTRIESADDED", count);
  await redis.xadd("s", "1-0", "f", "v");
  await expect(setAdded(2 ** 60)).rejects.toThrow("entries_added must be at most");
  await setAdded(Number.MAX_SAFE_INTEGER);
  await expect(redis.xadd("s", "2-0", "f", "v")).rejects.toThrow("entries_added must be at most");
  await redis.call("XGROUP", "CREATE", "s", "g", "0", "ENTRIESREAD", 2 ** 60);
  const read = await redis.xreadgroup("GROUP", "g", "c", "STREAMS", "s", ">");
  expect(read?.flat(4)).toEqual(["s", "1-0", "f", "v"]);
});

it("disconnects a subscriber that does not read, without affecting the others", async () => {
  const { socket, output } = await rawClient();
  socket.write("SUBSCRIBE news\r\n");
  await eventually(() => expect(output.text).toContain("subscribe"));
  socket.pause();
  const reader = node.client();
  let received = 0;
  reader.on("message", () => {
    received++;
  });
  await reader.subscribe("news");
  const message = Buffer.alloc(4 * mib, "m");
  let published = 0;
  for (let receivers = 2; receivers === 2; ) {
    published++;
    receivers = await redis.publish("news", message);
    await eventually(() => expect(received).toBe(published));
  }
  expect(published * message.length).toBeGreaterThan(limits.respUnreadBytesMax);
  // A paused socket does not notice that it was closed.
  socket.resume();
  await eventually(() => expect(output.isClosed).toBe(true));
});

it("serves a reply longer than one message, and rejects one beyond the limit", async () => {
  await redis.set("large", Buffer.alloc(6 * mib, "v"));
  const values = await redis.mgetBuffer("large", "large", "large");
  expect(values.map((value) => value?.length)).toEqual([6 * mib, 6 * mib, 6 * mib]);
  const tooMany = Array(Math.ceil(limits.respLongReplyBytesMax / (6 * mib))).fill("large");
  await expect(redis.mgetBuffer(...tooMany)).rejects.toThrow("ask for less at once");
  expect(await redis.strlen("large")).toBe(6 * mib);
  await redis.del("large");
});

it("serves others between the slow requests of one client", async () => {
  const script = "local n = 0 for i = 1, 40000 do n = n + i end return n";
  const slow = await rawClient();
  const request = `*3\r\n$4\r\nEVAL\r\n$${script.length}\r\n${script}\r\n$1\r\n0\r\n`;
  const count = 100;
  slow.socket.write(request.repeat(count));
  const replyCount = () => slow.output.text.split("\r\n").length - 1;
  await eventually(() => expect(replyCount()).toBeGreaterThan(0), 1);
  expect(await redis.ping()).toBe("PONG");
  expect(replyCount()).toBeLessThan(count);
  await eventually(() => expect(replyCount()).toBe(count));
});

it("closes a connection after a protocol error, even if the client keeps it open", async () => {
  for (const [bytes, error] of [
    ["*1\r\n*1\r\n*1\r\n", "expected '$', got '*'"],
    ["*2000000\r\n", "invalid multibulk length"],
    ["*1\r\n$536870912\r\n", "invalid bulk length"],
    [Buffer.alloc(limits.respLineBytesMax + 100, 1), "too big inline request"],
  ] as const) {
    const { socket, output } = await rawClient();
    socket.write(bytes);
    await eventually(() => expect(output.text).toBe(`-ERR Protocol error: ${error}\r\n`));
    await eventually(() => expect(output.isClosed).toBe(true));
  }
});

it("rejects an oversized value, names the limit and keeps the connection", async () => {
  const long = limits.respBulkBytesMax + 1;
  await expect(redis.set("long", Buffer.alloc(long))).rejects.toThrow(
    `the limit of ${long - 1} bytes`,
  );
  expect(await redis.ping()).toBe("PONG");
});

it("uses little memory for a transaction with many short replies", async () => {
  const many = redis.multi();
  for (let at = 0; at < 5000; at++) many.get("short");
  const before = process.memoryUsage().arrayBuffers;
  const done = many.exec();
  let peak = 0;
  const sampler = setInterval(() => {
    peak = Math.max(peak, process.memoryUsage().arrayBuffers - before);
  }, 1);
  expect(await done).toHaveLength(5000);
  clearInterval(sampler);
  // A buffer for each of them would take 160 MB.
  expect(peak).toBeLessThan(50 * mib);
});
