// Splitting JSON into the source text of its members.
import fc from "fast-check";
import { expect, it } from "vitest";
import { jsonParts } from "../../src/base/json-parts.js";

it("returns the source text of each object or array member", () => {
  const text =
    ' {"a": 1.50 ,"b,":[1,{"c":"]"}], "\\u0064\\\\":"\\\\\\"}","":{}, "a":12345678901234567890} ';
  expect([...(jsonParts(text) ?? [])]).toEqual([
    ["a", "12345678901234567890"],
    ["b,", '[1,{"c":"]"}]'],
    ["d\\", '"\\\\\\"}"'],
    ["", "{}"],
  ]);
  expect([...(jsonParts("[1.0, [2,3],\n{}]") ?? [])]).toEqual([
    ["0", "1.0"],
    ["1", "[2,3]"],
    ["2", "{}"],
  ]);
  for (const empty of ["{}", " [ ] "]) expect(jsonParts(empty)?.size).toBe(0);
  for (const other of ["1", '"{}"', "null", "{", "[1,]", ""])
    expect(jsonParts(other)).toBeUndefined();
});

it("agrees with JSON.parse", () => {
  fc.assert(
    fc.property(
      fc.oneof(fc.dictionary(fc.string(), fc.jsonValue()), fc.array(fc.jsonValue())),
      (value) => {
        const parts = [...(jsonParts(JSON.stringify(value, undefined, 1)) ?? [])];
        const read = parts.map(([name, text]) => [name, JSON.parse(text)]);
        expect(new Map(read as [string, unknown][])).toEqual(
          new Map(Object.entries(JSON.parse(JSON.stringify(value)))),
        );
      },
    ),
  );
});
