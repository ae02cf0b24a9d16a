// Stores and reads items that are too large for one memory block (slot), as a chain of blocks
// (pieces). Such an item's own slot has three words after its header:
//
//   6 the first of its pieces    7 value length    8 offset of the value in the pieces
//
// The pieces contain head, key, extras and value, so the first has the parts that are read often.

import type { Handle } from "../eviction/item-access.js";
import { headBytes, readKeyLength } from "./item-head.js";
import { firstPieceWord, type Pieces } from "./pieces.js";

const valueLengthWord = firstPieceWord + 1;
const valueStartWord = firstPieceWord + 2;

/** Bytes of a large item's slot after its header. */
export const largeBytes = 12;

/** No slot is larger, so a sample does not depend on how a node stores the value. */
export const sampleBytesMax = 64 * 1024;

export type Contents = {
  /** See item-head.ts. */
  readonly head: Uint8Array;
  readonly key: Uint8Array;
  readonly extras: Uint8Array;
  readonly value: Uint8Array;
};

/** Reads and writes contents by the slots of their items. All results are copies. */
export class LargeItems {
  readonly #pieces: Pieces;

  constructor(pieces: Pieces) {
    this.#pieces = pieces;
  }

  /** Gives a new item its pieces, which must be large enough, and writes its contents. */
  write(item: Handle, first: Handle, { head, key, extras, value }: Contents): void {
    const keyStart = head.length;
    const valueStart = keyStart + key.length + extras.length;
    this.#pieces.setWord(item, firstPieceWord, first);
    this.#pieces.setWord(item, valueLengthWord, value.length);
    this.#pieces.setWord(item, valueStartWord, valueStart);
    this.#pieces.attach(first, item);
    this.#pieces.write(first, 0, head);
    this.#pieces.write(first, keyStart, key);
    this.#pieces.write(first, keyStart + key.length, extras);
    this.#pieces.write(first, valueStart, value);
  }

  free(item: Handle): void {
    this.#pieces.free(this.#pieces.word(item, firstPieceWord));
  }

  /** Call this after the item's slot was copied to `to`. */
  onMoved(to: Handle): void {
    this.#pieces.attach(this.#pieces.word(to, firstPieceWord), to);
  }

  valueLength(item: Handle): number {
    return this.#pieces.word(item, valueLengthWord);
  }

  value(item: Handle): Uint8Array {
    return this.#copy(
      item,
      this.#pieces.word(item, valueStartWord),
      this.#pieces.word(item, valueLengthWord),
    );
  }

  /** The part of the value that a seed selects, of at most {@link sampleBytesMax}. */
  sample(item: Handle, seed: number): Uint8Array {
    const length = this.valueLength(item);
    const offset = (seed % Math.max(1, Math.ceil(length / sampleBytesMax))) * sampleBytesMax;
    const start = this.#pieces.word(item, valueStartWord) + offset;
    return this.#copy(item, start, Math.min(sampleBytesMax, length - offset));
  }

  key(item: Handle): Uint8Array {
    return this.#copy(item, headBytes, this.#keyLength(item));
  }

  /** The bytes before the key. */
  head(item: Handle): Uint8Array {
    return this.#copy(item, 0, headBytes);
  }

  extras(item: Handle): Uint8Array {
    const start = headBytes + this.#keyLength(item);
    return this.#copy(item, start, this.#pieces.word(item, valueStartWord) - start);
  }

  /** Overwrites the extras with others of the same length. */
  setExtras(item: Handle, extras: Uint8Array): void {
    const start = this.#pieces.word(item, valueStartWord) - extras.length;
    this.#pieces.write(this.#pieces.word(item, firstPieceWord), start, extras);
  }

  #keyLength(item: Handle): number {
    return readKeyLength(this.head(item), 0);
  }

  #copy(item: Handle, offset: number, length: number): Uint8Array {
    return this.#pieces.copy(this.#pieces.word(item, firstPieceWord), offset, length);
  }
}
