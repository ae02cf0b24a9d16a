// Decides which items are invalidated and which loads began too early to be stored (PROTOCOL §C3).
// It only compares sequence numbers (stamps), and needs neither key sets nor clocks.

import type { Sequence, ShardTime } from "../../../model/ids.js";
import type { Handle } from "../eviction/item-access.js";
import type { ItemLayout } from "../item/item-layout.js";
import type { TagOwner } from "../tags/tag-names.js";
import type { TagStamps } from "../tags/tag-stamps.js";

const alive = 0 as Sequence;

/** The serialized invalidations that affect a whole namespace. */
export type NamespaceStamps = {
  /** The last invalidation of the whole namespace: by record, generation or first config. */
  readonly all: Sequence;
  /** A later invalidation that exempted items without a TTL; 0 if none. */
  readonly expiring: Sequence;
  /** If `all` comes from a link's gap, the last invalidation that did not; otherwise 0. */
  readonly beforeGaps: Sequence;
  /** The last SETTLE-FLUSHES record. The current policy applies only to later flushes. */
  readonly settledAt: Sequence;
  /** The last flush before that record that also removed locks; 0 if none. */
  readonly locksFlushedAt: Sequence;
  /**
   * Tagged items with a lower stamp are dead, since cluster version 1 discarded the individual tag
   * invalidations.
   */
  readonly floor: Sequence;
  /** The record that raised the floor. */
  readonly floorRaisedAt: Sequence;
  /** The last record of any kind that may have invalidated an item. */
  readonly newest: Sequence;
  /**
   * The latest tag invalidation that this replica has discarded. Its items are gone, but a tagged
   * value whose load began earlier must be rejected.
   */
  readonly forgotten: Sequence;
};

/** The invalidations of one namespace in one shard. */
export class InvalidationStamps implements NamespaceStamps {
  all = 0 as Sequence;
  expiring = 0 as Sequence;
  beforeGaps = 0 as Sequence;
  settledAt = 0 as Sequence;
  locksFlushedAt = 0 as Sequence;
  floor = 0 as Sequence;
  floorRaisedAt = 0 as Sequence;
  newest = 0 as Sequence;
  forgotten = 0 as Sequence;
  /** The sequence of the namespace's first config. Not serialized, so unknown after a snapshot. */
  createdAt: Sequence | undefined = undefined;
  /**
   * The invalidation before `all`. Items that it invalidated may be freed once it is acknowledged,
   * even if further invalidations follow.
   */
  #allBefore = 0 as Sequence;
  /**
   * The mark for a tagged item that has survived all invalidations so far. It equals `newest`, but
   * is raised after a rewind, when existing marks may exceed the sequences of new records.
   */
  #checkedMark = 0 as Sequence;
  readonly #owner: TagOwner;
  readonly #tags: TagStamps;

  /** @param tags the whole shard's tag table */
  constructor(owner: TagOwner, tags: TagStamps) {
    this.#owner = owner;
    this.#tags = tags;
  }

  invalidateAll(sequence: Sequence): void {
    this.#allBefore = this.lastFlush;
    this.all = sequence;
    this.expiring = alive;
    this.beforeGaps = alive;
    this.#advanceNewest(sequence);
  }

  applyGap(sequence: Sequence, isVolatile: boolean): void {
    if (isVolatile) {
      this.expiring = sequence;
      this.#advanceNewest(sequence);
      return;
    }
    const { lastFlush } = this;
    this.invalidateAll(sequence);
    // After a merge `all` is 0, which here would mean that there was no gap.
    this.beforeGaps = Math.max(lastFlush, 1) as Sequence;
  }

  /** The last invalidation of the whole namespace that was not a link's gap. */
  get lastFlush(): Sequence {
    return this.beforeGaps || this.all;
  }

  /** The last invalidation that affects every load. */
  get allLoads(): Sequence {
    return this.expiring || this.all;
  }

  /** The last flush that also removed locks, because the namespace was evicting at the time. */
  lastLockFlush(evicts: boolean): Sequence {
    return evicts && this.allLoads > this.settledAt ? this.allLoads : this.locksFlushedAt;
  }

  invalidateTag(tag: string, sequence: Sequence, now: ShardTime): void {
    this.#tags.invalidate(this.#owner, tag, sequence, now);
    this.#advanceNewest(sequence);
  }

  /** Discards a tag, and treats every tagged item that it may have invalidated as dead. */
  raiseFloor(tag: string, floor: Sequence, sequence: Sequence): void {
    this.#tags.drop(this.#owner, tag, sequence);
    if (floor <= this.floor) return;
    this.floor = floor;
    this.floorRaisedAt = sequence;
    this.#advanceNewest(sequence);
  }

  /** Records that a tag invalidation was discarded after all its items were freed. */
  recordDiscarded(stamp: Sequence): void {
    if (stamp > this.forgotten) this.forgotten = stamp;
  }

