// Differences that have been fixed.
import { type Case, direct, listOf, script, times, transaction } from "./cases.js";
import { databases } from "./servers.js";

const sketches = times(365, (n) => `h${n}`);

export const regressions: Readonly<Record<string, Case>> = {
  "the empty key works in a sharded database": {
    database: databases.sharded,
    steps: [
      direct(["SET", "", "v"], ["GET", ""], ["MGET", "", "k"], ["DEL", "", "k"], ["INCR", ""]),
      transaction([
        ["DEL", ""],
        ["HSET", "", "f", "v"],
      ]),
    ],
  },
  "commands process more than 20,000 elements": {
    steps: [
      direct(listOf(20_001), "SORT list LIMIT 0 1", "LREM list 0 17", "DEL list"),
      direct(["SADD", "s", ...times(20_001, String)], "SUNIONSTORE t s none", "DEL s t"),
      direct(
        ["ZADD", "z", ...times(40_002, (n) => [`${n}`, `${n}`])],
        "ZREMRANGEBYSCORE z 0 20000",
        "DEL z",
      ),
      direct(
        ...sketches.map((key) => `PFADD ${key} x`),
        ["PFCOUNT", ...sketches],
        ["DEL", ...sketches],
      ),
    ],
  },
  "MSET writes 5,000 keys with one hash tag": {
    database: databases.sharded,
    steps: [
      direct(
        ["MSET", ...times(5000, (n) => [`{k}${n}`, "v"])],
        ["DEL", ...times(4999, (n) => `{k}${n}`)],
      ),
    ],
  },
  "a transaction has 17,000 commands": { steps: [transaction(times(17_000, () => "INCR n"))] },
  "scripts list keys, including their own changes": {
    steps: [
      direct("MSET a1 v a2 v b v"),
      script(
        "KEYS b*",
        "KEYS",
        "SCAN 0 MATCH a2 COUNT 5000",
        "SCAN x",
        "SCAN 0 COUNT 5000 TYPE set",
      ),
      direct([
        "EVAL",
        "redis.call('DEL', 'a1', 'a2') redis.call('SADD', 'a3', 1) return redis.call('KEYS', 'a*')",
        "0",
      ]),
    ],
  },
  "scripts traverse lists by index, and before other keys": {
    steps: [
      "local t = {'a', 'b', 'c'}",
      "local t = {unpack(ARGV)} t[4] = 'd'",
      "local t = {name = 'x', 'a', 'b'}",
      "local t = {'a', 'b', 'c'} t[1] = nil t[1] = 'z' t[2] = nil",
      "local t = {'a', 'b', [10] = 'x'} table.insert(t, 1, 'z') t[10] = nil",
      `local t = {${times(120, String).join()}}`,
    ].map((table) => {
      const drain = "for k, v in pairs(t) do r[#r + 1] = k .. v t[k] = nil end";
      return direct(["EVAL", `${table} local r = {} ${drain} return {r, next(t)}`, "0", ..."abc"]);
    }),
  },
  "lists in scripts end where they do in Lua 5.1": {
    steps: [
      "return {#{nil, nil, 3}, #{1, 2, nil, 4, nil, 6}, #{1, 2, nil}}",
      "local function f(...) return select('#', unpack({...})) end return f(nil, 'a', nil, 'b')",
      "local t = {1, 2} t[3] = 3 local n = #t t[3] = nil t[2] = nil return {n, #t}",
      `local t, n = setmetatable({4, 5}, {__index = function() return 0 end}), 0
       for _, v in ipairs(t) do n = n + v end return n`,
    ].map((source) => direct(["EVAL", source, "0"])),
  },
  "scripts publish to shard channels": { steps: [script("SPUBLISH channel message", "PUBLISH a")] },
  "a script returns integers above 2^53 exactly": {
    steps: [script("INCRBY n 4611686018427387904")],
  },
  "XREAD gives a script a RESP3 map": {
    protocol: 3,
    steps: [direct("XADD s 1-0 f v"), script("XREAD STREAMS s 0"), direct("DEL s")],
  },
  "a script gets its own errors for subcommands": {
    steps: [script("MEMORY USAGE", "XINFO BOGUS")],
  },
  "a group has read no more entries than were added": {
    steps: [
      direct("XADD s 1-0 f v", "XGROUP CREATE s g 0 ENTRIESREAD 95", "XINFO GROUPS s", "DEL s"),
    ],
  },
  "a weighted score keeps the sign of zero": {
    steps: [direct("ZADD z -1 m", "ZUNION 1 z WEIGHTS 0 WITHSCORES")],
  },
  "arguments at the edges are accepted or rejected alike": {
    steps: [
      direct("SET k a", "BITPOS k 0 -3 -9", "ZCOUNT z ( 1e400", "LREM l -9223372036854775808 a"),
      direct("XDEL s x", "XACK s g x", "HEXPIRE h 100 FIELDS 2 f", "HEXPIRE h 100 BOGUS 1 f"),
      direct("XGROUP CREATE s g 0 MKSTREAM", "XPENDING s g - + 1 ann BOGUS", "DEL s"),
    ],
  },
  "members with a long common prefix keep the tree shallow": {
    steps: [direct(["ZADD", "z", ...times(300, (n) => ["0", `${"p".repeat(4100)}${n}`])])],
  },
  "a small hash keeps its insertion order": {
    // Through a script, since the order of HKEYS itself is normalized.
    steps: [
      direct(
        ["HSET", "h", ...times(512, (n) => [`step${n}`, "v".repeat(64)])],
        ["EVAL", "return table.concat(redis.call('HKEYS', 'h'))", "1", "h"],
      ),
    ],
  },
  "XTRIM with ~ to zero removes all entries": {
    steps: [direct("XADD s 1-0 f v", "XTRIM s MAXLEN ~ 0", "XLEN s", "DEL s")],
  },
  "BITFIELD saturates a negative value for an unsigned field upwards": {
    steps: [direct("BITFIELD k OVERFLOW SAT SET u8 0 -90 GET u8 0")],
  },
  "SPOP with a count returns a RESP3 set": {
    protocol: 3,
    steps: [direct("SADD s a b c", "SPOP s 2"), direct("SPOP none 1")],
  },
  "MEMORY USAGE checks its options": {
    steps: [
      direct("SET k v", "MEMORY USAGE k BOGUS", "MEMORY USAGE k SAMPLES"),
      direct("MEMORY USAGE k SAMPLES -1", "MEMORY USAGE k SAMPLES x", "MEMORY USAGE k SAMPLES 5"),
    ],
  },
  "LPOS names the option whose value is not an integer": {
    steps: [direct("LPOS l a COUNT x", "LPOS l a MAXLEN x")],
  },
  "SORT BY nosort DESC reverses a list": {
    steps: [direct("RPUSH l c a b", "SORT l BY nosort DESC", "SORT l BY nosort DESC LIMIT 1 1")],
  },
  "SORT BY nosort stores the members of a set in alphabetical order": {
    steps: [direct("SADD s c a b", "SORT s BY nosort STORE l", "SORT s BY nosort DESC STORE m")],
  },
};
