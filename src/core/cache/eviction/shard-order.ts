// Ranks one namespace's items in one replica for eviction. A primary ranks them together with those
// of the node's other primaries; other replicas rank them separately. A bit per item records which
// ranking has it, so items migrate incrementally after a role change.
// Hot path: `npm run bench -- engine`.

import { assert } from "../../../base/assert.js";
import type { EvictionPolicy } from "../../../model/namespace-config.js";
import type { Visit } from "./algorithm.js";
import { type Handle, type ItemAccess, none } from "./item-access.js";
import { LiveOrder } from "./live-order.js";
import type { NodeOrder } from "./node-order.js";

export interface SharedItems extends ItemAccess {
  /** The item's owner id, which identifies its namespace and replica. */
  owner(item: Handle): number;
  /** Whether the item is in the node's order. */
  isShared(item: Handle): boolean;
  setShared(item: Handle, isShared: boolean): void;
}

/**
 * The maximum number of items of other shards that are skipped when listing a replica's items:
 * about a millisecond.
 */
const listingMax = 16_384;

/** The policies whose tables and queues are of use only where victims are chosen. */
const admissionPolicies: ReadonlySet<EvictionPolicy> = new Set(["adaptive", "tinylfu", "s3fifo"]);
/** Plain counts never decay, so higher ones would keep newly popular items out for too long. */
const countedMax = 5;

export class ShardOrder {
  readonly #items: SharedItems;
  readonly #own: LiveOrder;
  /** Set before the first item is added. */
  #node: NodeOrder | undefined = undefined;
  #owner = 0;
  #policy: EvictionPolicy;
  #version = 0;
  /** Whether items that are written or used are ranked in the node's order. */
  #usesNodeOrder = false;
  /** Whether writes of other shards may evict its items. */
  #isEvictableByOthers = false;
  /** Whether the shard's own order selects victims. On a backup it only tracks items. */
  #choosesVictims = false;
  /** Whether the replica has been dropped, in which case its own order is discarded. */
  #isRetired = false;
  /** How many of its items are in the node's order. */
  sharedCount = 0;
  /** The shard's unmet share of the node's evictions. Negative if it is ahead. */
  readonly deficit = { bytes: 0, items: 0 };

  constructor(items: SharedItems, policy: EvictionPolicy) {
    this.#items = items;
    this.#policy = policy;
    this.#own = new LiveOrder(items, this.#ownPolicy());
  }

  get size(): number {
    return this.sharedCount + this.#own.size;
  }

  /** The memory of its own order's tables. */
  get tableBytes(): number {
    return this.#own.tableBytes;
  }

  get usesNodeOrder(): boolean {
    return this.#usesNodeOrder;
  }

  get suppliesVictims(): boolean {
    return this.#isEvictableByOthers;
  }

