// The Redis workloads of the mix benchmark. Each operation is a function of its number, so that all
// servers get the same requests.

import { createHash } from "node:crypto";
import type { Command } from "./resp-client.js";

/** Commands that create data. Each server runs them once, however many workloads name them. */
export type Fixture = () => Command[];

export type Workload = {
  readonly needs?: Fixture;
  /** The commands of one operation. */
  readonly operation: (n: number) => readonly Command[];
  /** Runs before the operation, and is not measured. */
  readonly prepare?: (n: number) => Command;
  /** Whether pipelining it would measure nothing new. */
  readonly isNeverPipelined?: boolean;
};

export function sequence<T>(length: number, item: (at: number) => T): T[] {
  return Array.from({ length }, (_, at) => item(at));
}

/** A pseudorandom number below `bound`, derived from `n`. */
export function scatter(n: number, bound: number): number {
  const mixed = Math.imul(n ^ (n >>> 15), 0x2c1b3c6d);
  return ((mixed ^ (mixed >>> 13)) >>> 0) % bound;
}

export const text = "x".repeat(100);
const largeText = "x".repeat(200_000);
const [keyCount, smallCount, smallSize, largeSize] = [20_000, 2000, 20, 100_000];

const key = (n: number): string => `string:${scatter(n, keyCount)}`;
const small = (kind: string, n: number): string => `${kind}:${scatter(n, smallCount)}`;
const field = (n: number): string => `field${scatter(n + 1, smallSize)}`;
const member = (n: number): string => `member:${scatter(n, largeSize)}`;

const strings: Fixture = () => sequence(keyCount, (at) => ["SET", `string:${at}`, text]);
const largeStrings: Fixture = () => sequence(100, (at) => ["SET", `large:${at}`, largeText]);

function smallCollections(verb: string, kind: string, element: (at: number) => Command): Fixture {
  const elements = sequence(smallSize, element).flat();
  return () => sequence(smallCount, (at) => [verb, `${kind}:${at}`, ...elements]);
}

function largeCollection(head: Command, size: number, element: (at: number) => Command): Fixture {
  return () =>
    sequence(size / 200, (part) => [
      ...head,
      ...sequence(200, (at) => element(200 * part + at)).flat(),
    ]);
}

const hashes = smallCollections("HSET", "hash", (at) => [`field${at}`, 1e15 + at]);
const sets = smallCollections("SADD", "set", (at) => [`field${at}`]);
const lists = smallCollections("RPUSH", "list", (at) => [`field${at}`]);
const windows = smallCollections("ZADD", "window", (at) => [at, `field${at}`]);
const queue = largeCollection(["RPUSH", "queue"], 1000, () => [text]);
const ranking = largeCollection(["ZADD", "ranking"], largeSize, (at) => [
  scatter(at, 1e6),
  `member:${at}`,
]);
const largeHash = largeCollection(["HSET", "index"], largeSize, (at) => [`member:${at}`, at]);
const largeSet = largeCollection(["SADD", "members"], largeSize, (at) => [`member:${at}`]);
const places = largeCollection(["GEOADD", "places"], 2000, (at) => [
  13 + scatter(at, 1000) / 1000,
  52 + scatter(at + 5000, 1000) / 1000,
  `place:${at}`,
]);

/** The generic cell rate algorithm, with its state in a hash. */
const limiterScript = `
local interval, tolerance, now = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
local stored = redis.call('HMGET', KEYS[1], 'due', 'rejected')
local due = math.max(tonumber(stored[1]) or now, now)
local rejected = tonumber(stored[2]) or 0
local allowed = due - now <= tolerance
if allowed then due = due + interval else rejected = rejected + 1 end
redis.call('HSET', KEYS[1], 'due', due, 'rejected', rejected)
redis.call('PEXPIRE', KEYS[1], 600000)
return { allowed and 1 or 0, math.floor((tolerance - (due - now)) / interval) }`;
const limiterSha = createHash("sha1").update(limiterScript).digest("hex");
const limiter: Fixture = () => [["SCRIPT", "LOAD", limiterScript]];

function single(command: (n: number) => Command, needs?: Fixture): Workload {
  return { operation: (n) => [command(n)], ...(needs && { needs }) };
}

