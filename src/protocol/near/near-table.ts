// The storage of the client-side (near) cache, with SIEVE eviction and without I/O or a clock.
// Invalidation events are applied here, and `find` returns only values that are still valid.
// Hot path: `npm run bench -- sdk`.

import { getOrCreate } from "../../base/maps.js";
import { type Epoch, type Sequence, type ShardId, type Slot, shardId } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import { slotCount, slotOf, slotOfText } from "../../model/slot.js";
import { type NearFields, NearItem } from "./near-item.js";
import { NearNamespace } from "./near-namespace.js";
import { NearShard } from "./near-shard.js";

/** One change reported by a shard's stream. */
type NearEvent =
  | { readonly kind: "key"; readonly namespace: string; readonly key: Uint8Array }
  | { readonly kind: "tag"; readonly namespace: string; readonly tag: string }
  | { readonly kind: "namespace"; readonly namespace: string }
  | { readonly kind: "lost"; readonly after: number };

/** The invalidation events of one shard. */
export type NearUpdate = {
  readonly epoch: NearShard["epoch"];
  readonly sequence: Sequence;
  readonly slots: SlotRange | undefined;
  readonly gap: boolean;
  readonly events: readonly (NearEvent & {
    readonly sequence: number;
    readonly soft?: boolean;
    readonly gap?: boolean;
    readonly cause?: string;
  })[];
};

/** A read in flight. Its result is cached unless it is invalidated in the meantime. */
export type NearRead = {
  readonly namespace: NearNamespace;
  readonly key: string;
  readonly slot: Slot;
  readonly since: number;
  /** The known position of the slot's shard. */
  readonly sequence: number;
};

const noShard = new NearShard(shardId(0));
/** Names with these characters are not cached: different bytes could decode to the same text. */
const ambiguousChars = /[\p{Surrogate}\uFFFD]/u;

export class NearTable {
  readonly #bytesMax: number;
  readonly #namespaces = new Map<string, NearNamespace>();
  readonly #shards = new Map<ShardId, NearShard>();
  readonly #bySlot: NearShard[] = new Array(slotCount).fill(noShard);
  /** The sequence of the last change in each slot. */
  readonly #lastChangeBySlot = new Float64Array(slotCount);
  /** 1 if a slot has ever had an item. The keys of other slots' events need no decoding. */
  readonly #usedSlots = new Uint8Array(slotCount);
  /** A logical clock, advanced by each batch of events. */
  #logicalTime = 1;
  /** The logical time of the last event that affected more than individual keys. */
  #lastBulkEvent = 0;
  #bytes = 0;
  #count = 0;
  #oldest: NearItem | undefined;
  #newest: NearItem | undefined;
  /** The eviction hand: where the search for a victim continues. */
  #hand: NearItem | undefined;

