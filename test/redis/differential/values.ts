// The values behind the placeholders of the command syntax.
import type { Random } from "../../../src/base/random.js";

export const hourMs = 3_600_000;

/** An integer from 0 to `limit - 1`. */
export const randomBelow = (random: Random, limit: number): number =>
  Math.floor(random.float() * limit);

const args = (text: string): string[] => text.split(" ");

const edgeIntegers = [
  "",
  ...args("0 -1 2147483647 2147483648 -2147483649 4294967296 9007199254740993"),
  ...args("9223372036854775807 -9223372036854775807 -9223372036854775808"),
  ...args("9223372036854775808 -0 +1 01 1.0 x"),
];
const edgeScores = [
  "",
  ...args("inf -inf +inf nan -0 0.1 1e3 1e-7 1e17 1e21 1.7976931348623157e308 5e-324 1e400"),
  ...args("9007199254740993 .5 5. +2 x"),
];
const edgeIds = args("0 0-0 0-1 1- -1 x 1-x 18446744073709551616-0");
const edgeStrings = ["", " ", "\0", "\r\n", "\xff", "a\0b", "\xc3\xa9", "*", "0", "-0", "007"];

/** The n-th element of a collection. Most styles cross the paging threshold within 100 elements. */
const styles: readonly ((n: number) => string)[] = [
  (n) => `m${n}`,
  (n) => `${n - 5}`,
  (n) => `${"user:profile:".repeat(5)}${n}`,
  (n) => (n % 9 === 0 ? `${n}${"q".repeat(4100)}` : `${"p".repeat(400)}${n}`),
  (n) => String.fromCharCode(0xff - (n % 3), n % 256, 0, n >> 8),
  (n) => "a".repeat(n % 90) + "\0\xff".slice(0, n % 3) + "b".repeat(n / 90),
];

/** Every episode starts with these keys. Commands occasionally use them to provoke WRONGTYPE. */
export const otherTypes = [
  ["SET", "{k}other1", "text"],
  ["HSET", "{k}other2", "field", "1"],
  ["SADD", "{k}other3", "member"],
  ["RPUSH", "{k}other4", "element"],
  ["XADD", "{k}other5", "1-0", "field", "1"],
] as const;
const otherKeys = otherTypes.map(([, key]) => key);

const kinds = args("string counter float hll hash set list zset lexset geo stream");

/**
 * The placeholders for one episode, which has its own element style and number of elements.
 * @param kind the default key placeholder for type-independent commands
 * @param epoch the start of the episode, in milliseconds since 1970
 */
