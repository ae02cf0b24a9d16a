// The state of one namespace in one shard: its settings, invalidations, eviction ranking and memory
// usage.

import { hashIn } from "../../base/hash.js";
import type { ValueOf } from "../../base/schema.js";
import {
  isLockInUse,
  isRateLimit,
  mayBeCoordination,
} from "../../model/coordination/coordinate.js";
import type { namespaceSettings } from "../../model/data-record.js";
import type { FastPathItem } from "../../model/fast-path-item.js";
import type { NamespaceId, Sequence, ShardId, ShardTime } from "../../model/ids.js";
import type { MemoryAccount } from "../../model/memory/room.js";
import {
  type EvictionPolicy,
  isUnevictable,
  isUnevictableItem,
  isVolatile,
  type StoredConfig,
} from "../../model/namespace-config.js";
import type { ResolvedNamespace } from "../../model/shard-store.js";
import {
  countNames,
  type NamespaceCounts,
  type NamespaceStats,
  noCounts,
} from "../../model/statistics/namespace-stats.js";
import { IdleSample } from "./budget/idle-sample.js";
import { type Amount, Budget, limitsOf, shareOf } from "./budget/shared-budget.js";
import type { CurveSampler } from "./curve/curve-sampler.js";
import type { DirtyItems } from "./dirty-items.js";
import { type Handle, none } from "./eviction/item-access.js";
import { ShardOrder } from "./eviction/shard-order.js";
import { type SoftMark, SoftStamps } from "./expiry/soft-stamps.js";
import { InvalidationStamps } from "./expiry/stamps.js";
import { NamespaceHashes } from "./index/namespace-hashes.js";
import type { ItemLayout } from "./item/item-layout.js";
import { valueRangeOf } from "./item/item-parts.js";
import { seedOf } from "./key-hash.js";
import { LargeSizes } from "./large-sizes.js";
import type { NodeMemory } from "./node-memory.js";
import type { TagStamps } from "./tags/tag-stamps.js";

/**
 * An order with this many items records only one use in 32 while less than this fraction of its
 * budget, and in the pool of its node, is filled. Updating it costs more than the rest of a get,
 * and no eviction is imminent.
 */
const sampledItemsMin = 128;
const underusedFraction = 1 / 4;
/** From this fill of its node on, every order records all uses. */
const nearlyFullFraction = 3 / 4;
const isFull = ({ grant }: MemoryAccount): boolean => grant.isFull;
const sampledPolicies: ReadonlySet<EvictionPolicy> = new Set(["adaptive", "none"]);

/** Above the size of any lock, even with a full queue. Larger values are not inspected. */
const lockBytesMax = 512 * 1024;
/** Fits any rate limit counter with a key of up to 4 KiB. Checking a large item would copy it. */
const rateLimitBytesMax = 8 * 1024;

/** The part of a CONFIG record that a namespace keeps. */
export type NamespaceSettings = ValueOf<typeof namespaceSettings>;

/** The state that a shard's namespaces share. */
export type NamespaceHost = {
  readonly shard: ShardId;
  readonly memory: NodeMemory;
  readonly tags: TagStamps;
  readonly dirty: DirtyItems;
  readonly accounts: readonly MemoryAccount[];
  readonly sweptTo: number;
};

export class Namespace {
  readonly id: NamespaceId;
  /** The hash seed for the namespace's keys. */
  readonly seed: number;
  readonly stamps: InvalidationStamps;
  readonly soft = new SoftStamps();
  readonly order: ShardOrder;
  /** The owner id of its items in the node's memory; 0 until it has some. */
  owner = 0;
  /** The owner id of its items' pages. */
  pageOwner = 0;
  /** Whether the shard must check if this namespace exceeds its share. */
  mayBeOverBudget = false;
  /** The replica that it belongs to. */
  readonly host: NamespaceHost;
  readonly #memory: NodeMemory;
  readonly #items: ItemLayout;
  #settings: ResolvedNamespace;
  /** False for explicitly chosen policies, which are applied exactly. */
  #maySample: boolean;
  #randomState = 0;
  #isPrimary = false;
  #mayEvict = true;
  /** The estimated share of items awaiting transfer, as charged to the budget. */
  readonly #pending = { bytes: 0, items: 0 };
  /** After a split or merge: the namespaces that will receive its items. */
  readonly #successors: Namespace[] = [];
  /**
   * The record that dropped it, or 0. A dropped namespace is invisible. Its items are freed like
   * invalidated ones, since a replica may have to undo the record and keep them.
   */
  droppedAt = 0 as Sequence;
  /** The shard's share of the namespace's limits. */
  share: Amount;
  /**
   * The budget that its items are charged to: its own, or the one shared by the node's primaries.
   */
  budget: Budget;
  items = 0;
  /** The total footprint. */
  bytes = 0;
  /** The size of items without a TTL, and the estimated size of recently read items. */
  persistentBytes = 0;
  hotBytes = 0;
  /** Created for the first sampled item. */
  idle: IdleSample | undefined = undefined;
  readonly large = new LargeSizes();
  /** See namespace-scans.ts. */
  readonly hashes = new NamespaceHashes();
  /** Counters since the replica was opened. Current contents are counted separately. */
  readonly counts: { -readonly [name in keyof NamespaceCounts]: number } = { ...noCounts };
  /** The recent load duration in ms, measured while this replica was primary; 0 if unknown. */
  loadMs = 0;
  /** After a split or merge: the sources of unmigrated items, and this shard's estimated share. */
  waiting: { readonly among: readonly Namespace[]; readonly part: number } | undefined = undefined;

