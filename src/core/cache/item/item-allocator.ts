// Allocates off-heap memory for an item: one fixed-size block (slot), plus a chain of further
// blocks (pieces) if it is too large for one. Also reserves memory between accepting and applying a
// write. Hot path: `npm run bench -- engine`.

import { type Handle, none } from "../eviction/item-access.js";
import { sizeClassOf } from "../footprint.js";
import type { Arena } from "../memory/arena.js";
import { unitBytes } from "../memory/size-class.js";
import { headBytes, inlineValueMax, shortKeyMax, shortValueMax } from "./item-head.js";
import { largeBytes, spareExtrasBytes } from "./large-items.js";
import { headerBytes, type Pieces } from "./pieces.js";
import { Reservations } from "./reservations.js";

export class ItemAllocator {
  /** Contents up to this size are stored in the slot. */
  readonly inlineMax: number;
  readonly #arena: Arena;
  readonly #pieces: Pieces;
  #slot: Handle = none;
  #firstPiece: Handle = none;
  #contentBytes = 0;
  /** Reserved for the other items of a group. */
  #group = new Reservations();
  /** Reserved for the items of earlier groups, which are stored later. */
  readonly #detached = new Set<Reservations>();

  constructor(arena: Arena, pieces: Pieces) {
    this.#arena = arena;
    this.#pieces = pieces;
    this.inlineMax = Math.min(inlineValueMax, arena.slotBytesMax - headerBytes);
  }

  /** The size of an item's contents, with a head if it needs one (item-head.ts). */
  contentBytes(key: number, value: number, extras: number): number {
    const plain = key + value + extras;
    const isShort = key <= shortKeyMax && value <= shortValueMax && plain <= this.inlineMax;
    if (isShort) return plain;
    return headBytes + plain + (headBytes + plain > this.inlineMax ? spareExtrasBytes : 0);
  }

  /** Whether contents of this size fit in the slot without wasting much of it. */
  fits(slot: Handle, content: number): boolean {
    if (content > this.inlineMax) return false;
    const bytes = headerBytes + content;
    const held = this.#arena.slotBytes(slot);
    return bytes <= held && held <= sizeClassOf(bytes) + unitBytes;
  }

  /**
   * Reserves memory so that the next write of this size cannot fail, replacing any earlier
   * reservation. Returns false if out of memory.
   */
  reserve(content: number): boolean {
    // Replacing an item of the same size leaves the reservation unchanged.
    const isReserved = content === this.#contentBytes && this.#slot !== none;
    if (isReserved && this.#group.isEmpty) return true;
    this.release();
    this.#contentBytes = content;
    this.#slot = this.#allocateSlot(content);
    if (this.#slot === none || content <= this.inlineMax) return this.#slot !== none;
    this.#firstPiece = this.#pieces.allocate(content);
    if (this.#firstPiece === none) this.release();
    return this.#firstPiece !== none;
  }

  /** Adds a reservation for one more item. Returns false if out of memory. */
  reserveMore(content: number): boolean {
    const slot = this.#allocateSlot(content);
    if (slot === none) return false;
    const isInline = content <= this.inlineMax;
    const first = isInline ? none : this.#pieces.allocate(content);
    if (!isInline && first === none) {
      this.#arena.free(slot);
      return false;
    }
    this.#group.add({ content, slot, first });
    return true;
  }

  /** Adds a reservation of pieces alone, for a value that grows. Returns false if out of memory. */
  reservePieces(content: number): boolean {
    const first = this.#pieces.allocate(content);
    if (first !== none) this.#group.add({ content, slot: none, first });
    return first !== none;
  }

  /** See {@link Reservations.covers}. */
  covers(contents: Iterable<number>): boolean {
    return this.#group.covers(contents);
  }

  /** Detaches the current group's reservations, so that other writes cannot use or release them. */
  detach(): Reservations {
    this.#detached.add(this.#group);
    return this.exchange(new Reservations());
  }

  /** Makes the next writes use these reservations, and returns those that they replace. */
  exchange(reserved: Reservations): Reservations {
    const before = this.#group;
    this.#group = reserved;
    return before;
  }

  /** Whether writes use detached reservations now. */
  get usesDetached(): boolean {
    return this.#detached.has(this.#group);
  }

  releaseDetached(reserved: Reservations): void {
    this.#detached.delete(reserved);
    this.#free(reserved);
  }

  /** Releases all reservations that are not detached. */
  release(): void {
    this.#free(this.#group);
    if (this.#slot !== none) this.#arena.free(this.#slot);
    this.#pieces.free(this.#firstPiece);
    this.#slot = none;
    this.#firstPiece = none;
  }

  /** Tracks a relocated slot. Returns whether it is the reserved slot, which holds no item yet. */
  onMoved(from: Handle, to: Handle): boolean {
    if (this.#group.onMoved(from, to)) return true;
    // ⚑ deferred-room-follows-moves
    for (const reserved of this.#detached) if (reserved.onMoved(from, to)) return true;
    if (from === this.#firstPiece) this.#firstPiece = to;
    if (from !== this.#slot) return false;
    this.#slot = to;
    return true;
  }

  /** A slot for contents of this size; {@link none} if out of memory. */
  takeSlot(content: number): Handle {
    const retained = this.#group.isEmpty ? none : this.#group.take("slot", content);
    if (retained !== none) return retained;
    if (this.#slot === none || content !== this.#contentBytes) return this.#allocateSlot(content);
    const slot = this.#slot;
    this.#slot = none;
    return slot;
  }

  /** Pieces for contents that are too large for a slot; {@link none} if out of memory. */
  takePieces(content: number): Handle {
    const retained = this.#group.take("first", content);
    if (retained !== none) return retained;
    if (this.#firstPiece === none || content !== this.#contentBytes)
      return this.#pieces.allocate(content);
    const first = this.#firstPiece;
    this.#firstPiece = none;
    return first;
  }

  #free(reserved: Reservations): void {
    for (let one = reserved.pop(); one !== undefined; one = reserved.pop()) {
      if (one.slot !== none) this.#arena.free(one.slot);
      this.#pieces.free(one.first);
    }
  }

  #allocateSlot(content: number): Handle {
    const bytes = content <= this.inlineMax ? content : largeBytes;
    return this.#arena.allocate(headerBytes + bytes);
  }
}
