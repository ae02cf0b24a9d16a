// Frees invalidated and expired items. Each replica sweeps independently, but only up to the
// acknowledged sequence, since later records may be rolled back.

import type { Sequence } from "../../../model/ids.js";
import { scanEnd } from "../../../model/shard-store.js";
import type { Handle } from "../eviction/item-access.js";
import type { Namespace } from "../namespace.js";
import { itemsAt, lastInvalidation } from "../shard-queries.js";
import type { ShardState } from "../shard-state.js";

/** The limit on pending invalidations. Beyond it, only the latest is kept. */
const pendingMax = 64;

/** Index slots to check for each expired item that one call may free. */
const slotsPerItem = 16;

/** Items checked in one step while a namespace exceeds its share. */
const budgetSweepItems = 256;

/** The number of items that a request checks for a nearly full tag table. */
const expeditedMax = 256;

/**
 * Finds expired items through the index, and invalidated items by a scan after each invalidation.
 */
export class Sweeper {
  readonly #state: ShardState;
  /** The highest acknowledged sequence. */
  #acked = 0 as Sequence;
  /** The value of `#acked` at the start of the current or last pass. */
  #ackedAtBegin = 0 as Sequence;
  #clearedTo = 0 as Sequence;
  /** The cursor of the current pass; undefined between passes. */
  #cursor: number | undefined = undefined;
  /** Records that may have invalidated items, and that no pass has covered yet, ascending. */
  #invalidations: Sequence[] = [];
  #lastInvalidation = 0 as Sequence;
  /** The large items that the current pass checks first, since they free the most. */
  #large: Iterator<number> | undefined = undefined;
  /** The items that remain to be checked for a nearly full tag table. */
  #overdue = 0;
  readonly #range: Handle[] = [];
  readonly #expire = (item: Handle) => {
    if (this.#state.counts) this.#state.ownerOf(item).counts.expirations++;
    this.#state.notifyRemoval(item, undefined, this.#state.expirations.through);
    this.#state.remove(item, false);
  };

  constructor(state: ShardState) {
    this.#state = state;
  }

  /** All items invalidated at or below this sequence have been freed. */
  get clearedTo(): Sequence {
    const isIdle = this.#cursor === undefined && this.#invalidations.length === 0;
    // ⚑ freed-by-a-whole-pass
    return isIdle ? this.#acked : this.#clearedTo;
  }

  /** Call this after applying a record that may have invalidated items. */
  record(sequence: Sequence): void {
    this.#lastInvalidation = sequence;
    this.#state.sweptTo = Math.min(this.#state.sweptTo, sequence - 1);
    if (this.#invalidations.length < pendingMax) this.#invalidations.push(sequence);
  }

