// Chooses the items that a namespace evicts so that new ones fit its budget. Choosing changes
// nothing, since only records evict items.

import type { EvictRecord } from "../model/data-record.js";
import type { ShardTime } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { Namespace } from "./namespace.js";
import { type Handle, none } from "./order/item-access.js";
import type { ShardState } from "./shard-state.js";
import type { Amount } from "./shared-budget.js";

/** How many expired items to take before asking the policy, and how far to look for them. */
const expiredMax = { max: 16, slotsMax: 1024 };

/** When the policy never evicts, this many items are checked for dead ones. */
const deadVisitMax = 256;

/** The most surplus items that one write evicts, which takes a fraction of a millisecond. */
const excessStep = 256;

/**
 * A shard with less than this part of its share grows although the common budget is full. The
 * others evict for it at the end of the turn. Above that, a shard evicts its own items.
 */
const ownPart = 0.75;

export type Demand = {
  /** What a write adds to its namespace. */
  readonly growth: Amount;
  /** The items that it replaces. Their memory becomes free, and they are never victims. */
  readonly replaced: ReadonlySet<Handle>;
  readonly now: ShardTime;
};

/** Shared by all callers that need no eviction. */
const nobody: readonly Handle[] = [];

/** Bytes that must leave before a shard may have so many more; 0 or less = none. */
function lackingBytes(namespace: Namespace, growth: number): number {
  const { budget, share } = namespace;
  const held = namespace.heldBytes();
  const others = budget.held.bytes - namespace.bytes;
  // A write that needs as much itself takes the room that is being made.
  const wanted = growth < budget.wanted.bytes ? budget.wanted.bytes : 0;
  const lacking = others + held + growth + wanted - budget.share.bytes;
  const own = others === 0 ? lacking : ownLack(namespace, lacking, held, growth, share.bytes);
  const ownWanted = growth < namespace.ownWanted ? namespace.ownWanted : 0;
  return Math.max(own, held + growth + ownWanted - namespace.bytesMax);
}

/** The same for items. Minus infinity without a limit on items. */
function lackingItems(namespace: Namespace, growth: number): number {
  if (namespace.config.maxItems === 0) return Number.NEGATIVE_INFINITY;
  const { budget, share } = namespace;
  const held = namespace.heldItems();
  const others = budget.held.items - namespace.items;
  const wanted = growth < budget.wanted.items ? budget.wanted.items : 0;
  const lacking = others + held + growth + wanted - budget.itemsMax;
  return others === 0 ? lacking : ownLack(namespace, lacking, held, growth, share.items);
}

/** What one shard has to evict of what a common budget lacks. */
function ownLack(
  namespace: Namespace,
  lacking: number,
  held: number,
  growth: number,
  share: number,
): number {
  if (lacking <= 0) return lacking;
  if (namespace.evicts && held + growth <= share * ownPart) return 0;
  // A shard within its share does not have to shrink.
  return Math.min(lacking, Math.max(0, held - share) + growth);
}

/**
 * The items to evict so that the new ones fit: first expired ones, then the policy's choice.
 * undefined when there is no room here. If there are more than `limits.evictionsPerWriteMax`, the
 * list is incomplete, and the write must wait for room.
 */
export function victimsFor(
  state: ShardState,
  namespace: Namespace,
  demand: Demand,
): readonly Handle[] | undefined {
  const { items, index } = state;
  const { growth, replaced, now } = demand;
  const excess = { bytes: lackingBytes(namespace, 0), items: lackingItems(namespace, 0) };
  let bytes = lackingBytes(namespace, growth.bytes);
  let count = lackingItems(namespace, growth.items);
  if ((bytes <= 0 && count <= 0) || isAlone(namespace, demand)) return nobody;
  if (needsOthers(namespace, growth)) return undefined;
  // Replacements that are not larger than the old items always fit.
  if (!namespace.evicts && growth.items === 0 && growth.bytes <= 0) {
    if ([...replaced].every((item) => state.isLive(namespace, item, now))) return nobody;
  }
  // A write need not evict all the surplus of a shrunken share, if it does not add to it.
  const isNoWorse = () => bytes <= Math.max(0, excess.bytes) && count <= Math.max(0, excess.items);
  const isEnough = () =>
    (bytes <= 0 && count <= 0) || (victims.length >= excessStep && isNoWorse());
  const victims: Handle[] = [];
  const isFree = (item: Handle) =>
    !replaced.has(item) &&
    // ⚑ dirty-is-not-evicted
    !state.isDirty(namespace, item);
  const take = (item: Handle) => {
    victims.push(item);
    bytes -= items.bytes(item);
    count--;
  };
  if (index.hasDue(now)) {
    index.visitDue(now, expiredMax, (item) => {
      const wanted = (bytes > 0 || count > 0) && isFree(item);
      if (wanted && items.owner(item) === namespace.owner) take(item);
    });
  }
  if (bytes <= 0 && count <= 0) return victims;
  if (namespace.evicts)
    state.waitingItems?.bringColdest(state, namespace.id, { bytes, items: count });
  const taken = victims.length;
  let visited = 0;
  namespace.order.visit((item) => {
    if (!namespace.evicts && ++visited > deadVisitMax) return false;
    const allowed = namespace.evicts || !state.isLive(namespace, item, now);
    if (allowed && isFree(item) && !includes(victims, taken, item)) take(item);
    return !isEnough() && victims.length <= limits.evictionsPerWriteMax;
  });
  return isEnough() || victims.length > limits.evictionsPerWriteMax ? victims : undefined;
}