/** The commands that applications use most. */
export const common = {
  get: single((n) => ["GET", key(n)], strings),
  set: single((n) => ["SET", key(n), text, "EX", 3600], strings),
  setex: single((n) => ["SETEX", key(n), 3600, text], strings),
  "mget-20": {
    ...single((n) => ["MGET", ...sequence(20, (at) => key(20 * n + at))], strings),
    isNeverPipelined: true,
  },
  del: { ...single((n) => ["DEL", `doomed:${n}`]), prepare: (n) => ["SET", `doomed:${n}`, text] },
  "multi-incr-expire": {
    operation: (n) => [
      ["MULTI"],
      ["INCR", small("count", n)],
      ["EXPIRE", small("count", n), 600],
      ["EXEC"],
    ],
  },
  hget: single((n) => ["HGET", small("hash", n), field(n)], hashes),
  hgetall: single((n) => ["HGETALL", small("hash", n)], hashes),
  hset: single((n) => ["HSET", small("hash", n), field(n), 1e15 + n], hashes),
  "lpush-rpop": single((n) => (n % 2 === 0 ? ["LPUSH", "queue", text] : ["RPOP", "queue"]), queue),
  zadd: single((n) => ["ZADD", "ranking", scatter(n + 1, 1e6), member(n)], ranking),
  zrange: single((n) => {
    const from = scatter(n, largeSize - 10);
    return ["ZRANGE", "ranking", from, from + 9, "WITHSCORES"];
  }, ranking),
  xadd: single((n) => ["XADD", "stream", "MAXLEN", "~", 10_000, "*", "id", n, "body", text]),
  "limiter-script": single(
    (n) => ["EVALSHA", limiterSha, 1, small("limit", n), 100, 5000, 1.7e12 + n],
    limiter,
  ),
  "set-200kb": {
    ...single((n) => ["SET", `large:${scatter(n, 100)}`, largeText], largeStrings),
    isNeverPipelined: true,
  },
} satisfies Record<string, Workload>;

/** A sample of the other commands, from every family. */
export const other = {
  incr: single((n) => ["INCR", small("count", n)]),
  incrbyfloat: single((n) => ["INCRBYFLOAT", small("sum", n), 0.25]),
  "set-nx": single((n) => ["SET", key(n), text, "NX", "PX", 5000], strings),
  getex: single((n) => ["GETEX", key(n), "EX", 3600], strings),
  "mset-10": single((n) => ["MSET", ...sequence(10, (at) => [key(10 * n + at), text]).flat()]),
  exists: single((n) => ["EXISTS", key(n)], strings),
  expire: single((n) => ["EXPIRE", key(n), 3600], strings),
  ttl: single((n) => ["TTL", key(n)], strings),
  setbit: single((n) => ["SETBIT", small("bits", n), scatter(n + 1, 4096), n % 2]),
  pfadd: single((n) => ["PFADD", `visitors:${n % 10}`, n]),
  hmget: single((n) => ["HMGET", small("hash", n), field(n), field(n + 1), field(n + 2)], hashes),
  hincrby: single((n) => ["HINCRBY", small("hash", n), field(n), 1], hashes),
  "hget-large": single((n) => ["HGET", "index", member(n)], largeHash),
  "hset-large": single((n) => ["HSET", "index", member(n), n], largeHash),
  "sadd-srem": single((n) => [n % 2 === 0 ? "SADD" : "SREM", small("set", n >> 1), "new"], sets),
  sismember: single((n) => ["SISMEMBER", small("set", n), field(n)], sets),
  smembers: single((n) => ["SMEMBERS", small("set", n)], sets),
  "sismember-large": single((n) => ["SISMEMBER", "members", member(n)], largeSet),
  "lpush-ltrim": {
    needs: lists,
    operation: (n) => [
      ["LPUSH", small("list", n), field(n)],
      ["LTRIM", small("list", n), 0, smallSize - 1],
    ],
  },
  lrange: single((n) => ["LRANGE", small("list", n), 0, 9], lists),
  llen: single(() => ["LLEN", "queue"], queue),
  "zadd-small": single((n) => ["ZADD", small("window", n), n, field(n)], windows),
  "zcount-small": single((n) => ["ZCOUNT", small("window", n), 5, "+inf"], windows),
  zincrby: single((n) => ["ZINCRBY", "ranking", 7, member(n)], ranking),
  zscore: single((n) => ["ZSCORE", "ranking", member(n)], ranking),
  zrank: single((n) => ["ZRANK", "ranking", member(n)], ranking),
  geosearch: single(
    (n) => ["GEOSEARCH", "places", "FROMMEMBER", `place:${scatter(n, 2000)}`, "BYRADIUS", 2, "km"],
    places,
  ),
  publish: single(() => ["PUBLISH", "news", text]),
  ping: single(() => ["PING"]),
} satisfies Record<string, Workload>;

/** Workloads that are repeated on three nodes, where two of three keys are on another node. */
export const forwarded = {
  "proxy-get": common.get,
  "proxy-set": common.set,
  "proxy-mget-20": common["mget-20"],
  "proxy-hset": common.hset,
} satisfies Record<string, Workload>;
