// The state of one shard replica. All item insertions and removals go through it, which keeps the
// index, eviction order and counters consistent.

import { assert } from "../../base/assert.js";
import { bytesEqual } from "../../base/bytes.js";
import { hash32 } from "../../base/hash.js";
import type { PageRef } from "../../model/data-record.js";
import type { FastPathItem } from "../../model/fast-path-item.js";
import type { NamespaceId, Sequence, ShardId, ShardTime } from "../../model/ids.js";
import type { ItemCursor } from "../../model/item-run.js";
import type { MemoryAccount } from "../../model/memory/room.js";
import { isPageKey } from "../../model/page-key.js";
import { type RemovalCause, scanEnd } from "../../model/shard-store.js";
import { slotOf } from "../../model/slot.js";
import { BudgetWatchlist } from "./budget/watchlist.js";
import { DedupeTable } from "./dedupe.js";
import type { DeferredWrites } from "./deferred-writes.js";
import { DirtyItems } from "./dirty-items.js";
import { type Handle, none } from "./eviction/item-access.js";
import { Expirations, neverFresh } from "./expiry/expirations.js";
import { KeyStamps } from "./expiry/stamps.js";
import { HashIndex } from "./index/hash-index.js";
import { type ItemContent, removalTimeOf } from "./item/item-extras.js";
import type { ItemLayout } from "./item/item-layout.js";
import { createVerbatim } from "./item/item-transfer.js";
import { countPersistent, countResize, persistentBytes } from "./item-accounting.js";
import { type CacheLimits, type CacheRules, reloadableDeleteLimits } from "./limits.js";
import { LinkLog } from "./link-log.js";
import { LoadLeases } from "./load-leases.js";
import { MergeHistory } from "./merge-history.js";
import type { Namespace } from "./namespace.js";
import { NamespaceScans } from "./namespace-scans.js";
import { NamespaceTable } from "./namespace-table.js";
import type { NodeMemory } from "./node-memory.js";
import { PageGroups } from "./page-groups.js";
import { TagSkips } from "./tags/tag-skips.js";
import { TagStamps } from "./tags/tag-stamps.js";
import { WriteTimes } from "./write-times.js";

/** Items awaiting transfer after a split or merge; see item-migration.ts. */
export type ItemSupply = {
  claim(
    child: ShardState,
    name: { readonly namespace: NamespaceId; readonly key: Uint8Array; readonly hash: number },
  ): Handle;
  claimFrom(hash: number): number;
  moveColdest(
    child: ShardState,
    id: NamespaceId,
    need: { readonly bytes: number; readonly items: number },
  ): void;
  moveSome(max: number): boolean;
};

/** The replica and namespace that an item belongs to. */
export type ItemHolder = { readonly state: ShardState; readonly namespace: Namespace };

/** The parameters of a new state. Another state of the same shard can supply them. */
export type StateOptions = Pick<ShardState, "shard" | "limits" | "memory" | "rules" | "holders">;

/** The number of items that {@link ShardState.withdrawSome} examines per call. */
const withdrawalStep = 1024;

const noAccounts: readonly MemoryAccount[] = [];

