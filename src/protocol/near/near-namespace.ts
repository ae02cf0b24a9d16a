// The entries of one namespace in the client-side (near) cache, and when each of its tags was last
// invalidated.

import type { NearItem } from "./near-item.js";

/** Tags whose last invalidation is remembered. Tagged items from before the oldest are stale. */
const tagsMax = 16_384;

/** One namespace of a near cache. Logical times come from the {@link NearTable}. */
export class NearNamespace {
  readonly name: string;
  readonly items = new Map<string, NearItem>();
  /** Its number in the order of first use, counted from 1; infinite until it is read. */
  ordinal = Number.POSITIVE_INFINITY;
  /** The logical time when the whole namespace was last invalidated. */
  #invalidatedAt = 0;
  readonly #tags = new Map<string, number>();
  /** Tags dropped from the map count as invalidated at this logical time. */
  #floor = 0;

  constructor(name: string) {
    this.name = name;
  }

  invalidateAll(logicalTime: number): void {
    this.#invalidatedAt = logicalTime;
  }

  invalidateTag(tag: string, logicalTime: number): void {
    // Deleted first, so that the map stays ordered by time.
    this.#tags.delete(tag);
    this.#tags.set(tag, logicalTime);
    if (this.#tags.size <= tagsMax) return;
    const [oldest] = this.#tags;
    if (oldest === undefined) return;
    this.#tags.delete(oldest[0]);
    this.#floor = oldest[1];
  }

  /** Whether no invalidation after logical time `since` affects an item with these tags. */
  isUnaffected(since: number, tags: readonly string[]): boolean {
    if (this.#invalidatedAt > since) return false;
    if (tags.length === 0) return true;
    if (this.#floor > since) return false;
    return tags.every((tag) => (this.#tags.get(tag) ?? 0) <= since);
  }
}
