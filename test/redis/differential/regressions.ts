// Differences that have been fixed.
import { type Case, direct, times } from "./cases.js";

export const regressions: Readonly<Record<string, Case>> = {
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
  "LPOS names the option whose value is no integer": {
    steps: [direct("LPOS l a COUNT x", "LPOS l a MAXLEN x")],
  },
  "SORT BY nosort DESC reverses a list": {
    steps: [direct("RPUSH l c a b", "SORT l BY nosort DESC", "SORT l BY nosort DESC LIMIT 1 1")],
  },
  "SORT BY nosort stores the members of a set in alphabetical order": {
    steps: [direct("SADD s c a b", "SORT s BY nosort STORE l", "SORT s BY nosort DESC STORE m")],
  },
};
