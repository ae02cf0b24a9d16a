// Checks that a write fits its namespace's budget and the node's memory, and plans evictions.

import { supportedVersions, versionRequiredError } from "../../../model/cluster-version.js";
import { type EvictRecord, hasOptionalFields, rareFields } from "../../../model/data-record.js";
import type { Sequence } from "../../../model/ids.js";
import type { Eviction } from "../../../model/shard-store.js";
import { evictionsFor, noItems } from "../budget/budget.js";
import type { Demand, Shortage } from "../budget/demand.js";
import { type Amount, zeroAmount } from "../budget/shared-budget.js";
import { type Handle, none } from "../eviction/item-access.js";
import { footprintOf } from "../footprint.js";
import type { Namespace } from "../namespace.js";
import type { NewItem } from "../node-memory.js";
import type { ShardState } from "../shard-state.js";
import { checkItem, checkShard, type Refusal } from "./admission.js";
import { refuse } from "./request-check.js";
import type { WriteContext } from "./write-context.js";

/** An item that a write stores, and the item that it replaces, or `none`. */
export type ItemWrite = NewItem & {
  readonly replaced: Handle;
  /** Whether it is a record of its own. A group always reserves memory for all of its items. */
  readonly isSingle?: boolean;
};

const nodeFull =
  "a node that hosts this shard is full and has nothing to evict; add memory or nodes";

/**
 * If the node has no memory for an item, it evicts at least this many times its size,
 * since not all freed memory has the size that is needed.
 */
const oomEvictionFactor = 4;

/**
 * Returns the evictions in a write's own shard that make space for it, or a rejection. Evictions in
 * other shards are recorded in the context.
 * @param pages the pages that the write rewrites
 * @param deleted the items that it removes; `none` for a key without one
 */
export function planEvictions(
  context: WriteContext,
  items: readonly ItemWrite[],
  pages: readonly NewItem[] = [],
  deleted: readonly Handle[] = noItems,
): readonly EvictRecord[] | Refusal {
  if (items.length === 0) return [];
  const { state, namespace, last, now, mayExceedLimit } = context;
  const growth = { bytes: 0, items: 0 };
  const replaced: Handle[] = [];
  let stored = 0;
  let largest = 0;
  let isPersistent = false;
  /** The bytes written, excluding unchanged pages. */
  let written = pages.reduce((sum, { item }) => sum + item.value.length, 0);
  for (const { key, item, replaced: present } of items) {
    const { tags, pages: paged, patch } = item;
    const { length: value } = patch ?? item.value;
    const rare = hasOptionalFields(item);
    const bytes = footprintOf({ key: key.length, value, tags, rare, pages: paged });
    const grown = present === none ? bytes : bytes - state.items.bytes(present);
    // Elements can be removed from a collection of any size.
    const isPaged = paged !== undefined;
    const isBounded = !isPaged || grown > 0;
    const refusal =
      checkFields(state, item) ??
      (isBounded ? checkItem(namespace, bytes, isPaged, mayExceedLimit) : undefined);
    if (refusal !== undefined) return refusal;
    written += patch?.tailBytes ?? bytes - (paged?.footprint ?? 0);
    stored += bytes;
    largest = Math.max(largest, bytes);
    isPersistent ||= item.expiresAt === 0;
    growth.bytes += grown;
    if (present === none) growth.items++;
    else replaced.push(present);
  }
  for (const item of deleted) {
    if (item === none) continue;
    growth.bytes -= state.items.bytes(item);
    growth.items--;
    replaced.push(item);
  }
  const demand: Demand = { growth, replaced, now, largest, isPersistent, mayExceedLimit };
  const overLimit =
    items.length > 1 && !mayExceedLimit
      ? checkBudget(namespace, { bytes: stored, items: items.length }, demand)
      : undefined;
  const refusal = overLimit ?? checkShard(state, namespace, growth.bytes, mayExceedLimit);
  if (refusal !== undefined) return refusal;
  const victims = evictionsFor(state, namespace, demand);
  if (typeof victims === "string") return refusalFor(victims, context, growth);
  const evictions: EvictRecord[] = [];
  const elsewhere: Eviction[] = [];
  for (const one of victims) {
    if (one.shard === state.shard) evictions.push(one);
    else elsewhere.push(one);
  }
  // Never log a record that this node cannot apply. Replicas that cannot apply it fall out of sync.
  const version = (last + evictions.length + 1) as Sequence;
  const isInPlace = isOverwrite(state, items[0] as ItemWrite, version);
  const all = pages.length === 0 ? items : [...items, ...pages];
  if (!isInPlace && !state.memory.reserveAll(all, version)) return outOfMemory(context, written);
  const { wanted } = namespace.budget;
  if (growth.bytes >= wanted.bytes && growth.items >= wanted.items)
    namespace.budget.wanted = zeroAmount;
  context.elsewhere = elsewhere;
  return evictions;
}

