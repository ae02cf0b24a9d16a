// The number of keys that one command or transaction may change in a slot.
import { connect } from "node:net";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { limits } from "../../../src/model/limits.js";
import { PlainClient, type Request } from "../../redis/plain-client.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

const max = limits.commandChangesMax;
const refusal = /^-ERR .* at most 16384 keys of one slot/;
const keysOf = (count: number, from = 0) =>
  Array.from({ length: count }, (_, at) => `{a}${from + at}`);
const pairs = (keys: readonly string[]) => keys.flatMap((key) => [key, 1]);

let node: RedisNode;
let client: PlainClient;
beforeAll(async () => {
  node = await startRedisNode();
  client = new PlainClient(connect({ port: node.proxy, host: "127.0.0.1" }));
});
beforeEach(() => client.call("DEL", "{a}0", `{a}${max}`));
afterAll(() => node?.[Symbol.asyncDispose]());

const writes: Record<string, (keys: string[]) => Promise<unknown>> = {
  MSET: (keys) => client.call("MSET", ...pairs(keys)),
  MSETNX: (keys) => client.call("MSETNX", ...pairs(keys)),
  MSETEX: (keys) => client.call("MSETEX", keys.length, ...pairs(keys)),
  MULTI: (keys) => client.transaction(keys.map((key) => ["SET", key, 1])),
};

it.each(Object.entries(writes))("admits %s up to the limit, and no further", async (_, write) => {
  expect(await write(keysOf(max + 1))).toMatch(refusal);
  expect(await client.call("EXISTS", "{a}0", `{a}${max}`)).toBe(0);
  await write(keysOf(max));
  expect(await client.call("UNLINK", ...keysOf(max + 1))).toMatch(refusal);
  expect(await client.call("DEL", ...keysOf(max))).toBe(max);
});

it("counts neither repeated keys nor those that are only read", async () => {
  const increments = new Array<Request>(max + 1).fill(["INCR", "{a}0"]);
  expect(await client.transaction(increments)).toHaveLength(max + 1);
  expect(await client.call("SUNIONSTORE", "{a}all", ...keysOf(max + 1, 3 * max))).toBe(0);
});

it("divides a transaction whose parts exceed the limit only together", async () => {
  const part = (from: number): Request => ["MSET", "{b}x", 1, ...pairs(keysOf(max, from))];
  expect(await client.transaction([part(0), part(max)])).toEqual(["OK", "OK"]);
  expect(await client.call("EXISTS", "{a}0", `{a}${max}`)).toBe(2);
});

it("lets a script change more keys", async () => {
  const source = "for i = 0, ARGV[1] do redis.call('SET', '{a}' .. i, 1) end return 1";
  expect(await client.transaction([["EVAL", source, 1, "{a}0", max]])).toEqual([1]);
  expect(await client.call("EXISTS", "{a}0", `{a}${max}`)).toBe(2);
});
