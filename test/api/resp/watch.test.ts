// WATCH fails closed: a transaction either checks and writes atomically, or has no effect.
import { connect as dial } from "node:net";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { CommandDispatcher } from "../../../src/api/resp/command-dispatch.js";
import { errorReply } from "../../../src/protocol/resp/reply.js";
import { PlainClient, type Request } from "../../redis/plain-client.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let node: RedisNode;
beforeAll(async () => {
  node = await startRedisNode();
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => node[Symbol.asyncDispose]());

const open = () => new PlainClient(dial(node.proxy, "127.0.0.1"));
const key = "{a}watched";
const write = ["SET", key, "new"];
const other = ["SET", "{a}other", 1];
const invalidate = ["HOLDFAST.INVALIDATE", "TAG", "t"];
const setBoth = "redis.call('SET', ARGV[1], 'new') redis.call('SET', ARGV[2], 'new')";
const keyless = (name: string) => ["EVAL", "return redis.call('SET', ARGV[1], 'new')", 0, name];

it.each<[string, Request[]]>([
  ["a read of the database before the write", [["DBSIZE"], write]],
  ["an invalidation after the write", [write, invalidate]],
  ["another write after a barrier", [write, ["DBSIZE"], other]],
  ["a script without keys", [keyless(key)]],
  ["a command and a script without keys", [other, keyless(key)]],
  ["a script without keys on another slot", [write, keyless("{b}")]],
  ["a script on another slot after the write", [write, ["EVAL", "return 1", 1, "{b}"]]],
])("commits exactly one of two racing transactions with %s", async (_name, commands) => {
  using first = open();
  using second = open();
  await first.call("SET", key, "old");
  await Promise.all([first, second].map((client) => client.call("WATCH", key)));
  const results = await Promise.all([first, second].map((client) => client.transaction(commands)));
  expect(results.filter((result) => result === null)).toHaveLength(1);
  expect(results.filter(Array.isArray)).toHaveLength(1);
  expect(await first.call("GET", key)).toBe("new");
});

it.each<[string, Request[]]>([
  ["an invalidation before the write", [invalidate, write]],
  ["a barrier between two writes", [other, ["DBSIZE"], write]],
  ["a stored result after a barrier", [other, ["DBSIZE"], ["SORT", "{a}none", "STORE", key]]],
  ["only a script on another slot", [["EVAL", "return redis.call('SET', KEYS[1], 1)", 1, "{b}"]]],
  ["a script without keys that uses two slots", [other, ["EVAL", setBoth, 0, key, "{b}"]]],
  ["a script without keys that returns to the slot", [other, ["EVAL", setBoth, 0, "{b}", key]]],
  ["more scripts than one operation holds", new Array(300).fill(keyless(key))],
])("rejects a transaction with %s, without effect", async (_name, commands) => {
  using client = open();
  await client.pipeline([
    ["DEL", "{a}other", "{b}"],
    ["SET", key, "old"],
    ["WATCH", key],
  ]);
  expect(await client.transaction(commands)).toMatch(/^-(EXECABORT|CROSSSLOT)/);
  expect(await client.call("MGET", key, "{a}other", "{b}")).toEqual(["old", null, null]);
});

it.each<[string, Request[], Request, RegExp]>([
  ["CLUSTERDOWN no primary", [], write, /^-EXECABORT .*WATCH failed: CLUSTERDOWN/],
  ["CLUSTERDOWN no primary", [["WATCH", key]], write, /^OK$/],
  ["CLUSTERDOWN no primary", [["UNWATCH"]], write, /^OK$/],
  ["MOVED 15495 host:1", [], write, /^-MOVED/],
  ["MOVED 15495 host:1", [], ["SET", "{b}", 1], /^OK$/],
])(
  "after WATCH fails with %s, and %j, EXEC of %j returns %s",
  async (error, next, command, reply) => {
    using client = open();
    vi.spyOn(CommandDispatcher.prototype, "step").mockReturnValueOnce(errorReply(error));
    await client.pipeline([["WATCH", key], ...next]);
    expect(String(await client.transaction([command]))).toMatch(reply);
  },
);

const incr = (name: string): Request => ["EVAL", "return redis.call('INCR', ARGV[1])", 0, name];
const declared = ["EVAL", "return redis.call('INCR', KEYS[1])", 1, "{b}"];

it.each<[Request[], unknown[]]>([
  [[incr("{b}")], [1]],
  [
    [["INCR", key], incr("{b}"), incr(key), incr("{c}"), incr("{b}")],
    [1, 1, 2, 1, 2],
  ],
  [
    [declared, incr("{b}"), declared, incr(key)],
    [1, 2, 3, 1],
  ],
  [
    [["DBSIZE"], incr("{b}"), incr(key), ["DBSIZE"]],
    [0, 1, 1, 2],
  ],
])(
  "runs the scripts of %j on other slots once, and only after the check",
  async (commands, replies) => {
    using client = open();
    await client.pipeline([["FLUSHDB"], ["WATCH", key], write]);
    expect(await client.transaction(commands)).toBeNull();
    expect(await client.pipeline([["DEL", key], ["DBSIZE"], ["WATCH", key]])).toEqual([1, 0, "OK"]);
    expect(await client.transaction(commands)).toEqual(replies);
  },
);
