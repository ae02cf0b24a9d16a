// Lets a primary skip the invalidation of a tag that none of its items has, by means of a Bloom
// filter. It still rejects the loads that such an invalidation makes stale (PROTOCOL §C3). Nothing
// here is replicated. Hot path: `npm run bench -- mix`.
//
// Invariant: the filter contains the tags of all items that existed at any sequence from its base
// on. A filter is built by a scan, activated once the replicas reach its base, and used until
// replaced.

import { utf8 } from "../../../base/bytes.js";
import { hash32, hashRange } from "../../../base/hash.js";
import type { Instant } from "../../../base/time.js";
import type { NamespaceId, Sequence } from "../../../model/ids.js";
import { noSequence } from "../../../model/sequence.js";
import { scanEnd } from "../../../model/shard-store.js";
import type { HashedTag, TagSkipping } from "../../../model/tag-skips.js";
import type { Handle } from "../eviction/item-access.js";
import type { ItemLayout } from "../item/item-layout.js";
import { seedOf } from "../key-hash.js";
import { TagFilter } from "./tag-filter.js";
import type { TagNames, TagOwner } from "./tag-names.js";
import { TagStamps } from "./tag-stamps.js";

type Host = {
  readonly items: ItemLayout;
  readonly index: { readonly size: number };
  readonly memory: { readonly tags: TagNames; readonly tagsMax: number };
  readonly limits: { readonly tagsRememberedMax: number };
  readonly deferred: { readonly isTagged: boolean } | undefined;
  range(from: number, out: Handle[], max: number): number;
  ownerOf(item: Handle): TagOwner;
};

/** `base` is 0 until the scan has ended. */
type Build = { readonly filter: TagFilter; cursor: number; base: Sequence };

const capacityMin = 256;
/** A scan that fills more than this fraction of the filter restarts with twice the capacity. */
const scanFillMax = 0.75;
/** Bounds the capacity when writes with new tags outpace a scan. */
const capacityPerItemMax = 16;

export class TagSkips implements TagSkipping {
  skippedAt = -1;
  tagsWritten = 0;
  readonly #host: Host;
  #filter: TagFilter | undefined = undefined;
  #next: Build | undefined = undefined;
  /** For each skipped tag, the shard's last sequence at that time. */
  readonly #stamps: TagStamps;
  /** The same for all tags of a namespace, and for all tags of the shard. */
  readonly #discarded = new Map<NamespaceId, Sequence>();
  #allSkippedAt = noSequence;
  #owner: TagOwner | undefined = undefined;

  constructor(host: Host) {
    this.#host = host;
    this.#stamps = new TagStamps(host.memory.tags);
  }

  get hasFilter(): boolean {
    return this.#filter !== undefined;
  }

  get isScanning(): boolean {
    return this.#next?.base === noSequence;
  }

  reset(): void {
    this.#setFilters(undefined, undefined);
    this.skippedAt = -1;
    this.tagsWritten = 0;
    this.#stamps.clear();
    this.#discarded.clear();
    this.#allSkippedAt = noSequence;
  }

