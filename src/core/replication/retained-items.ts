// The primary's side of a differential resynchronization (PROTOCOL §12). The replica lists the
// items that it already has, range by range, and the scan skips them.

import { after, type Duration, type Instant } from "../../base/time.js";
import type { HeldRange, ReplicaHasItem, RetainedItem } from "../../model/shard-store.js";
import type { RetainedList } from "./message.js";

/** How long the primary waits for the next item list before sending all items. */
const timeoutMs: Duration = 1000;

/** The item lists of one replica that the scan has not reached yet. */
export class RetainedItems {
  readonly #ranges: (HeldRange & { readonly from: number })[] = [];
  #until: Instant;

  constructor(now: Instant) {
    this.#until = after(now, timeoutMs);
  }

  /** Adds a received item list. */
  add({ from, to, items }: RetainedList, now: Instant): void {
    // Signed hashes are small integers, which a Map need not box.
    const byHash = new Map<number, RetainedItem>();
    for (const item of items) byHash.set(item.hash | 0, item);
    const isHeld: ReplicaHasItem = (hash, version, expiresAt) => {
      const item = byHash.get(hash | 0);
      // ⚑ kept-item-is-the-same
      return item?.version === version && item.expiresAt === expiresAt;
    };
    this.#ranges.push({ from, to, isHeld });
    this.#until = after(now, timeoutMs);
  }

  /** The listed range with this hash; "awaited" while its list may still arrive, else undefined. */
  rangeAt(hash: number, now: Instant): HeldRange | "awaited" | undefined {
    while (this.#ranges[0] !== undefined && this.#ranges[0].to <= hash) this.#ranges.shift();
    const [next] = this.#ranges;
    if (next !== undefined && next.from <= hash) return next;
    return now < this.#until ? "awaited" : undefined;
  }
}
