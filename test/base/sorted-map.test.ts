// The immutable sorted map behaves like a native Map sorted by key, and versions share structure.
import { equal } from "node:assert/strict";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { memoizeByPart, SortedMap } from "../../src/base/sorted-map.js";

const step = fc.record({ key: fc.integer({ min: 0, max: 400 }), isInsert: fc.boolean() });

function sorted<K, V>(map: ReadonlyMap<K, V>): [K, V][] {
  return [...map].sort(([a], [b]) => (a < b ? -1 : 1));
}

describe("a sorted map", () => {
  it("matches a native Map after the same changes, in key order", () => {
    fc.assert(
      fc.property(fc.array(step, { minLength: 200, maxLength: 900 }), (steps) => {
        const native = new Map<number, number>();
        let map = SortedMap.of<number, number>([]);
        for (const [at, { key, isInsert }] of steps.entries()) {
          const [before, entries] = [map, at % 50 === 0 ? [...map] : undefined];
          if (isInsert) native.set(key, at);
          else native.delete(key);
          map = isInsert ? map.with(key, at) : map.without(key);
          equal(map.get(key), native.get(key));
          equal(map.size, native.size);
          if (entries !== undefined) expect([...before]).toEqual(entries);
        }
        expect([...map]).toEqual(sorted(native));
        expect([...map.keys()]).toEqual(sorted(native).map(([key]) => key));
        for (let key = 0; key <= 400; key++) equal(map.has(key), native.has(key));
        expect(map.parts.every(({ keys }) => keys.length > 0 && keys.length <= 64)).toBe(true);
      }),
    );
  });

  it("lists entries that are missing or different in another map", () => {
    const old = SortedMap.of<string, number>(
      Array.from({ length: 500 }, (_, at) => [`k${at}`, at] as const),
    );
    const now = old.with("k7", -7).with("new", 1).without("k300");
    expect([...now.changedFrom(old)]).toEqual([
      ["k7", -7],
      ["new", 1],
    ]);
    expect([...old.changedFrom(now)]).toEqual([
      ["k300", 300],
      ["k7", 7],
    ]);
    expect([...now.changedFrom(now)]).toEqual([]);
  });

  it.each([1000, 10_000])(
    "shares all but one chunk of %i entries with its previous version",
    (size) => {
      const map = SortedMap.of(Array.from({ length: size }, (_, at) => [at * 2, at] as const));
      let seen = 0;
      const checkAt = memoizeByPart(({ keys }) => {
        seen += keys.length;
        return true;
      });
      map.parts.map(checkAt);
      expect(seen).toBe(size);
      seen = 0;
      for (const next of [map.with(501, 0), map.without(500), map.with(size * 2, 0)]) {
        next.parts.map(checkAt);
      }
      expect(seen).toBeLessThan(3 * 70);
    },
  );

  it("stays compact when entries are appended and removed from the front", () => {
    let map = SortedMap.of<number, number>([]);
    for (let at = 0; at < 5000; at++) {
      map = map.with(at, at);
      if (at >= 1000) map = map.without(at - 1000);
    }
    expect(map.size).toBe(1000);
    expect(map.parts.length).toBeLessThan(20);
  });
});
