// Items that are copied as bytes equal those that are decoded and written field by field.

import fc from "fast-check";
import { expect, it, onTestFinished, vi } from "vitest";
import { checkStore } from "../../../../jepsen-like/invariants/store-checks.js";
import { Reader, Writer } from "../../../../src/base/binary.js";
import { utf8 } from "../../../../src/base/bytes.js";
import { ItemLayout } from "../../../../src/core/cache/item/item-layout.js";
import {
  optionalFields,
  rareFields,
  toOptionalBits,
  toRareBits,
} from "../../../../src/model/data-record.js";
import { namespaceId, sequence, shardTime } from "../../../../src/model/ids.js";
import { ItemRun, itemRun } from "../../../../src/model/item-run.js";
import type { TransferredItem } from "../../../../src/model/shard-store.js";
import { firstEpoch } from "../requests.js";
import { SingleShard } from "../single-shard.js";

const smallItem = (at: number): TransferredItem => ({
  ...rareFields.usual,
  namespace: namespaceId(7),
  key: utf8(`item:${at}`),
  value: utf8("v".repeat(64)),
  // There are more epochs than codes for them.
  version: sequence(firstEpoch + at * 2 ** 32 + 1000),
  stamp: sequence(firstEpoch + at * 2 ** 32 + 999),
  writtenAt: shardTime(at),
  frequency: 1,
});

/** Lengths and values on both sides of each limit of the item layout. */
const anyVariation = fc.record({
  keyLength: fc.constantFrom(3, 19, 127, 128),
  valueLength: fc.oneof(fc.nat(100), fc.constantFrom(0, 511, 512, 20_000)),
  stampDelta: fc.constantFrom(1, 30, 31, 900),
  expiresAt: fc.constantFrom(0, 5000, 2 ** 35).map(shardTime),
  tags: fc.oneof(
    fc.subarray(["a", "user:17"]),
    fc.subarray(["é", "x".repeat(127), "y".repeat(128)]),
    fc.constant(Array.from({ length: 16 }, (_, at) => `${at}`.padEnd(127, "t"))),
    fc.constant(Array.from({ length: 127 }, (_, at) => `${at}`.padEnd(at, "t"))),
  ),
  graceMs: fc.constantFrom(0, 60_000),
  sourceVersion: fc.constantFrom(0, 2 ** 40),
  insync: fc.boolean(),
  isLoaded: fc.constantFrom(undefined, true),
});

/** Sends all items through the codec of messages and checkpoints. */
function transmit({ store }: SingleShard): ItemRun {
  const writer = new Writer();
  itemRun.write(writer, store.walkAll(0, Number.POSITIVE_INFINITY).items);
  return itemRun.read(new Reader(writer.finish()));
}

it("copies every kind of item with its fields and footprint, also repeatedly", () => {
  fc.assert(
    fc.property(fc.array(anyVariation, { minLength: 100, maxLength: 100 }), (variations) => {
      const [source, target] = [new SingleShard(), new SingleShard()];
      for (const [at, { keyLength, valueLength, stampDelta, ...rare }] of variations.entries()) {
        const item = smallItem(at);
        const key = utf8(`${at}`.padEnd(keyLength, "k"));
        const value = Buffer.alloc(valueLength, `value ${at}`);
        const stamp = sequence(item.version - stampDelta);
        source.store.install({ ...item, ...rare, key, value, stamp });
      }
      const run = transmit(source);
      expect(run).toHaveLength(variations.length);
      const decoded = ItemRun.of([...run].flatMap((item) => source.store.copyOf(item) ?? []));
      expect(Buffer.compare(run.bytes, decoded.bytes)).toBe(0);
      for (let round = 0; round < 2; round++) {
        target.store.seed(run);
        checkStore(target.store);
        expect(target.digest()).toBe(source.digest());
        expect(target.stats()?.bytes).toBe(source.stats()?.bytes);
        for (const item of run) expect(target.store.copyOf(item)?.writtenAt).toBe(item.writtenAt);
      }
    }),
    { numRuns: 5 },
  );
});

it("decodes no tags and creates no item from objects while it copies small items", () => {
  const [source, target] = [new SingleShard(), new SingleShard()];
  const rare = { tags: ["org:1", "user:2"], expiresAt: shardTime(5000), graceMs: 100 };
  for (let at = 0; at < 20; at++)
    source.store.install({ ...smallItem(at), ...rare, isLoaded: true });
  const spies = [vi.spyOn(Reader.prototype, "string"), vi.spyOn(ItemLayout.prototype, "create")];
  for (const spy of spies) onTestFinished(() => spy.mockRestore());
  target.store.seed(transmit(source));
  for (const spy of spies) expect(spy).not.toHaveBeenCalled();
  expect(target.stats()?.items).toBe(20);
});

it("converts the flag of every optional field", () => {
  for (const [at, name] of Object.keys(optionalFields.usual).entries()) {
    const rareBit = 1 << Object.keys(rareFields.usual).indexOf(name);
    expect([toRareBits(1 << at), toOptionalBits(rareBit)], name).toEqual([rareBit, 1 << at]);
  }
});
