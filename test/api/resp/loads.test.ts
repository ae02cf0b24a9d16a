// HOLDFAST.LOAD and HOLDFAST.FILL on a real node. The simulator's `loads` workload covers
// forwarding, redirections and failovers.
import { setTimeout as delay } from "node:timers/promises";
import type { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { CommandDispatcher } from "../../../src/api/resp/command-dispatch.js";
import { parseFill } from "../../../src/api/resp/commands/load-requests.js";
import { CacheShardStore } from "../../../src/core/cache/shard-store.js";
import { bytesOf } from "../../../src/redis/types/args.js";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

type Arg = string | number;
type Loaded = [status: string, value: string | null, token: string];

let node: RedisNode;
let redis: Redis;
let sdk: CacheClient;
const kinds = {
  unevictable: { redis_db: "21", eviction: "none" },
  "one-slot": { redis_db: "22", one_slot: "true" },
  through: { redis_db: "23", origin: "read_through", write_policy: "write_through" },
  behind: { redis_db: "24", origin: "read_through", write_policy: "write_behind" },
};

beforeAll(async () => {
  node = await startRedisNode();
  redis = node.client();
  sdk = await connect({ endpoints: [node.endpoint] });
  for (const [name, config] of Object.entries(kinds)) await sdk.admin.createNamespace(name, config);
});
afterAll(async () => {
  await sdk.close();
  await node[Symbol.asyncDispose]();
});

const loadOn = (client: Redis, ...args: Arg[]) =>
  client.call("HOLDFAST.LOAD", args) as Promise<Loaded>;
const load = (...args: Arg[]) => loadOn(redis, ...args);
const fill = (...args: Arg[]) => redis.call("HOLDFAST.FILL", args);
const lease = async (key: string) => (await load(key, "LEASE", 60_000))[2];
const someToken = expect.stringMatching(/^[1-9]\d*$/);
const untilBlocked = (count: number) =>
  eventually(async () => expect(await redis.info("clients")).toContain(`blocked_clients:${count}`));

it("shares one load among multiplexed, waiting and SDK callers", async () => {
  const holder = node.client({ protocol: 2 });
  const [first, ...others] = await Promise.all(
    [1, 2, 3].map(() => loadOn(holder, "one", "LEASE", 60_000)),
  );
  expect(first).toEqual(["MISS", null, someToken]);
  expect(others).toEqual(Array(2).fill(["LOADING", null, null]));
  await holder.quit();
  expect(await load("one", "WAIT", 1)).toEqual(["LOADING", null, null]);
  const waiting = loadOn(node.client(), "one", "wait", 60_000);
  const native = sdk.namespace("default", { codec: text }).getOrLoad("one", async () => "own");
  await untilBlocked(1);
  expect(await fill("one", first?.[2] ?? "", "VALUE", "", "EX", 600, "TAGS")).toBe(1);
  expect([await waiting, await native]).toEqual([["HIT", "", null], ""]);
  expect(await redis.ttl("one")).toSatisfy((ttl: number) => ttl > 400 && ttl <= 600);
});

it.each([
  ["DEL", ["late-DEL"]],
  ["SET", ["late-SET", "new"]],
  ["RPUSH", ["late-RPUSH", "job"]],
  ["HOLDFAST.INVALIDATE", ["TAG", "ü"]],
  ["FLUSHDB", []],
])("does not store a fill after %s", async (command, args) => {
  const key = `late-${command}`;
  const token = await lease(key);
  await redis.call(command, args);
  const before = await redis.dump(key);
  expect(await fill(key, token, "VALUE", "old", "TAGS", "a", "ü")).toBe(0);
  expect(await fill(key, 0, "NOTFOUND")).toBe(0);
  expect(await redis.dump(key)).toEqual(before);
});

it("passes the lease on after a failure, skipping waiters that have left", async () => {
  const token = await lease("fails");
  const [gone, unblocked] = [node.client(), node.client()];
  const id = await unblocked.client("ID");
  loadOn(gone, "fails", "WAIT", 60_000, "LEASE", 60_000).catch(() => undefined);
  const interrupted = loadOn(unblocked, "fails", "WAIT", 60_000, "LEASE", 60_000);
  await untilBlocked(2);
  gone.disconnect();
  await redis.client("UNBLOCK", id);
  expect(await interrupted).toEqual(["LOADING", null, null]);
  await untilBlocked(0);
  expect(await fill("fails", token, "FAILED")).toBe(1);
  await eventually(async () => expect(await load("fails")).toEqual(["MISS", null, someToken]));
});

it("grants a new lease when one expires, and caches a missing row", async () => {
  const [, , expired] = await load("absent", "LEASE", 1);
  const [, , token] = await load("absent", "WAIT", 60_000);
  expect(await fill("absent", expired, "VALUE", "old")).toBe(0);
  expect(await fill("absent", token, "NOTFOUND", "EX", 600)).toBe(1);
  expect(await load("absent")).toEqual(["NEGATIVE", null, null]);
  expect([await redis.get("absent"), await redis.exists("absent")]).toEqual([null, 0]);
});

it("serves a stale value while one caller refreshes it", async () => {
  await fill("stale", await lease("stale"), "VALUE", "v", "PX", 1, "GRACE", 600_000);
  await delay(5);
  expect(await load("stale", "STALE")).toEqual(["STALE", "v", someToken]);
  expect(await load("stale", "STALE")).toEqual(["STALE", "v", null]);
  expect(await load("stale")).toEqual(["LOADING", null, null]);
});

it("refreshes early, except for collections and unevictable items", async () => {
  using _due = vi.spyOn(CacheShardStore.prototype, "isRefreshDue").mockReturnValue(true);
  const data = node.client({ db: 21 });
  for (const client of [redis, data]) await client.set("due", "v", "EX", 600);
  expect(await load("due")).toEqual(["HIT", "v", someToken]);
  expect(await loadOn(data, "due")).toEqual(["HIT", "v", null]);
  await redis.hset("hash", "f", "v");
  await expect(load("hash")).rejects.toThrow("WRONGTYPE");
});

// There is no origin worker, so a request that reached the origin would fail.
it.each([5, 21, 22, 23, 24])("only caches a copy in database %i", async (db) => {
  const client = node.client({ db });
  await eventually(async () => {
    const [, , token] = await loadOn(client, "copy");
    expect(await client.call("HOLDFAST.FILL", "copy", token, "VALUE", "v", "TAGS", "t")).toBe(1);
    expect(await loadOn(client, "copy")).toEqual(["HIT", "v", null]);
  });
  await client.call("HOLDFAST.INVALIDATE", "TAG", "t");
  expect(await loadOn(client, "copy")).toEqual(["MISS", null, someToken]);
});

it("works over HTTP, and emits the events of a SET", async () => {
  const post = async (...command: Arg[]) => {
    const headers = { "content-type": "application/json" };
    const response = await fetch(node.url, {
      method: "POST",
      headers,
      body: JSON.stringify(command),
    });
    return ((await response.json()) as { result: Loaded }).result;
  };
  const events: string[] = [];
  await redis.config("SET", "notify-keyspace-events", "KA");
  await node
    .client()
    .on("message", (_, event) => events.push(event))
    .subscribe("__keyspace@0__:web");
  const [, , token] = await post("HOLDFAST.LOAD", "web");
  const waiting = post("HOLDFAST.LOAD", "web", "WAIT", 20_000);
  await untilBlocked(1);
  expect(await post("HOLDFAST.FILL", "web", token, "VALUE", "v", "EX", 600)).toBe(1);
  expect(await waiting).toEqual(["HIT", "v", null]);
  await eventually(() => expect(events).toEqual(["set", "expire"]));
});

it("rejects bad arguments, transactions and scripts, and frees the lease of a bad fill", async () => {
  let token = await lease("bad");
  const errors = {
    "LOAD bad WAIT 60001": "WAIT is 60001; expected 0 to 60000",
    "LOAD bad LEASE 0": "LEASE is 0; expected 1 to 60000",
    "LOAD bad WAIT": "WAIT needs a number",
    "LOAD bad NX": "use HOLDFAST.LOAD key",
    "LOAD ": "key must not be empty",
    "FILL bad 1e3 FAILED": "invalid token",
    "FILL bad ? VALUE": "syntax error",
    "FILL bad ? VALUE v EX 1 PX 1": "syntax error",
    "FILL bad ? VALUE v EX 0": "EX is 0",
    "FILL bad ? VALUE v GRACE x": "not an integer",
    "FILL bad ? VALUE v TAGS ": "a tag has 0 bytes",
  };
  for (const [line, error] of Object.entries(errors)) {
    const [name, ...args] = line.replace("?", token).split(" ");
    await expect(redis.call(`HOLDFAST.${name}`, args)).rejects.toThrow(error);
    if (line.includes("?")) token = await lease("bad");
    expect(token).toEqual(someToken);
  }
  for (const [name = "", ...args] of [
    ["HOLDFAST.LOAD", "bad"],
    ["HOLDFAST.FILL", "bad", token, "FAILED"],
  ]) {
    await expect(redis.multi().del("bad").call(name, args).exec()).rejects.toThrow("EXECABORT");
    const script = redis.eval("return redis.call(unpack(ARGV))", 1, "bad", name, ...args);
    await expect(script).rejects.toThrow("not allowed from script");
  }
  expect(await fill("bad", token, "VALUE", "v")).toBe(1);
});

it("does not mistake a value or a tag for an option", () => {
  const parse = (line: string) =>
    parseFill(
      { namespace: "n", key: bytesOf("k"), lease: 7 },
      `FILL k 7 ${line}`.split(" ").map(bytesOf),
    );
  expect(parse("VALUE TAGS derived TAGS EX")).toMatchObject({ derived: true, tags: ["EX"] });
  expect(parse("NOTFOUND TAGS DERIVED")).toMatchObject({ derived: undefined, tags: ["DERIVED"] });
});

/** Holds requests as a distant primary would, until the test sends them. */
function holdRequests(): Disposable & {
  readonly take: (count: number) => Promise<(() => void)[]>;
} {
  const held: (() => void)[] = [];
  const { execute } = CommandDispatcher.prototype;
  const spy = vi.spyOn(CommandDispatcher.prototype, "execute").mockImplementation(function (
    this: CommandDispatcher,
    ...args
  ) {
    return new Promise((resolve) => held.push(() => resolve(execute.apply(this, args))));
  });
  const take = async (count: number): Promise<(() => void)[]> => {
    await eventually(() => expect(held).toHaveLength(count));
    return held.splice(0);
  };
  return { take, [Symbol.dispose]: () => spy.mockRestore() };
}

it("overlaps the loads and fills of a connection, but keeps their order with other commands", async () => {
  using requests = holdRequests();
  const keys = ["piped-a", "piped-b", "piped-c"];
  const loads = Promise.all(
    keys.map((key) => load(key, "WAIT", 60_000, "LEASE", 60_000, "BOUNDED")),
  );
  for (const send of await requests.take(3)) send();
  const fills = (await loads).map(([, , token], at) => fill(keys[at] ?? "", token, "VALUE", at));
  const again = Promise.all([load("piped-a"), load("piped-a"), redis.get("piped-b")]);
  // This fill shows that the commands before it have arrived.
  const last = fill("piped-d", 1, "FAILED");
  for (const send of await requests.take(4)) send();
  for (const send of await requests.take(3)) send();
  expect(await Promise.all([...fills, last])).toEqual([1, 1, 1, 0]);
  expect(await again).toEqual([["HIT", "0", null], ["HIT", "0", null], "1"]);
});

it.each(["before", "after"])(
  "ends a wait if a later load gets a lease %s it began",
  async (when) => {
    await lease(`taken-${when}`);
    using requests = holdRequests();
    const replies = Promise.all([load(`taken-${when}`, "WAIT", 60_000), load(`free-${when}`)]);
    const [taken, free] = await requests.take(2);
    (when === "before" ? free : taken)?.();
    if (when === "after") await requests.take(1);
    (when === "before" ? taken : free)?.();
    expect(await replies).toEqual([
      ["LOADING", null, null],
      ["MISS", null, someToken],
    ]);
  },
);
