// The cache key of a query depends on its values, and not on how V8 represents them.
import { expect, it } from "vitest";
import { ResultCodec, UncacheableError } from "../../src/adapters/query/result-codec.js";

const codec = new ResultCodec([
  { is: (value) => value instanceof URL, write: String, read: (text) => new URL(text) },
]);
const row = { id: 1 };

it.each<[string, unknown, unknown]>([
  ["packed and holey arrays", ["a", "a"], new Array(2).fill("a")],
  ["small integers and doubles", [1], [1, 0.5].slice(0, 1)],
  ["one-byte and two-byte strings", "a".repeat(20), `€${"a".repeat(20)}`.slice(1)],
  ["shared and copied objects", [row, row], [row, { ...row }]],
])("gives the same key to %s", (_name, one, other) => {
  expect(codec.keyOf(one)).toBe(codec.keyOf(other));
});

it("gives different keys to different values", () => {
  const values = [
    ...[1, 1n, "1", "1n", 0, -0, Number.NaN, null, "null", undefined, true, "", "\ud800", "\ud801"],
    ...[[], [[]], [undefined], ["a", "b"], ['a","b'], [["a", 1]], {}, { a: 1 }, { a: undefined }],
    ...[{ a: 1, b: 2 }, { b: 2, a: 1 }, new Date(1), new Date(2), new URL("a:b"), "a:b"],
    ...[Buffer.of(1), Buffer.of(2), Uint8Array.of(1), [1]],
  ];
  expect(new Set(values.map((value) => codec.keyOf(value))).size).toBe(values.length);
});

it("rejects values whose contents it cannot see", () => {
  for (const value of [() => 1, new Map()])
    expect(() => codec.keyOf([value])).toThrow(UncacheableError);
});