/** Whether the budget's only item is written. It may exceed this node's part of the budget. */
function isAlone({ budget }: Namespace, { growth, replaced }: Demand): boolean {
  return (
    budget.isCommon && growth.items + replaced.size === 1 && budget.held.items === replaced.size
  );
}

/** Whether a write is too large for one shard to make room for it. */
function needsOthers({ budget, share, items, evicts }: Namespace, growth: Amount): boolean {
  if (!evicts || !budget.isCommon || budget.held.items === items) return false;
  return growth.bytes > share.bytes && budget.held.bytes + growth.bytes > budget.share.bytes;
}

/**
 * Whether a new item fits without any eviction.
 * @param replaced the item whose memory becomes free; `none` = nothing is replaced
 */
export function fitsAsIs(
  state: ShardState,
  namespace: Namespace,
  bytes: number,
  replaced: Handle,
): boolean {
  const freed = replaced === none ? 0 : state.items.bytes(replaced);
  const added = replaced === none ? 1 : 0;
  return lackingBytes(namespace, bytes - freed) <= 0 && lackingItems(namespace, added) <= 0;
}

/**
 * Up to `max` evictions for namespaces whose budgets are exceeded, or where a write waits for room.
 * Costs nothing if nothing has grown and no budget has shrunk since the last call.
 */
export function overflow(state: ShardState, max: number): EvictRecord[] {
  const records: EvictRecord[] = [];
  for (const namespace of state.crowded()) {
    if (records.length >= max) break;
    records.push(...overflowOf(state, namespace, max - records.length));
  }
  return records;
}

/** The part of a surplus that one shard evicts: of a common one, as much as it has of the items. */
function overflowOf(state: ShardState, namespace: Namespace, max: number): EvictRecord[] {
  const records: EvictRecord[] = [];
  const { budget } = namespace;
  const surplus = budget.surplus(namespace.config.maxItems > 0);
  const held = { bytes: namespace.heldBytes(), items: namespace.heldItems() };
  const part = budget.isCommon
    ? { bytes: held.bytes / budget.held.bytes, items: held.items / budget.held.items }
    : { bytes: 1, items: 1 };
  let bytes = Math.max(surplus.bytes * part.bytes, namespace.ownSurplus());
  let items = surplus.items * part.items;
  if (held.items === 0 || (bytes <= 0 && items <= 0)) return records;
  namespace.order.visit((item) => {
    // ⚑ dirty-outlives-its-share
    if (state.isDirty(namespace, item)) return true;
    const size = state.items.bytes(item);
    records.push(evictionOf(state, namespace, item));
    budget.shortBy = Math.max(0, budget.shortBy - size);
    bytes -= size;
    items--;
    return (bytes > 0 || items > 0) && records.length < max;
  });
  // Nothing more can or must leave here.
  if (records.length < max) namespace.ownWanted = 0;
  return records;
}

export function evictionOf(state: ShardState, namespace: Namespace, item: Handle): EvictRecord {
  return { kind: "evict", namespace: namespace.id, key: state.items.key(item) };
}

function includes(items: readonly Handle[], count: number, item: Handle): boolean {
  for (let i = 0; i < count; i++) if (items[i] === item) return true;
  return false;
}