export function placeholders(
  random: Random,
  kind: string,
  epoch: number,
): Readonly<Record<string, () => string>> {
  const one = (all: readonly string[]) => () => random.pick(all);
  const mostly = (usual: () => string | number, edge: readonly string[]) => () =>
    random.chance(0.1) ? random.pick(edge) : String(usual());
  const style = random.pick(styles);
  const range = random.pick([6, 30, 150, 600]);
  const element = mostly(() => style(randomBelow(random, range)), edgeStrings);
  const signed = (limit: number) => randomBelow(random, 2 * limit + 1) - limit;
  const keyOf = (name: string) => `{k}${name}${random.pick(["", "", "", "\0\xff", "2"])}`;
  const typed = (name: string) => () =>
    random.chance(0.04) ? random.pick(otherKeys) : keyOf(name);
  const score = mostly(() => signed(20) / random.pick([1, 1, 4]), edgeScores);

  // No key expires during a run, and no two deadlines are so close that GT or LT depend on timing.
  const usedHours = new Set<number>();
  const lifetimeMs = (): number => {
    const hours = 24 + randomBelow(random, 80_000);
    if (usedHours.has(hours)) return lifetimeMs();
    usedHours.add(hours);
    return hours * hourMs;
  };
  const badTimes = ["0", "-1", "", "x", "1.5", "9223372036854775807", "-9223372036854775808"];

  let lastId = 1;
  const oldId = () =>
    `${Math.max(1, lastId - randomBelow(random, range))}-${random.pick([0, 0, 0, 1])}`;
  const id = mostly(oldId, edgeIds);
  const nextId = () => `${++lastId}-${random.pick(["0", "0", "*"])}`;
  return {
    ...Object.fromEntries(kinds.map((name) => [name, typed(name)])),
    key: typed(kind),
    own: () => keyOf(kind),
    // The DUMP of the string "ab".
    payload: () => Buffer.from("000261620900ad48925a37aa84a4", "hex").toString("latin1"),
    number: () => String(signed(20) / 2),
    element,
    plain: () => style(randomBelow(random, range)),
    value: () => (random.chance(0.3) ? String(signed(100)) : element()),
    text: () => Array.from({ length: randomBelow(random, 40) }, one(args("a b c \0"))).join(""),
    glob: one(["*", "*1*", "m?", "*[0-4]", "*[^1]", "\\*", "", "a*b", "\xff*"]),
    integer: mostly(() => signed(100), edgeIntegers),
    index: mostly(() => signed(random.pick([3, range])), edgeIntegers),
    count: mostly(() => randomBelow(random, random.pick([4, range])), edgeIntegers),
    // A huge negative count would produce an endless reply.
    sample: mostly(() => signed(random.pick([3, range])), ["", "x", "2147483648"]),
    offset: mostly(
      () => randomBelow(random, random.pick([20, 5000])),
      ["-1", "", "x", "4294967296"],
    ),
    bit: mostly(() => randomBelow(random, 2), ["2", "-1", ""]),
    bittype: mostly(one(args("u1 u8 i8 i5 u16 i32 u63 i64")), args("u64 i65 i0 x")),
    bitoffset: mostly(() => random.pick(["", "#"]) + randomBelow(random, 40), ["-1", "#", "x"]),
    // Binary fractions, which Redis adds without rounding.
    fraction: mostly(() => signed(400) / 8, ["", "x", "inf", "nan", "1e3", "-0", ".5", " 1"]),
    score,
    weight: mostly(() => signed(3), args("inf -inf 0 0.5 x")),
    bound: () =>
      random.pick(["", "", "("]) + (random.chance(0.2) ? one(["-inf", "+inf"]) : score)(),
    lex: mostly(() => random.pick(["[", "("]) + element(), args("- + - + x")),
    seconds: mostly(() => lifetimeMs() / 1000, badTimes),
    millis: mostly(lifetimeMs, badTimes),
    date: mostly(() => Math.floor((epoch + lifetimeMs()) / 1000), ["1", ...badTimes.slice(0, 5)]),
    datems: mostly(() => epoch + lifetimeMs(), ["1", ...badTimes.slice(0, 5)]),
    timeout: mostly(() => "0.002", ["-1", "x", ""]),
    lon: mostly(() => (10 + random.float() * 4).toFixed(6), ["181", "x", ""]),
    lat: mostly(() => (40 + random.float() * 4).toFixed(6), ["86", "x", ""]),
    east: () => (10 + random.float() * 4).toFixed(6),
    north: () => (40 + random.float() * 4).toFixed(6),
    distance: mostly(() => random.pick([50, 200, 90_000, 400_000]), ["0", "-1", "x"]),
    unit: mostly(one(args("m km KM mi ft")), ["yd"]),
    id,
    oldid: oldId,
    nextid: nextId,
    newid: () => (random.chance(0.1) ? id : nextId)(),
    from: () => (random.chance(0.4) ? "-" : random.pick(["", "("]) + id()),
    to: () => (random.chance(0.4) ? "+" : random.pick(["", "("]) + id()),
    group: mostly(() => "g", ["", "\xff\0"]),
    consumer: one(["ann", "ann", "bob", "", "\xff\0"]),
    // Either every pending entry has been idle for so long, or none.
    idle: mostly(() => 0, ["9000000000000", "x"]),
  };
}
