// Selects eviction victims in a namespace. If the node's primaries share a memory limit, these are
// the coldest items of all of them; otherwise each shard selects its own. Selection may
// reorder items but removes none. Hot path: `npm run bench -- mix`.

import type { ShardTime } from "../../../model/ids.js";
import type { MemoryAccount } from "../../../model/memory/room.js";
import type { Eviction } from "../../../model/shard-store.js";
import type { Handle } from "../eviction/item-access.js";
import type { NodeOrder } from "../eviction/node-order.js";
import type { ItemHolder } from "../shard-state.js";
import type { Amount } from "./shared-budget.js";

/** Limits on expired items evicted ahead of the policy's victims, and on slots scanned for them. */
const expiredMax = { max: 16, slotsMax: 1024 };

/** When the policy never evicts, this many items of an order are checked for dead ones. */
const deadVisitMax = 256;

/**
 * Unevictable items are moved aside as they are encountered. A selection stops after `usual` of
 * them if the budget is only slightly exceeded; later selections make up the difference.
 */
const skipLimits = { usual: 64, max: 1024 };
const slackFraction = 1 / 32;

/** The maximum victims per selection that free nothing on the full node. */
const unrelatedMax = 16;

/** The amount to evict; 0 or less means nothing. */
export type Shortfall = { bytes: number; items: number };

const noShortfall: Shortfall = { bytes: 0, items: 0 };

/** The victims of one write so far, as records and as items. */
export type VictimSelection = { readonly evictions: Eviction[]; readonly items: Handle[] };

/** Restricts a choice to one node: only shards with a replica there reduce the shortfall. */
export type Scope = {
  readonly account: MemoryAccount;
  /** Hot items of at least this many bytes are skipped. */
  readonly hugeBytes: number;
};

export class Victims {
  /** Whether a later selection could find more victims. */
  isTruncated = false;
  /**
   * Whether items of replicas that supply no victims were skipped. Unlike dirty items, these
   * decrease over time.
   */
  hasSkippedNonPrimary = false;
  readonly #writer: ItemHolder;
  readonly #shortfall: Shortfall;
  readonly #replaced: readonly Handle[];
  readonly #max: number;
  readonly #evictions: Eviction[];
  readonly #selected: Handle[];
  readonly #scope: Scope | undefined;
  #unrelated = 0;
  /** Items that the current visit must skip: replaced items, and the victims of earlier visits. */
  #excluded: ReadonlySet<Handle> | undefined = undefined;
  /** Skipped items: dirty items, and items of replicas that supply no victims. */
  #dirty: Handle[] | undefined = undefined;
  #nonPrimary: Handle[] | undefined = undefined;
  /** Items skipped because they are out of scope. */
  #outOfScope: Handle[] | undefined = undefined;
  #skipCount = 0;
  #excess = noShortfall;
  #excessFrom: number;

  /**
   * @param shortfall reduced by each victim
   * @param max the limit on victims in `choice`, including those already there
   */
  constructor(
    writer: ItemHolder,
    shortfall: Shortfall,
    replaced: readonly Handle[],
    max: number,
    choice: VictimSelection,
    scope?: Scope,
  ) {
    this.#evictions = choice.evictions;
    this.#selected = choice.items;
    this.#scope = scope;
    this.#writer = writer;
    this.#shortfall = shortfall;
    this.#replaced = replaced;
    this.#max = max;
    this.#excessFrom = max;
  }

  /** Accepts a remaining shortfall of `excess` once `from` victims have been chosen. */
  tolerate(excess: Shortfall, from: number): void {
    this.#excess = excess;
    this.#excessFrom = from;
  }

  get isSufficient(): boolean {
    const shortfall = this.#shortfall;
    const left = this.#tolerated();
    if (shortfall.bytes > Math.max(0, left.bytes)) return false;
    return shortfall.items <= Math.max(0, left.items);
  }

  /** Whether the remaining shortfall is small enough to evict later. */
  get isNearlySufficient(): boolean {
    const { budget, evicts } = this.#writer.namespace;
    const { bytes, items } = this.#shortfall;
    if (!evicts || budget.shortBy > 0) return false;
    const room = this.#scope?.account.grant.capacity;
    if (room !== undefined) return bytes <= room * slackFraction ** 2;
    return (
      bytes <= budget.share.bytes * slackFraction && items <= budget.share.items * slackFraction
    );
  }

  takeExpired(now: ShardTime): void {
    const writer = this.#writer;
    const { index, items } = writer.state;
    if (!index.hasDue(now)) return;
    this.#beginVisit();
    index.visitDue(now, expiredMax, (item) => {
      if (!this.isSufficient && items.owner(item) === writer.namespace.owner)
        this.#take(writer, item);
    });
  }