/** Whether a write reuses the memory of the item that it replaces, as on the fast path. */
function isOverwrite(state: ShardState, write: ItemWrite, version: Sequence): boolean {
  const { item, replaced, isSingle } = write;
  if (!isSingle || replaced === none) return false;
  if (item.tags.length > 0 || hasOptionalFields(item)) return false;
  return state.items.isSameSize(replaced, item.value.length, item.stamp, version);
}

/** The refusal of a write whose bytes cannot be allocated although they fit all limits. */
function outOfMemory({ state, namespace }: WriteContext, written: number): Refusal {
  const text = "the node is out of memory; add memory or nodes, or lower max_bytes";
  // With grants, pooled namespaces are evicted. Many writes may wait, and each needs memory.
  const localAccount = namespace.host.accounts.at(-1);
  const donor = localAccount ?? (namespace.evicts ? namespace.budget : undefined);
  if (donor) donor.shortBy = Math.max(donor.shortBy + written, oomEvictionFactor * written);
  if (!namespace.evicts)
    return { ...refuse("OUT_OF_MEMORY", text), awaitsEviction: localAccount !== undefined };
  return deferWrite(state, namespace, zeroAmount, text);
}

function refusalFor(
  shortage: Shortage,
  { state, namespace }: WriteContext,
  growth: Amount,
): Refusal {
  const { settings, config } = namespace;
  if (shortage === "later")
    return deferWrite(state, namespace, growth, "the write needs many evictions");
  if (shortage === "node-later") {
    const text = "a node that hosts this shard is evicting items for the write; try again";
    return { ...refuse("OVERLOADED", text), awaitsEviction: true };
  }
  if (namespace.mayRefuse) {
    const reason = namespace.evicts ? "of keys without a TTL and has" : "and has";
    const text = `namespace ${settings.name} is full ${reason} eviction=${config.eviction}`;
    const full = refuse("OUT_OF_MEMORY", shortage === "never" ? text : `${text}: ${nodeFull}`);
    return {
      ...full,
      awaitsEviction: mayHaveDeadItems(namespace) || state.memory.deferred.size > 0,
    };
  }
  if (shortage === "node-full") return refuse("OUT_OF_MEMORY", nodeFull);
  if (canEvictElsewhere(namespace))
    return deferWrite(state, namespace, growth, "the namespace exceeds its memory limit");
  return refuse(
    "ORIGIN_BUSY",
    `namespace ${settings.name} is full of unflushed write-behind items`,
  );
}

/** Rejects a field that the previous release cannot decode, while it may still run. */
function checkFields({ rules }: ShardState, item: NewItem["item"]): Refusal | undefined {
  if (rules.clusterVersion === supportedVersions.newest) return undefined;
  const versions = { needed: rareFields.neededVersion(item), present: rules.clusterVersion };
  if (versions.needed <= versions.present) return undefined;
  const { code, message } = versionRequiredError("a field of this item", versions);
  return refuse(code, message);
}

/** A step is one record, so all of its items must fit at the same time. */
function checkBudget(
  namespace: Namespace,
  stored: Amount,
  { growth, largest }: Demand,
): Refusal | undefined {
  const { budget } = namespace;
  const bytesMax = budget.bytesMaxWith(largest);
  const isLimited = namespace.config.maxItems > 0;
  const lacksBytes = growth.bytes > 0 && stored.bytes > bytesMax;
  const lacksItems = isLimited && growth.items > 0 && stored.items > budget.itemsMax;
  if (!lacksBytes && !lacksItems) return undefined;
  const max = isLimited ? `${budget.itemsMax} items and ${bytesMax} bytes` : `${bytesMax} bytes`;
  const text = `the operation writes ${stored.items} items totalling ${stored.bytes} bytes`;
  return refuse("OUT_OF_MEMORY", `${text}; the namespace's limit in this shard is ${max}`);
}

/** Whether invalidated items that count against its budget may still have to be freed. */
function mayHaveDeadItems({ budget }: Namespace): boolean {
  for (const { host, stamps } of budget.members) if (stamps.newest > host.sweptTo) return true;
  return false;
}

/** Whether items of other shards can be evicted. */
function canEvictElsewhere(namespace: Namespace): boolean {
  const { budget } = namespace;
  return budget.isShared && budget.held.items > namespace.heldItems();
}

/** Defers a write, and triggers eviction to make space for it. */
function deferWrite(
  state: ShardState,
  namespace: Namespace,
  growth: Amount,
  reason: string,
): Refusal {
  const { budget } = namespace;
  const { wanted } = budget;
  const itemsMax = namespace.config.maxItems > 0 ? budget.itemsMax : 0;
  if (growth.bytes > wanted.bytes || Math.min(growth.items, itemsMax) > wanted.items) {
    budget.wanted = {
      bytes: Math.max(wanted.bytes, Math.min(growth.bytes, budget.bytesMax)),
      items: Math.max(wanted.items, Math.min(growth.items, itemsMax)),
    };
  }
  state.watchlist.add(namespace);
  const refusal = refuse("OVERLOADED", `${reason}: eviction is in progress, try again`);
  return { ...refusal, awaitsEviction: true };
}
