// Defects: differences from Redis 8 that the documentation does not promise. The test fails when
// one disappears; move its steps to regressions.ts then.
import { limits } from "../../../src/model/limits.js";
import { direct, listOf, script, times, transaction } from "./cases.js";
import { keysOf } from "./execute.js";
import type { ListedDifference } from "./exemptions.js";
import { has, isError, isOneOf, itemsOf, mapScalars, nameOf, withoutFields } from "./messages.js";
import { databases } from "./servers.js";

const unknownCommands = [
  "DELEX k",
  "MSETEX 1 k v",
  "HGETEX h FIELDS 1 f",
  "HSETEX h FIELDS 1 f v",
  "HGETDEL h FIELDS 1 f",
  "XACKDEL s g IDS 1 1-0",
];

const tooManyElements = /exceeds 20000 elements/;
const longSet = ["SADD", "s", ...times(20_001, String)];
const longSortedSet = ["ZADD", "z", ...times(40_002, (n) => [`${n}`, `${n}`])];
const sketches = times(365, (n) => `h${n}`);

export const knownDifferences: Readonly<Record<string, ListedDifference>> = {
  ...Object.fromEntries(
    unknownCommands.map((line) => [
      `${line.split(" ")[0]} is unknown`,
      { steps: [direct(line)], holdfast: /unknown command/ },
    ]),
  ),
  "SET has no IFEQ": { steps: [direct("SET k v IFEQ old")], holdfast: /syntax error/ },
  "the empty key is rejected in a sharded database": {
    database: databases.sharded,
    steps: [direct(["SET", "", "v"])],
    holdfast: /^"-.*key/,
    skips: (command) => keysOf(command).includes(""),
  },
  "a key of more than 64 KiB is rejected": {
    steps: [direct(`SET ${"k".repeat(limits.keyBytesMax + 1)} v`)],
    holdfast: /^"-.*key/,
  },
  "SORT rejects 20,001 elements": {
    steps: [direct(listOf(20_001), "SORT list LIMIT 0 1")],
    holdfast: tooManyElements,
  },
  "LREM rejects 20,001 elements": {
    steps: [direct(listOf(20_001), "LREM list 0 x")],
    holdfast: tooManyElements,
  },
  "SUNION rejects 20,001 elements": {
    steps: [direct(longSet, "SUNION s none")],
    holdfast: tooManyElements,
  },
  "ZREMRANGEBYSCORE rejects 20,001 elements": {
    steps: [direct(longSortedSet, "ZREMRANGEBYSCORE z 0 20000")],
    holdfast: tooManyElements,
  },
  "PFCOUNT rejects 365 keys": {
    steps: [direct(...sketches.map((key) => `PFADD ${key} x`), ["PFCOUNT", ...sketches])],
    holdfast: tooManyElements,
  },
  "a transaction of 16,385 commands is rejected": {
    steps: [transaction(times(16_385, () => "INCR n"))],
    holdfast: /^"-/,
  },
  "scripts cannot SCAN": { steps: [script("SCAN 0")], holdfast: /^"-/ },
  "scripts cannot use KEYS": { steps: [script("KEYS *")], holdfast: /^"-/ },
  "scripts cannot SPUBLISH": { steps: [script("SPUBLISH channel message")], holdfast: /^"-/ },
  "a script returns integers above 2^53 with zeros as their last digits": {
    steps: [script("INCRBY n 4611686018427387904")],
    holdfast: /:4611686018427388000/,
    excuses: ({ mode, redis, holdfast }) => {
      const [a, b] = [redis, holdfast].map((reply) =>
        mapScalars(reply, (one) => (/^:-?\d{16}/.test(one) ? "a large integer" : one)),
      );
      return mode === "script" && JSON.stringify(a) === JSON.stringify(b);
    },
  },
  "XREAD and XREADGROUP give a script an array instead of a RESP3 map": {
    protocol: 3,
    steps: [direct("XADD s 1-0 f v"), script("XREAD STREAMS s 0")],
    holdfast: /^\{"type":"\*"/,
    excuses: ({ command, mode, redis }) =>
      mode === "script" &&
      isOneOf(command, "XREAD XREADGROUP") &&
      typeof redis === "object" &&
      redis.type === "%",
  },
  "XINFO STREAM lacks the fields that Redis 8 added": {
    steps: [direct("XADD s 1-0 f v", "XINFO STREAM s")],
    holdfast: /^(?!.*idmp).*entries-added/,
    mask: (reply, command) =>
      isOneOf(command, "XINFO")
        ? withoutFields(reply, /^\$(?:idmp-\w+|[pi]ids-\w+|nacked-count)$/)
        : reply,
  },
  "a group's entries-read, and with it the lag, may exceed the entries ever added": {
    steps: [direct("XADD s 1-0 f v", "XGROUP CREATE s g 0 ENTRIESREAD 95", "XINFO GROUPS s")],
    holdfast: /:95/,
    mask: (reply, command) =>
      isOneOf(command, "XINFO") ? withoutFields(reply, /^\$(?:entries-read|lag)$/) : reply,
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
  "a weighted score of -0 becomes 0": {
    steps: [direct("ZADD z -1 m", "ZUNION 1 z WEIGHTS 0 WITHSCORES")],
    holdfast: /"\$0"/,
    mask: (reply, [name = ""]) =>
      /^B?Z/i.test(name) ? mapScalars(reply, (one) => one.replace(/^([$,])-0$/, "$10")) : reply,
  },
  "SORT ALPHA compares the bytes after a zero byte, where Redis stops": {
    steps: [direct("RPUSH l a\0c a\0b", "SORT l ALPHA")],
    holdfast: /u0000b.*u0000c/,
    excuses: ({ command, redis, holdfast }) =>
      has(command, "ALPHA") &&
      itemsOf(redis).length === itemsOf(holdfast).length &&
      [redis, holdfast].flatMap(itemsOf).some((one) => String(one).includes("\0")),
  },
  "BITPOS finds nothing between two negative indexes that are reversed and before the string": {
    steps: [direct("SET k a", "BITPOS k 0 -3 -9")],
    holdfast: /:-1/,
    excuses: ({ command, holdfast }) =>
      isOneOf(command, "BITPOS") &&
      Number(command[3]) < 0 &&
      holdfast === ":-1" &&
      Number(command[4]) < Number(command[3]),
  },
  "a score range rejects an empty bound, and one that overflows": {
    steps: [direct("ZCOUNT z ( 1e400")],
    holdfast: /min or max is not a float/,
    skips: (command) =>
      (/BYSCORE|ZCOUNT/.test(nameOf(command)) || has(command, "BYSCORE")) &&
      command.some((word) => /^\(?(?:1e400)?$/.test(word)),
  },
  "LREM accepts the smallest 64-bit integer as its count": {
    steps: [direct("LREM l -9223372036854775808 a")],
    holdfast: /:0/,
    skips: (command) => isOneOf(command, "LREM") && command[2] === "-9223372036854775808",
  },
  "XPENDING rejects an argument after the consumer, which Redis ignores": {
    steps: [direct("XGROUP CREATE s g 0 MKSTREAM", "XPENDING s g - + 1 ann BOGUS")],
    holdfast: /syntax error/,
    skips: (command) => isOneOf(command, "XPENDING") && command.at(-1) === "BOGUS",
  },
  "a wrong number of hash fields gets another error text": {
    steps: [direct("HEXPIRE h 100 FIELDS 2 f")],
    holdfast: /must match the number of arguments/,
    excuses: ({ redis, holdfast }) => isError(redis) && String(holdfast).includes("`numfields`"),
  },
  "an unknown option gets another error text": {
    steps: [direct("HEXPIRE h 100 BOGUS 1 f")],
    holdfast: /Mandatory argument FIELDS/,
    excuses: ({ command, redis, holdfast }) =>
      has(command, "BOGUS") && isError(redis) && isError(holdfast),
  },
  "of several invalid arguments, another one is reported": {
    steps: [direct("BLMPOP -1 1 l LEFT COUNT 0")],
    holdfast: /timeout is negative/,
    excuses: ({ command, redis, holdfast }) =>
      /^(?:B[LZ]MPOP|X|GEO)/.test(nameOf(command)) && isError(redis) && isError(holdfast),
  },
  "invalid arguments are rejected even though the key is missing": {
    steps: [direct("XDEL s x")],
    holdfast: /Invalid stream ID/,
    skips: (command) => isOneOf(command, "GEORADIUSBYMEMBER") && has(command, "BOGUS"),
    excuses: ({ command, redis, holdfast }) =>
      isOneOf(command, "XDEL XACK GEORADIUSBYMEMBER GEORADIUSBYMEMBER_RO") &&
      (redis === ":0" || (typeof redis === "object" && redis.items.length === 0)) &&
      isError(holdfast),
  },
  "a script gets the client's error text for a wrong number of arguments to a subcommand": {
    steps: [script("MEMORY USAGE")],
    holdfast: /wrong number of arguments/,
    excuses: ({ redis, holdfast }) =>
      isError(redis) && isError(holdfast) && / Redis command .*from script/.test(redis),
  },
};