  /** @param now the time of this shard, for a namespace that may evict only dead items */
  takeColdest(now: ShardTime): void {
    const { state, namespace } = this.#writer;
    if (this.isSufficient) return;
    const { isShared } = namespace.budget;
    if (!isShared || !namespace.evicts) this.#takeOwn(now);
    const node = isShared ? state.memory.orderOf(namespace.id) : undefined;
    if (node === undefined || this.#isDone()) return;
    const lacksBytes = this.#shortfall.bytes > 0;
    if (namespace.evicts) this.#mergePending(node, false);
    do this.#takeShared(node, now);
    while (namespace.evicts && !this.#isDone() && this.#mergePending(node, true));
    node.overshoot = lacksBytes ? Math.max(0, -this.#shortfall.bytes) : 0;
  }

  #takeOwn(now: ShardTime): void {
    const writer = this.#writer;
    const { state, namespace } = writer;
    const { order, evicts } = namespace;
    if (evicts) state.migration?.moveColdest(state, namespace.id, this.#shortfall);
    let visited = 0;
    this.#beginVisit();
    order.visitOwn((item) => {
      if (evicts || !state.isLive(namespace, item, now)) this.#take(writer, item);
      return !this.#isDone() && (evicts || ++visited < deadVisitMax);
    });
    this.#setSkippedAside();
    if (this.#isDone() || !evicts || (order.sharedCount === 0 && namespace.waiting === undefined))
      return;
    state.withdrawSome(namespace);
    this.isTruncated = true;
  }

  #takeShared(node: NodeOrder, now: ShardTime): void {
    const writer = this.#writer;
    const { evicts } = writer.namespace;
    let visited = 0;
    this.#beginVisit();
    node.order.visit((item) => {
      const holder = writer.state.successorOf(item);
      // ⚑ only-a-primary-gives-items
      const suppliesVictims = holder?.namespace.order.suppliesVictims;
      if (holder === undefined || !suppliesVictims) {
        this.hasSkippedNonPrimary = true;
        this.#nonPrimary = this.#skip(item, this.#nonPrimary);
        return !this.isTruncated;
      }
      const { state, namespace } = holder;
      if (!this.#isWorthEvicting(holder)) {
        this.#outOfScope = this.#skip(item, this.#outOfScope);
        return !this.isTruncated;
      }
      const time = state === writer.state ? now : (0 as ShardTime);
      // A shard may have a newer config than the writing shard.
      const isEvictable = (evicts && namespace.evicts) || this.#isDead(holder, item, time);
      if (isEvictable) this.#take(holder, item);
      return !this.#isDone() && (isEvictable || ++visited < deadVisitMax);
    });
    this.#setSkippedAside();
  }

  #isInScope({ state }: ItemHolder): boolean {
    return this.#scope === undefined || state.accounts.includes(this.#scope.account);
  }

  /**
   * A colder item outside the scope is also evicted if one of its own nodes is full: that space is
   * soon needed, and the node's order stays intact.
   */
  #isWorthEvicting(holder: ItemHolder): boolean {
    if (this.#isInScope(holder)) return true;
    // ⚑ only-full-nodes-evict
    const isUnderPressure = holder.state.accounts.some(({ grant }) => grant.isFull);
    return isUnderPressure && this.#unrelated < unrelatedMax;
  }

  /**
   * An item awaiting migration after a split or merge is not checked against its successor's
   * records.
   */
  #isDead({ state, namespace }: ItemHolder, item: Handle, now: ShardTime): boolean {
    return state.items.owner(item) === namespace.owner && !state.isLive(namespace, item, now);
  }

  /**
   * Moves the coldest items of shards that are not yet in the node's order to its cold end, where
   * the policy ranks them. Returns whether any item was moved.
   * @param isExhausted whether the node's order is exhausted, so that those shards must supply all
   * victims
   */
  #mergePending(node: NodeOrder, isExhausted: boolean): boolean {
    const { state, namespace } = this.#writer;
    const { held } = namespace.budget;
    const { unmergedOwners } = node;
    if (unmergedOwners.size === 0 && state.migration === undefined) return false;
    const need = this.#estimateEviction(held);
    // A new shard may have no item yet.
    if (!unmergedOwners.has(namespace.owner))
      state.migration?.moveColdest(state, namespace.id, need);
    let hasMoved = false;
    const equalShare = 1 / unmergedOwners.size;
    for (const owner of unmergedOwners) {
      const holder = state.holders[owner];
      if (holder === undefined) continue;
      if (
        isExhausted ? !this.#isInScope(holder) : held.items === 0 || !this.#isWorthEvicting(holder)
      )
        continue;
      const { namespace: unmerged } = holder;
      const { deficit } = unmerged.order;
      if (isExhausted)
        Object.assign(deficit, { bytes: need.bytes * equalShare, items: need.items * equalShare });
      else {
        deficit.bytes += ((need.bytes + node.overshoot) * unmerged.heldBytes()) / held.bytes;
        deficit.items += (need.items * unmerged.heldItems()) / held.items;
      }
      const max = this.#max * (isExhausted ? equalShare : unmerged.heldItems() / held.items);
      if (this.#mergeColdest(holder, deficit, max)) hasMoved = true;
    }
    return hasMoved;
  }

  /** Estimates how much this selection will evict from a budget with this usage. */
  #estimateEviction(held: Amount): Amount {
    const [shortfall, excess, count] = [this.#shortfall, this.#excess, this.#excessFrom];
    const bytesLeft = Math.max(0, excess.bytes - (count * held.bytes) / held.items);
    const itemsLeft = Math.max(0, excess.items - count);
    return {
      bytes: Math.max(0, shortfall.bytes - bytesLeft),
      items: Math.max(0, shortfall.items - itemsLeft),
    };
  }

  /** Moves a shard's coldest items into the node's order, up to its share of the evictions. */
  #mergeColdest(holder: ItemHolder, owed: { bytes: number; items: number }, max: number): boolean {
    const { state, namespace } = holder;
    const { order } = namespace;
    if (owed.bytes <= 0 && owed.items <= 0) return false;
    state.migration?.moveColdest(state, namespace.id, owed);
    const coldest: Handle[] = [];
    this.#beginVisit();
    order.visitOwn((item) => {
      if (!this.#isEvictable(holder, item)) return !this.isTruncated;
      if (owed.bytes > 0) owed.bytes -= state.items.bytes(item);
      if (owed.items > 0) owed.items--;
      return coldest.push(item) < max && (owed.bytes > 0 || owed.items > 0);
    });
    this.#setSkippedAside();
    order.mergeColdest(coldest);
    return coldest.length > 0;
  }

  #isEvictable({ state, namespace }: ItemHolder, item: Handle): boolean {
    if (this.#excluded?.has(item)) return false;
    const { items, memory } = state;
    const isHuge = this.#scope !== undefined && items.bytes(item) >= this.#scope.hugeBytes;
    if (isHuge) {
      const hash = items.computeHash(item);
      // By time alone, a few items that were each read once could take all the memory.
      if (memory.heat.isHot(hash) && namespace.idle?.isInUse(hash) === true) return false;
    }
    // ⚑ dirty-is-not-evicted
    const isDirty = state.isDirty(namespace, item);
    // An order yields such an item only during a policy change.
    // ⚑ persistent-item-is-not-evicted
    const isPersistent = namespace.isVolatile && items.expiresAt(item) === 0;
    // Its eviction would remove the item that has replaced it.
    // ⚑ outdated-is-not-evicted
    const isOutdated = state.deferred?.has(items.computeHash(item)) === true;
    const mustStay = isDirty || isPersistent || isOutdated;
    if (mustStay) this.#dirty = this.#skip(item, this.#dirty);
    return !mustStay;
  }

  #take(holder: ItemHolder, item: Handle): void {
    if (!this.#isEvictable(holder, item)) return;
    const { state, namespace } = holder;
    const shortfall = this.#shortfall;
    const bytes = state.items.bytes(item);
    if (this.#isInScope(holder)) {
      shortfall.bytes -= bytes;
      shortfall.items--;
    } else this.#unrelated++;
    this.#selected.push(item);
    const key = state.items.key(item);
    this.#evictions.push({ kind: "evict", namespace: namespace.id, key, shard: state.shard });
  }

  #skip(item: Handle, skipped: Handle[] = []): Handle[] {
    skipped.push(item);
    const max = this.isNearlySufficient ? skipLimits.usual : skipLimits.max;
    if (++this.#skipCount >= max) this.isTruncated = true;
    return skipped;
  }

  /** Prevents the next selection from revisiting the items that this one skipped. */
  #setSkippedAside(): void {
    const { memory } = this.#writer.state;
    for (const item of this.#nonPrimary?.reverse() ?? []) memory.orderOfItem(item)?.withdraw(item);
    for (const item of this.#dirty ?? []) memory.orderOfItem(item)?.promote(item);
    for (const item of this.#outOfScope ?? []) memory.orderOfItem(item)?.setAside(item);
    this.#outOfScope = undefined;
    this.#nonPrimary = undefined;
    this.#dirty = undefined;
  }

  #beginVisit(): void {
    if (this.#selected.length + this.#replaced.length === (this.#excluded?.size ?? 0)) return;
    this.#excluded = new Set([...this.#selected, ...this.#replaced]);
  }

  #isDone(): boolean {
    return this.isTruncated || this.#selected.length >= this.#max || this.isSufficient;
  }

  #tolerated(): Shortfall {
    return this.#selected.length >= this.#excessFrom ? this.#excess : noShortfall;
  }
}
