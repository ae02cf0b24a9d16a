// Functions on byte ranges agree with their counterparts on whole arrays.
import fc from "fast-check";
import { expect, it } from "vitest";
import { copyRange, rangesEqual, viewOf } from "../../src/base/byte-ranges.js";
import { hash32, hashIn } from "../../src/base/hash.js";
import { slotInView, slotOf } from "../../src/model/slot.js";

const byte = fc.oneof({ arbitrary: fc.nat(255), weight: 20 }, fc.constantFrom(0x7b, 0x7d, 0x7a));
const anyBytes = (maxLength: number) =>
  fc.array(byte, { maxLength, size: "max" }).map((bytes) => Uint8Array.from(bytes));

/** Embeds the bytes at an odd offset in a larger buffer. */
function embedded(bytes: Uint8Array): DataView {
  const all = new Uint8Array(bytes.length + 9).fill(0x7b);
  all.set(bytes, 5);
  return viewOf(all.subarray(2));
}

it("finds the slot and the hash of a key", () => {
  fc.assert(
    fc.property(anyBytes(40), fc.integer(), (key, seed) => {
      const [view, end] = [embedded(key), 3 + key.length];
      expect(slotInView(view, 3, end)).toBe(slotOf(key));
      expect(hashIn(view, 3, end, seed) >>> 0).toBe(hash32(key, seed));
    }),
    { numRuns: 2000 },
  );
});

it("copies and compares exactly its range", () => {
  fc.assert(
    fc.property(anyBytes(500), fc.nat(), (bytes, place) => {
      const { length } = bytes;
      const to = new Uint8Array(length + 2);
      copyRange(viewOf(to), 1, embedded(bytes), 3, length);
      expect([...to]).toEqual([0, ...bytes, 0]);
      expect(rangesEqual(viewOf(to), 1, embedded(bytes), 3, length)).toBe(true);
      const at = 1 + (place % Math.max(1, length));
      to[at] = ~(to[at] ?? 0);
      expect(rangesEqual(viewOf(to), 1, embedded(bytes), 3, length)).toBe(length === 0);
    }),
  );
});