export class ShardState {
  readonly shard: ShardId;
  readonly limits: CacheLimits;
  readonly memory: NodeMemory;
  readonly rules: CacheRules;
  /** Indexed by owner id, and shared by all replicas of the node. */
  readonly holders: (ItemHolder | undefined)[];
  /** Reads and writes the items. */
  readonly items: ItemLayout;
  index: HashIndex;
  expirations = new Expirations();
  readonly namespaces: NamespaceTable;
  readonly scans: NamespaceScans = new NamespaceScans(this);
  readonly watchlist: BudgetWatchlist;
  keyStamps: KeyStamps;
  readonly tags: TagStamps;
  readonly skips: TagSkips;
  dedupe: DedupeTable;
  /** Separate, so that a flood of invalidations displaces no outcome of a write. */
  reloadableDeletes = new DedupeTable(reloadableDeleteLimits);
  leases: LoadLeases;
  links = new LinkLog();
  #writeTimes = new WriteTimes();
  /** The items not yet flushed to their origin. */
  dirty = new DirtyItems();
  readonly pages = new PageGroups();
  /** The namespaces that replicas journal, in ascending order. */
  durable: readonly NamespaceId[] = [];
  /** Whether durable namespaces reject growth because the disk is full. Not replicated. */
  isDiskFull = false;
  /** The record that is being applied, or was applied last. */
  last = 0 as Sequence;
  /** Whether this replica evaluated the write being applied, as opposed to only replicating it. */
  hasEvaluated = false;
  /** Whether it counts evictions, expirations and invalidations. Only one replica does. */
  counts = true;
  /**
   * Whether this replica is the primary, so that its items count against the node's shared budgets.
   */
  isPrimary = false;
  /** On a primary, the memory account for each node with a replica. The local node is last. */
  accounts: readonly MemoryAccount[] = noAccounts;
  /** Whether the shard is being handed over, so that no record may follow. */
  isReleased = false;
  /** The last record before this replica became primary and began to serve reads. */
  primarySince = 0 as Sequence;
  /** All items invalidated at or below this sequence have been freed. */
  sweptTo = Number.POSITIVE_INFINITY;
  /** History inherited from the shards that were merged into this one. */
  mergeHistory = new MergeHistory();
  deferred: DeferredWrites | undefined = undefined;
  migration: ItemSupply | undefined = undefined;
  /** After a split or merge, returns the shard to which an item will move. */
  successorFor: ((item: Handle) => ShardState | undefined) | undefined = undefined;
  /** Where {@link withdrawSome} continues. */
  #withdrawCursor = 0;

  constructor({ shard, limits, memory, rules, holders }: StateOptions) {
    this.shard = shard;
    this.holders = holders;
    this.limits = limits;
    this.memory = memory;
    this.rules = rules;
    this.items = memory.layout;
    this.index = new HashIndex(this.items, this.memory.segments);
    this.keyStamps = new KeyStamps(limits.keyStampBuckets);
    this.tags = new TagStamps(memory.tags);
    this.skips = new TagSkips(this);
    this.namespaces = new NamespaceTable(this);
    this.watchlist = new BudgetWatchlist(this.namespaces, memory.budgets);
    this.dedupe = new DedupeTable(limits.dedupe);
    this.leases = new LoadLeases(limits.loadLeasesMax);
  }

  /** Returns the namespace with this name, instantiating it if it was unused. */
  findByName(name: string): Namespace | undefined {
    const view = this.namespaces.findByName(name);
    return view && this.namespaces.use(view.id);
  }

  /** Returns a namespace that is not dropped, instantiating it if it was unused. */
  namespace(id: NamespaceId): Namespace | undefined {
    return this.namespaces.use(id);
  }

  /** Returns a namespace only if it has been used. Unused ones have no items. */
  usedNamespace(id: NamespaceId): Namespace | undefined {
    const used = this.namespaces.get(id);
    return used?.droppedAt === 0 ? used : undefined;
  }

  /** The namespace of an item, dropped or not. */
  ownerOf(item: Handle): Namespace {
    const holder = this.holders[this.items.owner(item)];
    assert(holder?.state === this, "an item's namespace is known");
    return holder.namespace;
  }

  /**
   * The local replica that owns an item, or will after a split or merge; undefined if there is
   * none.
   */
  successorOf(item: Handle): ItemHolder | undefined {
    const holder = this.holders[this.items.owner(item)];
    if (holder?.state.successorFor === undefined) return holder;
    const state = holder.state.successorFor(item);
    const namespace = state?.usedNamespace(holder.namespace.id);
    return state && namespace && { state, namespace };
  }

  /** Takes some items of a namespace out of the node's order, regardless of their position. */
  withdrawSome({ owner, order }: Namespace): void {
    const range: Handle[] = [];
    this.#withdrawCursor = this.index.range(this.#withdrawCursor, range, withdrawalStep) % scanEnd;
    for (const item of range) if (this.items.owner(item) === owner) order.withdraw(item);
  }

  /** Namespaces that are not dropped, by id. Unused ones are instantiated temporarily. */
  allNamespaces(): Namespace[] {
    return this.namespaces.all();
  }

  /** Rebuilds the name index. If namespaces share a name, the newest wins. */
  rebuildNames(): void {
    this.namespaces.rebuildNames();
  }

