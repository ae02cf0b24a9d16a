// Computes how far a write or a lowered limit puts a namespace over its memory limit, and selects
// the items to evict. They are removed only when the eviction records are applied.

import type { ShardTime } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import type { MemoryAccount } from "../../../model/memory/room.js";
import type { Eviction } from "../../../model/shard-store.js";
import type { Handle } from "../eviction/item-access.js";
import type { Namespace } from "../namespace.js";
import type { ItemHolder, ShardState } from "../shard-state.js";
import type { Demand, Shortage } from "./demand.js";
import { evictForGrants, evictForNodes } from "./node-room.js";
import { type Shortfall, type VictimSelection, Victims } from "./victims.js";

/**
 * The maximum number of surplus items that one write evicts, which takes a fraction of a
 * millisecond.
 */
const excessPerWriteMax = 256;

/** The margin for writes that help drain a namespace: a fraction of its limits, and a minimum. */
const margin = { part: 1 / 4, bytes: 1024 * 1024, items: 1024 };

/** Shared by all callers that need no eviction. */
export const noEvictions: readonly Eviction[] = [];
export const noItems: readonly Handle[] = [];

/** The bytes to evict before the budget can grow by this much; 0 or less means none. */
function bytesShortfall(namespace: Namespace, growth: number, largest: number): number {
  const { budget } = namespace;
  // A write at least as large as the waiting one may use the space being freed.
  const wanted = growth < budget.wanted.bytes ? budget.wanted.bytes : 0;
  return budget.held.bytes + growth + wanted - budget.bytesMaxWith(largest);
}

/** The shortfall in items, or minus infinity if there is no item limit. */
function itemsShortfall(namespace: Namespace, growth: number): number {
  if (namespace.config.maxItems === 0) return Number.NEGATIVE_INFINITY;
  const { budget } = namespace;
  const wanted = growth < budget.wanted.items ? budget.wanted.items : 0;
  return budget.held.items + growth + wanted - budget.itemsMax;
}

function shortfallOf(namespace: Namespace, bytes: number, items: number, largest = 0): Shortfall {
  return {
    bytes: bytesShortfall(namespace, bytes, largest),
    items: itemsShortfall(namespace, items),
  };
}

/** The evictions that make a write fit its namespace's limits and the nodes of its shard. */
export function evictionsFor(
  state: ShardState,
  namespace: Namespace,
  demand: Demand,
): readonly Eviction[] | Shortage {
  const choice: VictimSelection = { evictions: [], items: [] };
  const writer = { state, namespace };
  return (
    enforceLimits(writer, demand, choice) ??
    evictForNodes(writer, demand, choice) ??
    choice.evictions
  );
}

/**
 * Chooses expired items first, then the policy's victims. Returns undefined if the write then fits.
 */
function enforceLimits(
  writer: ItemHolder,
  demand: Demand,
  choice: VictimSelection,
): Shortage | undefined {
  const { state, namespace } = writer;
  const { growth, replaced, now } = demand;
  const shortfall = shortfallOf(namespace, growth.bytes, growth.items, demand.largest);
  if ((shortfall.bytes <= 0 && shortfall.items <= 0) || isOnlyItem(namespace, demand, 0))
    return undefined;
  // Replacements that are not larger than the old items always fit.
  if (namespace.mayRefuse && growth.items <= 0 && growth.bytes <= 0) {
    if (replaced.every((item) => state.isLive(namespace, item, now))) return undefined;
  }
  const victims = new Victims(writer, shortfall, replaced, limits.evictionsPerWriteMax + 1, choice);
  // A write need not evict all the surplus of a shrunken share, if it does not add to it.
  victims.tolerate(shortfallOf(namespace, 0, 0), excessPerWriteMax);
  victims.takeExpired(now);
  victims.takeColdest(now);
  const { length } = choice.items;
  if (length > limits.evictionsPerWriteMax) return "later";
  if (victims.isSufficient || isOnlyItem(namespace, demand, length)) return undefined;
  const isAllDirty = state.dirty.sizeOf(namespace.id).items >= namespace.budget.held.items;
  if (!victims.isTruncated || !namespace.evicts || isAllDirty) {
    return demand.mayExceedLimit && isWithinMargin(namespace, shortfall) ? undefined : "never";
  }
  return victims.isNearlySufficient ? undefined : "later";
}

/** The margin by which a write that helps drain a namespace may exceed this limit. */
export function marginBytesOf(limit: number): number {
  return Math.max(margin.bytes, limit * margin.part);
}

function isWithinMargin({ budget }: Namespace, { bytes, items }: Shortfall): boolean {
  const itemsMax = Math.max(margin.items, budget.itemsMax * margin.part);
  return bytes <= marginBytesOf(budget.bytesMax) && items <= itemsMax;
}

/** Whether the write targets the budget's only item, which may exceed this node's share. */
function isOnlyItem({ budget }: Namespace, { growth, replaced }: Demand, evicted: number): boolean {
  const others = budget.held.items - replaced.length - evicted;
  return budget.isShared && growth.items + replaced.length === 1 && others === 0;
}

/**
 * Up to `max` evictions for an exceeded budget, a waiting write or a full node. Costs nothing if
 * usage has not grown and no budget has shrunk since the last call.
 */
export function excessEvictions(state: ShardState, max: number): readonly Eviction[] {
  const evictions: Eviction[] = [];
  for (const namespace of state.watchlist.overBudget()) {
    if (evictions.length >= max) break;
    evictions.push(...excessEvictionsIn(state, namespace, max - evictions.length));
  }
  // One item must not be chosen twice, so evictions for exceeded grants wait for the next call.
  return evictions.length > 0 || !state.accounts.some(hasDebt)
    ? evictions
    : evictForGrants(state, max);
}

const hasDebt = ({ bytesToEvict }: MemoryAccount): boolean => bytesToEvict > 0;

function excessEvictionsIn(
  state: ShardState,
  namespace: Namespace,
  max: number,
): readonly Eviction[] {
  const { budget } = namespace;
  // While items are pending after a split or merge, the hottest ones arrive first.
  if (!budget.isShared && state.migration !== undefined) return noEvictions;
  const { bytes, items } = budget.surplus(namespace.config.maxItems > 0);
  const shortfall = { bytes, items };
  // The last item may exceed the node's share, and a waiting write may be about to replace it.
  const keepsOne = budget.isShared && budget.shortBy === 0;
  const maximum = keepsOne ? Math.min(max, budget.held.items - 1) : max;
  const choice: VictimSelection = { evictions: [], items: [] };
  const victims = new Victims({ state, namespace }, shortfall, noItems, maximum, choice);
  victims.takeColdest(0 as ShardTime);
  budget.shortBy = Math.max(0, budget.shortBy - (bytes - shortfall.bytes));
  const hasClean = state.dirty.sizeOf(namespace.id).items < namespace.heldItems();
  budget.isBehind ||= victims.isTruncated && (victims.hasSkippedNonPrimary || hasClean);
  return choice.evictions;
}
