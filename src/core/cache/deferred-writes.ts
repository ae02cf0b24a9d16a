// Spreads the storing of a large atomic write over time, so that it does not pause the node
// (PROTOCOL §16). The write has taken effect, and its items' memory is reserved. They are stored in
// slices, or when their key is looked up, so readers cannot notice the delay.

import { ApplyError } from "../../base/assert.js";
import type { NamespaceId } from "../../model/ids.js";
import type { ItemAllocator } from "./item/item-allocator.js";
import type { Reservations } from "./item/reservations.js";

/** The limits of one slice, which is a step of background work. */
const slice = { items: 64, bytes: 128 * 1024 };

/** An upper bound on the deferred growth of a namespace that rejects writes when full. */
export type DeferredGrowth = { readonly namespace: NamespaceId; readonly bytes: number };

export type DeferredWritesDeps = {
  readonly uncounted: DeferredGrowth | undefined;
  /** Holds the record's memory reservations. */
  readonly allocator: ItemAllocator;
  /** Whether one of the items has tags. */
  readonly isTagged: boolean;
  /** Stores the change at an index of the record, and returns its size in bytes. */
  readonly write: (index: number) => number;
  readonly onDone: () => void;
};

export class DeferredWrites {
  readonly isTagged: boolean;
  readonly uncounted: DeferredGrowth | undefined;
  readonly #deps: DeferredWritesDeps;
  readonly #reserved: Reservations;
  /** Indexes by key hash. Signed hashes are faster keys. */
  readonly #pending: Map<number, number>;
  readonly #order: Iterator<number, undefined>;

  /** @param pending the index of each change by `hash | 0` of its key */
  constructor(pending: Map<number, number>, deps: DeferredWritesDeps) {
    this.isTagged = deps.isTagged;
    this.uncounted = deps.uncounted;
    this.#deps = deps;
    this.#reserved = deps.allocator.detach();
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
    const { allocator, write } = this.#deps;
    const others = allocator.exchange(this.#reserved);
    try {
      return write(index);
    } catch (error) {
      throw new ApplyError(error);
    } finally {
      allocator.exchange(others);
    }
  }

  /** Returns false once all items are stored, after which this object must not be used. */
  writeSlice(): boolean {
    for (let items = 0, bytes = 0; items < slice.items && bytes < slice.bytes; items++) {
      const hash = this.#order.next().value;
      if (hash === undefined) {
        this.#deps.allocator.releaseDetached(this.#reserved);
        this.#deps.onDone();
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