  /** The item under a key, even if expired or invalidated; {@link none} if absent. */
  find(namespace: Namespace, key: Uint8Array, hash = hash32(key, namespace.seed)): Handle {
    const { index, items } = this;
    // ⚑ lookup-stores-deferred
    this.deferred?.write(hash);
    const owner = isPageKey(key) ? namespace.pageOwner : namespace.owner;
    // Most writes look for the same item twice: when they are evaluated, and when they are applied.
    const last = items.lastMatch(hash);
    if (last !== none && items.matches(last, owner, key, hash)) return last;
    let item = index.seek(hash);
    while (item !== none && !items.matches(item, owner, key, hash)) item = index.next();
    if (item !== none || this.migration === undefined) return item;
    return this.migration.claim(this, { namespace: namespace.id, key, hash });
  }

  /** Whether an item is fresh: not invalidated, stale or expired. */
  isLive(namespace: Namespace, item: Handle, now: ShardTime): boolean {
    const { through } = this.expirations;
    const expiresAt = this.items.expiresAt(item);
    // A new primary's clock may be behind the last TIME record, which must still apply to reads.
    const expired = expiresAt !== 0 && expiresAt <= (now > through ? now : through);
    if (expired) return false;
    const isRetained =
      namespace.invalidatedBy(item) === 0 && namespace.softenedBy(item) === undefined;
    // ⚑ dirty-is-always-served
    return isRetained || this.isDirty(namespace, item);
  }

  /** The last record that may have deleted a key. A merge counts for all earlier deletes. */
  deletedAt(hash: number): Sequence {
    // ⚑ merge-ends-loads
    return Math.max(this.keyStamps.at(hash), this.mergeHistory.tables.through) as Sequence;
  }

  /**
   * The highest sequence that a miss depends on: a delete in the key's bucket, or the record that
   * invalidated the current item. Keys in the same bucket may wait needlessly, which is safe.
   */
  missDependency(namespace: Namespace, hash: number, present: Handle): Sequence {
    const deleted = this.deletedAt(hash);
    if (present === none) return deleted;
    const softened = namespace.softenedBy(present)?.sequence ?? 0;
    return Math.max(deleted, namespace.invalidatedBy(present), softened) as Sequence;
  }

  /** Whether records have invalidated the item, or expired it beyond its grace period. */
  isDead(namespace: Namespace, item: Handle): boolean {
    if (this.isPage(namespace, item)) return this.#isPageDead(namespace, item);
    const isRetained =
      !this.expirations.hasExpired(this.items.endsAt(item)) && namespace.invalidatedBy(item) === 0;
    // ⚑ dirty-is-not-dead
    return !isRetained && !this.isDirty(namespace, item);
  }

  isPage({ pageOwner }: Namespace, item: Handle): boolean {
    return pageOwner !== 0 && this.items.owner(item) === pageOwner;
  }

