// Requests that a node runs in time slices or in another thread have the results of small ones, and
// let other work run meanwhile. `npm run bench -- stall` measures for how long they block it.
import { once } from "node:events";
import { connect } from "node:net";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { TurnBudget } from "../../src/api/admission/turn-budget.js";
import { limits } from "../../src/model/limits.js";
import { runInSlices } from "../../src/platform/time-slicer.js";
import { largeScriptBytes } from "../../src/redis/lua/run-script.js";
import { eventually } from "../eventually.js";
import { PlainClient } from "../redis/plain-client.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";
import { startOneNode } from "../server/one-node.js";

const many = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));

let node: RedisNode;
beforeAll(async () => {
  node = await startRedisNode();
});
afterAll(() => node[Symbol.asyncDispose]());

async function open(): Promise<PlainClient> {
  const socket = connect(node.proxy, "127.0.0.1");
  await once(socket, "connect");
  return new PlainClient(socket);
}

it("runs a few steps at once, and yields between many slow ones", async () => {
  const order: (number | "other")[] = [];
  function* steps(count: number): Generator<void> {
    for (let at = 0; at < count; at++) {
      order.push(at);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
      yield;
    }
  }
  setImmediate(() => order.push("other"));
  expect(runInSlices(steps(2), 2)).toBeUndefined();
  await runInSlices(steps(5), 2);
  expect(order).toEqual([0, 1, 0, 1, 2, 3, "other", 4]);
});

it("confirms many subscriptions in order, ahead of the next reply", async () => {
  using subscriber = await open();
  using other = await open();
  const names = many(20_000, (at) => `user:${at}`);
  const first = await subscriber.pipeline([
    ["SUBSCRIBE", ...names],
    ["PING", "end"],
  ]);
  await eventually(() => expect(subscriber.pushed.at(-1)).toEqual(["pong", "end"]));
  const confirmations = [...first, ...subscriber.pushed.slice(0, -1)];
  expect(confirmations).toEqual(names.map((name, at) => ["subscribe", name, at + 1]));
  expect(await other.call("PUBLISH", "user:19999", "hello")).toBe(1);
  await eventually(() => expect(subscriber.pushed.at(-1)).toContain("hello"));
  expect(await subscriber.pipeline([["RESET"], ["EXISTS", "absent"]])).toEqual(["RESET", 0]);
  expect(await other.call("PUBSUB", "CHANNELS")).toEqual([]);
});

it("counts the subscribers of many channels, also of a repeated one", async () => {
  using subscriber = await open();
  using client = await open();
  await subscriber.call("SUBSCRIBE", "counted");
  const names = many(10_000, (at) => (at % 1000 === 0 ? "counted" : `idle:${at}`));
  const expected = names.flatMap((name) => [name, name === "counted" ? 1 : 0]);
  expect(await client.call("PUBSUB", "NUMSUB", ...names)).toEqual(expected);
  await subscriber.call("UNSUBSCRIBE");
});

it("describes the settings and commands that a long list names", async () => {
  using client = await open();
  const patterns = [...many(20_000, (at) => `*unknown${at}`), "MAXMEM*"];
  const settings = await client.call("CONFIG", "GET", "maxmem*");
  expect(settings).toContain("maxmemory");
  expect(await client.call("CONFIG", "GET", ...patterns)).toEqual(settings);
  const all = (await client.call("COMMAND")) as [string][];
  const names = many(3000, (at) => ["get", "unknown", "set"][at % 3] ?? "");
  const expected = names.map((name) => all.find(([one]) => one === name) ?? null);
  expect(await client.call("COMMAND", "INFO", ...names)).toEqual(expected);
});

it("tracks many prefixes, and finds an overlap among them", async () => {
  using client = await open();
  using writer = await open();
  const track = (prefixes: string[]) =>
    client.call("CLIENT", "TRACKING", "ON", "BCAST", ...prefixes.flatMap((one) => ["PREFIX", one]));
  await client.call("HELLO", 3);
  const prefixes = many(20_000, (at) => `t${at}:`);
  expect(await track([...prefixes, "t777"])).toContain(
    "'t777:' overlaps with another provided prefix 't777'",
  );
  expect(await track(prefixes)).toBe("OK");
  expect(await track(["u", "t5:x"])).toContain("'t5:x' overlaps with an existing prefix 't5:'");
  const tracked = ["t0:", "t19999:a", "t9:a", "t9:b"];
  await writer.pipeline(["a", "t9", "t20000:", "u", ...tracked].map((key) => ["SET", key, 1]));
  await eventually(() => {
    const keys = client.pushed.flat(2).filter((one) => one !== "invalidate");
    expect(keys.toSorted()).toEqual(tracked);
  });
});