  /** @param bytesMax the memory limit for all items */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** The number of items and their accounted memory. */
  get size(): { readonly items: number; readonly bytes: number } {
    return { items: this.#count, bytes: this.#bytes };
  }

  namespace(name: string): NearNamespace {
    return getOrCreate(this.#namespaces, name, () => new NearNamespace(name));
  }

  /** The position in a shard. `slots` are the shard's slots in the client's map. */
  shard(id: ShardId, slots: SlotRange): NearShard {
    let shard = this.#shards.get(id);
    if (shard === undefined) {
      const parent = this.#bySlot[slots.lo] ?? noShard;
      shard = parent === noShard ? new NearShard(id) : parent.fork(id);
      this.#shards.set(id, shard);
    }
    return shard;
  }

  /** Whether the stream of a slot's shard is known to include a namespace. */
  isSubscribed(namespace: NearNamespace, slot: Slot): boolean {
    return namespace.ordinal <= (this.#bySlot[slot] ?? noShard).confirmedNamespaces;
  }

  /** Returns a key's value if it is valid and fresh. Records the read's bound in its shard. */
  find(
    namespace: NearNamespace,
    key: string,
    codec: unknown,
    now: number,
    boundMs = Number.POSITIVE_INFINITY,
  ): NearItem | undefined {
    const item = namespace.items.get(key);
    if (item === undefined || item.codec !== codec) return undefined;
    const shard = this.#bySlot[item.slot] ?? noShard;
    if (boundMs < shard.readBoundMs) shard.readBoundMs = boundMs;
    // Keep the item: it is valid again if the shard's stream continues without a gap.
    if (now >= shard.freshUntil) return undefined;
    if (
      now >= item.keepUntil ||
      (item.validatedAt < this.#lastBulkEvent && !this.#revalidate(item, shard))
    ) {
      this.#remove(item);
      return undefined;
    }
    item.isVisited = true;
    return item;
  }

  /** Returns and resets a shard's {@link NearShard.readBoundMs}. */
  takeReadBound(id: ShardId): number {
    const shard = this.#shards.get(id);
    if (shard === undefined) return Number.POSITIVE_INFINITY;
    const { readBoundMs } = shard;
    shard.readBoundMs = Number.POSITIVE_INFINITY;
    return readBoundMs;
  }

  /** Call this before a read is sent. Returns undefined if its result cannot be cached. */
  beginRead(namespace: NearNamespace, key: string, slot: Slot): NearRead | undefined {
    const { sequence } = this.#bySlot[slot] ?? noShard;
    if (sequence === 0 || ambiguousChars.test(key)) return undefined;
    return { namespace, key, slot, since: this.#logicalTime, sequence };
  }

  /** Caches the result of a read, unless it was invalidated while in flight. */
  endRead(read: NearRead, fields: NearFields): void {
    const { namespace, key, slot, since } = read;
    const lastChange = this.#lastChangeBySlot[slot] ?? 0;
    // ⚑ overtaken-not-kept
    if (lastChange > read.sequence && lastChange > fields.version) return;
    // ⚑ near-item-dates-from-read
    const item = new NearItem(read, fields, since);
    if (since < this.#lastBulkEvent && !this.#revalidate(item, this.#bySlot[slot] ?? noShard))
      return;
    const existing = namespace.items.get(key);
    if (existing !== undefined) {
      if (existing.fields.version > fields.version) return;
      this.#remove(existing);
    }
    if (item.bytes > this.#bytesMax) return;
    this.#add(item);
    while (this.#bytes > this.#bytesMax) this.#evict();
  }

  /** Drops the value of a key, whatever its version. */
  drop(namespace: NearNamespace, key: string): void {
    const item = namespace.items.get(key);
    if (item !== undefined) this.#remove(item);
  }

  /** Applies the events of a shard's stream. */
  apply(shard: NearShard, update: NearUpdate): void {
    const logicalTime = ++this.#logicalTime;
    if (update.slots !== undefined) this.#assign(shard, update.slots);
    // ⚑ gap-outdates-near-cache
    if (update.gap) {
      shard.staleBefore = logicalTime;
      this.#lastBulkEvent = logicalTime;
    }
    for (const event of update.events) {
      if (event.kind === "key") {
        const namespace = this.#namespaces.get(event.namespace);
        if (namespace !== undefined) this.invalidateKey(namespace, event.key, event.sequence);
        continue;
      }
      this.#lastBulkEvent = logicalTime;
      if (event.kind === "lost") {
        shard.recordLoss({ after: event.after, before: event.sequence }, logicalTime);
      } else if (event.kind === "tag") {
        this.#namespaces.get(event.namespace)?.invalidateTag(event.tag, logicalTime);
      } else this.#namespaces.get(event.namespace)?.invalidateAll(logicalTime);
    }
    shard.epoch = update.epoch;
    shard.sequence = update.sequence;
  }

  /** Invalidates a key's values from before a sequence number, including reads in flight. */
  invalidateKey(namespace: NearNamespace, key: string | Uint8Array, sequence: number): void {
    const slot = typeof key === "string" ? slotOfText(key) : slotOf(key);
    this.#lastChangeBySlot[slot] = Math.max(this.#lastChangeBySlot[slot] ?? 0, sequence);
    if (this.#usedSlots[slot] === 0) return;
    const item = namespace.items.get(keyToString(key));
    if (item !== undefined && item.fields.version < sequence) this.#remove(item);
  }

  /** Applies this client's invalidation of tags, or of the whole namespace if there are none. */
  invalidate(namespace: NearNamespace, tags: readonly string[]): void {
    const logicalTime = ++this.#logicalTime;
    this.#lastBulkEvent = logicalTime;
    for (const tag of tags) namespace.invalidateTag(tag, logicalTime);
    if (tags.length === 0) namespace.invalidateAll(logicalTime);
  }

  /** Drops the positions of the shard IDs that merges have freed. */
  dropShardsFrom(count: number): void {
    for (const id of this.#shards.keys()) if (id >= count) this.#shards.delete(id);
  }

  /** Drops everything, because the client now follows another cluster. */
  clear(): void {
    const logicalTime = ++this.#logicalTime;
    this.#lastBulkEvent = logicalTime;
    this.#lastChangeBySlot.fill(0);
    for (const shard of this.#shards.values()) {
      shard.epoch = 0 as Epoch;
      shard.sequence = 0 as Sequence;
      shard.freshUntil = Number.NEGATIVE_INFINITY;
      shard.staleBefore = logicalTime;
    }
  }

  /** Checks the item against everything that has happened since its last check. */
  #revalidate(item: NearItem, shard: NearShard): boolean {
    const { validatedAt, fields } = item;
    if (validatedAt < shard.staleBefore || shard.hasLost(fields.version)) return false;
    if (!item.namespace.isUnaffected(validatedAt, fields.tags)) return false;
    item.validatedAt = this.#logicalTime;
    return true;
  }

  /** Gives a shard its new slots. Slots that it lost keep its old position. */
  #assign(shard: NearShard, slots: SlotRange): void {
    const before = shard.slots;
    // A merge may have taken its slots in between.
    const isOwn = this.#bySlot[slots.lo] === shard && this.#bySlot[slots.hi] === shard;
    if (isOwn && before?.lo === slots.lo && before.hi === slots.hi) return;
    if (before !== undefined) {
      const orphan = shard.fork(shard.id);
      for (let slot = before.lo; slot <= before.hi; slot++) {
        // ⚑ split-slots-unproved
        if (this.#bySlot[slot] === shard) this.#bySlot[slot] = orphan;
      }
    }
    this.#bySlot.fill(shard, slots.lo, slots.hi + 1);
    shard.slots = slots;
  }

  #add(item: NearItem): void {
    item.namespace.items.set(item.key, item);
    this.#usedSlots[item.slot] = 1;
    this.#bytes += item.bytes;
    this.#count++;
    item.older = this.#newest;
    if (this.#newest !== undefined) this.#newest.newer = item;
    this.#newest = item;
    this.#oldest ??= item;
  }

  #remove(item: NearItem): void {
    item.namespace.items.delete(item.key);
    this.#bytes -= item.bytes;
    this.#count--;
    if (this.#hand === item) this.#hand = item.newer;
    if (item.older === undefined) this.#oldest = item.newer;
    else item.older.newer = item.newer;
    if (item.newer === undefined) this.#newest = item.older;
    else item.newer.older = item.older;
  }

  /**
   * Evicts one item with SIEVE (Zhang et al., NSDI 2024): the hand moves from the oldest item to
   * the newest and takes the first that was not read since it last passed. A hit moves nothing.
   */
  #evict(): void {
    let item = this.#hand ?? this.#oldest;
    while (item?.isVisited) {
      item.isVisited = false;
      item = item.newer ?? this.#oldest;
    }
    if (item === undefined) return;
    this.#hand = item.newer;
    this.#remove(item);
  }
}

/** The string form of a key. Different keys that are not UTF-8 may share one. */
export function keyToString(key: string | Uint8Array): string {
  if (typeof key === "string") return key;
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString("utf8");
}
