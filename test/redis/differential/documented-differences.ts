// The differences that docs/reference/redis-compatibility.md states.
import { limits } from "../../../src/model/limits.js";
import { direct } from "./cases.js";
import type { ListedDifference } from "./exemptions.js";
import { has, isError, isOneOf, itemsOf, mapScalars, nameOf, withoutFields } from "./messages.js";

export const documentedDifferences: Readonly<Record<string, ListedDifference>> = {
  "a string has at most 8 MiB": {
    steps: [direct(`SETRANGE s ${limits.valueBytesMax} x`)],
    holdfast: /exceeds maximum allowed size/,
  },
  "a key of more than 64 KiB is rejected": {
    steps: [direct(`SET ${"k".repeat(limits.keyBytesMax + 1)} v`)],
    holdfast: /^"-.*key/,
  },
  "XINFO STREAM lacks the fields that Redis 8 added": {
    steps: [direct("XADD s 1-0 f v", "XINFO STREAM s")],
    holdfast: /^(?!.*idmp).*entries-added/,
    mask: (reply, command) =>
      isOneOf(command, "XINFO")
        ? withoutFields(reply, /^\$(?:idmp-\w+|[pi]ids-\w+|nacked-count)$/)
        : reply,
  },
  "an error encodes the bytes of a name as UTF-8, and continues after a zero byte": {
    steps: [direct("XPENDING s \xff")],
    holdfast: /\xc3\xbf/,
    excuses: ({ redis, holdfast }) =>
      isError(redis) &&
      isError(holdfast) &&
      /\0|\xc3/.test(holdfast) &&
      !redis.includes("WRONGTYPE"),
  },
  "SORT ALPHA compares the bytes after a zero byte, where Redis stops": {
    steps: [direct("RPUSH l a\0c a\0b", "SORT l ALPHA")],
    holdfast: /u0000b.*u0000c/,
    excuses: ({ command, redis, holdfast }) =>
      has(command, "ALPHA") &&
      itemsOf(redis).length === itemsOf(holdfast).length &&
      [redis, holdfast].flatMap(itemsOf).some((one) => String(one).includes("\0")),
  },
  "of several invalid arguments, another one is reported": {
    steps: [direct("BLMPOP -1 1 l LEFT COUNT 0")],
    holdfast: /timeout is negative/,
    excuses: ({ command, redis, holdfast }) =>
      /^(?:B[LZ]MPOP|X|GEO)/.test(nameOf(command)) && isError(redis) && isError(holdfast),
  },
  "an unknown option gets another error text": {
    steps: [direct("ZRANK z m WITHSCORE BOGUS")],
    holdfast: /syntax error/,
    excuses: ({ command, redis, holdfast }) =>
      has(command, "BOGUS") && isError(redis) && isError(holdfast),
  },
  "a score of -0 may become 0, as it does in a small sorted set of Redis": {
    steps: [direct(["ZADD", "z", "-0", "m".repeat(2000)], "ZRANGE z 0 0 WITHSCORES")],
    holdfast: /"\$0"/,
    mask: (reply, [name = ""]) =>
      /^B?Z/i.test(name) ? mapScalars(reply, (one) => one.replace(/^([$,])-0$/, "$10")) : reply,
  },
  "DELIFEQ has the errors of Valkey": {
    steps: [direct("HSET h f v", "DELIFEQ h v")],
    holdfast: /WRONGTYPE/,
    excuses: ({ command, redis, holdfast }) =>
      isOneOf(command, "DELIFEQ") && isError(redis) && isError(holdfast),
  },
  "a TTL is at most 10 years": {
    steps: [direct(`SET k v PX ${2 * limits.ttlMsMax}`, "PTTL k")],
    holdfast: /87600 hours/,
  },
  "LCS compares strings of up to 4 KiB": {
    steps: [direct(`MSET a ${"a".repeat(4200)} b ${"b".repeat(4200)}`, "LCS a b LEN")],
    holdfast: /LCS supports/,
    excuses: ({ holdfast }) => String(holdfast).startsWith("-ERR LCS supports"),
  },
  "INCRBYFLOAT rounds differently in the last digits": {
    steps: [direct("SET n 1000.1", "INCRBYFLOAT n 0.1")],
    holdfast: /"\$1000\.2"/,
  },
  "a claim that finds no entry creates no consumer": {
    steps: [
      direct("XGROUP CREATE s g 0 MKSTREAM", "XCLAIM s g ann 0 1-1"),
      direct("XGROUP CREATECONSUMER s g ann"),
    ],
    holdfast: /:1/,
    excuses: ({ command, redis, holdfast }) =>
      (has(command, "CREATECONSUMER") && redis === ":0" && holdfast === ":1") ||
      (has(command, "CONSUMERS") && typeof redis === "object" && typeof holdfast === "object"),
    mask: (reply, command) =>
      isOneOf(command, "XINFO") ? withoutFields(reply, /^\$consumers$/) : reply,
  },
};