it("keeps no subscription of a client that leaves during its command", async () => {
  using other = await open();
  {
    using subscriber = await open();
    void subscriber.call("SUBSCRIBE", ...many(50_000, (at) => `left:${at}`));
    const first = () => other.call("PUBSUB", "NUMSUB", "left:0");
    await eventually(async () => expect(await first()).toEqual(["left:0", 1]));
  }
  await eventually(async () => expect(await other.call("PUBSUB", "CHANNELS")).toEqual([]));
});

it.each([
  ["one slot", (at: number) => `{watched}${at}`, ["INCR", "{watched}count"]],
  ["many slots", (at: number) => `watched:${at}`, ["PING"]],
])("watches each of many keys in %s", async (_name, keyOf, command) => {
  using client = await open();
  using other = await open();
  const keys = many(20_000, keyOf);
  for (const changed of [undefined, keys[0], keys.at(-1)]) {
    expect(await client.call("WATCH", ...keys, ...keys.slice(0, 10))).toBe("OK");
    if (changed !== undefined) await other.call("SET", changed, "new");
    const reply = await client.transaction([command]);
    expect(reply).toEqual(changed === undefined ? [expect.anything()] : null);
  }
});

it("compiles a large script in another thread, with the same results and errors", async () => {
  using client = await open();
  const padding = `--${"x".repeat(largeScriptBytes)}`;
  const sha = await client.call("SCRIPT", "LOAD", `return redis.call('INCR', KEYS[1]) ${padding}`);
  expect(await client.call("EVALSHA", String(sha), 1, "runs")).toBe(1);
  expect(await client.transaction([["EVALSHA", String(sha), 1, "runs"]])).toEqual([2]);
  expect(await client.call("EVAL", `return 7 ${padding}`, 0)).toBe(7);
  const error = await client.call("SCRIPT", "LOAD", "return ) --");
  expect(error).toMatch(/^-ERR Error compiling script/);
  expect(await client.call("SCRIPT", "LOAD", `return ) ${padding}`)).toBe(error);
});

it("returns every key in pages of at most the limit, whatever the COUNT", async () => {
  const client = node.client();
  const keys = many(25_000, (at) => `page:${at}`);
  await client.mset(keys.flatMap((key) => [key, "1"]));
  const found = new Set<string>();
  for (let cursor = "0", pages = 0; cursor !== "0" || pages === 0; pages++) {
    const [next, page] = await client.scan(cursor, "MATCH", "page:*", "COUNT", 1_000_000);
    expect(page.length).toBeLessThan(1.5 * limits.scanKeysMax);
    for (const key of page) found.add(key);
    cursor = next;
  }
  expect(found.size).toBe(keys.length);
});

it("encodes a large reply over HTTP completely, and in order with its neighbours", async () => {
  const ids = many(100_000, String);
  await node.client().rpush("ids", ids as never);
  const body = JSON.stringify([
    ["ECHO", "a"],
    ["LRANGE", "ids", 0, -1],
    ["ECHO", "b"],
  ]);
  const headers = { authorization: "Bearer none" };
  const response = await fetch(`${node.url}/pipeline`, { method: "POST", headers, body });
  expect(await response.json()).toEqual([{ result: "a" }, { result: ids }, { result: "b" }]);
});

it("runs the items of a full batch in order, and invalidates many long keys", async () => {
  await using own = await startOneNode();
  const namespace = "default";
  const increment = { namespace, key: Buffer.from("count"), delta: 1 };
  const items = many(limits.batchItemsMax, () => ({ increment }));
  const { results } = await own.call("CacheService.Batch", { items });
  const values = (results as { increment: { value: number } }[]).map((one) => one.increment.value);
  expect(values).toEqual(many(items.length, (at) => at + 1));
  const keys = many(200, (at) => Buffer.from(`${at}`.padEnd(10_000, "x")));
  const sets = keys.map((key) => ({ set: { namespace, key, value: Buffer.from("v") } }));
  await own.call("CacheService.Batch", { items: sets });
  await own.call("CacheService.Invalidate", { namespace, keys });
  const gets = keys.map((key) => ({ get: { namespace, key } }));
  const after = await own.call("CacheService.Batch", { items: gets });
  expect(after["results"]).toMatchObject(keys.map(() => ({ get: { status: "MISS" } })));
});

it("lets no later call overtake the items of a batch", async () => {
  await using own = await startOneNode();
  const increment = { namespace: "default", key: Buffer.from("count"), delta: 1 };
  const items = many(2000, () => ({ increment }));
  await own.call("CacheService.Increment", increment);
  const isSpent = vi.spyOn(TurnBudget.prototype, "isSpent", "get");
  onTestFinished(() => isSpent.mockRestore());
  let checks = 0;
  isSpent.mockImplementation(() => ++checks % 3 === 0);
  const batch = own.call("CacheService.Batch", { items });
  await vi.waitUntil(() => checks > 0, { interval: 1, timeout: 30_000 });
  expect(await own.call("CacheService.Increment", increment)).toMatchObject({ value: 2002 });
  await batch;
  // The fast path runs 32 items at a time.
  expect(checks).toBeGreaterThan(items.length / 32);
});
