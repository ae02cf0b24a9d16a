// The state that all shard stores of a node share: the items' memory, the owner of each item,
// recently invalidated tags, and items of dropped stores that are not freed yet.

import { assert } from "../../base/assert.js";
import type { NamespaceId, Sequence } from "../../model/ids.js";
import { itemsFraction } from "../../model/memory/room.js";
import { Heat } from "./budget/heat.js";
import { SharedBudgets } from "./budget/shared-budget.js";
import { CurveSamplers } from "./curve/curve-samplers.js";
import type { DeferredWrites } from "./deferred-writes.js";
import { type Handle, none } from "./eviction/item-access.js";
import { NodeOrder } from "./eviction/node-order.js";
import { ReadSamples } from "./eviction/read-samples.js";
import type { ShardOrder } from "./eviction/shard-order.js";
import type { HashIndex } from "./index/hash-index.js";
import { SegmentTable } from "./index/segment-table.js";
import { InternedConfigs } from "./interned-configs.js";
import type { ItemContent } from "./item/item-extras.js";
import { ItemLayout, ownersMax } from "./item/item-layout.js";
import { Arena, type ArenaOptions } from "./memory/arena.js";
import { TagNames } from "./tags/tag-names.js";

/** Thrown when a record's item does not fit into memory, so that the replica cannot apply it. */
class OutOfMemory extends Error {
  override readonly name = "OutOfMemory";
}

/** The index and order to update when an item moves in memory. */
export type Owner = {
  readonly index: HashIndex;
  /** undefined for pages. */
  readonly order: ShardOrder | undefined;
  readonly namespace: NamespaceId;
};

/** An item that will be written. */
export type NewItem = {
  readonly key: Uint8Array;
  readonly item: ItemContent;
};

/** Items of a dropped store, which are freed gradually. */
type DroppedItems = { readonly index: HashIndex; readonly owners: readonly number[]; at: number };

/** If memory still runs out, items are limited to this fraction of their usage at that time. */
const fractionAfterOom = 0.95;
/** When this fraction of memory is in use, new items need space that others have freed. */
const nearlyFullFraction = 0.97;
/** The fraction of the free space in partly used pages that counts as usable. */
const usableFreeFraction = 0.75;
/** The fraction of the limit that each call restores. */
const recoveredFraction = 0.001;

/** The fraction of memory that tag stamps may use. */
const tagsFraction = 1 / 16;
/** The approximate bytes of a tag, and of its logged and skipped stamps per replica. */
const tagBytes = 64;
const tagStampBytes = 14;
/** The minimum number of tags tracked per shard, regardless of memory. */
const tagsMin = 256;

/** The approximate number of slots that one step of {@link NodeMemory.maintain} moves or frees. */
const slotsPerStep = 64;
/** Slots compacted per step when a write needs memory, which is enough to empty most pages. */
const slotsPerForcedStep = 2048;
/** After this many steps, the allocation is not retried until compaction is complete. */
const forcedStepsMax = 512;
/** One above the greatest hash. */
const hashSpace = 2 ** 32;

