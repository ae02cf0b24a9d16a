// Stores and reads items that are too large for one memory block (slot), as a chain of blocks
// (pieces). Such an item's own slot has three words after its header:
//
//   6 the first of its pieces    7 value length    8 offset of the value in the pieces
//
// The pieces contain head, key, extras and value, so the first has the parts that are read often.

import { assert } from "../../../base/assert.js";
import { pooledBytes } from "../../../base/byte-pool.js";
import { emptyBytes } from "../../../base/bytes.js";
import { type Handle, none } from "../eviction/item-access.js";
import type { ValuePatch } from "./item-extras.js";
import { headBytes, readKeyHash, readKeyLength } from "./item-head.js";
import { firstPieceWord, type Location, type Pieces } from "./pieces.js";

const valueLengthWord = firstPieceWord + 1;
const valueStartWord = firstPieceWord + 2;

/** Bytes of a large item's slot after its header. */
export const largeBytes = 12;

/** Room after the extras, so that a patch can add an epoch and a stamp to them in place. */
export const spareExtrasBytes = 24;

/** No slot is larger, so a sample does not depend on how a node stores the value. */
export const sampleBytesMax = 64 * 1024;

export type Contents = {
  /** See item-head.ts. */
  readonly head: Uint8Array;
  readonly key: Uint8Array;
  readonly extras: Uint8Array;
  readonly value: Uint8Array;
};

/** Reads and writes contents by the slots of their items. Values are always copied. */
export class LargeItems {
  readonly #pieces: Pieces;

  constructor(pieces: Pieces) {
    this.#pieces = pieces;
  }

  /** Gives a new item its pieces, which must be large enough, and writes its contents. */
  write(item: Handle, first: Handle, { head, key, extras, value }: Contents): void {
    const keyStart = head.length;
    const valueStart = keyStart + key.length + extras.length + spareExtrasBytes;
    this.#pieces.setWord(item, firstPieceWord, first);
    this.#pieces.setWord(item, valueLengthWord, value.length);
    this.#pieces.setWord(item, valueStartWord, valueStart);
    this.#pieces.attach(first, item);
    this.#pieces.write(first, 0, head);
    this.#pieces.write(first, keyStart, key);
    this.#pieces.write(first, keyStart + key.length, extras);
    this.#pieces.write(first, valueStart, value);
  }

  /** See {@link Pieces.tailBytes}. @param length that of the value after it has grown */
  tailBytes(item: Handle, length: number): number {
    const before = this.valueLength(item);
    return this.#pieces.tailBytes(
      this.#first(item),
      this.#valueStart(item) + before,
      length - before,
    );
  }

  /** Edits the value in place. @param tail pieces of {@link tailBytes}, if it needs any */
  patch(item: Handle, { length, edits }: ValuePatch, tail: Handle): void {
    const start = this.#valueStart(item);
    const end = start + this.valueLength(item);
    if (tail !== none) this.#pieces.replaceTail(this.#first(item), end, tail);
    const first = this.#first(item);
    // ⚑ patch-clears-its-gap
    if (start + length > end) this.#pieces.clear(first, end, start + length - end);
    for (const { at, bytes } of edits) this.#pieces.write(first, start + at, bytes);
    this.#pieces.setWord(item, valueLengthWord, length);
  }

  free(item: Handle): void {
    this.#pieces.free(this.#first(item));
  }

  /** Call this after the item's slot was copied to `to`. */
  onMoved(to: Handle): void {
    this.#pieces.attach(this.#first(to), to);
  }

  valueLength(item: Handle): number {
    return this.#pieces.word(item, valueLengthWord);
  }

  value(item: Handle): Uint8Array {
    return this.#copyValue(item, 0, new Uint8Array(this.valueLength(item)));
  }

  /** A short-lived copy of a part of the value. The bounds must lie within it. */
  range(item: Handle, start: number, end: number): Uint8Array {
    return this.#copyValue(item, start, pooledBytes(end - start));
  }

  /** The part of the value that a seed selects, of at most {@link sampleBytesMax}. */
  sample(item: Handle, seed: number): Uint8Array {
    const length = this.valueLength(item);
    const offset = (seed % Math.max(1, Math.ceil(length / sampleBytesMax))) * sampleBytesMax;
    return this.range(item, offset, Math.min(offset + sampleBytesMax, length));
  }

  keyHash(item: Handle): number {
    const { source, start } = this.#locateHead(item);
    return readKeyHash(source, start);
  }

  locateKey(item: Handle, out: Location): void {
    this.#pieces.locate(this.#first(item), headBytes, this.#keyLength(item), out);
  }

  locateExtras(item: Handle, out: Location): void {
    const start = headBytes + this.#keyLength(item);
    this.#pieces.locate(this.#first(item), start, this.#valueStart(item) - start, out);
  }

  /** Overwrites the extras with others that have the same tags, and no new optional field. */
  setExtras(item: Handle, extras: Uint8Array): void {
    const start = headBytes + this.#keyLength(item);
    assert(start + extras.length <= this.#valueStart(item), "extras fit before the value");
    this.#pieces.write(this.#first(item), start, extras);
  }

  #keyLength(item: Handle): number {
    const { source, start } = this.#locateHead(item);
    return readKeyLength(source, start);
  }

  #locateHead(item: Handle): Location {
    const head = { source: emptyBytes, start: 0, length: 0 };
    this.#pieces.locate(this.#first(item), 0, headBytes, head);
    return head;
  }

  #copyValue(item: Handle, start: number, into: Uint8Array): Uint8Array {
    return this.#pieces.copy(this.#first(item), this.#valueStart(item) + start, into);
  }

  #valueStart(item: Handle): number {
    return this.#pieces.word(item, valueStartWord);
  }

  #first(item: Handle): Handle {
    return this.#pieces.word(item, firstPieceWord);
  }
}
