// Redis parity cases for paged collections, generated from a fixed seed. Commands with an
// unspecified reply order are excluded.
import { Random } from "../../../src/base/random.js";

type Generate = (random: Random) => string;

/** Numbers with few digits, so that many requests hit the same element. */
const name = (random: Random) => `member:${random.between(0, 700)}`;
const score = (random: Random) => `${random.between(-40, 40) / 4}`;
const index = (random: Random) => `${random.between(-900, 900)}`;

function range(random: Random, one: Generate): string {
  const bound = () => `${random.chance(0.3) ? "(" : ""}${one(random)}`;
  return `${bound()} ${bound()}`;
}

function lexRange(random: Random): string {
  const bound = () => (random.chance(0.1) ? random.pick(["-", "+"]) : `[${name(random)}`);
  return `${bound()} ${random.chance(0.5) ? bound().replace("[", "(") : bound()}`;
}

const limit = (random: Random) =>
  random.chance(0.5) ? ` LIMIT ${random.between(0, 9)} ${random.between(-1, 20)}` : "";

/** Requests on one collection, by its type. */
const generators: Readonly<Record<string, readonly Generate[]>> = {
  "a large sorted set": [
    (random) => `ZADD z ${score(random)} ${name(random)} ${score(random)} ${name(random)}`,
    (random) => `ZADD z GT CH ${score(random)} ${name(random)}`,
    (random) => `ZINCRBY z ${score(random)} ${name(random)}`,
    (random) => `ZREM z ${name(random)} ${name(random)}`,
    (random) => `ZSCORE z ${name(random)}`,
    (random) => `ZRANK z ${name(random)}`,
    (random) => `ZREVRANK z ${name(random)}`,
    (random) => `ZRANGE z ${index(random)} ${index(random)}`,
    (random) => `ZREVRANGE z ${random.between(0, 50)} ${random.between(0, 90)} WITHSCORES`,
    (random) => `ZRANGEBYSCORE z ${range(random, score)} WITHSCORES${limit(random)}`,
    (random) => `ZREVRANGEBYSCORE z ${range(random, score)}${limit(random)}`,
    (random) => `ZCOUNT z ${range(random, score)}`,
    (random) => `ZPOP${random.pick(["MIN", "MAX"])} z ${random.between(0, 3)}`,
    (random) => `ZREMRANGEBYRANK z ${random.between(0, 700)} ${random.between(0, 700)}`,
    (random) => `ZRANGESTORE y z ${random.between(0, 99)} ${random.between(100, 700)}`,
    () => "ZCARD z",
    () => "ZCARD y",
    () => "ZINTERCARD 2 z y",
  ],
  "a large sorted set with equal scores": [
    (random) => `ZADD z 0 ${name(random)} 0 ${name(random)} 0 ${name(random)}`,
    (random) => `ZRANGEBYLEX z ${lexRange(random)}${limit(random)}`,
    (random) => `ZREVRANGEBYLEX z ${lexRange(random)}${limit(random)}`,
    (random) => `ZLEXCOUNT z ${lexRange(random)}`,
    (random) => `ZREMRANGEBYLEX z [${name(random)} [member:${random.between(0, 9)}`,
    (random) => `ZRANK z ${name(random)}`,
  ],
  "a large hash": [
    (random) => `HSET h ${name(random)} ${"v".repeat(random.between(0, 30))} ${name(random)} 7`,
    (random) => `HSETNX h ${name(random)} new`,
    (random) => `HINCRBY h number:${random.between(0, 40)} ${random.between(-9, 9)}`,
    (random) => `HINCRBYFLOAT h number:${random.between(0, 40)} ${score(random)}`,
    (random) => `HGET h ${name(random)}`,
    (random) => `HMGET h ${name(random)} ${name(random)} number:1`,
    (random) => `HDEL h ${name(random)} ${name(random)}`,
    (random) => `HEXISTS h ${name(random)}`,
    (random) => `HSTRLEN h ${name(random)}`,
    () => "HLEN h",
    () => "COPY h g REPLACE",
    () => "RENAME g f",
    () => "HLEN f",
    () => "EXPIRE h 1000",
    () => "TTL h",
    () => "TYPE h",
  ],
  "a large set": [
    (random) => `SADD s ${name(random)} ${name(random)} ${name(random)}`,
    (random) => `SADD t ${name(random)} ${name(random)} ${name(random)}`,
    (random) => `SREM s ${name(random)} ${name(random)}`,
    (random) => `SISMEMBER s ${name(random)}`,
    (random) => `SMISMEMBER s ${name(random)} ${name(random)}`,
    (random) => `SMOVE s t ${name(random)}`,
    () => "SCARD s",
    () => "SINTERCARD 2 s t",
    () => "SUNIONSTORE u s t",
    () => "SDIFFSTORE u s t",
    () => "SCARD u",
    () => "SORT s ALPHA LIMIT 10 20",
  ],
  "a large list": [
    (random) => `RPUSH l ${name(random)} ${name(random)} ${"long".repeat(random.between(1, 90))}`,
    (random) => `LPUSH l ${name(random)} ${name(random)}`,
    (random) => `LINDEX l ${index(random)}`,
    (random) => `LRANGE l ${index(random)} ${index(random)}`,
    (random) => `LSET l ${index(random)} ${name(random)}`,
    (random) => `LINSERT l ${random.pick(["BEFORE", "AFTER"])} ${name(random)} ${name(random)}`,
    (random) => `LREM l ${random.between(-2, 2)} ${name(random)}`,
    (random) => `LPOS l ${name(random)} RANK ${random.pick([1, 2, -1, -2])} COUNT 0`,
    (random) => `${random.pick(["LPOP", "RPOP"])} l ${random.between(0, 4)}`,
    (random) => `LTRIM l ${random.between(0, 3)} ${random.between(-4, -1)}`,
    () => "LMOVE l l LEFT RIGHT",
    () => "RPOPLPUSH l m",
    () => "LLEN l",
    () => "LRANGE m 0 -1",
  ],
};

/** Fills a collection, so that it is already paged at the first request. */
const prefills: Readonly<Record<string, (at: number) => string>> = {
  "a large sorted set": (at) => `ZADD z ${at % 17} member:${at}`,
  "a large sorted set with equal scores": (at) => `ZADD z 0 member:${at}`,
  "a large hash": (at) => `HSET h member:${at} value:${at}`,
  "a large set": (at) => `SADD s member:${at}`,
  "a large list": (at) => `RPUSH l member:${at}`,
};

const prefillCount = 400;
const requests = 900;

export const largeCases: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(generators).map(([type, all], seed) => {
    const random = new Random(seed + 1);
    const first = Array.from({ length: prefillCount }, (_, at) => prefills[type]?.(at) ?? "");
    const randomLines = Array.from({ length: requests }, () => random.pick(all)(random));
    const text = [...first, ...randomLines].join("\n");
    // All keys are in one slot.
    return [type, text.replace(/(?<= )[zyhgfstulm](?= |$)/gm, "{t}$&")];
  }),
);
