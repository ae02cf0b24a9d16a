// Computes how far a write or a lowered limit puts a namespace over budget, and selects the items
// to evict. They are removed only when the eviction records are applied.

import type { ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Eviction } from "../../model/shard-store.js";
import type { Handle } from "../eviction/item-access.js";
import type { Namespace } from "../namespace.js";
import type { ShardState } from "../shard-state.js";
import type { Amount } from "./shared-budget.js";
import { type Lack, Victims } from "./victims.js";

/** The most surplus items that one write evicts, which takes a fraction of a millisecond. */
const excessStep = 256;

/** The margin for writes that help to empty a namespace: a part of its limits, and at least. */
const margin = { part: 1 / 4, bytes: 1024 * 1024, items: 1024 };

export type Demand = {
  /** What a write adds to its namespace. */
  readonly growth: Amount;
  /** The items that it replaces. Their memory becomes free, and they are never victims. */
  readonly replaced: readonly Handle[];
  readonly now: ShardTime;
  /** Whether it may use the margin beyond the limits if nothing can be evicted. */
  readonly mayExceedLimit?: boolean;
};

/** Shared by all callers that need no eviction. */
export const noEvictions: readonly Eviction[] = [];
export const noItems: readonly Handle[] = [];

/** Bytes that must leave the budget before it may have so many more; 0 or less = none. */
function lackingBytes(namespace: Namespace, growth: number): number {
  const { budget } = namespace;
  // A write that needs as much itself takes the room that is being made.
  const wanted = growth < budget.wanted.bytes ? budget.wanted.bytes : 0;
  return budget.held.bytes + growth + wanted - budget.bytesMax;
}

/** The same for items. Minus infinity without a limit on items. */
function lackingItems(namespace: Namespace, growth: number): number {
  if (namespace.config.maxItems === 0) return Number.NEGATIVE_INFINITY;
  const { budget } = namespace;
  const wanted = growth < budget.wanted.items ? budget.wanted.items : 0;
  return budget.held.items + growth + wanted - budget.itemsMax;
}

/** The same for the bytes that one shard may have. */
function lackingOwn(namespace: Namespace, growth: number): number {
  if (namespace.waiting !== undefined && namespace.budget.isCommon) return 0;
  const wanted = growth < namespace.ownWanted ? namespace.ownWanted : 0;
  return namespace.heldBytes() + growth + wanted - namespace.bytesMax;
}

function lackOf(namespace: Namespace, bytes: number, items: number): Lack {
  return {
    bytes: lackingBytes(namespace, bytes),
    items: lackingItems(namespace, items),
    own: lackingOwn(namespace, bytes),
  };
}

/**
 * The evictions that make the new items fit: first of expired ones, then of the policy's choice.
 * "later" = too many to find at once, so the write must wait for room. "never" = nothing may leave.
 */
export function evictionsFor(
  state: ShardState,
  namespace: Namespace,
  demand: Demand,
): readonly Eviction[] | "later" | "never" {
  const { growth, replaced, now } = demand;
  const lack = lackOf(namespace, growth.bytes, growth.items);
  const isRoom = lack.bytes <= 0 && lack.items <= 0 && lack.own <= 0;
  if (isRoom || isAlone(namespace, demand, 0)) return noEvictions;
  // Replacements that are not larger than the old items always fit.
  if (!namespace.evicts && growth.items <= 0 && growth.bytes <= 0) {
    if (replaced.every((item) => state.isLive(namespace, item, now))) return noEvictions;
  }
  const victims = new Victims(
    { state, namespace },
    lack,
    replaced,
    limits.evictionsPerWriteMax + 1,
  );
  // A write need not evict all the surplus of a shrunken share, if it does not add to it.
  victims.tolerate(lackOf(namespace, 0, 0), excessStep);
  victims.takeExpired(now);
  victims.takeColdest(now);
  const { evictions } = victims;
  if (evictions.length > limits.evictionsPerWriteMax) return "later";
  if (victims.areEnough || isAlone(namespace, demand, evictions.length)) return evictions;
  const isAllDirty = state.dirty.sizeOf(namespace.id).items >= namespace.budget.held.items;
  if (!victims.areCutShort || !namespace.evicts || isAllDirty) {
    return demand.mayExceedLimit && isWithinMargin(namespace, lack) ? evictions : "never";
  }
  return victims.areNearlyEnough ? evictions : "later";
}

function isWithinMargin({ budget }: Namespace, { bytes, items, own }: Lack): boolean {
  const bytesMax = Math.max(margin.bytes, budget.bytesMax * margin.part);
  const itemsMax = Math.max(margin.items, budget.itemsMax * margin.part);
  return Math.max(bytes, own) <= bytesMax && items <= itemsMax;
}

/** Whether the budget's only item is written. It may exceed this node's part of the budget. */
function isAlone({ budget }: Namespace, { growth, replaced }: Demand, evicted: number): boolean {
  const others = budget.held.items - replaced.length - evicted;
  return budget.isCommon && growth.items + replaced.length === 1 && others === 0;
}

/**
 * Up to `max` evictions for a namespace whose budget is exceeded, or where a write waits for room.
 * Costs nothing if nothing has grown and no budget has shrunk since the last call.
 */
export function overflow(state: ShardState, max: number): readonly Eviction[] {
  const evictions: Eviction[] = [];
  for (const namespace of state.suspects.crowded()) {
    if (evictions.length >= max) break;
    evictions.push(...overflowOf(state, namespace, max - evictions.length));
  }
  return evictions;
}

function overflowOf(state: ShardState, namespace: Namespace, max: number): readonly Eviction[] {
  const { budget } = namespace;
  // While items wait after a split or merge, the hottest are the first to be here.
  if (!budget.isCommon && state.waitingItems !== undefined) return noEvictions;
  const { bytes, items } = budget.surplus(namespace.config.maxItems > 0);
  const lack = { bytes, items, own: namespace.ownSurplus() };
  // The last item may exceed the node's part, and a write that waits may be about to replace it.
  const keepsOne = budget.isCommon && lack.own <= 0 && budget.shortBy === 0;
  const most = keepsOne ? Math.min(max, budget.held.items - 1) : max;
  const victims = new Victims({ state, namespace }, lack, noItems, most);
  victims.takeColdest(0 as ShardTime);
  budget.shortBy = Math.max(0, budget.shortBy - (bytes - lack.bytes));
  const hasClean = state.dirty.sizeOf(namespace.id).items < namespace.heldItems();
  budget.isBehind ||= victims.areCutShort && (victims.hasMetStrays || hasClean);
  // Nothing more can or must leave here.
  if (victims.evictions.length < max && !victims.areCutShort) namespace.ownWanted = 0;
  return victims.evictions;
}
