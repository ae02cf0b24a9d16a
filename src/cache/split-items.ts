// The items of a split shard, until each has moved to the shard that now owns its slot: on demand,
// or gradually, hottest first. So a split causes no pause, however many items there are.

import type { NamespaceId } from "../model/ids.js";
import type { SlotRange } from "../model/shard-map.js";
import { slotOf } from "../model/slot.js";
import { type Handle, none } from "./order/item-access.js";
import type { ShardState, UndividedItems } from "./shard-state.js";

/** A shard that receives the items of some slots. */
export type SplitPart = { readonly state: ShardState; readonly slots: SlotRange };

/** The most items checked to make room for one write. */
const coldestMax = 1024;

/** The items of one split shard, shared by its new shards. */
export class SplitItems implements UndividedItems {
  readonly #left: ShardState;
  readonly #children: readonly SplitPart[];
  readonly #range: Handle[] = [];

  /**
   * @param left the former state, which nobody else uses any more
   * @param children the new shards, with equal tables and no items
   */
  constructor(left: ShardState, children: readonly SplitPart[]) {
    this.#left = left;
    this.#children = children;
    const slots = children.reduce((sum, child) => sum + sizeOf(child.slots), 0);
    for (const child of children) {
      child.state.splitItems = this;
      const part = sizeOf(child.slots) / slots;
      for (const whole of left.namespaces.values()) {
        const namespace = child.state.namespaces.get(whole.id);
        if (namespace !== undefined) namespace.undivided = { whole, part };
      }
    }
  }

  /** Moves the item under a key to the child that asks for it; `none` if there is none. */
  claim(
    child: ShardState,
    name: { readonly namespace: NamespaceId; readonly key: Uint8Array; readonly hash: number },
  ): Handle {
    const namespace = this.#left.namespaces.get(name.namespace);
    if (namespace === undefined) return none;
    const item = this.#left.find(namespace, name.key, name.hash);
    return item !== none && this.#give(item) === child ? item : none;
  }

  /** Moves the items from a hash on, some 1,500 at most. Returns the next hash. */
  claimFrom(hash: number): number {
    const end = this.#left.index.range(hash, this.#range);
    for (const item of this.#range) this.#give(item);
    this.#range.length = 0;
    return end;
  }

  /** Moves the items that would be evicted first, until the child has received this much. */
  bringColdest(
    child: ShardState,
    id: NamespaceId,
    need: { readonly bytes: number; readonly items: number },
  ): void {
    const namespace = this.#left.namespaces.get(id);
    if (namespace === undefined) return;
    let { bytes, items } = need;
    for (let looked = 0; looked < coldestMax && (bytes > 0 || items > 0); looked++) {
      let coldest = none;
      namespace.order.visit((item) => {
        coldest = item;
        return false;
      });
      if (coldest === none) return;
      const size = this.#left.items.bytes(coldest);
      if (this.#give(coldest) !== child) continue;
      bytes -= size;
      items--;
    }
  }

  /** Moves up to `max` items, hottest first. True = all are divided. */
  divide(max: number): boolean {
    let rest = max;
    for (const namespace of this.#left.namespaces.values()) {
      for (; rest > 0 && namespace.items > 0; rest--) this.#give(namespace.order.hottest());
    }
    for (const { namespace, key } of rest > 0 ? this.#left.pages.keys() : []) {
      const page = this.#left.find(namespace, key);
      if (page !== none) this.#give(page);
      if (--rest <= 0) break;
    }
    if (this.#left.index.size > 0) return false;
    this.#end();
    return true;
  }

  /** Moves an item to the shard of its slot, and returns that. Frees items without an owner. */
  #give(item: Handle): ShardState | undefined {
    const slot = slotOf(this.#left.items.key(item));
    const child = this.#children.find(({ slots }) => slots.lo <= slot && slot <= slots.hi)?.state;
    // A child that was emptied in the meantime gets no more items.
    if (child?.splitItems !== this) {
      this.#left.take(item, false);
      return undefined;
    }
    this.#left.give(item, child, true);
    return child;
  }

  #end(): void {
    for (const { state } of this.#children) {
      if (state.splitItems !== this) continue;
      state.splitItems = undefined;
      for (const namespace of state.namespaces.values()) namespace.undivided = undefined;
      state.pages.settle(state.last);
      state.chooseBudgets();
    }
    for (const namespace of [...this.#left.namespaces.values()]) this.#left.forget(namespace);
  }
}

function sizeOf({ lo, hi }: SlotRange): number {
  return hi - lo + 1;
}
