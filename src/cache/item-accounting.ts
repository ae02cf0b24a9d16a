// Charges the footprints of items to their namespace, budget and nodes. Hot path: bench:engine.

import type { Handle } from "./eviction/item-access.js";
import type { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/** Records a change in an item's footprint. 0 means that the item is absent. */
export function countResize(
  state: ShardState,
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
  if (after > 0 && budget.isShared) budget.usedAt = state.memory.budgets.grow(bytes);
  state.memory.bytes += bytes;
  state.memory.heat.onResized(namespace, hash, before, after);
  const { accounts } = state;
  const pinned = budget.weight > 0 && !namespace.evicts ? bytes : 0;
  for (let at = 0; at < accounts.length; at++) {
    accounts[at]!.grown += bytes;
    accounts[at]!.pinned += pinned;
  }
  if (bytes > 0) state.watchlist.add(namespace);
}

/** The footprint of an item without a TTL; otherwise 0. */
export function persistentBytes(state: ShardState, item: Handle): number {
  return state.items.expiresAt(item) === 0 ? state.items.bytes(item) : 0;
}

export function countPersistent(state: ShardState, namespace: Namespace, bytes: number): void {
  namespace.persistentBytes += bytes;
  if (namespace.budget.weight === 0 || !namespace.isVolatile) return;
  for (const account of state.accounts) account.pinned += bytes;
}
