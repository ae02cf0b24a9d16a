// Keys and values are encoded once, into memory that many calls share.
import fc from "fast-check";
import { expect, it } from "vitest";
import { bytesIn } from "../../../src/base/byte-ranges.js";
import { cache } from "../../../src/gen/messages.js";
import { slotOf } from "../../../src/model/slot.js";
import { itemBytes } from "../../../src/sdk/call/item-bytes.js";

const keys = fc.oneof(
  fc.string({ minLength: 1, maxLength: 140, size: "max" }),
  fc.string({ unit: "grapheme", minLength: 1 }),
  fc.string().map((rest) => `a{tag}${rest}`),
  fc.uint8Array({ minLength: 1 }),
);
const values = fc.oneof(fc.nat(200), fc.nat(20_000)).map((length) => Buffer.alloc(length, length));

it("is unaffected by the caller's later mutations and by later calls", () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(keys, values), { maxLength: 60, size: "max" }), (calls) => {
      const encoded = calls.map(([key, value]) => {
        const expected = cache.v1.SetRequest.encode({ key: Buffer.from(key), value }).finish();
        const borrowed = Buffer.from(value);
        const item = itemBytes(key, borrowed);
        borrowed.fill(255);
        return { item, wanted: expected, slot: slotOf(Buffer.from(key)) };
      });
      for (const { item, wanted, slot } of encoded) {
        expect(Buffer.compare(bytesIn(item.view, item.at, item.at + item.length), wanted)).toBe(0);
        expect(item.slot).toBe(slot);
      }
    }),
  );
});