  /** The node's order. Available after the first item was added. */
  get node(): NodeOrder {
    assert(this.#node !== undefined, "a namespace with items has the node's order");
    return this.#node;
  }

  attach(node: NodeOrder, owner: number): void {
    this.#node = node;
    this.#owner = owner;
    this.#syncPolicy();
  }

  /** A change of policy keeps the items and their order. */
  configure(version: number, policy: EvictionPolicy): void {
    this.#version = version;
    this.#policy = policy;
    this.#syncPolicy();
  }

  setRole(usesNodeOrder: boolean, suppliesVictims: boolean): void {
    if (usesNodeOrder !== this.#usesNodeOrder) this.#choosesVictims = false;
    this.#usesNodeOrder = usesNodeOrder && !this.#isRetired;
    this.#isEvictableByOthers = suppliesVictims && !this.#isRetired;
    this.#syncPolicy();
  }

  retire(): void {
    this.setRole(false, false);
    // The owner id may soon be reused.
    this.#isRetired = true;
  }

  /** Adds a new item. `isRequested` is false if it was only replicated. */
  insert(item: Handle, isRequested: boolean, namespaceBytes: number): void {
    const order = this.#usesNodeOrder ? this.#addToNode(item) : this.#addToOwn();
    if (isRequested) order.insert(item, namespaceBytes);
    else order.adopt(item, 1);
  }

  /** Adds an item of another replica or a checkpoint; see {@link LiveOrder.restore}. */
  restore(item: Handle, frequency: number): void {
    // ⚑ restored-item-keeps-its-uses
    const requests = Math.max(1, frequency);
    this.#addToOwn().restore(item, requests);
  }

  overwrite(item: Handle): void {
    this.#activeOrderWith(item).overwrite(item);
  }

  miss(hash: number): void {
    (this.#usesNodeOrder ? this.#node?.order : this.#own)?.miss(hash);
  }

  hit(item: Handle): void {
    this.#activeOrderWith(item).hit(item);
  }

  /** Moves an item to the order of the replica's role if necessary, and returns that order. */
  #activeOrderWith(item: Handle): LiveOrder {
    const usesNodeOrder = this.#usesNodeOrder;
    if (this.#items.isShared(item) !== usesNodeOrder) {
      const frequency = this.#detach(item);
      (usesNodeOrder ? this.#addToNode(item) : this.#addToOwn()).adopt(item, frequency);
    }
    return usesNodeOrder ? this.node.order : this.#own;
  }

  /** @param evicted whether the removal is an eviction */
  remove(item: Handle, evicted: boolean): void {
    if (this.#items.isShared(item)) {
      this.sharedCount--;
      this.#items.setShared(item, false);
      // Another primary's choice of victims does not reflect this order's ranking.
      const isChosen = evicted && this.#isEvictableByOthers;
      this.node.order.remove(item, isChosen);
      if (isChosen) this.node.evictions++;
    } else if (!this.#isRetired) {
      this.#own.remove(item, evicted && !this.#onlyCounts());
      if (this.#usesNodeOrder) this.#own.shrink();
    }
  }

  /** Moves an item to a new shard's order, preserving its position in the node's order. */
  transfer(item: Handle, to: ShardOrder): void {
    if (to.#usesNodeOrder && this.#items.isShared(item)) {
      this.sharedCount--;
      to.sharedCount++;
    } else if (this.#items.isShared(item)) to.restore(item, this.#detach(item));
    else to.#addToOwn().seed(item, this.#detach(item));
  }

  onMoved(from: Handle, to: Handle): void {
    if (!this.#isRetired || this.#items.isShared(to)) this.#orderOf(to).onMoved(from, to);
  }

  onResized(item: Handle, bytes: number): void {
    this.#orderOf(item).onResized(item, bytes);
  }

  frequency(item: Handle): number {
    const frequency = this.#orderOf(item).frequency(item);
    const isPlainCount = this.#onlyCounts() && !this.#items.isShared(item);
    return isPlainCount ? Math.min(countedMax, frequency) : frequency;
  }

  isUnused(item: Handle): boolean {
    return this.#orderOf(item).isUnused(item);
  }

  /** Moves items of its own order, coldest first, to the cold end of the node's. */
  mergeColdest(items: readonly Handle[]): void {
    for (let at = items.length - 1; at >= 0; at--) {
      const item = items[at]!;
      const frequency = this.#detach(item);
      this.#addToNode(item).seed(item, frequency);
    }
    // Other shards have covered the amount that this shard could not evict.
    const { deficit } = this;
    Object.assign(deficit, {
      bytes: Math.min(0, deficit.bytes),
      items: Math.min(0, deficit.items),
    });
    if (this.#own.size === 0) this.node.unmergedOwners.delete(this.#owner);
  }

  /** Moves an unevictable item away from the cold end. */
  promote(item: Handle): void {
    this.hit(item);
    this.#orderOf(item).promote(item);
  }

  /** Removes an item from the node's order, if present. */
  withdraw(item: Handle): void {
    if (!this.#items.isShared(item)) return;
    const frequency = this.#detach(item);
    if (!this.#isRetired) this.restore(item, frequency);
  }

  /** Sets aside an item from the cold end. It is warmer than the items set aside earlier. */
  setAside(item: Handle): void {
    const frequency = this.#detach(item);
    this.#addToOwn().adopt(item, frequency);
  }

  /** Visits the items of its own order, to choose victims. */
  visitOwn(visit: Visit): void {
    if (!this.#choosesVictims && !this.#usesNodeOrder) {
      this.#choosesVictims = true;
      this.#syncPolicy();
    }
    this.#own.visit(visit);
  }

  /** The first item that its own order would evict, or `none`. */
  coldestOwn(): Handle {
    let first = none;
    if (this.#own.size === 0) return first;
    this.#own.visit((item) => {
      first = item;
      return false;
    });
    return first;
  }

  hottestOwn(): Handle {
    return this.#own.hottest();
  }

  /** Whether {@link visitAll} is quick. */
  get isListable(): boolean {
    return this.sharedCount === 0 || this.node.order.size <= listingMax;
  }

  /** Visits all of its items, in approximate eviction order. */
  visitAll(visit: (item: Handle) => void): void {
    const visitEach = (item: Handle): boolean => {
      visit(item);
      return true;
    };
    this.#own.visitAll(visitEach);
    if (this.sharedCount > 0)
      this.node.order.visitAll(this.#filtered(visitEach, Number.POSITIVE_INFINITY));
  }

  /** @throws {AssertionError} when links or counts are wrong; `items` are those of the index */
  checkInvariants(items: readonly Handle[]): void {
    this.#own.checkInvariants();
    assert(this.size === items.length, "the policy counts its items");
    const shared = items.filter((item) => this.#items.isShared(item));
    assert(shared.length === this.sharedCount, "an item knows which order it is in");
    const hasUnmerged = this.#isEvictableByOthers && this.#own.size > 0;
    assert(
      !hasUnmerged || this.node.unmergedOwners.has(this.#owner),
      "the node's order knows who has more items",
    );
    // Otherwise checking every shard would take quadratic time.
    if (!this.isListable && 4 * this.sharedCount < this.node.order.size) return;
    if (this.sharedCount > 0) this.node.order.checkInvariants();
    const seen = new Set<Handle>();
    this.visitAll((item) => seen.add(item));
    assert(seen.size === items.length, "the policy orders as many items as the table holds");
    for (const item of items) assert(seen.has(item), "every item is in its policy's order");
  }

  /** Whether its own order merely counts uses, which the node's order takes over with each item. */
  #onlyCounts(): boolean {
    return !this.#choosesVictims && admissionPolicies.has(this.#policy);
  }

  #ownPolicy(): EvictionPolicy {
    return this.#onlyCounts() ? "lfu" : this.#policy;
  }

  #syncPolicy(): void {
    if (this.#isRetired) return;
    this.#own.switchTo(this.#ownPolicy());
    if (this.#usesNodeOrder || this.#isEvictableByOthers)
      this.#node?.configure(this.#version, this.#policy);
    if (this.#isEvictableByOthers && this.#own.size > 0) this.node.unmergedOwners.add(this.#owner);
    else this.#node?.unmergedOwners.delete(this.#owner);
  }

  #orderOf(item: Handle): LiveOrder {
    return this.#items.isShared(item) ? this.node.order : this.#own;
  }

  /** Removes an item from its order, to put it into the other. Returns its frequency. */
  #detach(item: Handle): number {
    const frequency = this.frequency(item);
    this.remove(item, false);
    return frequency;
  }

  #addToNode(item: Handle): LiveOrder {
    this.sharedCount++;
    this.#items.setShared(item, true);
    return this.node.order;
  }

  #addToOwn(): LiveOrder {
    if (this.#isEvictableByOthers) this.node.unmergedOwners.add(this.#owner);
    return this.#own;
  }

  /**
   * Restricts a visit of the node's order to this shard's items, skipping at most this many others.
   */
  #filtered(visit: Visit, skipsMax: number): Visit {
    let left = skipsMax;
    return (item) => (this.#items.owner(item) === this.#owner ? visit(item) : --left > 0);
  }
}
