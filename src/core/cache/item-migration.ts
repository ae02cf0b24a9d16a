// Migrates items to their new shard after a split or merge, on access or in the background, hottest
// first, so that the pause does not depend on the number of items.

import type { NamespaceId } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import { scanEnd } from "../../model/shard-store.js";
import { slotOf } from "../../model/slot.js";
import { type Handle, none } from "./eviction/item-access.js";
import type { ItemSupply, ShardState } from "./shard-state.js";

/** A former state, which is no longer used elsewhere. */
export type ItemSource = {
  readonly state: ShardState;
  /** Moves an item and returns its new shard, or undefined if the item was freed. */
  readonly transfer: (item: Handle) => ShardState | undefined;
};

/** A new, empty shard and its expected fraction of the items. */
type Successor = { readonly state: ShardState; readonly part: number };

/** The maximum number of items checked to free space for one write. */
const coldestMax = 1024;

/** The items that new shards have yet to receive. */
export class ItemMigration implements ItemSupply {
  readonly #sources: readonly ItemSource[];
  readonly #successors: readonly Successor[];
  readonly #range: Handle[] = [];
  /** The hash up to which each source has been migrated. */
  readonly #movedTo = new Map<ItemSource, number>();

  constructor(sources: readonly ItemSource[], successors: readonly Successor[]) {
    this.#sources = sources;
    this.#successors = successors;
    for (const { state, part } of successors) {
      state.migration = this;
      state.chooseBudgets();
      for (const namespace of state.namespaces.values()) {
        const among = sources.flatMap((source) => source.state.namespaces.get(namespace.id) ?? []);
        if (among.length > 0) namespace.setPending({ among, part });
      }
    }
  }

  /** The items of a split shard, for new shards with equal tables. */
  static ofSplit(
    parent: ShardState,
    children: readonly { readonly state: ShardState; readonly slots: SlotRange }[],
  ): ItemMigration {
    parent.successorFor = (item) => {
      const slot = slotOf(parent.items.key(item));
      const child = children.find(({ slots }) => slots.lo <= slot && slot <= slots.hi)?.state;
      // A child that was emptied in the meantime gets no more items.
      return child?.migration === undefined ? undefined : child;
    };
    const transfer = (item: Handle): ShardState | undefined => {
      const child = parent.successorFor?.(item);
      if (child !== undefined) return parent.transfer(item, child, true) ? child : undefined;
      parent.remove(item, false);
      return undefined;
    };
    const all = children.reduce((sum, { slots }) => sum + sizeOf(slots), 0);
    const successors = children.map(({ state, slots }) => ({ state, part: sizeOf(slots) / all }));
    return new ItemMigration([{ state: parent, transfer }], successors);
  }

  /** Moves a key's item to the requesting shard. Returns `none` if the key is absent. */
  claim(
    successor: ShardState,
    name: { readonly namespace: NamespaceId; readonly key: Uint8Array; readonly hash: number },
  ): Handle {
    for (const { state, transfer } of this.#sources) {
      const namespace = state.namespaces.get(name.namespace);
      const item = namespace === undefined ? none : state.find(namespace, name.key, name.hash);
      if (item !== none) return transfer(item) === successor ? item : none;
    }
    return none;
  }

  /** Moves the items from a hash on, some 1,500 of each source at most. Returns the next hash. */
  claimFrom(hash: number): number {
    const ends = this.#sources.map(({ state, transfer }) => {
      const end = state.index.range(hash, this.#range);
      for (const item of this.#range) transfer(item);
      this.#range.length = 0;
      return end;
    });
    return Math.min(...ends);
  }

  /** Moves the coldest items outside the node's order, until the shard has received this much. */
  moveColdest(
    successor: ShardState,
    id: NamespaceId,
    need: { readonly bytes: number; readonly items: number },
  ): void {
    let { bytes, items } = need;
    for (const { state, transfer } of this.#sources) {
      const order = state.namespaces.get(id)?.order;
      for (let scanned = 0; scanned < coldestMax && (bytes > 0 || items > 0); scanned++) {
        const coldest = order?.coldestOwn() ?? none;
        if (coldest === none) break;
        const size = state.items.bytes(coldest);
        if (transfer(coldest) !== successor) continue;
        bytes -= size;
        items--;
      }
    }
  }

  /** Moves up to `max` items, hottest first. Returns true once none remain. */
  moveSome(max: number): boolean {
    for (const source of this.#sources) this.#moveHottest(source, max / this.#sources.length);
    if (this.#sources.some(({ state }) => state.index.size > 0)) return false;
    this.#finish();
    return true;
  }

  /** Items in the node's order keep their positions, so, like pages, they can move in any order. */
  #moveHottest(source: ItemSource, max: number): void {
    const { state, transfer } = source;
    let rest = max;
    for (const { order } of state.namespaces.values()) {
      for (; rest > 0 && order.size > order.sharedCount; rest--) transfer(order.hottestOwn());
    }
    let at = this.#movedTo.get(source) ?? 0;
    for (; rest > 0 && at < scanEnd; rest -= Math.max(1, this.#range.length)) {
      at = state.index.range(at, this.#range, rest);
      for (const item of this.#range) transfer(item);
    }
    this.#range.length = 0;
    this.#movedTo.set(source, at);
  }

  #finish(): void {
    for (const { state } of this.#successors) {
      if (state.migration !== this) continue;
      state.migration = undefined;
      for (const namespace of state.namespaces.values()) namespace.setPending(undefined);
      state.pages.settle(state.last);
      state.chooseBudgets();
    }
    for (const { state } of this.#sources) {
      for (const namespace of [...state.namespaces.values()]) state.removeNamespace(namespace);
    }
  }
}

function sizeOf({ lo, hi }: SlotRange): number {
  return hi - lo + 1;
}