  constructor(id: NamespaceId, settings: NamespaceSettings, host: NamespaceHost) {
    const { memory, tags } = host;
    this.host = host;
    this.id = id;
    this.seed = seedOf(id);
    this.stamps = new InvalidationStamps(this, tags);
    this.#settings = memory.views.intern({ id, ...settings });
    this.#items = memory.layout;
    this.#memory = memory;
    this.#maySample = sampledPolicies.has(settings.config.eviction);
    this.order = new ShardOrder(this.#items, settings.config.eviction);
    this.order.configure(settings.version, settings.config.eviction);
    this.budget = new Budget(id, false);
    this.share = shareOf(this.#settings);
    this.budget.count(this.share, 1);
    this.budget.members.add(this);
  }

  get settings(): ResolvedNamespace {
    return this.#settings;
  }

  get config(): StoredConfig {
    return this.#settings.config;
  }

  /** Whether live items may be evicted at all. */
  get evicts(): boolean {
    return this.config.eviction !== "none";
  }

  /** Whether only items with a TTL may be evicted. */
  get isVolatile(): boolean {
    return isVolatile(this.config.eviction);
  }

  /** Whether the namespace can fill up with unevictable items. */
  get mayRefuse(): boolean {
    return isUnevictable(this.config);
  }

  /** Whether the policy never evicts an item with this expiry. */
  pins(expiresAt: ShardTime): boolean {
    return isUnevictableItem(this.config.eviction, expiresAt !== 0);
  }

  /** Whether unevictable items use pooled memory on a primary. */
  get mayPinPool(): boolean {
    return this.budget.weight > 0 && this.mayRefuse;
  }

  evictableBytes(): number {
    if (!this.evicts) return 0;
    const pinned = this.isVolatile ? this.persistentBytes : this.host.dirty.sizeOf(this.id).bytes;
    return Math.max(0, this.heldBytes() - pinned);
  }

  /** Applies a newer config. A change of policy keeps the items and their order. */
  configure(settings: NamespaceSettings): void {
    const { eviction } = settings.config;
    this.budget.applyLimits(limitsOf(this.config), limitsOf(settings.config));
    this.order.configure(settings.version, eviction);
    this.#settings = this.#memory.views.intern({ id: this.id, ...settings });
    this.#maySample = sampledPolicies.has(eviction);
    this.budget.count(this.share, -1);
    this.share = shareOf(this.#settings);
    this.budget.count(this.share, 1);
  }

  /** Moves the namespace's share and usage to another budget. */
  moveTo(budget: Budget): void {
    this.#countHeld(-this.heldItems(), -this.heldBytes());
    this.budget.count(this.share, -1);
    this.budget.members.delete(this);
    this.budget = budget;
    budget.members.add(this);
    budget.largestBound = Math.max(budget.largestBound, this.large.bound);
    budget.count(this.share, 1);
    this.#countHeld(this.heldItems(), this.heldBytes());
    this.#updateOrder();
  }

  /**
   * Sets whether its replica is the primary, so that its items may be in the node's order.
   * @param mayEvict whether it may log records, too
   */
  setPrimary(isPrimary: boolean, mayEvict: boolean): void {
    if (isPrimary && !this.#isPrimary) this.idle?.onPromoted();
    this.#isPrimary = isPrimary;
    this.#mayEvict = mayEvict;
    this.#updateOrder();
  }

  #updateOrder(): void {
    const { order } = this;
    const shares = this.#isPrimary;
    if (order.usesNodeOrder && !shares && order.sharedCount > 0)
      this.#memory.withdrawAll(this.owner);
    order.setRole(shares, this.budget.isShared && this.#mayEvict);
  }

  /** Accounts for added or removed items. */
  grow(items: number, bytes: number): void {
    this.items += items;
    this.bytes += bytes;
    this.#countHeld(items, bytes);
    for (let i = 0; i < this.#successors.length; i++) this.#successors[i]!.#countPending();
  }

  /**
   * Sets the sources of unmigrated items after a split or merge; undefined once all have arrived.
   */
  setPending(waiting: Namespace["waiting"]): void {
    this.waiting = waiting;
    for (const source of waiting?.among ?? []) source.#successors.push(this);
    this.#countPending();
  }

  #countPending(): void {
    const awaited = this.#pending;
    const [items, bytes] = [this.#pendingShare("items"), this.#pendingShare("bytes")];
    this.#countHeld(items - awaited.items, bytes - awaited.bytes);
    awaited.items = items;
    awaited.bytes = bytes;
  }

  #countHeld(items: number, bytes: number): void {
    const { held } = this.budget;
    held.items += items;
    held.bytes += bytes;
  }

  /** Whether it has no state except its config and invalidations of the whole namespace. */
  get isUnused(): boolean {
    const { stamps, soft, counts } = this;
    const isEmpty = this.items === 0 && this.waiting === undefined && this.droppedAt === 0;
    if (this.pageOwner !== 0 || stamps.beforeGaps !== 0 || stamps.settledAt !== 0) return false;
    const isUnmarked = stamps.newest === stamps.all && soft.newest === 0;
    if (!isEmpty || !isUnmarked || stamps.floor !== 0 || this.loadMs !== 0) return false;
    return countNames.every((name) => name === "invalidations" || counts[name] === 0);
  }

  /** The record that invalidated the item, or 0 while it is alive. Expiry does not count. */
  invalidatedBy(item: Handle): Sequence {
    if (this.droppedAt !== 0) return this.droppedAt;
    const invalidation = this.stamps.invalidatedBy(this.#items, item);
    if (invalidation === 0 || this.#survivesGap(item)) return 0 as Sequence;
    const stamp = this.#items.stamp(item);
    const mayBeSpared = !this.evicts || stamp <= this.stamps.settledAt;
    if (!mayBeSpared || !this.#isLockInUse(item)) return invalidation;
    const flush = this.stamps.lastLockFlush(this.evicts);
    return stamp < flush ? flush : (0 as Sequence);
  }

  /**
   * Call this before eviction is turned on or off. Replicas free dead items at different times, so
   * the new policy must not change which locks have survived a flush.
   */
  settleFlushes(sequence: Sequence): void {
    this.stamps.locksFlushedAt = this.stamps.lastLockFlush(this.evicts);
    this.stamps.settledAt = sequence;
  }

  /** A link gap stands in for lost cache invalidations, so it does not apply to rate limits. */
  #survivesGap(item: Handle): boolean {
    const items = this.#items;
    if (items.stamp(item) < this.stamps.lastFlush || items.isTagged(item)) return false;
    if (items.expiresAt(item) === 0 || items.bytes(item) > rateLimitBytesMax) return false;
    items.locate(item);
    return isRateLimit(items.source, items.start, items.length);
  }

  /**
   * A lock is not cached data: removing it would admit a second holder while the first is active.
   */
  #isLockInUse(item: Handle): boolean {
    const items = this.#items;
    if (items.expiresAt(item) === 0 || items.isTagged(item)) return false;
    if (!mayBeCoordination(valueRangeOf(items, item, 0, 1))) return false;
    // ⚑ locks-survive-flushes
    return items.bytes(item) <= lockBytesMax && isLockInUse(items.value(item));
  }

  /** The soft invalidation that made the item stale, or undefined. */
  softenedBy(item: Handle): SoftMark | undefined {
    const { soft } = this;
    // Usually there is no soft invalidation, or the item is newer.
    if (soft.newest === 0) return undefined;
    const stamp = this.#items.stamp(item);
    if (stamp >= soft.newest) return undefined;
    const items = this.#items;
    const dependsOnLoad = (soft.loadedDistrusted ?? soft.copiesDistrusted) !== undefined;
    const isLoaded = dependsOnLoad && items.optionalFields(item).isLoaded === true;
    const isCached = soft.gap === undefined || !this.#survivesGap(item);
    const mark = soft.markFor(
      stamp,
      items.isTagged(item) ? items.tags(item) : [],
      isLoaded,
      isCached,
      items.expiresAt(item) !== 0,
    );
    return mark !== undefined && !this.evicts && this.#isLockInUse(item) ? undefined : mark;
  }

  /** Whether an invalidation has affected values with this stamp and these tags. */
  isOutdated(stamp: number, tags: readonly string[]): boolean {
    const isInvalidated = stamp < this.stamps.newest && this.stamps.staleBy(stamp, tags) !== 0;
    return isInvalidated || this.soft.markFor(stamp, tags) !== undefined;
  }

  /** Estimates the effect of a different size, while this replica is the primary. */
  get sampler(): CurveSampler | undefined {
    const { budget } = this;
    if (budget.sampler !== undefined || !budget.isShared || !this.evicts) return budget.sampler;
    return this.#memory.samplers.attach(budget, this.#settings);
  }

  /** Computes the hash of a key in a frame. */
  hash(item: FastPathItem): void {
    item.hash = hashIn(item.view, item.keyAt, item.keyEnd, this.seed);
  }

  /** Ranks an item that was just written under a new key. */
  recordInsert(item: Handle, hash: number, isRequested: boolean): void {
    this.order.insert(item, isRequested, this.budget.held.bytes);
    this.#markUsed(item, hash, false);
  }

  recordOverwrite(item: Handle, hash: number): void {
    if (!this.#isUnderused()) this.order.overwrite(item);
    else if (this.#isDrawn()) this.order.hit(item);
    this.#markUsed(item, hash, false);
  }

  /** Records a use other than a local hit: a new TTL, a stale read or another replica's read. */
  recordUse(item: Handle, hash: number, isRead: boolean): void {
    this.order.hit(item);
    this.#markUsed(item, hash, isRead);
  }

  /** Records an item from a checkpoint or from another replica or shard, once it is ranked. */
  recordArrival(item: Handle, hash: number): void {
    const { clock } = this.#memory.budgets;
    if (!clock.isSampled(hash, this.#items.bytes(item))) return;
    this.#sampleUse(item, hash, this.order.frequency(item) > 1, clock.neutralAge);
  }

  /** Counts a lookup that has found this live item, or `none`. */
  countLookup(item: Handle, hash: number, now: ShardTime, isUse: boolean): void {
    if (item === none) this.counts.misses++;
    else this.counts.hits++;
    if (isUse) this.recordRead(item, hash);
    this.sampler?.read(this, hash, item, now);
  }

  /** Notifies the policy of a local read of this live item, or `none`. */
  recordRead(item: Handle, hash: number): void {
    if (item === none) {
      this.order.miss(hash);
      return;
    }
    const items = this.#items;
    const isExact = !this.#isUnderused();
    const isFirstUse = isExact && !items.wasRead(item) && this.order.isUnused(item);
    if (isExact || this.#isDrawn()) this.order.hit(item);
    items.recordRead(item);
    const bytes = items.bytes(item);
    this.#memory.reads.record(this.host.shard, hash, bytes, isFirstUse);
    this.#memory.heat.read(this, hash, bytes);
    this.#markUsed(item, hash, true);
  }

  #markUsed(item: Handle, hash: number, isRead: boolean): void {
    const { clock } = this.#memory.budgets;
    this.budget.usedAt = clock.now;
    if (isRead) this.budget.hitAt = this.#memory.heat.now;
    if (clock.isSampled(hash, this.#items.bytes(item))) this.#sampleUse(item, hash, isRead, 0);
  }

  #sampleUse(item: Handle, hash: number, isRead: boolean, age: number): void {
    this.idle ??= new IdleSample(this.#memory.budgets.clock);
    this.idle.record(hash, this.#items.bytes(item), this.#items.expiresAt(item) !== 0, isRead, age);
  }

  /** Whether eviction is so far off that a sample of the uses is enough. */
  #isUnderused(): boolean {
    if (!this.#maySample || this.items < sampledItemsMin) return false;
    const { held, share } = this.budget;
    if (held.bytes >= underusedFraction * share.bytes) return false;
    if (share.items > 0 && held.items >= underusedFraction * share.items) return false;
    // ⚑ full-node-counts-reads
    return !this.evicts || !this.#isOnFillingNode();
  }

  #isOnFillingNode(): boolean {
    const { bytes, capacity } = this.#memory;
    const fraction = this.budget.weight > 0 ? underusedFraction : nearlyFullFraction;
    return bytes >= fraction * capacity || this.host.accounts.some(isFull);
  }

  /** Samples randomly, so that a periodic access pattern cannot hide a key. */
  #isDrawn(): boolean {
    this.#randomState = (Math.imul(this.#randomState, 0x2c9277b5) + 0x2c564b05) | 0;
    return this.#randomState >>> 27 === 0;
  }

  /** Removes the last lookup from the hit ratio. It still counts as a use for eviction. */
  uncount(isHit: boolean): void {
    this.counts[isHit ? "hits" : "misses"]--;
    this.sampler?.uncount(isHit);
  }

  /** The maximum footprint of an item, and the name of the limit that sets it. */
  itemBytesMax(isPaged = false): { readonly bytes: number; readonly limit: string } {
    const { maxBytes } = this.config;
    const maxItemBytes = isPaged ? 0 : this.config.maxItemBytes;
    const { share, isShared } = this.budget;
    // A single item may exceed this node's share of the budget.
    const bytes = isShared ? maxBytes : share.bytes;
    if (maxItemBytes > 0 && maxItemBytes < bytes) {
      return { bytes: maxItemBytes, limit: "max_item_bytes" };
    }
    if (isShared) return { bytes, limit: "max_bytes" };
    return { bytes, limit: "the shard's share of max_bytes" };
  }

  /** Whether an item without pages may have this footprint. */
  admits(bytes: number): boolean {
    const { maxBytes, maxItemBytes } = this.config;
    const { share, isShared } = this.budget;
    if (maxItemBytes > 0 && bytes > maxItemBytes) return false;
    return bytes <= (isShared ? maxBytes : share.bytes);
  }

  /**
   * Whether an item of this size is guaranteed to fit, regardless of replacements and other writes.
   */
  hasSpare(bytes: number): boolean {
    const { held, share, weight } = this.budget;
    if (this.waiting !== undefined || this.config.maxItems > 0) return false;
    return weight === 100 || held.bytes + bytes <= share.bytes;
  }

  /** The total footprint, including the estimated share of items awaiting transfer. */
  heldBytes(): number {
    return this.bytes + this.#pending.bytes;
  }

  /** The item count, including the estimated share of items awaiting transfer. */
  heldItems(): number {
    return this.items + this.#pending.items;
  }

  #pendingShare(measure: "bytes" | "items"): number {
    const { among = [], part = 0 } = this.waiting ?? {};
    return Math.floor(part * among.reduce((sum, one) => sum + one[measure], 0));
  }

  /** Whether the namespace uses its entire share. */
  get fillsShare(): boolean {
    const { share, config } = this;
    return this.bytes >= share.bytes || (config.maxItems > 0 && this.items >= share.items);
  }

  /** Whether the namespace exceeds both its share and the budget that others leave unused. */
  overBudget(): boolean {
    const { budget, items, bytes, config, settings } = this;
    if (budget.isShared && budget.held.bytes <= budget.share.bytes) return false;
    const isOver = bytes > settings.shareBytes;
    return isOver || (config.maxItems > 0 && items > settings.shareItems);
  }

  /** Whether eviction is needed to meet a budget or fit a waiting write. */
  needsEviction(): boolean {
    const { bytes, items } = this.budget.surplus(this.config.maxItems > 0);
    return this.evicts && (bytes > 0 || items > 0);
  }

  recordLoad(ms: number): void {
    this.loadMs = this.loadMs === 0 ? ms : this.loadMs + (ms - this.loadMs) / 8;
  }

  /** Inherits the counters of the state that this one replaces. */
  inheritCounters(from: Namespace | undefined): void {
    Object.assign(this.counts, from?.counts);
  }

  stats(): NamespaceStats {
    const [items, bytes] = [this.heldItems(), this.heldBytes()];
    const { name, shareBytes } = this.#settings;
    return { ...this.counts, namespace: this.id, name, items, bytes, shareBytes };
  }

  /** Counts the eviction of an item of this age. Call this before the item is removed. */
  countEviction(ageMs: number, isLive: boolean): void {
    const { counts } = this;
    if (!isLive) {
      counts.evictedDead++;
      return;
    }
    const { budget } = this;
    budget.sampler?.recordEviction();
    const isLimited = this.config.maxItems > 0;
    const isOver = isLimited && budget.held.items > budget.itemsMax;
    const isShrunk = budget.weight < 100 && budget.held.bytes > budget.share.bytes;
    if (isOver || isShrunk) counts.evictedByShrinking++;
    else if (isLimited && budget.held.items >= budget.itemsMax) counts.evictedForItems++;
    else counts.evictedForBytes++;
    counts.evictedAgeMs += ageMs;
  }
}
