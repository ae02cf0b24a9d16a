// A rejected request has no effect. Every kind of rejection is tried at every position in a
// transaction, with every kind of write that could be left behind.
import { connect as connectTo } from "node:net";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { connect } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { PlainClient, type Request } from "../../redis/plain-client.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let node: RedisNode;
let client: PlainClient;
const open = (port: number) =>
  new PlainClient(connectTo({ port, host: "127.0.0.1", noDelay: true }));

const many = Array.from({ length: 1100 }, (_, at) => at);
const script = (source: string, ...keys: string[]): Request => [
  "EVAL",
  source,
  keys.length,
  ...keys,
];
const keysOf = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`);
const remove = "return redis.call('DEL', KEYS[1])";

/** Each of them removes or changes `{a}data`. */
const writes: Record<string, Request[]> = {
  "a command": [["DEL", "{a}data"]],
  "a command of several slots": [["DEL", "{a}data", "{b}other"]],
  "an MSET of several slots": [["MSET", "{b}other", 2, "{a}data", 2]],
  "a script": [script(remove, "{a}data")],
  "two scripts": [script("return 1", "{a}data"), script(remove, "{a}data")],
  "commands around others": [["PING"], ["TIME"], ["SELECT", 0], ["DEL", "{a}data"], ["TIME"]],
};
/** These cannot share a step, so they can be prevented but not rolled back. */
const separateWrites: Record<string, Request[]> = {
  FLUSHDB: [["FLUSHDB"]],
  "a script without keys": [script("return redis.call('DEL', '{a}data')")],
  "a command behind DBSIZE": [["DBSIZE"], ["DEL", "{a}data"]],
};

const atQueueTime: Record<string, Request> = {
  "keys in two slots": ["SUNIONSTORE", "{b}all", "{b}all", "{a}set"],
  RENAME: ["RENAME", "{a}set", "{b}set"],
  "a script in two slots": script("return 1", "{a}x", "{b}x"),
  "SORT to another slot": ["SORT", "{a}set", "STORE", "{b}sorted"],
  "GEORADIUS to another slot": ["GEORADIUS", "{b}geo", 0, 0, 1, "km", "STORE", "{c}near"],
  "COPY to another database": ["COPY", "{b}x", "{b}y", "DB", 1],
  "an unknown database": ["SELECT", 99],
  "a key that is too long": ["SET", "k".repeat(70_000), 1],
  "a script that is too long": script(`--${"x".repeat(1024 * 1024)}`),
  "too many tags": ["HOLDFAST.SET", "{b}page", 1, "TAGS", ...many],
  "an empty tag to invalidate": ["HOLDFAST.INVALIDATE", "TAG", ""],
  "a string that is too long": ["SET", "{b}large", "x".repeat(70_000)],
  "a string whose item is too large": ["SET", "{b}large", "x".repeat(63_990)],
  "an unknown command": ["JSON.SET", "{b}x", "$", 1],
};

/** Redis would serve each of them. */
const atRunTime: Record<string, Request> = {
  "too many elements": ["SUNIONSTORE", "{a}all", "{a}set"],
  "too many elements in a script": script("return redis.call('SORT', KEYS[1])", "{a}set"),
  "an item that grows too large": ["SETRANGE", "{a}large", 70_000, "x"],
  "too many keys": ["DEL", ...keysOf("{a}", 65_537)],
  "a script that returns its rejection": script("return redis.pcall('SET', '{b}x', 1)", "{a}x"),
  "a string that is too long": ["SETRANGE", "{a}long", 9_000_000, "x"],
  "a bitmap that is too long": ["SETBIT", "{a}bits", 100_000_000, 1],
  "a script beyond its limits": script("local s = 'x' while true do s = s .. s end", "{a}x"),
  "a script that leaves its slot": script("return redis.call('GET', '{b}x')", "{a}x"),
  "a script that scans": script("return redis.call('SCAN', 0)", "{a}x"),
};

const fill: Request[] = [
  ["SET", "{a}data", 1],
  ["SET", "{b}other", 1],
];
const state = () => client.call("MGET", "{a}data", "{b}other");

beforeAll(async () => {
  node = await startRedisNode();
  client = open(node.proxy);
  await using sdk = await connect({ endpoints: [node.endpoint], shared: false });
  await sdk.admin.setNamespace("default", { max_step_elements: "1000", max_item_bytes: "64kb" });
});
beforeEach(() => client.pipeline([...fill, ["SADD", "{a}set", ...many]]));
afterAll(() => node?.[Symbol.asyncDispose]());

describe("a transaction", () => {
  it.each(Object.entries(atQueueTime))("is aborted as a whole by %s", async (_name, rejected) => {
    for (const [name, write] of Object.entries({ ...writes, ...separateWrites })) {
      for (const requests of [
        [rejected, ...write],
        [...write, rejected],
      ]) {
        expect(await client.transaction(requests), name).toMatch(/^-EXECABORT/);
        expect(await state(), name).toEqual(["1", "1"]);
      }
    }
  });

  it.each(Object.entries(atRunTime))("loses only the slot of %s", async (kind, rejected) => {
    const orders = [
      ...Object.entries({ ...writes, ...separateWrites }).map(
        ([name, write]) => [name, [rejected, ...write]] as const,
      ),
      ...Object.entries(writes).map(
        ([name, write]) => [`${name} first`, [...write, rejected]] as const,
      ),
    ];
    for (const [name, requests] of orders) {
      await client.pipeline([...fill, ["DEL", "{c}count"]]);
      const replies = await client.transaction([["INCR", "{c}count"], ...requests]);
      expect(await client.call("MGET", "{a}data", "{c}count"), `${kind}, ${name}`).toEqual([
        "1",
        "1",
      ]);
      expect(Array.isArray(replies) && replies[1 + requests.indexOf(rejected)]).toMatch(/^-/);
    }
  });

  it.each(Object.entries({ ...writes, ...separateWrites }))(
    "does not run %s when a watched key has changed",
    async (_name, write) => {
      await client.pipeline([
        ["WATCH", "{a}watched"],
        ["INCR", "{a}watched"],
      ]);
      expect(await client.transaction([...write, ["SET", "{a}result", 1]])).toBeNull();
      expect(await state()).toEqual(["1", "1"]);
      await client.call("WATCH", "{a}watched");
      expect(await client.transaction([...write, ["SET", "{a}result", 1]])).toContain("OK");
      expect(await state()).not.toEqual(["1", "1"]);
    },
  );

  it("undoes a script that fails as in Redis, and runs the other commands", async () => {
    const failing = script(`redis.call('DEL', KEYS[1]) error('no')`, "{a}data");
    for (const count of [1, 3, 20]) {
      await client.pipeline([...fill, ["DEL", "{a}count"]]);
      const requests = Array.from({ length: count }, () => [["INCR", "{a}count"], failing]).flat();
      const replies = await client.transaction([...requests, ["GET", "{a}data"]]);
      const expected = many
        .slice(1, count + 1)
        .flatMap((n) => [n, expect.stringMatching(/^-ERR.*no/)]);
      expect(replies).toEqual([...expected, "1"]);
    }
  });

  it("runs scripts separately if together they exceed the limits", async () => {
    const busy = script("for i = 1, 150000 do end return redis.call('INCR', KEYS[1])", "{a}runs");
    expect(await client.transaction([busy, busy, busy, busy, busy])).toEqual([1, 2, 3, 4, 5]);
  });

  it("runs parts separately if together they have too many keys", async () => {
    const [first, second] = [keysOf("{a}x", 9000), keysOf("{a}y", 9000)];
    for (const requests of [
      [["DEL", ...first], script("return 0", "{a}x"), ["DEL", ...second]],
      [
        ["DEL", ...first],
        ["SELECT", 0],
        ["DEL", ...second],
      ],
      [["DEL", ...first, "{b}x"], ["PING"], ["DEL", ...second, "{b}x"]],
    ]) {
      await client.pipeline([
        ["MSET", "{a}x1", 1, "{a}y1", 1],
        ["WATCH", "{a}data"],
      ]);
      const replies = await client.transaction([["GET", "{a}data"], ...requests]);
      expect(replies).toEqual(["1", 1, expect.anything(), 1]);
    }
  });

  it("runs a script without keys together with the check of its watched keys", async () => {
    await client.call("WATCH", "{a}data");
    const own = script("return redis.call('INCR', '{a}data')");
    const replies = await client.transaction([own, ["DEL", "{a}data"]]);
    expect(replies).toEqual([2, 1]);
  });

  it("evaluates against the data left by its earlier commands", async () => {
    const heavy = script(
      "local s = 'x' for i = 1, tonumber(redis.call('GET', KEYS[1]) or 0) do s = s .. s end",
      "{a}n",
    );
    const undone = await client.transaction([["DEL", "{a}data"], ["SET", "{a}n", 1e7], heavy]);
    expect(undone).toMatch(/^-/);
    expect(await state()).toEqual(["1", "1"]);
    await client.call("SET", "{a}log", "x".repeat(40_000));
    const replies = await client.transaction([
      ["DEL", "{a}log", ...keysOf("{a}x", 3000)],
      script("return 0", "{a}x"),
      ["DEL", ...keysOf("{a}y", 3000)],
      ["APPEND", "{a}log", "x".repeat(40_000)],
    ]);
    expect(replies).toEqual([1, 0, 0, 40_000]);
  });

  it("fails only the script that calls an unknown command", async () => {
    const typo = script("return redis.call('GETT', KEYS[1])", "{a}x");
    const replies = await client.transaction([["INCR", "{a}data"], typo]);
    expect(replies).toEqual([2, expect.stringContaining("Unknown Redis command")]);
  });

  it("sends its own messages and those of its scripts in order", async () => {
    using subscriber = open(node.proxy);
    await subscriber.call("SUBSCRIBE", "c");
    const publishScript = (n: number, ...keys: string[]) =>
      script(`redis.call('PUBLISH', 'c', '${n}')`, ...keys);
    const senders = [
      (n: number): Request => ["PUBLISH", "c", n],
      (n: number) => publishScript(n, "a"),
      (n: number) => publishScript(n, "b"),
      (n: number) => publishScript(n),
    ];
    let sent = 0;
    for (const first of senders) {
      for (const second of senders) {
        for (const third of senders) {
          const requests = [first, second, third].map((sender) => sender(sent++));
          await client.transaction([["SET", "a", 1], ...requests, ["SET", "b", 1]]);
        }
      }
    }
    const expected = Array.from({ length: sent }, (_, n) => ["message", "c", `${n}`]);
    await eventually(() => expect(subscriber.pushed).toEqual(expected));
  });

  it("is never separated from its database or its MULTI by the rate limit", async () => {
    await using limited = await startRedisNode({ "client-rate": "1" });
    using greedy = open(limited.proxy);
    await greedy.call("MGET", ...many);
    const replies = await greedy.pipeline([["SELECT", 1], ["MULTI"], ["DEL", "k"], ["EXEC"]]);
    expect(replies).toEqual([
      "OK",
      "OK",
      expect.stringMatching(/^-BUSY/),
      expect.stringMatching(/^-EXECABORT/),
    ]);
  });
});

it("runs no part of a command with an invalid key or value", async () => {
  expect(await client.call("MSET", "{a}data", 2, "k", "v".repeat(70_000))).toMatch(/^-/);
  expect(await client.call("MSET", "{a}data", 2, "k".repeat(70_000), 2)).toMatch(/^-/);
  expect(await state()).toEqual(["1", "1"]);
});

it.each([
  ["/db/99/flushdb", undefined],
  ["/db/00/flushdb", undefined],
  ["/db/99", ["FLUSHDB"]],
  ["/db/99/pipeline", [["PING"], ["FLUSHDB"]]],
  ["/pipeline", [["SELECT", 99], ["FLUSHDB"]]],
  ["/db/99/multi-exec", [["FLUSHDB"]]],
  ["/multi-exec", [["SELECT", 99], ["FLUSHDB"]]],
  ["/multi-exec", [["FLUSHDB"], atQueueTime["RENAME"]]],
])("runs no part of a rejected HTTP request: %s %j", async (path, body) => {
  const sent = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
  const response = await fetch(node.url + path, {
    headers: { authorization: "Bearer x" },
    ...sent,
  });
  expect([response.status, await response.json()]).toEqual([400, { error: expect.any(String) }]);
  // This reply follows any flush that the request might have started.
  await client.call("HOLDFAST.INVALIDATE", "TAG", "none");
  expect(await state()).toEqual(["1", "1"]);
});
