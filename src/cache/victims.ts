// One choice of the items that leave a namespace. With a common budget they are the coldest of all
// shards that the node leads; a shard that has no such budget, or has reached its own maximum,
// gives its own. Items may change from one order to another here, but none leaves.
// Hot path: bench:resp.

import type { ShardTime } from "../model/ids.js";
import type { Eviction } from "../model/shard-store.js";
import type { Namespace } from "./namespace.js";
import type { Handle } from "./order/item-access.js";
import type { ShardState } from "./shard-state.js";

/** How many expired items to take before asking the policy, and how far to look for them. */
const expiredMax = { max: 16, slotsMax: 1024 };

/** When the policy never evicts, this many items of an order are checked for dead ones. */
const deadVisitMax = 256;

/** The most items of former primaries that one choice takes out of the node's order. */
const straysMax = 2048;

/** What must leave: of the budget, and in bytes of the one shard. 0 or less = nothing. */
export type Lack = { bytes: number; items: number; own: number };

const noLack: Lack = { bytes: 0, items: 0, own: 0 };

export class Victims {
  readonly evictions: Eviction[] = [];
  /** Whether more could be found later. */
  areCutShort = false;
  readonly #state: ShardState;
  readonly #namespace: Namespace;
  readonly #lack: Lack;
  readonly #replaced: readonly Handle[];
  readonly #max: number;
  readonly #taken: Handle[] = [];
  /** What the present visit must pass: replaced items, and the victims of earlier visits. */
  #spared: ReadonlySet<Handle> | undefined = undefined;
  #excess = noLack;
  #excessFrom: number;

  /** @param lack shrinks with every victim */
  constructor(
    state: ShardState,
    namespace: Namespace,
    lack: Lack,
    replaced: readonly Handle[],
    max: number,
  ) {
    this.#state = state;
    this.#namespace = namespace;
    this.#lack = lack;
    this.#replaced = replaced;
    this.#max = max;
    this.#excessFrom = max;
  }

  /** From so many victims on, it is enough that no more is lacking than this. */
  tolerate(excess: Lack, from: number): void {
    this.#excess = excess;
    this.#excessFrom = from;
  }

  get areEnough(): boolean {
    const lack = this.#lack;
    const left = this.#tolerated();
    if (lack.bytes > Math.max(0, left.bytes)) return false;
    return lack.items <= Math.max(0, left.items) && this.#isOwnMet();
  }

  takeExpired(now: ShardTime): void {
    const state = this.#state;
    if (!state.index.hasDue(now)) return;
    this.#beginVisit();
    state.index.visitDue(now, expiredMax, (item) => {
      const isWanted = !this.areEnough && state.items.owner(item) === this.#namespace.owner;
      if (isWanted) this.#take(state, this.#namespace, item);
    });
  }

  /** @param now the time of this shard, for a namespace that gives only dead items */
  takeColdest(now: ShardTime): void {
    const namespace = this.#namespace;
    if (this.areEnough) return;
    const { isCommon } = namespace.budget;
    if (!isCommon || this.#lack.own > 0 || !namespace.evicts) this.#takeOwn(now);
    if (isCommon && this.#isOwnMet() && !this.#isDone()) this.#takeShared(now);
  }

  #takeOwn(now: ShardTime): void {
    const [state, namespace, lack] = [this.#state, this.#namespace, this.#lack];
    const { order, budget, evicts } = namespace;
    const isDone = (): boolean => this.#isDone() || (evicts && budget.isCommon && this.#isOwnMet());
    if (evicts) {
      if (budget.isCommon) namespace.rankAlone();
      const need = budget.isCommon ? { bytes: lack.own, items: 0 } : lack;
      state.waitingItems?.bringColdest(state, namespace.id, need);
      // A few that are left in the node's order are not worth a search for each write.
      const count = this.#countOf(Math.max(need.bytes, lack.own), need.items, namespace);
      if (order.shared > order.size / 16 && !order.recall(count)) state.withdrawSome(namespace);
    }
    let visited = 0;
    this.#beginVisit();
    order.visitOwn((item) => {
      if (evicts || !state.isLive(namespace, item, now)) this.#take(state, namespace, item);
      return !isDone() && (evicts || ++visited < deadVisitMax);
    });
    if (isDone() || !evicts || (order.shared === 0 && namespace.waiting === undefined)) return;
    state.withdrawSome(namespace);
    this.areCutShort = true;
  }

  #takeShared(now: ShardTime): void {
    const { budget, evicts, id } = this.#namespace;
    const node = this.#state.memory.orderOf(id);
    if (node === undefined) return;
    const { latecomers } = node;
    const count = () => this.#countOf(this.#lack.bytes, this.#lack.items, budget.held);
    if (evicts && latecomers.size > 0) node.gather(count(), budget.held.items);
    do {
      let strays: Handle[] | undefined;
      let visited = 0;
      this.#beginVisit();
      node.order.visit((item) => {
        const holder = this.#state.holderOf(item);
        // ⚑ only-a-primary-gives-items
        const gives = holder?.namespace.order.gives;
        if (holder === undefined || !gives) {
          strays ??= [];
          return strays.push(item) < straysMax;
        }
        const { state, namespace } = holder;
        const time = state === this.#state ? now : (0 as ShardTime);
        // A shard may have a newer config than the one that writes.
        const mayLeave = (evicts && namespace.evicts) || !state.isLive(namespace, item, time);
        if (mayLeave) this.#take(state, namespace, item);
        return !this.#isDone() && (mayLeave || ++visited < deadVisitMax);
      });
      if (strays === undefined) continue;
      for (const item of strays.reverse()) this.#state.memory.withdraw(item);
      this.areCutShort ||= evicts && strays.length >= straysMax;
    } while (evicts && !this.#isDone() && !this.areCutShort && node.gather(count(), 0));
  }

  #take(state: ShardState, namespace: Namespace, item: Handle): void {
    if (this.#spared?.has(item)) return;
    // ⚑ dirty-is-not-evicted
    const mustStay = state.isDirty(namespace, item);
    if (mustStay) return;
    const lack = this.#lack;
    const bytes = state.items.bytes(item);
    lack.bytes -= bytes;
    lack.items--;
    if (state === this.#state) lack.own -= bytes;
    this.#taken.push(item);
    const record = { kind: "evict", namespace: namespace.id, key: state.items.key(item) } as const;
    this.evictions.push({ shard: state.shard, record });
  }

  #beginVisit(): void {
    if (this.#taken.length + this.#replaced.length === 0) return;
    this.#spared = new Set([...this.#taken, ...this.#replaced]);
  }

  #isDone(): boolean {
    return this.#taken.length >= this.#max || this.areEnough;
  }

  #isOwnMet(): boolean {
    return this.#lack.own <= Math.max(0, this.#tolerated().own);
  }

  #tolerated(): Lack {
    return this.#taken.length >= this.#excessFrom ? this.#excess : noLack;
  }

  /** About how many more victims are needed among items like these. */
  #countOf(bytes: number, items: number, among: { bytes: number; items: number }): number {
    const count = Math.max(1, items, Math.ceil((bytes * among.items) / Math.max(1, among.bytes)));
    return Math.min(count, this.#excessFrom);
  }
}
