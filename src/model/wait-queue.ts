// A queue of requests that wait inside a node, grouped by a key such as their shard. It is bounded
// in count and in bytes, so that a stalled shard cannot exhaust the node's memory.

import { appendTo } from "../base/maps.js";
import { limits } from "./limits.js";

const always = (): boolean => true;

export class WaitQueue<Item, Key = void> {
  readonly #bytesOf: (item: Item) => number;
  readonly #byKey = new Map<Key, Item[]>();
  #length = 0;
  #bytes = 0;

  /** @param bytesOf must return the same size for as long as an item waits */
  constructor(bytesOf: (item: Item) => number) {
    this.#bytesOf = bytesOf;
  }

  get length(): number {
    return this.#length;
  }

  get isHalfFull(): boolean {
    return 2 * this.#length >= limits.parkedRequestsMax || 2 * this.#bytes >= limits.parkedBytesMax;
  }

  has(key: Key): boolean {
    return this.#byKey.has(key);
  }

  /** Returns false if the queue is full. An empty queue accepts an item of any size. */
  add(item: Item, key: Key): boolean {
    const bytes = this.#bytesOf(item);
    if (this.#length >= limits.parkedRequestsMax) return false;
    if (this.#length > 0 && this.#bytes + bytes > limits.parkedBytesMax) return false;
    appendTo(this.#byKey, key, item);
    this.#length++;
    this.#bytes += bytes;
    return true;
  }

  /**
   * Removes and returns up to `max` items that are ready, oldest first within each key.
   * @param isOpen skips the items of a key without visiting them
   */
  take(
    isReady: (item: Item, key: Key) => boolean = always,
    max = Number.POSITIVE_INFINITY,
    isOpen: (key: Key) => boolean = always,
  ): Item[] {
    const taken: Item[] = [];
    for (const [key, waiting] of this.#byKey) {
      if (taken.length >= max) break;
      if (!isOpen(key)) continue;
      const rest: Item[] = [];
      for (const item of waiting) {
        (taken.length < max && isReady(item, key) ? taken : rest).push(item);
      }
      if (rest.length === 0) this.#byKey.delete(key);
      else if (rest.length < waiting.length) this.#byKey.set(key, rest);
    }
    this.#length -= taken.length;
    for (const item of taken) this.#bytes -= this.#bytesOf(item);
    return taken;
  }
}