  /** Call this for every item that is written. */
  recordWrite({ seed }: TagOwner, tags: readonly string[]): void {
    this.tagsWritten += tags.length;
    if (this.#filter === undefined && this.#next === undefined) return;
    for (const tag of tags) {
      const hash = hash32(utf8(tag)) ^ seed;
      // ⚑ filter-sees-writes
      this.#filter?.add(hash);
      // ⚑ next-filter-sees-writes
      this.#next?.filter.add(hash);
    }
  }

  build(last: Sequence, max: number): Sequence {
    const existing = this.#filter;
    if (existing !== undefined && existing.size <= existing.capacity) return noSequence;
    const next =
      this.#next ?? this.#startBuild(Math.max(capacityMin, (existing?.capacity ?? 0) / 2));
    // A scan would store all deferred items at once.
    if (next.base !== noSequence || this.#host.deferred !== undefined) return next.base;
    this.#scan(next, max);
    const { size, capacity } = next.filter;
    const mayGrow = capacity < this.#host.index.size * capacityPerItemMax;
    if (size > capacity * scanFillMax && mayGrow) this.#startBuild(2 * capacity);
    else if (next.cursor === scanEnd) next.base = last;
    return next.base;
  }

  adopt(): void {
    this.#setFilters(this.#next?.filter, undefined);
  }

  skip(id: NamespaceId, { text, hash }: HashedTag, last: Sequence, now: Instant): boolean {
    // ⚑ deferred-tags-are-logged
    if (this.#host.deferred?.isTagged === true) return false;
    if (this.#owner?.id !== id) this.#owner = { id, seed: seedOf(id) };
    if (this.#filter?.mayHave(hash ^ this.#owner.seed) !== false) return false;
    // ⚑ skip-outdates-loads
    this.#stamps.record(this.#owner, text, last, now);
    this.skippedAt = last;
    return true;
  }

  skipAll(last: Sequence): void {
    this.#allSkippedAt = last;
    this.skippedAt = last;
  }

  /** The sequence of a skip that may have followed a load's stamp, or 0 if none. */
  staleBy(owner: TagOwner, stamp: number, tags: readonly string[]): number {
    if (tags.length === 0 || stamp > this.skippedAt) return 0;
    // ⚑ forgotten-skips-outdate-loads
    const discarded = this.#discarded.get(owner.id) ?? 0;
    let skipped = Math.max(this.#allSkippedAt, discarded);
    for (const tag of tags) skipped = Math.max(skipped, this.#stamps.of(owner, tag));
    // ⚑ equal-stamp-precedes-skip
    return stamp <= skipped ? skipped : 0;
  }

  /** Discards old skips, by the same limits as logged invalidations. */
  trim(): void {
    if (this.#stamps.size === 0) return;
    const { memory, limits } = this.#host;
    const through = this.#stamps.discardable(limits.tagsRememberedMax, memory.tagsMax);
    if (through === noSequence) return;
    this.#stamps.acknowledge(through);
    this.#stamps.discardThrough(through, (id, stamp) => {
      if (stamp > (this.#discarded.get(id) ?? 0)) this.#discarded.set(id, stamp);
    });
  }

  #startBuild(capacity: number): Build {
    const next = { filter: new TagFilter(capacity), cursor: 0, base: noSequence };
    this.#setFilters(this.#filter, next);
    return next;
  }

  #scan(next: Build, max: number): void {
    const host = this.#host;
    const range: Handle[] = [];
    for (let left = max; left > 0 && next.cursor < scanEnd; left -= Math.max(1, range.length)) {
      next.cursor = host.range(next.cursor, range, left);
      for (const item of range) {
        // ⚑ filter-sees-items
        if (!host.items.isTagged(item)) continue;
        this.#addTags(next.filter, item);
      }
    }
  }

  /** Hashes the tags in place, since decoding them would take most of the scan's time. */
  #addTags(filter: TagFilter, item: Handle): void {
    const { items } = this.#host;
    const { seed } = this.#host.ownerOf(item);
    let left = items.locateTags(item);
    const { source } = items;
    for (let at = items.start; left > 0; left--) {
      // Lengths are varints, and a tag has at most 256 characters.
      let length = source[at++]!;
      if (length >= 0x80) length += (source[at++]! - 1) * 0x80;
      filter.add(hashRange(source, at, at + length, 0) ^ seed);
      at += length;
    }
  }

  #setFilters(filter: TagFilter | undefined, next: Build | undefined): void {
    const before = (this.#filter?.bytes ?? 0) + (this.#next?.filter.bytes ?? 0);
    this.#host.memory.tags.stampBytes += (filter?.bytes ?? 0) + (next?.filter.bytes ?? 0) - before;
    this.#filter = filter;
    this.#next = next;
  }
}
