// Keeps the memory counters of namespaces, budgets and nodes up to date as items are added, resized
// and removed. Hot path: `npm run bench -- engine`.

import type { MemoryAccount } from "../../model/memory/room.js";
import type { BudgetWatchlist } from "./budget/watchlist.js";
import type { Handle } from "./eviction/item-access.js";
import type { ItemLayout } from "./item/item-layout.js";
import type { Namespace } from "./namespace.js";
import type { NodeMemory } from "./node-memory.js";

/** The part of a shard's state that accounting needs. */
type ChargedState = {
  readonly items: ItemLayout;
  readonly memory: NodeMemory;
  readonly accounts: readonly MemoryAccount[];
  readonly watchlist: BudgetWatchlist;
};

/** Records a change in an item's footprint. 0 means that the item is absent. */
export function countResize(
  state: ChargedState,
  namespace: Namespace,
  hash: number,
  before: number,
  after: number,
): void {
  const bytes = after - before;
  namespace.grow(Math.sign(after) - Math.sign(before), bytes);
  namespace.large.change(hash, before, after);
  const { budget, large } = namespace;
  if (large.bound > budget.largestBound) budget.largestBound = large.bound;
  state.memory.bytes += bytes;
  state.memory.heat.onResized(namespace, hash, before, after);
  namespace.idle?.onResized(hash, before, after);
  const { accounts } = state;
  const pinned = budget.weight > 0 && !namespace.evicts ? bytes : 0;
  for (let at = 0; at < accounts.length; at++) {
    accounts[at]!.grown += bytes;
    accounts[at]!.pinned += pinned;
  }
  if (bytes > 0) state.watchlist.add(namespace);
}

/** The footprint of an item without a TTL; otherwise 0. */
export function persistentBytes(state: ChargedState, item: Handle): number {
  return state.items.expiresAt(item) === 0 ? state.items.bytes(item) : 0;
}

export function countPersistent(state: ChargedState, namespace: Namespace, bytes: number): void {
  namespace.persistentBytes += bytes;
  if (namespace.budget.weight === 0 || !namespace.isVolatile) return;
  for (const account of state.accounts) account.pinned += bytes;
}
