// Lets a namespace change its eviction policy at run time. Items migrate to the new policy
// incrementally, so that a change causes no pause. Hot path: `npm run bench -- hit-ratio`.

import { assert } from "../../../base/assert.js";
import { type EvictionPolicy, isVolatile } from "../../../model/namespace-config.js";
import { AccessBuffer } from "./access-buffer.js";
import type { Visit } from "./algorithm.js";
import { createOrder } from "./create-order.js";
import type { EvictionOrder, PolicyOrder } from "./eviction-order.js";
import { type Handle, type ItemAccess, none } from "./item-access.js";

/**
 * The bit of a mark that indicates in which of two orders an item is. Orders use the other seven.
 */
const orderBit = 0x80;

/** The number of items migrated per operation during a policy change. */
const itemsPerBatch = 8;

/** With at least this many items, accesses are applied to the order in batches. */
const batchingItemsMin = 4096;

/** The item accessor for one of the two orders. */
class MarkedItemAccess implements ItemAccess {
  readonly bit: number;
  readonly #items: ItemAccess;

  constructor(items: ItemAccess, bit: number) {
    this.#items = items;
    this.bit = bit;
  }

  colder(item: Handle): Handle {
    return this.#items.colder(item);
  }

  setColder(item: Handle, to: Handle): void {
    this.#items.setColder(item, to);
  }

  hotter(item: Handle): Handle {
    return this.#items.hotter(item);
  }

  setHotter(item: Handle, to: Handle): void {
    this.#items.setHotter(item, to);
  }

  mark(item: Handle): number {
    return this.#items.mark(item) & ~orderBit;
  }

  setMark(item: Handle, mark: number): void {
    this.#items.setMark(item, mark | this.bit);
  }

  keyHash(item: Handle): number {
    return this.#items.keyHash(item);
  }

  bytes(item: Handle): number {
    return this.#items.bytes(item);
  }

  expiresAt(item: Handle): number {
    return this.#items.expiresAt?.(item) ?? Number.POSITIVE_INFINITY;
  }
}

/** Ranks the items by the latest policy, and keeps all items when it changes. */
export class LiveOrder implements EvictionOrder {
  readonly #items: ItemAccess;
  #access: MarkedItemAccess;
  /** Created lazily for the first item, since most shards of most namespaces never have one. */
  #instance: PolicyOrder | undefined = undefined;
  /** The previous order, as long as it has items. */
  #old: PolicyOrder | undefined = undefined;
  /**
   * Buffered accesses, applied before any operation that depends on them. Created only when there
   * are many items.
   */
  #accesses: AccessBuffer | undefined = undefined;
  #policy: EvictionPolicy;
  /** The target of the current change. Differs from `policy` if that has changed again. */
  #targetPolicy: EvictionPolicy;

  constructor(items: ItemAccess, policy: EvictionPolicy) {
    this.#items = items;
    this.#access = new MarkedItemAccess(items, 0);
    this.#policy = policy;
    this.#targetPolicy = policy;
  }

