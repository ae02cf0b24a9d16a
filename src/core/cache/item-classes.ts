// Scans a shard for items of one kind, such as the unevictable or the durable ones, for shutdown
// checkpoints, the write-ahead log and outage reports.

import type { NamespaceId, ShardTime } from "../../model/ids.js";
import { ItemRun } from "../../model/item-run.js";
import {
  type CountQuery,
  type ItemClass,
  type ScanChunk,
  scanEnd,
} from "../../model/shard-store.js";
import { type Handle, none } from "./eviction/item-access.js";
import type { Namespace } from "./namespace.js";
import { scanMatching } from "./scan.js";
import type { ShardState } from "./shard-state.js";

type Position = {
  readonly from: number;
  readonly maxBytes: number;
  readonly room: Uint8Array | undefined;
};

/**
 * Returns the next items of a class. Unfreed dead items are omitted only when filtering by
 * namespace.
 */
export function scanClass(state: ShardState, itemClass: ItemClass, at: Position): ScanChunk {
  if (itemClass === "durable" || typeof itemClass === "object") {
    const ids = itemClass === "durable" ? state.durable : itemClass;
    const isChosen = (namespace: Namespace, item: Handle): boolean =>
      ids.includes(namespace.id) && !state.isDead(namespace, item);
    return scanMatching(state, at.from, at.maxBytes, at.room, isChosen);
  }
  const wantsEvictable = itemClass === "evictable";
  if (at.from === 0 && !wantsEvictable && !hasUnevictable(state)) {
    return { items: ItemRun.of([]), skipped: [], to: scanEnd, done: true };
  }
  const isWanted = (namespace: Namespace, item: Handle): boolean =>
    namespace.droppedAt === 0 && isEvictable(state, namespace, item) === wantsEvictable;
  return scanMatching(state, at.from, at.maxBytes, at.room, isWanted);
}

export function isEvictable(state: ShardState, namespace: Namespace, item: Handle): boolean {
  if (!namespace.evicts || state.isDirty(namespace, item)) return false;
  if (!namespace.isVolatile) return true;
  // A page has the TTL of its collection.
  const root = state.isPage(namespace, item)
    ? state.pages.of(state.items.key(item))?.root
    : undefined;
  const owner = root === undefined ? item : state.find(namespace, root);
  return owner !== none && state.items.expiresAt(owner) !== 0;
}

function hasUnevictable({ dirty, namespaces, migration }: ShardState): boolean {
  if (!dirty.isEmpty || migration !== undefined) return true;
  return [...namespaces.values()].some(({ mayRefuse, owner }) => mayRefuse && owner !== 0);
}

export function dropEvictableCollections(state: ShardState): void {
  if (state.index.size === 0) return;
  const collections: Handle[] = [];
  for (const item of state.all()) {
    const isPaged =
      state.items.hasExtras(item) && state.items.optionalFields(item).pages !== undefined;
    if (isPaged && isEvictable(state, state.ownerOf(item), item)) collections.push(item);
  }
  for (const item of collections) state.remove(item, false);
}

/** Items are scanned in the order of their hashes, so the first ones are a fair sample. */
export function countLive(state: ShardState, max: number, now: ShardTime): number {
  const range: Handle[] = [];
  let [to, visited, examined, live] = [0, 0, 0, 0];
  for (; to < scanEnd && visited < max; visited += Math.max(1, range.length)) {
    to = state.range(to, range, max - visited);
    for (const item of range) {
      const namespace = state.ownerOf(item);
      if (state.isPage(namespace, item)) continue;
      examined++;
      if (state.isLive(namespace, item, now)) live++;
    }
  }
  if (to === scanEnd || live === 0) return live;
  const total = state.namespaces.stats().reduce((sum, { items }) => sum + items, 0);
  return Math.round((total * live) / examined);
}

export function countAtMost(
  state: ShardState,
  id: NamespaceId,
  { scope, visits }: CountQuery,
  now: ShardTime,
): number {
  const namespace = state.namespaces.get(id);
  if (namespace === undefined || scope === "none") return 0;
  // After a split or merge, the counters lack the items that have not moved yet.
  const isMoving = namespace.waiting?.among.some(({ items }) => items > 0) === true;
  const { bytes, persistentBytes } = namespace;
  const scopeBytes = { all: bytes, permanent: persistentBytes, expiring: bytes - persistentBytes };
  if (scopeBytes[scope] === 0 && !isMoving) return 0;
  const range: Handle[] = [];
  let [to, live] = [0, 0];
  for (let visited = 0; to < scanEnd && visited < visits; visited += Math.max(1, range.length)) {
    to = state.scans.range(namespace, to, range, visits - visited);
    for (const item of range) {
      if (state.items.owner(item) !== namespace.owner) continue;
      const itsScope = state.items.expiresAt(item) === 0 ? "permanent" : "expiring";
      if ((scope === "all" || scope === itsScope) && state.isLive(namespace, item, now)) live++;
    }
  }
  return to < scanEnd ? Math.max(1, Math.ceil(namespace.heldItems())) : live;
}

export function countStale(
  state: ShardState,
  ids: ReadonlySet<NamespaceId>,
  scope: "unevictable" | "all",
): ReadonlyMap<NamespaceId, number> {
  const counts = new Map<NamespaceId, number>();
  for (const item of state.all()) {
    const namespace = state.ownerOf(item);
    if (!ids.has(namespace.id) || state.isPage(namespace, item)) continue;
    if (scope === "unevictable" && !namespace.pins(state.items.expiresAt(item))) continue;
    if (namespace.softenedBy(item) === undefined || state.isDead(namespace, item)) continue;
    counts.set(namespace.id, (counts.get(namespace.id) ?? 0) + 1);
  }
  return counts;
}

/** See {@link ShardStore.hasTaggedOriginals}. */
export function hasTaggedOriginals(state: ShardState, id: NamespaceId): boolean {
  const { items } = state;
  const namespace = state.usedNamespace(id);
  if (namespace === undefined || namespace.items === 0) return false;
  const range: Handle[] = [];
  for (let to = 0; to < scanEnd; ) {
    to = state.scans.range(namespace, to, range, Number.POSITIVE_INFINITY);
    for (const item of range) {
      if (items.owner(item) !== namespace.owner || !items.isTagged(item)) continue;
      if (!namespace.pins(items.expiresAt(item)) || state.isDead(namespace, item)) continue;
      if (items.optionalFields(item).isLoaded !== true) return true;
    }
  }
  return false;
}
