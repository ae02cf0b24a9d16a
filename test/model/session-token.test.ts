// Session tokens against a table of all slots.
import fc from "fast-check";
import { expect, it } from "vitest";
import { DecodeError } from "../../src/base/binary.js";
import { concatBytes } from "../../src/base/bytes.js";
import { type Sequence, type Slot, sequence, slot } from "../../src/model/ids.js";
import { SessionToken } from "../../src/model/session-token.js";

const slots = 60;
const ranges = fc
  .tuple(fc.nat(slots - 1), fc.nat(slots - 1))
  .map(([a, b]) => ({ lo: slot(Math.min(a, b)), hi: slot(Math.max(a, b)) }));
const steps = fc.array(fc.tuple(ranges, fc.nat(5), fc.boolean()), { maxLength: 12 });

it("tracks each slot's highest sequence since it was last cleared", () => {
  fc.assert(
    fc.property(steps, steps, (first, second) => {
      const table = new Array<number>(slots).fill(0);
      const tokens = [first, second].map((operations) => {
        const token = new SessionToken();
        const expected = new Array<number>(slots).fill(0);
        for (const [range, at, isClear] of operations) {
          if (isClear) token.discardLost(range);
          else token.observe(range, sequence(at));
          for (let i = range.lo as number; i <= range.hi; i++) {
            expected[i] = isClear ? 0 : Math.max(expected[i] ?? 0, at);
          }
        }
        for (const [i, at] of expected.entries()) table[i] = Math.max(table[i] ?? 0, at);
        expect(expected.map((_, i) => token.latestFor(i as Slot))).toEqual(expected);
        return token.bytes();
      });
      const merged = SessionToken.read(concatBytes(tokens));
      expect(table.map((_, i) => merged.latestFor(i as Slot))).toEqual(table);
    }),
  );
});

it("stays short when a shard's slots are recorded repeatedly", () => {
  const token = new SessionToken();
  const shard = { lo: slot(0), hi: slot(255) };
  for (let at = 1; at <= 1000; at++) token.observe(shard, at as Sequence);
  expect(token.bytes()).toHaveLength(1 + 2 + 2);
});

it("keeps each epoch's last sequence until a read confirms that it survived", () => {
  const token = new SessionToken();
  const shard = { lo: slot(0), hi: slot(9) };
  const at = (ordinal: number, counter: number) => sequence(ordinal * 2 ** 32 + counter);
  for (const one of [at(1, 5), at(1, 7), at(2, 1), at(3, 4)]) token.observe(shard, one);
  expect(token.sequencesFor(slot(3))).toEqual([at(1, 7), at(2, 1), at(3, 4)]);
  const other = SessionToken.read(token.bytes());
  expect(other.sequencesFor(slot(3))).toEqual(token.sequencesFor(slot(3)));
  token.confirm(slot(3), at(2, 1));
  expect(token.sequencesFor(slot(3))).toEqual([at(2, 1), at(3, 4)]);
  token.confirm(slot(3), at(3, 4));
  expect(token.sequencesFor(slot(3))).toEqual([at(3, 4)]);
});

it("keeps the oldest and newest of many epochs, and drops earlier ones first after a loss", () => {
  const token = new SessionToken();
  const shard = { lo: slot(0), hi: slot(9) };
  const at = (ordinal: number) => sequence(ordinal * 2 ** 32 + 7);
  for (let ordinal = 1; ordinal <= 9; ordinal++) token.observe(shard, at(ordinal));
  expect(token.sequencesFor(slot(0))).toEqual([at(1), at(7), at(8), at(9)]);
  token.discardLost(shard);
  expect(token.sequencesFor(slot(0))).toEqual([at(9)]);
  token.discardLost(shard);
  expect(token.sequencesFor(slot(0))).toEqual([]);
});

it("rejects malformed tokens", () => {
  for (const bytes of [[5], [5, 4, 1], [0, 255, 255, 3, 1]]) {
    expect(() => SessionToken.read(Uint8Array.from(bytes))).toThrow(DecodeError);
  }
});