  /** A page is dead if its item is dead or removed. */
  #isPageDead(namespace: Namespace, page: Handle): boolean {
    const group = this.pages.of(this.items.key(page));
    if (group?.root === undefined) return group?.removedAt !== undefined;
    const root = this.find(namespace, group.root);
    return root === none || this.isDead(namespace, root);
  }

  /** Whether the item has a change that is not yet flushed to the origin. */
  isDirty(namespace: Namespace, item: Handle): boolean {
    return !this.dirty.isEmpty && this.dirty.has(namespace.id, this.items.key(item));
  }

  /**
   * Writes an item. Key and value are copied.
   * @throws {OutOfMemory}
   */
  put(
    namespace: Namespace,
    key: Uint8Array,
    fields: ItemContent,
    version: Sequence,
    writtenAt: ShardTime,
  ): void {
    this.skips.recordWrite(namespace, fields.tags);
    this.#timesOf(version, key).record(version, writtenAt);
    const hash = hash32(key, namespace.seed);
    const existing = this.find(namespace, key, hash);
    const isNew = existing === none;
    const bytesBefore = namespace.bytes;
    if (!isNew) this.notifyRemoval(existing, undefined, writtenAt);
    const item = isNew
      ? this.#add(namespace, key, hash, fields, version, false)
      : this.#replace(namespace, existing, key, hash, fields, version);
    if (this.isPage(namespace, item)) return;
    const growth = namespace.bytes - bytesBefore;
    if (this.isPrimary && growth > 0) this.memory.budgets.clock.advance(growth);
    if (isNew) namespace.recordInsert(item, hash, this.hasEvaluated);
    else namespace.recordOverwrite(item, hash);
    namespace.sampler?.recordWrite(namespace, hash, item, writtenAt);
    this.hasEvaluated = false;
  }

  /** Like {@link put}, for a record that changes none of the current item's lengths. */
  overwrite(namespace: Namespace, present: Handle, plain: FastPathItem): void {
    const { items } = this;
    const { sequence, time, expiresAt } = plain;
    this.#timesOf(sequence, present).record(sequence, time);
    const hasExpiry = items.expiresAt(present) !== 0;
    if (hasExpiry) this.notifyRemoval(present, undefined, time);
    items.overwriteSame(present, plain);
    if (hasExpiry !== (expiresAt !== 0))
      countPersistent(this, namespace, (hasExpiry ? 1 : -1) * items.bytes(present));
    if (hasExpiry || expiresAt !== 0) this.index.setExpiry(plain.hash, present, expiresAt);
    namespace.recordOverwrite(present, plain.hash);
    namespace.sampler?.recordWrite(namespace, plain.hash >>> 0, present, time);
    this.hasEvaluated = false;
  }

  /**
   * Writes an item of another replica, with its frequency there. Copies like {@link put}. @throws
   * {OutOfMemory}
   */
  seed(namespace: Namespace, cursor: ItemCursor): void {
    const { item: plain, writtenAt, frequency } = cursor;
    const { key, value, stamp, sequence: version } = plain;
    const isPlain = cursor.isVerbatim && cursor.tagsAt === cursor.end;
    const fields = isPlain ? plain : { value, stamp, ...cursor.rareFields() };
    this.#timesOf(version, key).record(version, writtenAt);
    const hash = hash32(key, namespace.seed);
    const existing = this.find(namespace, key, hash);
    if (existing === none) {
      const item = this.#add(namespace, key, hash, fields, version, true);
      if (this.isPage(namespace, item)) return;
      namespace.order.restore(item, frequency);
      namespace.recordArrival(item, hash);
    } else {
      const wasPersistent = this.items.expiresAt(existing) === 0;
      const item = this.#replace(namespace, existing, key, hash, fields, version);
      // A repeated item keeps its rank, but volatile orders must see an added or removed TTL.
      const hasChanged = wasPersistent !== (this.items.expiresAt(item) === 0);
      if (hasChanged && !this.isPage(namespace, item)) namespace.recordUse(item, hash, false);
    }
  }

  /**
   * Like {@link seed}, for a verbatim item that `findPlain` did not find. Returns false, without
   * storing it, if the item is not small or memory is short.
   */
  seedNew(namespace: Namespace, cursor: ItemCursor): boolean {
    this.ensureOwner(namespace);
    const item = createVerbatim(this.items, namespace.owner, cursor);
    if (item === none) return false;
    const { sequence: version, hash } = cursor.item;
    this.#timesOf(version, item).record(version, cursor.writtenAt);
    this.#link(namespace, item, hash >>> 0, true);
    namespace.order.restore(item, cursor.frequency);
    namespace.recordArrival(item, hash);
    return true;
  }

  touch(namespace: Namespace, item: Handle, expiresAt: ShardTime): void {
    const persistent = persistentBytes(this, item);
    this.items.setExpiresAt(item, expiresAt);
    countPersistent(this, namespace, persistentBytes(this, item) - persistent);
    const hash = this.items.keyHash(item);
    this.index.setExpiry(hash, item, this.items.endsAt(item));
    namespace.recordUse(item, hash, false);
    namespace.sampler?.recordTouch(hash, expiresAt);
  }

  /** Removes an item. `evicted` reports the removal to the policy as an eviction. */
  remove(item: Handle, evicted: boolean): void {
    const namespace = this.ownerOf(item);
    if (!this.isPage(namespace, item)) namespace.order.remove(item, evicted);
    this.#unlink(namespace, item);
    this.items.free(item);
  }

  /** When an item was written; see {@link WriteTimes}. */
  writtenAt(item: Handle): ShardTime {
    const version = this.items.version(item);
    return this.#timesOf(version, item).at(version);
  }

  /** Returns the write time of a plain item with this version. */
  writtenAtOf(item: FastPathItem, version: Sequence): ShardTime {
    const isMerged = version <= this.mergeHistory.tables.through;
    return (isMerged ? this.#timesOf(version, item.key) : this.#writeTimes).at(version);
  }

  /** Before a merge, two records may have had the same sequence. */
  #timesOf(version: Sequence, itemOrKey: Handle | Uint8Array): WriteTimes {
    // ⚑ merged-ages-stay
    if (version > this.mergeHistory.tables.through) return this.#writeTimes;
    return this.mergeHistory.writeTimesOf(
      slotOf(typeof itemOrKey === "number" ? this.items.key(itemOrKey) : itemOrKey),
    );
  }

  /** Evicts an item, updating the counters and notifying the listener. */
  evict(item: Handle, now: ShardTime): void {
    const namespace = this.ownerOf(item);
    if (this.counts) {
      const ageMs = Math.max(0, now - this.writtenAt(item));
      namespace.countEviction(ageMs, this.isLive(namespace, item, now));
    }
    this.notifyRemoval(item, "evicted", now);
    this.remove(item, true);
  }

  /**
   * Notifies the listener that an item is about to be removed. An item past its TTL is reported as
   * expired, whatever the cause.
   * @param cause undefined means that a live item is dropped silently
   */
  notifyRemoval(item: Handle, cause: RemovalCause | undefined, now: ShardTime): void {
    const { listener } = this.rules;
    if (listener === undefined || !this.isPrimary) return;
    const expiresAt = this.items.expiresAt(item);
    const reason = expiresAt !== 0 && expiresAt <= now ? "expired" : cause;
    if (reason === undefined || expiresAt === neverFresh) return;
    const namespace = this.ownerOf(item);
    const { name } = namespace.settings;
    if (!listener.isSubscribed(name) || namespace.invalidatedBy(item) !== 0) return;
    listener.onRemoved(name, this.items.key(item), reason);
  }

  /**
   * Transfers an item to another local shard, ranked after earlier items. If that shard lacks the
   * namespace, frees the item and returns false.
   * @param isContinued whether that shard continues from this one's records. If not, an item that
   * was removed here may still exist there, and need its pages.
   * @param retimed how far this shard's clock is behind, and the expiry on the target's clock
   */
  transfer(
    item: Handle,
    to: ShardState,
    isContinued: boolean,
    retimed?: { readonly behindMs: number; readonly expiresAt: ShardTime },
  ): boolean {
    const from = this.ownerOf(item);
    const namespace = to.namespaces.get(from.id);
    if (namespace === undefined) {
      this.remove(item, false);
      return false;
    }
    const hash = this.items.keyHash(item);
    const isPage = this.isPage(from, item);
    // ⚑ kept-pages-await-their-item
    const isOrphan = isContinued && isPage && this.#isOwnerRemoved(item);
    // The owning item may have migrated first, and been removed by a record that can be rolled
    // back.
    const removedAt = isOrphan ? (Math.max(this.last, to.last) as Sequence) : undefined;
    const pages = isPage ? undefined : this.#pagesOf(item);
    if (isPage) to.#ensurePageOwner(namespace);
    else to.ensureOwner(namespace);
    const version = this.items.version(item);
    const writtenAt = (this.writtenAt(item) + (retimed?.behindMs ?? 0)) as ShardTime;
    to.#timesOf(version, item).record(version, writtenAt);
    if (!isPage) from.order.transfer(item, namespace.order);
    // The item stays on the same nodes, whichever shard has it.
    const [accounts, targetAccounts] = [this.accounts, to.accounts];
    this.accounts = noAccounts;
    to.accounts = noAccounts;
    this.#unlink(from, item);
    const gainsTtl = this.items.expiresAt(item) === 0 && (retimed?.expiresAt ?? 0) !== 0;
    if (retimed !== undefined) this.items.setExpiresAt(item, retimed.expiresAt);
    this.items.setOwner(item, isPage ? namespace.pageOwner : namespace.owner);
    to.#link(namespace, item, hash, true, removedAt);
    if (!isPage) namespace.recordArrival(item, hash);
    // A merge turns a stale mark into an expiry, which volatile orders see only with a use.
    if (gainsTtl) namespace.recordUse(item, hash, false);
    this.accounts = accounts;
    to.accounts = targetAccounts;
    if (pages !== undefined) to.pages.claim(namespace, pages, this.items.key(item));
    return true;
  }

  #isOwnerRemoved(page: Handle): boolean {
    return this.pages.of(this.items.key(page))?.removedAt !== undefined;
  }

  /** Adds a used namespace. */
  addNamespace(namespace: Namespace): void {
    this.namespaces.add(namespace);
  }

  /** Call this before a namespace gets its first item here. @throws {OutOfMemory} */
  ensureOwner(namespace: Namespace): void {
    if (namespace.owner !== 0) return;
    const { index } = this;
    namespace.owner = this.memory.addOwner(
      { index, order: namespace.order, namespace: namespace.id },
      namespace.seed,
    );
    this.holders[namespace.owner] = { state: this, namespace };
  }

  /** Assigns an owner id before an item gets its first page. @throws {OutOfMemory} */
  #ensurePageOwner(namespace: Namespace): void {
    if (namespace.pageOwner !== 0) return;
    const { index, memory } = this;
    const pages = { index, order: undefined, namespace: namespace.id };
    namespace.pageOwner = memory.addOwner(pages, namespace.seed);
    this.holders[namespace.pageOwner] = { state: this, namespace };
  }

  /** Removes the page with this key, if it is here. */
  readonly freePage = (namespace: Namespace, key: Uint8Array): void => {
    const page = this.find(namespace, key);
    if (page !== none) this.remove(page, false);
  };

  /** Removes a namespace with all its items. */
  removeNamespace(removed: Namespace): void {
    this.namespaces.delete(removed.id);
    this.tags.dropNamespace(removed.id);
    this.dirty.remove(removed.id);
    this.watchlist.remove(removed);
    this.scans.remove(removed);
    const items: Handle[] = [];
    removed.order.visitAll((item) => items.push(item));
    for (const item of items) this.remove(item, false);
    // Pages can arrive before any item does, so either owner id may be assigned alone.
    if (removed.pageOwner !== 0) this.pages.freeNamespace(removed, this.freePage);
    for (const owner of [removed.owner, removed.pageOwner].filter(Boolean)) {
      this.holders[owner] = undefined;
      this.memory.removeOwner(owner);
    }
  }

  /**
   * Selects the node's shared budgets and orders on a primary, or else the shard's own. Other
   * replicas evict nothing.
   */
  chooseBudgets(): void {
    // ⚑ released-gives-no-items
    const mayEvict = !this.isReleased;
    this.namespaces.setPrimary(this.isPrimary, mayEvict);
    this.watchlist.addAll();
  }

  /** Removes everything. The items' memory is freed gradually. */
  clear(): void {
    this.deferred?.finish();
    const used = [...this.namespaces.values()];
    for (const { bytes } of used) this.memory.bytes -= bytes;
    const owners = used.flatMap(({ owner, pageOwner }) => [owner, pageOwner]).filter(Boolean);
    for (const owner of owners) this.holders[owner] = undefined;
    this.namespaces.clear();
    this.memory.retire(this.index, owners);
    this.index = new HashIndex(this.items, this.memory.segments);
    this.pages.clear();
    this.watchlist.clear();
    this.scans.remove();
    this.expirations = new Expirations();
    this.keyStamps = new KeyStamps(this.limits.keyStampBuckets);
    this.tags.clear();
    this.skips.reset();
    this.dedupe.clear();
    this.reloadableDeletes.clear();
    this.leases.clear();
    this.links = new LinkLog();
    this.#writeTimes = new WriteTimes();
    this.mergeHistory = new MergeHistory();
    this.dirty = new DirtyItems();
    this.durable = [];
    this.migration = undefined;
  }

  /** A step of a scan over all items; see {@link HashIndex.range}. */
  range(from: number, out: Handle[], max?: number): number {
    // ⚑ scan-stores-deferred
    this.deferred?.finish();
    const end = this.migration?.claimFrom(from) ?? scanEnd;
    const to = this.index.range(from, out, max);
    this.items.prefetch(out);
    if (to <= end) return to;
    // Beyond the migrated hash range, items may still be missing.
    for (let last = out.at(-1); last !== undefined; last = out.at(-1)) {
      if (this.items.computeHash(last) < end) break;
      out.pop();
    }
    return end;
  }

  /** All items in hash order. Do not add or remove items while iterating. */
  *all(): Generator<Handle> {
    const range: Handle[] = [];
    for (let from = 0; from < scanEnd; ) {
      from = this.range(from, range);
      yield* range;
    }
  }

  #add(
    namespace: Namespace,
    key: Uint8Array,
    hash: number,
    fields: ItemContent,
    version: Sequence,
    isCopied: boolean,
  ): Handle {
    const isPage = isPageKey(key);
    if (isPage) this.#ensurePageOwner(namespace);
    else this.ensureOwner(namespace);
    const owner = isPage ? namespace.pageOwner : namespace.owner;
    const item = this.memory.create(owner, key, fields, version);
    this.#link(namespace, item, hash, isCopied);
    if (fields.pages !== undefined) this.pages.claim(namespace, fields.pages, key);
    return item;
  }

  /** @param removedAt see {@link PageGroups.addPage} */
  #link(
    namespace: Namespace,
    item: Handle,
    hash: number,
    isCopied: boolean,
    removedAt?: Sequence,
  ): void {
    this.index.add(hash, item, this.items.endsAt(item), isCopied);
    if (this.isPage(namespace, item)) {
      this.pages.addPage(namespace, this.items.key(item), this.items.bytes(item), removedAt);
      return;
    }
    this.scans.onAdded(namespace, hash);
    countResize(this, namespace, hash, 0, this.items.bytes(item));
    countPersistent(this, namespace, persistentBytes(this, item));
  }

  #unlink(namespace: Namespace, item: Handle): void {
    const hash = this.items.keyHash(item);
    this.index.remove(hash, item);
    if (this.isPage(namespace, item)) {
      this.pages.removePage(this.items.key(item), this.items.bytes(item));
      return;
    }
    const pages = this.#pagesOf(item);
    if (pages !== undefined) this.pages.release(pages, this.items.key(item), this.last);
    this.scans.onRemoved(namespace, hash);
    countResize(this, namespace, hash, this.items.bytes(item), 0);
    countPersistent(this, namespace, -persistentBytes(this, item));
  }

  #pagesOf(item: Handle): PageRef | undefined {
    if (this.pages.size === 0 || !this.items.hasExtras(item)) return undefined;
    return this.items.optionalFields(item).pages;
  }

  /** Replaces an item's contents. Returns the item, which may have moved. */
  #replace(
    namespace: Namespace,
    present: Handle,
    key: Uint8Array,
    hash: number,
    fields: ItemContent,
    version: Sequence,
  ): Handle {
    const { items, index } = this;
    const isPage = this.isPage(namespace, present);
    const pages = this.#pagesOf(present);
    const before = items.bytes(present);
    const persistent = persistentBytes(this, present);
    const end = removalTimeOf(fields);
    const expires = end !== 0 || items.endsAt(present) !== 0;
    let item = present;
    if (items.overwrite(present, fields, version)) {
      if (expires) index.setExpiry(hash, item, end);
    } else {
      item = this.memory.create(items.owner(present), key, fields, version);
      // Compaction may have moved the old item.
      const old = this.find(namespace, key, hash);
      items.inherit(old, item);
      index.onMoved(hash, old, item);
      if (expires) index.setExpiry(hash, item, end);
      if (!isPage) namespace.order.onMoved(old, item);
      items.free(old);
    }
    const grown = items.bytes(item) - before;
    if (isPage) {
      this.pages.resizePage(key, grown);
      return item;
    }
    const isRetained = pages !== undefined && fields.pages !== undefined;
    if (!isRetained || !bytesEqual(pages.id, fields.pages.id)) {
      if (pages !== undefined) this.pages.release(pages, key, this.last);
      if (fields.pages !== undefined) this.pages.claim(namespace, fields.pages, key);
    }
    if (grown !== 0) namespace.order.onResized(item, grown);
    countResize(this, namespace, hash, before, before + grown);
    countPersistent(this, namespace, persistentBytes(this, item) - persistent);
    return item;
  }
}
