// Sizes on both sides of each internal threshold, and at each limit. The far side of a limit is in
// documented-differences.ts.
import { limits } from "../../../src/model/limits.js";
import { type Case, direct, listOf, times, transaction } from "./cases.js";

/** Writes and removes one element of each size, next to a short one. */
const elementsOf = (from: number, to: number): Case => ({
  steps: times(to - from, (n) => "x".repeat(from + n)).map((element) =>
    direct(
      ...["HSET h a 1", "SADD s a", "RPUSH l a", "ZADD z 1 a"],
      ...[`HSET h ${element} 2`, `SADD s ${element}`, `RPUSH l ${element}`, `ZADD z 2 ${element}`],
      ...["HGETALL h", "SMEMBERS s", "LRANGE l 0 -1", "ZRANGE z 0 -1 WITHSCORES"],
      ...[`HDEL h ${element}`, `SREM s ${element}`, `LREM l 0 ${element}`, `ZREM z ${element}`],
      ...["HGETALL h", "SMEMBERS s", "LRANGE l 0 -1", "ZRANGE z 0 -1", "DEL h s l z"],
    ),
  ),
});

const collectionsOf = (size: number): Case => ({
  steps: [
    direct(
      listOf(size),
      ["HSET", "h", ...times(size, (n) => [`f${n}`, `${n}`])],
      ["SADD", "s", ...times(size, (n) => `m${n}`)],
      ["ZADD", "z", ...times(size, (n) => [`${n % 7}`, `m${n}`])],
      ...["HKEYS h", "HVALS h", "ZREVRANGE z 0 -1", "ZRANGEBYSCORE z 0 7 LIMIT 1 -1"],
    ),
  ],
});

export const boundaries: Readonly<Record<string, Case>> = {
  "a collection around the paging threshold of 1,536 bytes": elementsOf(1510, 1540),
  "an element around the page size of 4,000 bytes": elementsOf(3975, 4005),
  ...Object.fromEntries(
    [1999, 2000, 2001].map((size) => [
      `${size} elements, read 2,000 at a time`,
      collectionsOf(size),
    ]),
  ),
  "20,000 elements in one operation": {
    steps: [direct(listOf(20_000), "SORT list DESC LIMIT 0 3", "LREM list 0 17", "DEL list")],
  },
  "a HyperLogLog that becomes dense": {
    steps: Array.from({ length: 12 }, (_, round) =>
      direct(["PFADD", "h", ...times(200, (n) => `${round}:${n}`)], "PFCOUNT h"),
    ),
  },
  "the longest string": {
    steps: [direct(`SETRANGE s ${limits.valueBytesMax - 1} x`, "GETRANGE s -2 -1", "DEL s")],
  },
  // A single-slot database adds a prefix of 3 bytes to its keys.
  "the longest key": { steps: [direct(`SET ${"k".repeat(limits.keyBytesMax - 3)} v`)] },
  "the longest TTL": { steps: [direct(`SET k v PX ${limits.ttlMsMax}`)] },
  "the longest strings for LCS": {
    steps: [direct(`MSET a ${"ab".repeat(2048)} b ${"ba".repeat(2048)}`, "LCS a b LEN")],
  },
  "the longest transaction": { steps: [transaction(times(16_384, () => "INCR n"))] },
};
