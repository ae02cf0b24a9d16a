// The items of a large group record that are not stored yet (PROTOCOL §16). The record has taken
// effect, and their memory is reserved. They are stored in slices, or when their key is looked up,
// so the deferral is invisible to readers.

import { groupSlice } from "../model/data-record.js";
import type { NamespaceId } from "../model/ids.js";
import type { ItemAllocator } from "./item/item-allocator.js";
import type { Reservations } from "./item/reservations.js";

/** An upper bound on the deferred growth of a namespace that rejects writes when full. */
export type Uncounted = { readonly namespace: NamespaceId; readonly bytes: number };

export type DeferredWritesParts = {
  readonly uncounted: Uncounted | undefined;
  /** Holds the record's memory reservations. */
  readonly room: ItemAllocator;
  /** Whether one of the items has tags. */
  readonly isTagged: boolean;
  /** Stores the change at an index of the record, and returns its size in bytes. */
  readonly write: (index: number) => number;
  readonly onDone: () => void;
};

export class DeferredWrites {
  readonly isTagged: boolean;
  readonly uncounted: Uncounted | undefined;
  readonly #parts: DeferredWritesParts;
  readonly #reserved: Reservations;
  /** Indexes by key hash. Signed hashes are faster keys. */
  readonly #pending: Map<number, number>;
  readonly #order: Iterator<number, undefined>;

  /** @param pending the index of each change by `hash | 0` of its key */
  constructor(pending: Map<number, number>, parts: DeferredWritesParts) {
    this.isTagged = parts.isTagged;
    this.uncounted = parts.uncounted;
    this.#parts = parts;
    this.#reserved = parts.room.detach();
    this.#pending = pending;
    this.#order = pending.keys();
  }

  /** Whether the stored item with this hash may be out of date. */
  has(hash: number): boolean {
    return this.#pending.has(hash | 0);
  }

  /** Stores the change with this hash, if any, and returns its size. No other item moves. */
  write(hash: number): number {
    const index = this.#pending.get(hash | 0);
    if (index === undefined) return 0;
    this.#pending.delete(hash | 0);
    const { room, write } = this.#parts;
    const others = room.exchange(this.#reserved);
    try {
      return write(index);
    } finally {
      room.exchange(others);
    }
  }

  /** Returns false once all items are stored, after which this object must not be used. */
  writeSlice(): boolean {
    for (let items = 0, bytes = 0; items < groupSlice.items && bytes < groupSlice.bytes; items++) {
      const hash = this.#order.next().value;
      if (hash === undefined) {
        this.#parts.room.releaseDetached(this.#reserved);
        this.#parts.onDone();
        return false;
      }
      bytes += this.write(hash);
    }
    return true;
  }

  finish(): void {
    while (this.writeSlice());
  }
}