export class NodeMemory {
  readonly layout: ItemLayout;
  /** The index of all items here. */
  readonly segments = new SegmentTable();
  /** The configs of the shards' namespaces. */
  readonly views = new InternedConfigs();
  /** The total footprint of the items in all open stores. */
  bytes = 0;
  /** The memory that the node grants to primaries. */
  capacity = Number.POSITIVE_INFINITY;
  /** The number of shards with a replica here. */
  replicaCount = 0;
  readonly tags = new TagNames();
  readonly budgets = new SharedBudgets();
  readonly heat = new Heat();
  readonly reads = new ReadSamples();
  /** At most one for each store. */
  readonly deferred = new Set<DeferredWrites>();
  readonly samplers: CurveSamplers;
  readonly #arena: Arena;
  readonly #arenaBytesMax: number;
  /** The current limit for `bytes`. */
  #bytesMax: number;
  /** The peak of `bytes` at a failed allocation since the last check. Usage may have dropped. */
  #bytesAtOom: number | undefined = undefined;
  readonly #owners: (Owner | undefined)[] = [undefined];
  readonly #freeOwnerIds: number[] = [];
  readonly #dropped: DroppedItems[] = [];
  readonly #orders = new Map<NamespaceId, NodeOrder>();
  /** The indexes of replicas whose items leave the node's orders, and the progress of each. */
  readonly #withdrawals = new Map<HashIndex, number>();
  readonly #range: Handle[] = [];
  readonly #onMoved = (from: Handle, to: Handle) => {
    if (!this.layout.onMoved(from, to)) return;
    const owner = this.#owners[this.layout.owner(to)];
    assert(owner !== undefined, "an item that moves has an owner");
    owner.index.onMoved(this.layout.computeHash(to), from, to);
    owner.order?.onMoved(from, to);
  };

  constructor(options: ArenaOptions) {
    this.#arena = new Arena(options);
    this.#arenaBytesMax = options.bytesMax ?? Number.POSITIVE_INFINITY;
    this.#bytesMax = this.#arenaBytesMax * itemsFraction;
    this.layout = new ItemLayout(this.#arena);
    this.samplers = new CurveSamplers(this.layout);
  }

  setCapacity(capacity: number): void {
    this.capacity = capacity;
    this.heat.setCapacity(capacity);
    this.budgets.clock.setCapacity(capacity);
  }

  /** Whether the items exceed the limit that {@link bytesMax} returned last. */
  get isOverfull(): boolean {
    return this.bytes > this.#bytesMax;
  }

  /** The memory held for items and tags, free space included. */
  get heldBytes(): number {
    return this.#arena.heldBytes + this.tags.bytes;
  }

  /** The maximum number of tags tracked per local shard. */
  get tagsMax(): number {
    const bytesPerTag = tagBytes + tagStampBytes * this.replicaCount;
    return Math.max(tagsMin, Math.floor((this.#arenaBytesMax * tagsFraction) / bytesPerTag));
  }

  /**
   * The current limit for `bytes`: a fraction of the memory, and less for a while after memory ran
   * out. Call this a few times a second.
   */
  bytesMax(): number {
    this.#arena.setExternalBytes(this.tags.bytes);
    const rest = this.#arenaBytesMax - this.tags.bytes;
    const max = rest * itemsFraction;
    const { heldBytes } = this.#arena;
    // The items of a dropped store are neither in `bytes` nor free yet.
    const isSettled = this.#dropped.length === 0;
    if (this.#bytesAtOom !== undefined) {
      this.#bytesMax = Math.min(this.#bytesMax, this.#bytesAtOom * fractionAfterOom);
    } else if (isSettled && heldBytes > rest * nearlyFullFraction) {
      // Scattered free space is compacted gradually, or at once for a write that needs it.
      const scattered = heldBytes - this.#arena.usedBytes;
      this.#bytesMax = Math.min(this.#bytesMax, this.bytes + scattered * usableFreeFraction);
    } else if (this.#bytesMax < max) {
      this.#bytesMax += max * recoveredFraction;
    }
    this.#bytesMax = Math.min(this.#bytesMax, max);
    this.#bytesAtOom = undefined;
    return this.#bytesMax;
  }

  /**
   * The eviction order shared by the node's primaries; undefined if no local replica has had an
   * item.
   */
  orderOf(namespace: NamespaceId): NodeOrder | undefined {
    return this.#orders.get(namespace);
  }

  /** The order of an item's own namespace and replica, even of a dropped one. */
  orderOfItem(item: Handle): ShardOrder | undefined {
    return this.#owners[this.layout.owner(item)]?.order;
  }

  /** Gradually takes all items of an owner out of the node's order, which it no longer shares. */
  withdrawAll(owner: number): void {
    const index = this.#owners[owner]?.index;
    if (index !== undefined) this.#withdrawals.set(index, 0);
  }

  /**
   * Allocates an owner id. `seed` is the hash seed for the owner's keys.
   * @throws {OutOfMemory} when all ids are taken
   */
  addOwner(owner: Owner, seed: number): number {
    if (this.#freeOwnerIds.length === 0 && this.#owners.length > ownersMax) this.#freeDropped();
    const number = this.#freeOwnerIds.pop() ?? this.#owners.length;
    if (number > ownersMax)
      throw new OutOfMemory(
        `out of memory: the node is at its limit of ${ownersMax} non-empty ` +
          "(namespace, shard) pairs",
      );
    this.#owners[number] = owner;
    owner.order?.attach(this.#useOrder(owner.namespace), number);
    this.layout.seedOwner(number, seed);
    return number;
  }

  /** Removes an owner without items. */
  removeOwner(number: number): void {
    const owner = this.#owners[number];
    if (owner?.order !== undefined) {
      owner.order.retire();
      if (--owner.order.node.users === 0) this.#orders.delete(owner.namespace);
    }
    this.#owners[number] = undefined;
    this.#freeOwnerIds.push(number);
  }

  /** Reserves memory for the next item. Returns false if out of memory. */
  reserve(key: number, item: ItemContent, version: Sequence): boolean {
    const { allocator } = this.layout;
    const content = this.layout.contentBytes(key, item, version);
    const isReserved =
      allocator.reserve(content) || this.#compactUntil(() => allocator.reserve(content));
    return isReserved || this.#recordFull();
  }

  /** Reserves memory for all of the next items or for none. Returns false if out of memory. */
  reserveAll(items: readonly NewItem[], version: Sequence): boolean {
    const [only] = items;
    if (items.length === 1 && only !== undefined && only.item.patch === undefined) {
      return this.reserve(only.key.length, only.item, version);
    }
    const { allocator } = this.layout;
    allocator.release();
    for (const { key, item } of items) {
      if (this.#reserveMore(key, item, version)) continue;
      if (this.#compactUntil(() => this.#reserveMore(key, item, version))) continue;
      allocator.release();
      return this.#recordFull();
    }
    return true;
  }

  #reserveMore(key: Uint8Array, item: ItemContent, version: Sequence): boolean {
    const { layout } = this;
    const tailBytes = item.patch?.tailBytes;
    // ⚑ patch-reserves-its-growth
    if (tailBytes !== undefined)
      return tailBytes === 0 || layout.allocator.reservePieces(tailBytes);
    return layout.allocator.reserveMore(layout.contentBytes(key.length, item, version));
  }

  /** Whether the current reservations suffice, as they do on a primary that has just made them. */
  hasReservedAll(items: readonly NewItem[], version: Sequence): boolean {
    const { layout } = this;
    function* contents(): Generator<number> {
      for (const { key, item } of items) yield layout.contentBytes(key.length, item, version);
    }
    return layout.allocator.covers(contents());
  }

  /** The error for a group record whose items do not fit into memory. */
  groupTooLarge(items: number): Error {
    return new OutOfMemory(`out of memory: cannot allocate ${items} items for an atomic operation`);
  }

  /** Writes a new item. @throws {OutOfMemory} */
  create(owner: number, key: Uint8Array, fields: ItemContent, version: Sequence): Handle {
    const item = this.layout.create(owner, key, fields, version);
    if (item !== none) return item;
    const create = () => this.layout.create(owner, key, fields, version);
    return this.#compactAndCreate(create, key.length + fields.value.length);
  }

  /** Stores a slice of the items of large records. Returns false if there was nothing to do. */
  writeDeferred(): boolean {
    if (this.deferred.size === 0) return false;
    const [oldest] = this.deferred;
    oldest?.writeSlice();
    return true;
  }

  /** Takes over all items of a dropped store. {@link maintain} frees them later. */
  retire(index: HashIndex, owners: readonly number[]): void {
    for (const number of owners) this.#owners[number]?.order?.retire();
    this.#withdrawals.delete(index);
    if (index.size > 0) this.#dropped.push({ index, owners, at: 0 });
    else for (const number of owners) this.removeOwner(number);
  }

  /**
   * One maintenance step, well below a millisecond: takes items of former primaries out of the
   * node's orders, frees those of dropped stores, then compacts memory so that it can be returned.
   * Returns false if there is nothing to do.
   */
  maintain(): boolean {
    this.layout.allocator.release();
    if (this.#withdrawals.size > 0) return this.#withdrawSome();
    const dropped = this.#dropped[0];
    if (dropped === undefined) return this.#arena.compact(slotsPerStep, this.#onMoved) > 0;
    this.#freeSome(dropped);
    return true;
  }

  /** @throws {AssertionError} naming the problem */
  checkInvariants(): void {
    this.#arena.checkInvariants();
  }

  /** Writes a new item of this many bytes after compacting memory. @throws {OutOfMemory} */
  #compactAndCreate(create: () => Handle, bytes: number): Handle {
    let item: Handle = none;
    const isCreated = () => {
      item = create();
      return item !== none;
    };
    if (this.#compactUntil(isCreated)) return item;
    this.#recordFull();
    throw new OutOfMemory(`out of memory: cannot allocate an item of ${bytes} bytes`);
  }

  #recordFull(): false {
    this.#bytesAtOom = Math.max(this.#bytesAtOom ?? 0, this.bytes);
    return false;
  }

  #useOrder(namespace: NamespaceId): NodeOrder {
    const order = this.#orders.get(namespace) ?? new NodeOrder(this.layout);
    this.#orders.set(namespace, order);
    order.users++;
    return order;
  }

  #withdrawSome(): true {
    for (const [index, at] of this.#withdrawals) {
      const next = index.range(at, this.#range, slotsPerStep);
      for (const item of this.#range) {
        const order = this.orderOfItem(item);
        if (order?.usesNodeOrder === false) order.withdraw(item);
      }
      this.#range.length = 0;
      if (next < hashSpace) this.#withdrawals.set(index, next);
      else this.#withdrawals.delete(index);
      break;
    }
    return true;
  }

  #freeSome(dropped: DroppedItems): void {
    const next = dropped.index.drop(dropped.at, this.#range);
    for (const item of this.#range) {
      if (this.layout.isShared(item)) this.orderOfItem(item)?.withdraw(item);
      this.layout.free(item);
    }
    this.#range.length = 0;
    dropped.at = next;
    if (next < hashSpace) return;
    this.#dropped.shift();
    for (const number of dropped.owners) this.removeOwner(number);
  }

  #freeDropped(): void {
    for (let one = this.#dropped[0]; one !== undefined; one = this.#dropped[0]) this.#freeSome(one);
  }

  /**
   * Compacts memory until `fits` succeeds. When memory is short, this is worth the pause. Returns
   * false if it never fitted.
   */
  #compactUntil(fits: () => boolean): boolean {
    for (let steps = 0; this.#forceStep(); steps++)
      if (steps < forcedStepsMax && fits()) return true;
    return fits();
  }

  /** Runs a large maintenance step. Returns false if there is nothing to do. */
  #forceStep(): boolean {
    // A deferred write happens during a lookup, whose caller may hold handles.
    if (this.layout.allocator.usesDetached) return false;
    if (this.writeDeferred()) return true;
    const dropped = this.#dropped[0];
    if (dropped === undefined) return this.#arena.compact(slotsPerForcedStep, this.#onMoved) > 0;
    this.#freeSome(dropped);
    return true;
  }
}