  #order(): PolicyOrder {
    this.#instance ??= createOrder(this.#targetPolicy, this.#access);
    return this.#instance;
  }

  get size(): number {
    return (this.#instance?.size ?? 0) + (this.#old?.size ?? 0);
  }

  get tableBytes(): number {
    return (this.#instance?.tableBytes ?? 0) + (this.#old?.tableBytes ?? 0);
  }

  /** Whether items still have to move. Call {@link LiveOrder.migrate} when idle. */
  get isMigrating(): boolean {
    return this.#old !== undefined;
  }

  /** Changes the policy. Items migrate during later operations and in `migrate`. */
  switchTo(policy: EvictionPolicy): void {
    this.#flushAccesses();
    this.#policy = policy;
    if (this.#old === undefined) this.#startMigration();
  }

  /**
   * Moves this many items, the hottest first, each to the cold end of the new order. So everything
   * left in the old order is colder, and is evicted first.
   */
  migrate(items: number): void {
    const old = this.#old;
    if (old === undefined) return;
    for (let i = 0; i < items && old.size > 0; i++) {
      const hottest = old.hottest();
      const frequency = old.frequency(hottest);
      old.remove(hottest, false);
      this.#order().seed(hottest, frequency);
    }
    if (old.size > 0) return;
    this.#old = undefined;
    this.#startMigration();
  }

  /** Frees its tables if it has no items. They grow with the items, and never shrink otherwise. */
  shrink(): void {
    if (this.size === 0) this.#instance = undefined;
  }

  insert(item: Handle, namespaceBytes?: number): void {
    this.#flushAccesses();
    this.#order().insert(item, namespaceBytes);
    if (this.#old !== undefined) this.migrate(itemsPerBatch);
  }

  seed(item: Handle, frequency: number): void {
    this.#flushAccesses();
    this.#order().seed(item, frequency);
  }

  /** Like `seed`, for items that arrive in any order, so that their frequency must rank them. */
  restore(item: Handle, frequency: number): void {
    this.#flushAccesses();
    this.#order().seed(item, frequency, true);
  }

  overwrite(item: Handle): void {
    this.#orderOf(item).onOverwritten?.(item);
    this.hit(item);
  }

  miss(hash: number): void {
    this.#instance?.miss?.(hash);
  }

  /** Ignores buffered accesses, since applying them early would cost more than a wrong result. */
  isUnused(item: Handle): boolean {
    return this.#orderOf(item).uses(item) === 0;
  }

  adopt(item: Handle, frequency: number): void {
    this.#flushAccesses();
    this.#order().adopt(item, frequency);
  }

  hit(item: Handle): void {
    if (this.#old === undefined) {
      this.#recordAccess(item);
      return;
    }
    if (this.#isOld(item)) {
      const frequency = this.#old.frequency(item);
      this.#old.remove(item, false);
      this.#order().adopt(item, frequency);
    }
    this.#order().hit(item);
    this.migrate(itemsPerBatch);
  }

  /** See {@link PolicyOrder.promote}. */
  promote(item: Handle): void {
    this.#orderOf(item).promote?.(item);
  }

  remove(item: Handle, evicted: boolean): void {
    this.#flushAccesses();
    this.#orderOf(item).remove(item, evicted);
    if (this.#old !== undefined) this.migrate(itemsPerBatch);
  }

  onMoved(from: Handle, to: Handle): void {
    this.#accesses?.onMoved(from, to);
    this.#orderOf(to).onMoved(from, to);
  }

  onResized(item: Handle, bytes: number): void {
    this.#orderOf(item).onResized(item, bytes);
  }

  visit(visit: Visit): void {
    this.#flushAccesses();
    if (this.#old === undefined) this.#order().visit(visit);
    else this.#visitBoth(visit, !isVolatile(this.#policy));
  }

  /** Visits all items, including those that the policy never evicts. */
  visitAll(visit: Visit): void {
    this.#flushAccesses();
    this.#visitBoth(visit, true);
  }

  #visitBoth(visit: Visit, withExempt: boolean): void {
    let isDone = false;
    const visitUntilDone: Visit = (item) => {
      isDone = !visit(item);
      return !isDone;
    };
    for (const order of [this.#old, this.#order()]) {
      if (!isDone) order?.visit(visitUntilDone);
      if (!isDone && withExempt) order?.visitExempt?.(visitUntilDone);
    }
  }

  hottest(): Handle {
    this.#flushAccesses();
    return this.#order().hottest() || (this.#old?.hottest() ?? none);
  }

  visitHottest(visit: Visit): void {
    this.#flushAccesses();
    let isDone = false;
    const visitUntilDone: Visit = (item) => {
      isDone = !visit(item);
      return !isDone;
    };
    this.#order().visitHottest(visitUntilDone);
    if (!isDone) this.#old?.visitHottest(visitUntilDone);
  }

  frequency(item: Handle): number {
    this.#flushAccesses();
    return this.#orderOf(item).frequency(item);
  }

  checkInvariants(): void {
    this.#flushAccesses();
    this.#instance?.checkInvariants();
    this.#old?.checkInvariants();
    const isValid = this.#old === undefined || this.#old.size > 0;
    assert(isValid, "an order that is left has items, or is gone");
  }

  #recordAccess(item: Handle): void {
    if (this.#accesses === undefined) {
      this.#order().hit(item);
      if (this.#order().size >= batchingItemsMin) this.#accesses = new AccessBuffer();
      return;
    }
    this.#accesses.record(item, this.#items.keyHash(item));
    if (this.#accesses.isFull) this.#flushAccesses();
  }

  /** Applies the pending accesses to the order. */
  #flushAccesses(): void {
    const pending = this.#accesses;
    if (pending === undefined || pending.count === 0) return;
    pending.prefetch(this.#items);
    this.#order().hitAll(pending);
    pending.count = 0;
  }

  #startMigration(): void {
    if (this.#policy === this.#targetPolicy) return;
    this.#targetPolicy = this.#policy;
    if (this.size > 0) this.#old = this.#instance;
    this.#access = new MarkedItemAccess(this.#items, this.#access.bit ^ orderBit);
    this.#instance = undefined;
  }

  #isOld(item: Handle): boolean {
    return (this.#items.mark(item) & orderBit) !== this.#access.bit;
  }

  #orderOf(item: Handle): PolicyOrder {
    return this.#old !== undefined && this.#isOld(item) ? this.#old : this.#order();
  }
}
