// Small requests for expensive work are served in chunks, or rejected before they exhaust the
// node's memory or time.
import type { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { type RedisNode, startRedisNode } from "./redis-node.js";

let node: RedisNode;
let redis: Redis;
beforeAll(async () => {
  node = await startRedisNode();
  redis = node.client();
});
beforeEach(() => redis.flushdb());
afterAll(() => node[Symbol.asyncDispose]());

const large = "x".repeat(100_000);
const times = <T>(length: number, one: (at: number) => T) =>
  Array.from({ length }, (_, at) => one(at));

it("refuses a transaction whose combined reply is too long", async () => {
  await redis.set("a", large);
  const gets = (count: number) => redis.multi(times(count, () => ["get", "a"])).exec();
  expect(await gets(200)).toHaveLength(200);
  await expect(gets(1000)).rejects.toThrow(/would exceed 83886080 bytes/);
});

it("rejects an MGET of several slots whose reply is too long, and keeps the connection", async () => {
  const keys = times(8, String);
  for (const key of keys) await redis.set(key, large);
  const all = times(2000, (at) => String(at % 8));
  await expect(redis.mget(all)).rejects.toThrow(/would exceed 134217728 bytes/);
  expect(await redis.mget(keys)).toEqual(keys.map(() => large));
});

it("refuses to copy one large element thousands of times", async () => {
  await redis.sadd("s", large);
  await expect(redis.srandmember("s", -20_000)).rejects.toThrow(/reads more than/);
  await redis.hset("h", "f", large);
  await expect(redis.hmget("h", ...times(20_000, () => "f"))).rejects.toThrow(/reads more than/);
  const fillTable = "local t = {} for i = 1, 5000 do t[i] = ARGV[1] end";
  await expect(redis.eval(`${fillTable} return t`, 0, large)).rejects.toThrow(/ask for less/);
  const call = redis.eval(`${fillTable} return redis.call('exists', unpack(t))`, 0, large);
  await expect(call).rejects.toThrow(/bytes of strings/);
});

it("aborts scripts that would spend minutes in one instruction", async () => {
  expect(await redis.eval("return #string.rep('', 2e9)", 0)).toBe(0);
  // Which limit comes first depends on the speed of the machine.
  const doubled = "local t = {} for i = 1, 40 do t = { t, t } end";
  for (const end of ["return t", "return cjson.encode(t)", "while true do pcall(error) end"]) {
    await expect(redis.eval(`${doubled} ${end}`, 0)).rejects.toThrow(/has had no effect/);
  }
});

it("survives a script that exhausts the memory of the background thread", async () => {
  const greedy = "local t = {} while true do t[#t + 1] = { {}, {}, {}, {} } end";
  await expect(redis.eval(greedy, 0)).rejects.toThrow(/has had no effect/);
  expect(await redis.eval("local n = 0 for i = 1, 300000 do n = n + 1 end return n", 0)).toBe(
    300_000,
  );
});

it("lets a reader catch up with a stream of large entries", async () => {
  for (let id = 1; id <= 170; id++) await redis.xadd("x", `${id}-1`, "f", large);
  expect(await redis.xrange("x", "-", "+")).toHaveLength(170);
  await redis.xgroup("CREATE", "x", "g", "0");
  type Read = [string, [string, string[]][]][] | null;
  const readers = {
    alone: (last: string) => redis.xread("STREAMS", "x", last),
    inGroup: () => redis.xreadgroup("GROUP", "g", "c", "STREAMS", "x", ">"),
    pending: (last: string) => redis.xreadgroup("GROUP", "g", "c", "STREAMS", "x", last),
  };
  for (const read of Object.values(readers)) {
    const ids: string[] = [];
    for (let round = 0; round < 3; round++) {
      const entries = ((await read(ids.at(-1) ?? "0")) as Read)?.[0]?.[1] ?? [];
      ids.push(...entries.map(([id]) => id));
    }
    expect(ids).toEqual(times(170, (at) => `${at + 1}-1`));
  }
});

const member = (at: number) => `${at}`.padStart(105, "m");

it("scans all members that stay when most of a sorted set is removed meanwhile", async () => {
  await redis.zadd("z", ...times(2000, (at) => [at % 5 < 3 ? 0 : 1, member(at)]).flat());
  const seen = new Set<string>();
  for (let [cursor, calls] = ["0", 0]; calls === 0 || cursor !== "0"; calls++) {
    if (calls === 5) await redis.zremrangebyscore("z", 0, 0);
    const [next, part] = await redis.zscan("z", cursor);
    for (const one of part) seen.add(one);
    cursor = next;
  }
  expect((await redis.zrange("z", 0, -1)).filter((one) => !seen.has(one))).toEqual([]);
});

it("does not restart a scan that deletes most of what it returns", async () => {
  await redis.sadd("s", times(3000, member));
  let [cursor, returned] = ["0", 0];
  do {
    const [next, part] = await redis.sscan("s", cursor);
    const removed = part.filter((one) => !one.endsWith("0"));
    if (removed.length > 0) await redis.srem("s", removed);
    [cursor, returned] = [next, returned + part.length];
  } while (cursor !== "0");
  expect(await redis.scard("s")).toBe(300);
  expect(returned).toBeLessThan(2 * 3000);
});

it("terminates the scan of a set that is rebuilt repeatedly", async () => {
  const seen = new Set<string>();
  let [cursor, calls] = ["0", 0];
  do {
    await redis.multi().sadd("{s}next", times(1500, member)).rename("{s}next", "{s}").exec();
    const [next, part] = await redis.sscan("{s}", cursor);
    for (const one of part) seen.add(one);
    cursor = next;
  } while (cursor !== "0" && ++calls < 10);
  expect([cursor, seen.size]).toEqual(["0", 1500]);
});

it("changes more pages at once than a short step may", async () => {
  const lists = ["{q}a", "{q}b"];
  // Each of these elements has a page of its own.
  const batch = times(1000, () => "e".repeat(2100));
  for (const list of lists)
    for (let round = 0; round < 17; round++) await redis.rpush(list, ...batch);
  await redis.multi(lists.map((list) => ["ltrim", list, "0", "8599"])).exec();
  expect([await redis.llen("{q}a"), await redis.llen("{q}b")]).toEqual([8600, 8600]);
});

it("keeps a large sorted set in pages when most of it is removed", async () => {
  const add = (from: number, count: number) =>
    redis.zadd("z", ...times(count, (at) => [from + at, `${from + at}`.padEnd(3000)]).flat());
  await add(0, 3400);
  await redis.zremrangebyscore("z", 0, 1799);
  await add(3400, 1800);
  expect(await redis.zcard("z")).toBe(3400);
});

it("rejects an operation that writes more than the limit, without effect", async () => {
  const script = "for i = 1, 11 do redis.call('SETRANGE', KEYS[1] .. i, 8000000, 'x') end";
  await expect(redis.eval(script, 1, "{w}")).rejects.toThrow(/writes at most 83886080 bytes/);
  expect(await redis.exists("{w}1")).toBe(0);
});