  /** Replaces the state with another replica's. Tag stamps are loaded separately. */
  load(from: NamespaceStamps): void {
    this.all = from.all;
    this.expiring = from.expiring;
    this.beforeGaps = from.beforeGaps;
    this.settledAt = from.settledAt;
    this.locksFlushedAt = from.locksFlushedAt;
    this.#allBefore = #allBefore in from ? from.#allBefore : alive;
    this.floor = from.floor;
    this.floorRaisedAt = from.floorRaisedAt;
    this.forgotten = from.forgotten;
    this.#advanceNewest(from.newest);
  }

  /**
   * Forces all items to be rechecked after a rollback, since other records may replace the undone
   * ones.
   */
  recheck(): void {
    // ⚑ survivors-checked-again
    this.#checkedMark++;
  }

  /**
   * The earliest known record that invalidated the item, or 0 while it is alive. A tagged item
   * caches the last invalidation that it survived, so the common case is a single comparison.
   */
  invalidatedBy(items: ItemLayout, item: Handle): Sequence {
    const stamp = items.stamp(item);
    if (stamp >= this.newest) return alive;
    const other = this.#invalidatedByFlushOrTag(items, item, stamp);
    // A gap must not hide an earlier tag, which may be discarded before a rewind undoes the gap.
    if (other !== alive && other < this.expiring) return other;
    // ⚑ gap-kills-expiring
    if (stamp < this.expiring && items.expiresAt(item) !== 0) return this.expiring;
    return other;
  }

  #invalidatedByFlushOrTag(items: ItemLayout, item: Handle, stamp: Sequence): Sequence {
    if (!items.isTagged(item)) return stamp < this.all ? this.#invalidatedByFlush(stamp) : alive;
    return items.checkedAt(item) >= this.#checkedMark ? alive : this.#invalidatedByTag(items, item);
  }

  #advanceNewest(sequence: Sequence): void {
    this.newest = sequence;
    if (sequence > this.#checkedMark) this.#checkedMark = sequence;
  }

  #invalidatedByFlush(stamp: Sequence): Sequence {
    return stamp < this.#allBefore ? this.#allBefore : this.all;
  }

  #invalidatedByTag(items: ItemLayout, item: Handle): Sequence {
    const stamp = items.stamp(item);
    const count = items.locateTags(item);
    let invalidation = this.#tags.invalidatedBy(
      this.#owner,
      stamp,
      items.source,
      items.start,
      count,
    );
    if (stamp < this.all) invalidation = Math.min(invalidation, this.#invalidatedByFlush(stamp));
    if (stamp < this.floor) invalidation = Math.min(invalidation, this.floorRaisedAt);
    if (invalidation !== Number.POSITIVE_INFINITY) return invalidation as Sequence;
    items.setCheckedAt(item, this.#checkedMark);
    return alive;
  }

  /**
   * The last record that makes a value with these tags outdated, if its load began at `stamp`; 0
   * when it may be stored.
   */
  staleBy(stamp: number, tags: readonly string[]): Sequence {
    let latest = 0;
    if (stamp < this.allLoads) latest = this.allLoads;
    if (tags.length > 0 && stamp < this.floor) latest = Math.max(latest, this.floorRaisedAt);
    // ⚑ late-for-forgotten-tags
    if (tags.length > 0 && stamp < this.forgotten) latest = Math.max(latest, this.forgotten);
    for (const tag of tags) {
      const invalidated = this.#tags.of(this.#owner, tag);
      if (stamp < invalidated) latest = Math.max(latest, invalidated);
    }
    return latest as Sequence;
  }
}

/**
 * The last delete in each bucket of keys. Used to reject fills whose load began before the delete.
 * Keys that share a bucket may be rejected unnecessarily, but never accepted wrongly.
 */
export class KeyStamps {
  readonly #buckets: number;
  /** Created with the first delete, since many shards never have one. */
  #stamps: Float64Array | undefined;

  constructor(buckets: number) {
    this.#buckets = buckets;
  }

  /** The last delete in this hash's bucket; 0 means none. */
  at(hash: number): Sequence {
    return (this.#stamps?.[hash % this.#buckets] ?? 0) as Sequence;
  }

  raise(hash: number, sequence: Sequence): void {
    this.#stamps ??= new Float64Array(this.#buckets);
    const bucket = hash % this.#buckets;
    if (sequence > this.#stamps[bucket]!) this.#stamps[bucket] = sequence;
  }

  /** Copies all stamps of a table with the same number of buckets. */
  copy(from: KeyStamps): void {
    this.#stamps = from.#stamps?.slice();
  }

  /** The buckets with a stamp, in ascending order. */
  entries(): { readonly bucket: number; readonly stamp: Sequence }[] {
    const entries: { bucket: number; stamp: Sequence }[] = [];
    this.#stamps?.forEach((stamp, bucket) => {
      if (stamp !== 0) entries.push({ bucket, stamp: stamp as Sequence });
    });
    return entries;
  }

  /** Replaces everything. Returns false and changes nothing when a bucket is out of range. */
  load(entries: readonly { readonly bucket: number; readonly stamp: Sequence }[]): boolean {
    if (entries.some((entry) => entry.bucket >= this.#buckets)) return false;
    this.#stamps = undefined;
    for (const { bucket, stamp } of entries) this.raise(bucket, stamp);
    return true;
  }
}
