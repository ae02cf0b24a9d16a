// The load leases of one shard (PROTOCOL §C4): each gives one caller the right to load a missing
// key, which prevents cache stampedes. They are indexed by key hash, and replicated so that they
// survive a planned handover.

import { bits32, counter, double, list, pair, struct, type ValueOf } from "../../base/schema.js";
import type { Sequence, ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";

/** One caller's lease to load a value. */
const leaseRow = struct({
  /** The sequence of its record, which identifies it and marks the beginning of the load. */
  stamp: counter<Sequence>(),
  from: double<ShardTime>(),
  /** The expiry time, after which the next caller gets a lease that replaces this one. */
  until: double<ShardTime>(),
});
type LeaseRow = ValueOf<typeof leaseRow>;

/** Leases with the hashes of their keys, in the order in which they were granted. */
export const leaseRows = list(pair(bits32, leaseRow));
type LeaseRows = ValueOf<typeof leaseRows>;

/**
 * The load leases of one shard. Keys with the same hash share a lease: one waits for the other,
 * and a write to one ends the lease of both.
 */
export class LoadLeases {
  readonly #max: number;
  /** In grant order. */
  readonly #rows = new Map<number, LeaseRow>();

  /** @param max the lease limit, beyond which the oldest is dropped */
  constructor(max: number, rows: LeaseRows = []) {
    this.#max = max;
    for (const [hash, row] of rows) this.grant(hash, row);
  }

  get size(): number {
    return this.#rows.size;
  }

  at(hash: number): LeaseRow | undefined {
    return this.#rows.get(hash);
  }

  /** Whether another lease would replace one that is still valid. */
  isFull(now: ShardTime): boolean {
    if (this.#rows.size < this.#max) return false;
    for (const oldest of this.#rows.values()) return oldest.until > now;
    return false;
  }

  grant(hash: number, row: LeaseRow): void {
    // Deleted first, so that the map stays in order.
    this.#rows.delete(hash);
    if (this.#rows.size >= this.#max) this.#dropOldest();
    this.#rows.set(hash, row);
  }

  end(hash: number): void {
    this.#rows.delete(hash);
  }

  clear(): void {
    this.#rows.clear();
  }

  /**
   * Applies a TIME record: drops leases that expired long ago, such as those of crashed callers.
   */
  advance(now: ShardTime): void {
    for (const [hash, { until }] of this.#rows) {
      if (until + limits.loadLeaseMsMax > now) return;
      this.#rows.delete(hash);
    }
  }

  copy(): LoadLeases {
    return new LoadLeases(this.#max, this.rows());
  }

  rows(): LeaseRows {
    return [...this.#rows];
  }

  #dropOldest(): void {
    for (const hash of this.#rows.keys()) {
      this.#rows.delete(hash);
      return;
    }
  }
}
