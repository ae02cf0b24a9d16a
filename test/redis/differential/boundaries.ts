// Sizes on both sides of each internal threshold, and at each limit. The far side of a limit is in
// documented-differences.ts.
import { limits } from "../../../src/model/limits.js";
import { type Case, direct, listOf, script, times, transaction } from "./cases.js";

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

/** Reads and edits parts of a string around an offset, on the fast path and in steps. */
const stringOf = (length: number, at: number): Case => {
  const reads = [
    ...["STRLEN s", "TYPE s", `GETRANGE s ${at - 3} ${at + 9}`, "GETRANGE s -5 -1", "INCR s"],
    ...[`GETBIT s ${8 * at + 1}`, `BITCOUNT s ${8 * at - 13} ${8 * at + 21} BIT`, "BITCOUNT s"],
    ...["BITPOS s 0", `BITPOS s 1 ${at}`, `BITPOS s 1 ${8 * at + 3} -1 BIT`, "BITPOS s 0 -9"],
    ...[`BITFIELD_RO s GET i64 ${8 * at - 29}`, "GETRANGE s 9999999 99999999", "HGET s f"],
  ];
  const edits = (round: number) => [
    ...[`APPEND s ${"ab".repeat(round)}`, `SETRANGE s ${at - 2} edit${round}`],
    ...[`SETBIT s ${8 * at + round} ${round % 2}`, `SETRANGE s ${length + 5000 * round} end`],
    `BITFIELD s INCRBY u13 ${8 * at - 6} 4000 GET u8 ${8 * at} SET i5 ${8 * at + 2} -3`,
    `BITFIELD s OVERFLOW FAIL INCRBY u2 ${8 * (length + 5000 * round + 9)} 7`,
  ];
  const all = (round: number) => edits(round).flatMap((edit) => [edit, ...reads]);
  const fill = direct(["SET", "s", "\xff".repeat(length)], ...reads);
  const rounds = [direct(...all(1)), transaction(all(2)), script(...all(3))];
  return { steps: [fill, ...rounds, transaction([...edits(4), "GET s", ...edits(5), "GET s"])] };
};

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
  "a string that outgrows its slot of 16 KiB": stringOf(16_370, 16_000),
  "a string across the end of a piece of 18 KiB": stringOf(36_760, 18_370),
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
