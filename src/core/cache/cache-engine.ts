// The cache engine of a node. It opens and drops the stores of its shards, which share its memory.

import { assert } from "../../base/assert.js";
import type { StepProgram } from "../../model/atomic-operation.js";
import { supportedVersions } from "../../model/cluster-version.js";
import type { NamespaceId, Sequence, ShardId, ShardTime } from "../../model/ids.js";
import { itemsFraction } from "../../model/memory/room.js";
import { defaultNamespaceConfig } from "../../model/namespace-config.js";
import type { CacheEngine, ShardStore } from "../../model/shard-store.js";
import { type Amount, subtract, unlimited, zeroAmount } from "./budget/shared-budget.js";
import type { ItemMigration } from "./item-migration.js";
import { type CacheLimits, type CacheRules, defaultCacheLimits } from "./limits.js";
import type { ArenaOptions } from "./memory/arena.js";
import { NodeMemory } from "./node-memory.js";
import { RetiredCounters } from "./retired-counters.js";
import type { ItemHolder } from "./shard-state.js";
import { CacheShardStore } from "./shard-store.js";

export type CacheEngineOptions = {
  /**
   * Limits of every store's tables. They determine which records a primary logs and what a replica
   * retains, so they must be equal on all nodes. The defaults are in model/limits.
   */
  readonly limits?: Partial<CacheLimits>;
  /** The source and the limit of the items' memory. */
  readonly memory?: ArenaOptions;
  /** Executes atomic operations. If absent, they are refused. */
  readonly steps?: StepProgram;
};

/** Items of a split or merged store that one maintenance step moves to their shard. */
const movedPerStep = 256;

/** The position of an empty store, whose only record is its config. */
const afterConfig = { now: 1 as ShardTime, last: 1 as Sequence };

/** Creates an engine with no stores. */
export function createCacheEngine(options: CacheEngineOptions = {}): CacheEngine {
  const limits = { ...defaultCacheLimits, ...options.limits };
  const memory = new NodeMemory(options.memory ?? {});
  const stores = new Map<ShardId, CacheShardStore>();
  const rules: CacheRules = { clusterVersion: supportedVersions.newest };
  const holders: (ItemHolder | undefined)[] = [];
  const retired = new RetiredCounters();
  const shared = { limits, memory, rules, holders, past: retired, steps: options.steps };
  /** The items of split and merged stores that have yet to move, oldest first. */
  const waiting: ItemMigration[] = [];
  let empty: ShardStore | undefined;
  const open = (shard: ShardId): CacheShardStore => {
    assert(!stores.has(shard), () => `shard ${shard} has no store yet`);
    const store = new CacheShardStore({ shard, ...shared });
    stores.set(shard, store);
    memory.replicaCount = stores.size;
    return store;
  };
  return {
    open,
    merge(shard, parts, at) {
      const sources = parts.map((part) => ({ ...part, store: storeOf(stores, part.shard) }));
      for (const part of parts) stores.delete(part.shard);
      const store = open(shard);
      waiting.push(store.merge(sources, at));
      return store;
    },
    fork(shard, retained, parts) {
      const store = storeOf(stores, shard);
      const children = parts.map((part) => ({ store: open(part.shard), slots: part.slots }));
      waiting.push(store.fork(retained, children));
      return children.map((child) => child.store);
    },
    drop(shard) {
      stores.get(shard)?.clear();
      stores.delete(shard);
      memory.replicaCount = stores.size;
    },
    setClusterVersion: (clusterVersion) => void Object.assign(rules, { clusterVersion }),
    setLinkSources: (sources) => void Object.assign(rules, sources),
    listen: (listener) => void Object.assign(rules, { listener }),
    get needsEviction() {
      return memory.budgets.overBudget.size > 0;
    },
    finishEviction: () => memory.budgets.finishEviction(),
    reassign: (change) => memory.budgets.reassign(change, (id) => headroomOf(stores, id)),
    endOverdrafts: () => memory.budgets.endOverdrafts(),
    curves: memory.samplers,
    reads: memory.reads,
    evaluateEmpty(request) {
      empty ??= emptyStore(options);
      return empty.evaluate({ ...request, namespace: "" }, afterConfig);
    },
    retiredCounters: () => retired.all(),
    ...memoryControls(memory),
    hasDeferred: () => memory.deferred.size > 0,
    writeDeferred: () => void memory.writeDeferred(),
    maintain() {
      const [oldest] = waiting;
      if (oldest === undefined) return memory.maintain();
      if (oldest.moveSome(movedPerStep)) waiting.shift();
      return true;
    },
  };
}

/** The part of the engine that measures and divides the node's memory. */
function memoryControls(memory: NodeMemory) {
  return {
    bytesUsed: () => memory.bytes,
    bytesHeld: () => memory.heldBytes,
    segmentsHeld: () => memory.segments.count - 1,
    unevictableRatio: () => memory.budgets.unevictableRatio(),
    hasBudgetAbove: (fraction) => memory.budgets.hasAnyAbove(fraction),
    setPool: (weights) => memory.budgets.setPool(weights),
    capacity(passedMs, memoryBytes) {
      const capacity = Math.floor(Math.min(memory.bytesMax(), memoryBytes * itemsFraction));
      memory.setCapacity(capacity);
      memory.heat.advance(passedMs);
      return capacity;
    },
  } satisfies Partial<CacheEngine>;
}

/** A store that is not a shard of the node. Its only namespace has the empty name. */
function emptyStore(options: CacheEngineOptions): ShardStore {
  const store = createCacheEngine({ ...options, memory: {} }).open(0 as ShardId);
  const settings = { name: "", version: 1, generation: 1, shareBytes: 0, shareItems: 0 };
  const namespace = 1 as NamespaceId;
  const record = {
    kind: "config",
    namespace,
    config: defaultNamespaceConfig,
    ...settings,
  } as const;
  store.apply(1 as Sequence, record, 0 as ShardTime);
  return store;
}

function storeOf(stores: Stores, shard: ShardId): CacheShardStore {
  const store = stores.get(shard);
  assert(store !== undefined, () => `shard ${shard} has a store`);
  return store;
}

/**
 * The maximum write headroom of an overdraft. Unevictable data cannot be reclaimed, so it must fit
 * into the memory of the node's replicas, wherever their primaries are.
 */
function headroomOf(stores: Stores, id: NamespaceId): Amount {
  const [share, held] = [{ ...zeroAmount }, { ...zeroAmount }];
  for (const store of stores.values()) {
    const view = store.configOf(id);
    if (view === undefined) continue;
    if (view.config.eviction !== "none") return unlimited;
    const { bytes, items } = store.heldOf(id);
    share.bytes += view.shareBytes;
    share.items += view.shareItems;
    held.bytes += bytes;
    held.items += items;
  }
  return subtract(share, held);
}

type Stores = ReadonlyMap<ShardId, CacheShardStore>;
