// Splits large contents into a linked list of pieces, each in an ordinary memory block (slot) of
// the item allocator. They thus share memory with all other items, and can be compacted like them.
//
// A piece begins like an item, with words of which three are used:
//
//   0 previous piece, or the item   1 next piece   4 zero, which distinguishes it from an item

import { copyBytes } from "../../../base/byte-pool.js";
import { type Handle, none } from "../eviction/item-access.js";
import type { Arena } from "../memory/arena.js";

const regionShift = 22;
const slotMask = 2 ** regionShift - 1;
const ownerWord = 4;

/** Bytes of every slot before its contents. */
export const headerBytes = 24;

/** The index of the word that points to a large item's first piece. */
export const firstPieceWord = headerBytes / 4;

/** A range of bytes: `length` bytes of `source` from `start` on. */
export type Location = { source: Uint8Array; start: number; length: number };

/** Reads and writes chains of pieces, identified by their first piece. */
export class Pieces {
  readonly #arena: Arena;
  /** The contents of every piece except the last, in bytes. */
  readonly #pieceBytes: number;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#pieceBytes = arena.slotBytesMax - headerBytes;
  }

  /** At least one piece, for contents of this size; {@link none} if out of memory. */
  allocate(bytes: number): Handle {
    let first: Handle = none;
    // From the last to the first, so that each can refer to the next.
    for (let rest = bytes; rest > 0; ) {
      const length = this.#lastBytes(rest);
      const piece = this.#arena.allocate(headerBytes + length);
      if (piece === none) {
        this.free(first);
        return none;
      }
      this.setWord(piece, 0, none);
      this.setWord(piece, 1, first);
      this.setWord(piece, ownerWord, 0);
      if (first !== none) this.setWord(first, 0, piece);
      first = piece;
      rest -= length;
    }
    return first;
  }

  /** Frees this piece and all after it. */
  free(first: Handle): void {
    for (let piece = first; piece !== none; ) {
      const next = this.word(piece, 1);
      this.#arena.free(piece);
      piece = next;
    }
  }

  /** Sets the item that the pieces belong to. The item must refer to the first piece itself. */
  attach(first: Handle, item: Handle): void {
    this.setWord(first, 0, item);
  }

  /** Whether the slot is a piece and not an item. */
  isPiece(slot: Handle): boolean {
    return this.word(slot, ownerWord) === 0;
  }

  /** Updates a piece's neighbours after it is relocated. */
  onMoved(to: Handle): void {
    const [previous, next] = [this.word(to, 0), this.word(to, 1)];
    if (next !== none) this.setWord(next, 0, to);
    if (previous !== none) this.setWord(previous, this.isPiece(previous) ? 1 : firstPieceWord, to);
  }

  /** Overwrites the contents from `offset` on. */
  write(first: Handle, offset: number, from: Uint8Array): void {
    this.#forEachPiece(first, { offset, length: from.length }, (bytes, at, done, length) => {
      copyBytes(bytes, at, from, done, done + length);
    });
  }

  /** Overwrites a range of the contents with zeros. */
  clear(first: Handle, offset: number, length: number): void {
    this.#forEachPiece(first, { offset, length }, (bytes, at, _done, part) => {
      bytes.fill(0, at, at + part);
    });
  }

  /**
   * The size of the pieces that must replace the last one before contents of this length can grow
   * by `growth`; 0 if it has the room.
   */
  tailBytes(first: Handle, length: number, growth: number): number {
    if (growth === 0) return 0;
    const bytes = this.#lastBytes(length) + growth;
    const room = this.#arena.slotBytes(this.#pieceAt(first, length - 1)) - headerBytes;
    return bytes <= room ? 0 : bytes;
  }

  /** Replaces the last piece of contents of this length; see {@link tailBytes}. */
  replaceTail(first: Handle, length: number, tail: Handle): void {
    const last = this.#pieceAt(first, length - 1);
    const start = (last & slotMask) * 8 + headerBytes;
    const bytes = this.#arena.bytes[last >>> regionShift]!;
    this.write(tail, 0, bytes.subarray(start, start + this.#lastBytes(length)));
    this.setWord(tail, 0, this.word(last, 0));
    this.onMoved(tail);
    this.#arena.free(last);
  }

  /** Fills `into` with the contents from `offset` on, and returns it. */
  copy(first: Handle, offset: number, into: Uint8Array): Uint8Array {
    this.#forEachPiece(first, { offset, length: into.length }, (bytes, at, done, length) => {
      copyBytes(into, done, bytes, at, at + length);
    });
    return into;
  }

  /** Finds a range of the contents. It is a copy unless it lies within the first piece. */
  locate(first: Handle, offset: number, length: number, out: Location): void {
    const isInPlace = offset + length <= this.#pieceBytes;
    out.source = isInPlace
      ? this.#arena.bytes[first >>> regionShift]!
      : this.copy(first, offset, new Uint8Array(length));
    out.start = isInPlace ? (first & slotMask) * 8 + headerBytes + offset : 0;
    out.length = length;
  }

  #forEachPiece(
    first: Handle,
    { offset, length }: { readonly offset: number; readonly length: number },
    visit: (bytes: Uint8Array, at: number, done: number, length: number) => void,
  ): void {
    let piece = this.#pieceAt(first, offset);
    let start = offset % this.#pieceBytes;
    for (let done = 0; done < length; ) {
      const part = Math.min(length - done, this.#pieceBytes - start);
      const at = (piece & slotMask) * 8 + headerBytes + start;
      visit(this.#arena.bytes[piece >>> regionShift]!, at, done, part);
      done += part;
      start = 0;
      piece = this.word(piece, 1);
    }
  }

  #pieceAt(first: Handle, offset: number): Handle {
    let piece = first;
    for (let rest = offset; rest >= this.#pieceBytes; rest -= this.#pieceBytes) {
      piece = this.word(piece, 1);
    }
    return piece;
  }

  /** How much of contents of this length is in the last piece. */
  #lastBytes(length: number): number {
    return length % this.#pieceBytes || this.#pieceBytes;
  }

  /** A word of a slot, which may be a piece or a large item. */
  word(slot: Handle, word: number): number {
    return this.#arena.words[slot >>> regionShift]![((slot & slotMask) << 1) + word]!;
  }

  setWord(slot: Handle, word: number, value: number): void {
    this.#arena.words[slot >>> regionShift]![((slot & slotMask) << 1) + word] = value;
  }
}
