// The hand-written codec for plain set records, against the general codec.
import fc from "fast-check";
import { expect, it } from "vitest";
import { Reader } from "../../../src/base/binary.js";
import { viewOf } from "../../../src/base/byte-ranges.js";
import { concatBytes, utf8 } from "../../../src/base/bytes.js";
import {
  PlainReader,
  plainSizeMax,
  writePlain,
} from "../../../src/core/replication/plain-record.js";
import { bytesOfRecord, decodeStreamRecord } from "../../../src/core/replication/stream-record.js";
import { FastPathItem } from "../../../src/model/fast-path-item.js";

const number = fc.oneof(
  fc.nat(300),
  fc.maxSafeNat(),
  fc.constantFrom(2 ** 28 - 1, 2 ** 28, 2 ** 31, 2 ** 32, 2 ** 35, 2 ** 53 - 1),
);

const anyItem = fc
  .record({
    key: fc.uint8Array({ minLength: 1, maxLength: 200 }),
    value: fc.uint8Array({ maxLength: 700, size: "max" }),
    sequence: number,
    time: number,
    stamp: number,
    namespace: number,
    expiresAt: fc.constantFrom(0, 12_345.5),
    tags: fc.subarray(["a", "org:1", "größe", "語".repeat(40)]),
    insync: fc.boolean(),
    hasFingerprint: fc.boolean(),
    clientId: fc.stringMatching(/^[a-zä0-9-]{0,40}$/),
    requestSeq: number,
    ackedUpTo: number,
    replyCode: number,
  })
  .map(({ key, value, ...fields }) => {
    const item = Object.assign(new FastPathItem(), fields);
    const frame = concatBytes([value, key, utf8(fields.clientId)]);
    item.setKeyRange(viewOf(frame), value.length, value.length + key.length);
    item.clientAt = item.keyEnd;
    item.clientEnd = frame.length;
    item.valueEnd = value.length;
    return item;
  });

function encodeFast(item: FastPathItem): Uint8Array {
  const buffer = new Uint8Array(plainSizeMax(item)).fill(0xee);
  return buffer.subarray(0, writePlain(viewOf(buffer), 0, item));
}

const read = (bytes: Uint8Array) => new PlainReader(bytes, viewOf(bytes)).read(0);
const encodeGeneric = ({ sequence, time, record }: FastPathItem) =>
  bytesOfRecord({ sequence, time, record });

it("includes the client id, so that a backup recognizes a retry", () => {
  for (const item of fc.sample(anyItem, 20)) {
    expect(read(encodeFast(item))?.clientId).toBe(item.clientId);
  }
});

it("encodes like the general codec and round-trips", () => {
  fc.assert(
    fc.property(anyItem, (item) => {
      const bytes = encodeFast(item);
      expect(bytes).toEqual(encodeGeneric(item));
      const reread = read(bytes) as FastPathItem;
      expect([encodeGeneric(reread), encodeFast(reread)]).toEqual([bytes, bytes]);
    }),
    { numRuns: 200 },
  );
});

it("decodes nothing that the general codec rejects or decodes differently", () => {
  let decoded = 0;
  fc.assert(
    fc.property(anyItem, fc.nat(), fc.nat(255), fc.nat(3), (item, offset, byte, cut) => {
      const mutated = encodeFast(item);
      // The fields are at both ends.
      const at = offset % 2 === 0 ? offset % 24 : mutated.length - 1 - (offset % 60);
      mutated[at] = byte;
      const bytes = mutated.slice(0, mutated.length - (cut === 0 ? 1 + (offset % 9) : 0));
      const plain = read(bytes);
      if (plain === undefined) return;
      decoded++;
      const { encoded, ...record } = decodeStreamRecord(new Reader(bytes));
      expect([plain.encoded, encodeGeneric(plain)]).toEqual([encoded, bytesOfRecord(record)]);
    }),
    { numRuns: 1500 },
  );
  expect(decoded).toBeGreaterThan(150);
});