  /**
   * Frees items invalidated at or below `acked`. Checks about `max` items, and returns how many it
   * freed.
   */
  sweep(acked: Sequence, max: number): number {
    if (acked > this.#acked) {
      this.#acked = acked;
      this.#state.expirations.acknowledge(acked);
      this.#state.tags.acknowledge(acked);
    }
    if (max <= 0 || this.#isPaused()) return 0;
    return this.#sweepPages(max) + this.#sweepExpired(max) + this.#sweepInvalidated(max);
  }

  /** Frees some dead items, because a namespace exceeds its share. */
  sweepForBudget(): void {
    if (this.#isPaused()) return;
    this.#sweepPages(budgetSweepItems);
    this.#sweepExpired(budgetSweepItems);
    this.#sweepInvalidated(budgetSweepItems);
  }

  /** Whether {@link expedite} has left items to {@link sweep}. */
  get isOverdue(): boolean {
    return this.#overdue > 0;
  }

  /**
   * Has `count` more items checked soon, because the tag table is nearly full. Only a few are
   * checked now, unless background work is a whole pass behind: the table must remain bounded.
   */
  expedite(count: number): void {
    if (this.#isPaused()) return;
    this.#overdue += count;
    const excess = Math.min(count, this.#overdue - this.#state.index.size);
    this.#sweepInvalidated(Math.max(Math.min(count, expeditedMax), excess));
  }

  /** A deferred write may extend the TTL of an item that seems to have expired. */
  #isPaused(): boolean {
    // ⚑ sweep-awaits-deferred
    const isPaused = this.#state.deferred !== undefined;
    return isPaused;
  }

  /** Resets the sweeper after the tables were replaced, or everything was removed. */
  restart(): void {
    this.#acked = 0 as Sequence;
    this.#clearedTo = 0 as Sequence;
    this.#cursor = undefined;
    this.#invalidations = [];
    this.#overdue = 0;
    this.#large = undefined;
    this.record(lastInvalidation(this.#state));
    this.#state.sweptTo = 0;
  }

  /** Frees pages whose owning items were removed. */
  #sweepPages(max: number): number {
    const { pages, migration, freePage } = this.#state;
    // Their owning items may still be awaiting migration.
    return migration === undefined ? pages.free(this.#acked, max, freePage) : 0;
  }

  #sweepExpired(max: number): number {
    const { index, expirations } = this.#state;
    const limits = { max, slotsMax: max * slotsPerItem };
    return index.visitDue(expirations.freeable, limits, this.#expire);
  }

  #sweepInvalidated(max: number): number {
    const range = this.#range;
    let freed = 0;
    let scanned = 0;
    while (scanned < max) {
      const from = this.#beginPass();
      if (from === undefined) break;
      const large = this.#large?.next().value;
      if (large === undefined) {
        this.#large = undefined;
        this.#cursor = this.#state.range(from, range, max - scanned);
        scanned += range.length;
      } else {
        itemsAt(this.#state, large, range);
        scanned++;
      }
      for (const item of range) {
        const namespace = this.#state.ownerOf(item);
        const invalidation = namespace.invalidatedBy(item);
        if (
          invalidation === 0 ||
          invalidation > this.#acked ||
          this.#state.isDirty(namespace, item)
        )
          continue;
        this.#state.remove(item, false);
        freed++;
      }
      if (this.#cursor === scanEnd) this.#endPass();
    }
    this.#overdue = scanned < max ? 0 : Math.max(0, this.#overdue - scanned);
    range.length = 0;
    return freed;
  }

  /**
   * The cursor where the pass continues or starts; undefined when no invalidation is acknowledged.
   */
  #beginPass(): number | undefined {
    if (this.#cursor !== undefined) return this.#cursor;
    const [first] = this.#invalidations;
    if (first === undefined || first > this.#acked) return undefined;
    this.#invalidations = this.#invalidations.filter((invalidation) => invalidation > this.#acked);
    if (this.#invalidations.length === 0 && this.#lastInvalidation > this.#acked)
      this.#invalidations = [this.#lastInvalidation];
    this.#cursor = 0;
    this.#ackedAtBegin = this.#acked;
    this.#large = this.#largeHashes();
    return 0;
  }

  *#largeHashes(): Generator<number> {
    for (const { large, stamps } of [...this.#state.namespaces.values()]) {
      if (stamps.newest <= this.#state.sweptTo) continue;
      // New items are added at the end, and must not prolong the pass.
      let left = large.sizes.size;
      for (const hash of large.sizes.keys()) {
        if (left-- === 0) break;
        yield hash;
      }
    }
  }

  #endPass(): void {
    this.#state.sweptTo =
      this.#invalidations.length > 0 ? this.#ackedAtBegin : Number.POSITIVE_INFINITY;
    this.#cursor = undefined;
    this.#clearedTo = this.#ackedAtBegin;
    for (const namespace of [...this.#state.namespaces.values()]) this.#removeIfEmpty(namespace);
  }

  #removeIfEmpty(namespace: Namespace): void {
    if (namespace.droppedAt === 0 || namespace.items > 0) return;
    this.#state.removeNamespace(namespace);
  }
}
