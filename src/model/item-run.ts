// A batch of encoded items for a replica or a checkpoint. They stay encoded between stores, since
// an object per item would cost more than the copy. The encoding equals a list of
// `transferredItem`; a test compares them. Hot path: `npm run bench -- reshard`.

import { DecodeError, Reader, Writer } from "../base/binary.js";
import { viewOf } from "../base/byte-ranges.js";
import { concatBytes } from "../base/bytes.js";
import type { Shape, ValueOf } from "../base/schema.js";
import {
  expiryBit,
  graceBit,
  insyncBit,
  loadedBit,
  type RareFields,
  rareFields,
  sourceVersionBit,
  tagsBit,
  transferredItem,
} from "./data-record.js";
import { FastPathItem } from "./fast-path-item.js";
import type { NamespaceId, Sequence, ShardTime } from "./ids.js";
import { hasInvalidTags } from "./invalid-items.js";
import { limits } from "./limits.js";

type TransferredItem = ValueOf<typeof transferredItem>;

/** The fixed cost of storing an item, so that small items are not counted as free. */
export const itemWeight = 40;

/** A sequence of encoded items. */
export class ItemRun implements Iterable<TransferredItem> {
  readonly length: number;
  readonly bytes: Uint8Array;
  /** How many invalid items were left out when it was read. */
  readonly dropped: number;

  /** @param bytes data written by a store or validated by {@link itemRun} */
  constructor(length: number, bytes: Uint8Array, dropped = 0) {
    this.length = length;
    this.dropped = dropped;
    this.bytes = bytes;
  }

  static of(items: readonly TransferredItem[]): ItemRun {
    const writer = new Writer();
    for (const item of items) transferredItem.write(writer, item);
    return new ItemRun(items.length, writer.finish());
  }

  /** The size charged against the chunk limit and the catch-up rate. */
  get weight(): number {
    return this.bytes.length + this.length * itemWeight;
  }

  /** Keys and values are views of the bytes. */
  *[Symbol.iterator](): Iterator<TransferredItem> {
    const reader = new Reader(this.bytes);
    for (let left = this.length; left > 0; left--) yield transferredItem.read(reader);
  }
}

/** The rare fields that a cursor can check without decoding them. */
const verbatimBits = expiryBit | tagsBit | graceBit | sourceVersionBit | insyncBit | loadedBit;

/** Iterates over the items of a run in place. */
export class ItemCursor {
  /**
   * Its `sequence` is the item's version. It has the same type as a set, so that both can share
   * code.
   */
  readonly item = new FastPathItem();
  writtenAt = 0 as ShardTime;
  frequency = 0;
  /**
   * Whether the tags and optional fields are valid, and a store may copy their bytes as they are.
   * Only then are the following fields, `item.expiresAt` and `item.insync` set.
   */
  isVerbatim = false;
  rareBits = 0;
  tagCount = 0;
  /** Where the tags begin, each after a length of one byte. The optional fields follow them. */
  tagsAt = 0;
  tagsEnd = 0;
  end = 0;
  #rareAt = 0;
  #rare: RareFields | undefined = undefined;
  readonly #reader: Reader;
  readonly #view: DataView;

  /** @param bytes the reader's bytes; omit them if keys and values are not needed */
  constructor(reader: Reader, bytes?: Uint8Array) {
    this.#reader = reader;
    this.#view = bytes === undefined ? this.item.view : viewOf(bytes);
  }

  /** @throws {DecodeError} when the next bytes are not a valid item */
  next(): void {
    const reader = this.#reader;
    const { item } = this;
    item.namespace = reader.varint() as NamespaceId;
    const keyLength = reader.varint();
    const keyAt = reader.offset;
    reader.skipTo(keyAt + keyLength);
    item.setKeyRange(this.#view, keyAt, reader.offset);
    const valueLength = reader.varint();
    item.valueAt = reader.offset;
    reader.skipTo(item.valueAt + valueLength);
    item.valueEnd = reader.offset;
    item.sequence = reader.varint() as Sequence;
    item.stamp = reader.varint() as Sequence;
    this.writtenAt = reader.f64() as ShardTime;
    this.frequency = reader.u8();
    this.#rareAt = reader.offset;
    this.#rare = undefined;
    this.isVerbatim = this.#skipRareFields();
    if (!this.isVerbatim) this.rareFields();
    const hasKey = keyLength > 0 && keyLength <= limits.keyBytesMax;
    const hasTimes = Number.isFinite(this.writtenAt) && Number.isFinite(item.expiresAt);
    if (!hasKey || !hasTimes || valueLength > limits.valueBytesMax) {
      throw new DecodeError("cannot decode item: invalid key length, value size or timestamp");
    }
  }

  /** Decodes the rare fields of the current item. */
  rareFields(): RareFields {
    if (this.#rare !== undefined) return this.#rare;
    this.#reader.skipTo(this.#rareAt);
    this.#rare = rareFields.read(this.#reader);
    return this.#rare;
  }

  /** Returns false, at any position, if the fields must be decoded. */
  #skipRareFields(): boolean {
    const reader = this.#reader;
    const bits = reader.u8();
    if ((bits & ~verbatimBits) !== 0) return false;
    this.rareBits = bits;
    this.item.expiresAt = ((bits & expiryBit) === 0 ? 0 : reader.f64()) as ShardTime;
    this.item.insync = (bits & insyncBit) !== 0;
    this.tagCount = (bits & tagsBit) === 0 ? 0 : reader.u8();
    if (this.tagCount > limits.tagsPerItemMax) return false;
    this.tagsAt = reader.offset;
    for (let left = this.tagCount; left > 0; left--) {
      const length = reader.u8();
      // Other text may be malformed, and decoding would then change its length.
      if (length === 0 || length >= 0x80 || !reader.skipAscii(length)) return false;
    }
    this.tagsEnd = reader.offset;
    // A field that is present with its default value must not count towards the footprint.
    if ((bits & graceBit) !== 0 && reader.varint() === 0) return false;
    if ((bits & sourceVersionBit) !== 0 && reader.varint() === 0) return false;
    if ((bits & loadedBit) !== 0 && !(reader.bool() && reader.bool())) return false;
    this.end = reader.offset;
    return true;
  }
}

/**
 * A run in a message. Reading checks every item and returns a view of the message, or a copy
 * without the invalid items.
 */
export const itemRun: Shape<ItemRun> = {
  write: (writer, { length, bytes }) => writer.varint(length).raw(bytes),
  read(reader) {
    const length = reader.varint();
    let start = reader.offset;
    const cursor = new ItemCursor(reader);
    /** The bytes before each invalid item, back to the previous one. */
    const valid: Uint8Array[] = [];
    for (let left = length; left > 0; left--) {
      const itemAt = reader.offset;
      cursor.next();
      if (cursor.isVerbatim || !hasInvalidTags(cursor.rareFields())) continue;
      valid.push(reader.bytesSince(start).subarray(0, itemAt - start));
      start = reader.offset;
    }
    const dropped = valid.length;
    const rest = reader.bytesSince(start);
    const bytes = dropped === 0 ? rest : concatBytes([...valid, rest]);
    return new ItemRun(length - dropped, bytes, dropped);
  },
};
