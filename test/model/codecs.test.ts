// Codecs of configurations, records and items: values round-trip, and invalid input throws
// DecodeError.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { DecodeError, Reader, Writer } from "../../src/base/binary.js";
import { utf8 } from "../../src/base/bytes.js";
import { list } from "../../src/base/schema.js";
import { checkRecords } from "../../src/core/cache/write/request-check.js";
import {
  dataRecord,
  hasOptionalFields,
  optionalFields,
  type SetRecord,
  transferredItem,
} from "../../src/model/data-record.js";
import { decodeDataRecord, encodeDataRecord } from "../../src/model/data-record-codec.js";
import { namespaceId, sequence, shardTime } from "../../src/model/ids.js";
import { ItemCursor, ItemRun, itemRun } from "../../src/model/item-run.js";
import { limits } from "../../src/model/limits.js";
import { namespaceConfig } from "../../src/model/namespace-config.js";
import { anyConfig, anyItemCopy, anyRecord } from "./samples.js";

function bytesOf<T>(encode: (writer: Writer, value: T) => void, value: T): Uint8Array {
  const writer = new Writer();
  encode(writer, value);
  return writer.finish();
}

function decodeFully<T>(decode: (reader: Reader) => T, bytes: Uint8Array): T {
  const reader = new Reader(bytes);
  const value = decode(reader);
  reader.end();
  return value;
}

const plainSet: SetRecord = {
  kind: "set",
  namespace: namespaceId(3),
  key: utf8("key"),
  value: utf8("value"),
  expiresAt: shardTime(0),
  stamp: sequence(7),
  tags: [],
  graceMs: 0,
  sourceVersion: 0,
  insync: false,
  dedupe: undefined,
};

describe("codecs", () => {
  it("round-trip every configuration", () => {
    fc.assert(
      fc.property(anyConfig(), (config) => {
        const bytes = bytesOf(namespaceConfig.write, config);
        expect(decodeFully(namespaceConfig.read, bytes)).toEqual(config);
      }),
    );
  });

  it("round-trip every kind of record", () => {
    fc.assert(
      fc.property(anyRecord(), (record) => {
        expect(decodeFully(decodeDataRecord, bytesOf(encodeDataRecord, record))).toEqual(record);
      }),
      { numRuns: 500 },
    );
  });

  it("match the record shapes, including the hand-written encoders", () => {
    fc.assert(
      fc.property(anyRecord(), (record) => {
        const bytes = bytesOf(encodeDataRecord, record);
        expect(bytes).toEqual(bytesOf(dataRecord.write, record));
        expect(decodeFully(dataRecord.read, bytes)).toEqual(record);
      }),
      { numRuns: 500 },
    );
  });

  it("round-trip every item", () => {
    fc.assert(
      fc.property(anyItemCopy(), (item) => {
        expect(decodeFully(transferredItem.read, bytesOf(transferredItem.write, item))).toEqual(
          item,
        );
      }),
    );
  });

  it("decode an item run by hand like the generated list decoder", () => {
    fc.assert(
      fc.property(fc.array(anyItemCopy(), { maxLength: 5 }), (items) => {
        const bytes = bytesOf(list(transferredItem).write, items);
        expect(bytesOf(itemRun.write, ItemRun.of(items))).toEqual(bytes);
        const run = decodeFully(itemRun.read, bytes);
        const cursor = new ItemCursor(new Reader(run.bytes), run.bytes);
        for (const expected of items) {
          cursor.next();
          const { item, writtenAt, frequency } = cursor;
          const rare = cursor.rareFields();
          const { namespace, key, value, sequence: version, stamp } = item;
          const read = { namespace, key, value, version, stamp, writtenAt, frequency, ...rare };
          expect(read).toEqual(expected);
        }
      }),
    );
  });

  it("reject a corrupt item run exactly when the generated decoder does", () => {
    const canDecode = (read: (reader: Reader) => unknown, bytes: Uint8Array): boolean => {
      try {
        return decodeFully(read, bytes) !== undefined;
      } catch (error) {
        expect(error).toBeInstanceOf(DecodeError);
        return false;
      }
    };
    const items = fc.array(anyItemCopy(), { maxLength: 3 });
    fc.assert(
      fc.property(items, fc.nat(), fc.nat(255), (all, at, byte) => {
        const bytes = bytesOf(itemRun.write, ItemRun.of(all));
        bytes[at % bytes.length] = byte;
        expect(canDecode(itemRun.read, bytes)).toBe(canDecode(list(transferredItem).read, bytes));
      }),
      { numRuns: 1000 },
    );
  });

  it("cover every optional item field", () => {
    const { usual } = optionalFields;
    expect(hasOptionalFields(usual)).toBe(false);
    for (const name of Object.keys(usual)) {
      expect(hasOptionalFields({ ...usual, [name]: 1 }), name).toBe(true);
    }
  });

  it("encode a plain set compactly", () => {
    const overhead = bytesOf(encodeDataRecord, plainSet).length - 3 - 5;
    expect(overhead).toBeLessThanOrEqual(8);
  });

  it("throw DecodeError for a record truncated at any length", () => {
    fc.assert(
      fc.property(anyRecord(), fc.nat(), (record, at) => {
        const bytes = bytesOf(encodeDataRecord, record);
        const truncated = bytes.subarray(0, at % bytes.length);
        expect(() => decodeFully(decodeDataRecord, truncated)).toThrow(DecodeError);
      }),
    );
  });

  it("throw nothing but DecodeError on random and on damaged bytes", () => {
    const decoders = [decodeDataRecord, transferredItem.read, itemRun.read, namespaceConfig.read];
    const damaged = fc.tuple(anyRecord(), fc.nat(), fc.nat(255)).map(([record, at, byte]) => {
      const bytes = bytesOf(encodeDataRecord, record);
      bytes[at % bytes.length] = byte;
      return bytes;
    });
    fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 60 }), damaged), (bytes) => {
        for (const decode of decoders) {
          try {
            decodeFully<unknown>(decode, bytes);
          } catch (error) {
            expect(error).toBeInstanceOf(DecodeError);
          }
        }
      }),
      { numRuns: 1000 },
    );
  });

  it("reject out-of-range keys, values and times", () => {
    const broken: readonly SetRecord[] = [
      { ...plainSet, key: new Uint8Array(0) },
      { ...plainSet, key: new Uint8Array(limits.keyBytesMax + 1) },
      { ...plainSet, value: new Uint8Array(limits.valueBytesMax + 1) },
      { ...plainSet, expiresAt: shardTime(Number.POSITIVE_INFINITY) },
    ];
    for (const record of broken) {
      const bytes = bytesOf(encodeDataRecord, record);
      expect(() => decodeFully(decodeDataRecord, bytes)).toThrow(DecodeError);
      expect(checkRecords([plainSet, record])?.code).toBe("INVALID_ARGUMENT");
    }
  });

  it("keep a primary from logging invalid tags, which readers skip", () => {
    const many = new Array<string>(limits.tagsPerItemMax + 1).fill("t");
    for (const tags of [many, [""], ["t", "t".repeat(limits.tagBytesMax + 1)]]) {
      expect(checkRecords([{ ...plainSet, tags }])?.message).toMatch(/tags .*has length/);
    }
    expect(checkRecords([{ ...plainSet, tags: many.slice(1) }])).toBeUndefined();
  });
});
