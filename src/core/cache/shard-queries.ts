// Read-only queries on the state of a shard.

import { assert } from "../../base/assert.js";
import type { Sequence } from "../../model/ids.js";
import { type Handle, none } from "./eviction/item-access.js";
import type { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/** @throws {AssertionError} naming the inconsistency */
export function checkState(state: ShardState): void {
  state.index.checkInvariants();
  const byNamespace = new Map<Namespace, Handle[]>();
  for (const namespace of state.namespaces.values()) byNamespace.set(namespace, []);
  let count = 0;
  for (const item of state.all()) {
    const items = byNamespace.get(state.ownerOf(item));
    assert(items !== undefined, "an item's namespace is known");
    if (!state.isPage(state.ownerOf(item), item)) items.push(item);
    count++;
  }
  assert(count === state.index.size, "the index counts its items");
  for (const [namespace, items] of byNamespace) namespace.checkInvariants(items);
  state.tags.checkInvariants();
  const { sessions, expired } = state.dedupe.size;
  assert(sessions <= state.limits.dedupe.clientsMax, "sessions stay within their bound");
  assert(expired <= state.limits.dedupe.clientsMax, "forgotten clients stay within their bound");
}

/** Fills `out` with the items with this hash: usually one at most. */
export function itemsAt(state: ShardState, hash: number, out: Handle[]): void {
  out.length = 0;
  for (let item = state.index.seek(hash); item !== none; item = state.index.next()) {
    if (state.items.computeHash(item) === hash >>> 0) out.push(item);
  }
}

/** The last record that may have invalidated items of any namespace; 0 means none. */
export function lastInvalidation(state: ShardState): Sequence {
  let newest = 0 as Sequence;
  for (const namespace of state.namespaces.values()) {
    if (namespace.stamps.newest > newest) newest = namespace.stamps.newest;
    if (namespace.droppedAt > newest) newest = namespace.droppedAt;
  }
  return newest;
}
