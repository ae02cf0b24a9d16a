// Applies replication records to a shard. This is the only way to change one, and it has the same
// result on every replica.

import { assert, unreachable } from "../../base/assert.js";
import type {
  CleanRecord,
  ConfigRecord,
  DataRecord,
  Dedupe,
  DeleteRecord,
  DirtyRecord,
  DropRecord,
  EvictRecord,
  FenceRecord,
  GroupChange,
  GroupRecord,
  InvalidateNamespaceRecord,
  InvalidateTagRecord,
  LeaseEndRecord,
  LeaseRecord,
  LeasesEndRecord,
  SetRecord,
  SoftenKeyRecord,
  SoftenRecord,
  TagFloorRecord,
  TouchRecord,
} from "../../model/data-record.js";
import { isDeleteOutcome } from "../../model/delete-outcome.js";
import type { NamespaceId, Sequence, ShardTime } from "../../model/ids.js";
import type { RemovalCause } from "../../model/shard-store.js";
import { type Handle, none } from "./eviction/item-access.js";
import { neverFresh } from "./expiry/expirations.js";
import { SoftStamps } from "./expiry/soft-stamps.js";
import { hashOf } from "./key-hash.js";
import { commutesWith, deferGroup, mayDefer } from "./large-groups.js";
import type { LoadLeases } from "./load-leases.js";
import type { Namespace } from "./namespace.js";
import type { NewItem } from "./node-memory.js";
import { editInPlace, planPages } from "./page-edits.js";
import type { ShardState } from "./shard-state.js";
import { resolvePatches, skipPatch } from "./value-patches.js";
import { dirtyContent, dirtyRowOf } from "./write/write-behind.js";

export type ApplyContext = {
  readonly sequence: Sequence;
  /** The primary's shard time when it applied the record. */
  readonly now: ShardTime;
};

// tidy: flat table, one row per record kind
/** Applies a record. On a replica that is still catching up, the affected item may be missing. */
export function applyRecord(state: ShardState, record: DataRecord, context: ApplyContext): void {
  const { sequence } = context;
  // ⚑ record-follows-deferred
  if (state.deferred && !commutesWith(state.deferred, record)) state.deferred.finish();
  switch (record.kind) {
    case "epoch":
    case "flush":
    case "split":
      return;
    case "config":
      applyConfig(state, record, sequence);
      return;
    case "settle-flushes":
      requireNamespace(state, record.namespace, record.kind).settleFlushes(sequence);
      return;
    case "drop":
      applyDrop(state, record, sequence);
      return;
    case "set":
      applySet(state, record, context);
      return;
    case "soften-key":
      applySoftenKey(state, record, context);
      return;
    case "delete":
      applyDelete(state, record, context, "deleted");
      return;
    case "evict":
      applyEvict(state, record, context);
      return;
    case "touch":
      applyTouch(state, record, context);
      return;
    case "dirty":
      applyDirty(state, record, context);
      return;
    case "clean":
      applyClean(state, record, sequence);
      return;
    case "fence":
      applyFence(state, record, sequence);
      return;
    case "invalidate-namespace":
      applyInvalidateAll(state, record, sequence);
      return;
    case "invalidate-tag":
    case "soften":
      applyInvalidation(
        state,
        requireNamespace(state, record.namespace, record.kind),
        record,
        context,
      );
      return;
    case "distrust":
      applyDistrust(state, record.namespaces, context);
      return;
    case "durable":
      state.durable = record.namespaces;
      return;
    case "distrust-loaded":
      for (const id of record.namespaces) {
        state.namespace(id)?.soft.distrustLoaded({ sequence, time: context.now });
      }
      return;
    case "distrust-expiring":
      for (const id of record.namespaces) {
        state.namespace(id)?.soft.distrustExpiring({ sequence, time: context.now });
      }
      return;
    case "distrust-copies":
      for (const id of record.namespaces) {
        // A former write-behind namespace marks its loads again from here on.
        state.dirty.unfence(id);
        state.namespace(id)?.soft.distrustCopies({ sequence, time: context.now }, record.withTtl);
      }
      return;
    case "tag-floor":
      applyTagFloor(state, record, sequence);
      return;
    case "time":
      applyTime(state, record.now, sequence);
      return;
    case "outcome":
      state.dedupe.record(record.dedupe, sequence, record.insync);
      return;
    case "lease":
    case "lease-end":
    case "leases-end":
      applyLease(state.leases, record, sequence);
      return;
    case "link":
    case "link-cause":
      state.links.add(sequence, record);
      return;
    case "link-positions":
      state.links.store(record.positions);
      return;
    case "link-gap":
      applyGap(state, record, context);
      return;
    case "group":
    case "paged-group":
      applyGroup(state, record, context);
      return;
    default:
      unreachable(record);
  }
}

function applyTime(state: ShardState, now: ShardTime, sequence: Sequence): void {
  state.expirations.advance(sequence, now);
  state.dedupe.advance(now);
  state.reloadableDeletes.advance(now);
  state.leases.advance(now);
}

function applyEvict(state: ShardState, record: EvictRecord, { now }: ApplyContext): void {
  const item = findItem(state, record.namespace, record.key);
  if (item !== none) state.evict(item, now);
}

function applyFence(state: ShardState, record: FenceRecord, sequence: Sequence): void {
  state.dirty.fence(record.namespace);
  // ⚑ fence-kills-what-was-loaded
  applyInvalidateAll(state, record, sequence);
}

function applyTagFloor(state: ShardState, record: TagFloorRecord, sequence: Sequence): void {
  const { stamps } = requireNamespace(state, record.namespace, record.kind);
  stamps.raiseFloor(record.tag, record.floor, sequence);
}

function applyDistrust(
  state: ShardState,
  namespaces: readonly NamespaceId[],
  { sequence, now: time }: ApplyContext,
): void {
  for (const id of namespaces) {
    // ⚑ distrust-ends-fences
    state.dirty.unfence(id);
    // The namespace may have been deleted in the meantime.
    state.namespace(id)?.soft.distrust({ sequence, time });
  }
}

function applyGap(
  state: ShardState,
  record: Extract<DataRecord, { kind: "link-gap" }>,
  { sequence, now }: ApplyContext,
): void {
  const { stamps, soft, counts } = requireNamespace(state, record.namespace, record.kind);
  if (record.isSoft) soft.recordGap({ sequence, time: now });
  else stamps.applyGap(sequence, record.isVolatile);
  if (state.counts) counts.invalidations++;
}

function applyInvalidateAll(
  { namespaces, counts }: ShardState,
  { namespace: id }: InvalidateNamespaceRecord | FenceRecord,
  sequence: Sequence,
): void {
  const isInvalidated = namespaces.invalidate(id, { sequence, counts });
  assert(isInvalidated, () => `invalidated namespace ${id} is configured in this shard`);
}

function applyInvalidation(
  state: ShardState,
  namespace: Namespace,
  record: InvalidateTagRecord | SoftenRecord,
  { sequence, now }: ApplyContext,
): void {
  if (state.counts) namespace.counts.invalidations++;
  if (record.kind === "invalidate-tag") namespace.stamps.invalidateTag(record.tag, sequence, now);
  // ⚑ soft-is-recorded
  else namespace.soft.record(record.tag, { sequence, time: now });
}

function applyLease(
  leases: LoadLeases,
  record: LeaseRecord | LeaseEndRecord | LeasesEndRecord,
  stamp: Sequence,
): void {
  if (record.kind === "leases-end") leases.clear();
  else if (record.kind === "lease-end") leases.end(record.hash);
  else leases.grant(record.hash, { stamp, from: record.from, until: record.until });
}

function applyConfig(state: ShardState, record: ConfigRecord, sequence: Sequence): void {
  const { kind, namespace: id, ...settings } = record;
  const { namespaces, counts } = state;
  const previous = namespaces.get(id);
  if (previous !== undefined && previous.droppedAt !== 0) state.removeNamespace(previous);
  namespaces.configure({ id, ...settings }, { sequence, counts });
  const target = namespaces.get(id);
  if (target !== undefined) state.watchlist.add(target);
}

function applyDrop(state: ShardState, { namespace: id }: DropRecord, sequence: Sequence): void {
  const { namespaces, tags } = state;
  const target = namespaces.get(id);
  tags.dropNamespace(id);
  state.dirty.remove(id);
  state.memory.views.remove(id);
  if (target === undefined) namespaces.delete(id);
  else if (target.droppedAt === 0 && target.items === 0) state.removeNamespace(target);
  else if (target.droppedAt === 0) {
    target.droppedAt = sequence;
    target.soft.load(new SoftStamps());
    namespaces.retire(target);
  }
}

/** Applies all changes of a step. If one does not fit into memory, applies none. */
function applyGroup(state: ShardState, record: GroupRecord, context: ApplyContext): void {
  const { namespace, dedupe, insync, result } = record;
  const { sequence } = context;
  const target = requireNamespace(state, namespace, record.kind);
  const hasPatches = record.changes.some(isPatch);
  const changes = hasPatches ? resolvePatches(state, target, record.changes) : record.changes;
  // A patch needs its base as it is now, so its group is never deferred.
  const isDeferrable = record.isOwned === true && !hasPatches;
  const pages = record.kind === "paged-group" ? record.pages : [];
  const { written, inPlace } = planPages(state, target, pages, sequence);
  const sets: NewItem[] = [...written];
  for (const one of changes) if (one.kind === "set") sets.push({ key: one.key, item: one });
  if (sets.length > written.length) state.ensureOwner(target);
  const { memory } = state;
  const isReserved = isDeferrable && memory.hasReservedAll(sets, sequence);
  // ⚑ group-fits-whole
  if (!isReserved && !memory.reserveAll(sets, sequence)) throw memory.groupTooLarge(sets.length);
  if (inPlace.length > 0) editInPlace(state, target, inPlace, sequence);
  const outcomes =
    dedupe?.outcome.status === "COPY_DELETED" ? state.reloadableDeletes : state.dedupe;
  // ⚑ step-is-remembered
  if (dedupe !== undefined) outcomes.record(dedupe, sequence, insync, result?.slice());
  if (isDeferrable && mayDefer(state, target, record, sets)) {
    deferGroup(state, target, { record, written, sets, ...context });
    return;
  }
  const { hasEvaluated } = state;
  // A step announces its own deletes.
  const cause = dedupe !== undefined && isDeleteOutcome(dedupe.outcome) ? "deleted" : undefined;
  for (const change of changes) {
    const { kind, key } = change;
    if (kind === "set") {
      state.hasEvaluated = hasEvaluated;
      putItem(state, target, change, context);
    } else if (kind === "touch") {
      const { expiresAt } = change;
      applyTouch(state, { kind, namespace, key, expiresAt, dedupe: undefined }, context);
    } else if (kind === "patch") skipPatch(state, target, key);
    else applyDelete(state, { kind, namespace, key }, context, cause);
  }
  for (const { key, item } of written) state.put(target, key, item, sequence, context.now);
  for (const { kind, key } of pages) if (kind === "remove") state.freePage(target, key);
}

function isPatch({ kind }: GroupChange): boolean {
  return kind === "patch";
}

function applySet(state: ShardState, record: SetRecord, context: ApplyContext): void {
  recordDedupe(state, record.dedupe, context.sequence, record.insync);
  putItem(state, requireNamespace(state, record.namespace, record.kind), record, context);
}

function putItem(
  state: ShardState,
  namespace: Namespace,
  record: Omit<SetRecord, "namespace" | "dedupe">,
  context: ApplyContext,
): void {
  // Any load in flight is now outdated.
  // ⚑ set-ends-load
  if (state.leases.size > 0) state.leases.end(hashOf(namespace.id, record.key));
  state.put(namespace, record.key, record, context.sequence, context.now);
}

function applyDirty(state: ShardState, record: DirtyRecord, context: ApplyContext): void {
  recordDedupe(state, record.dedupe, context.sequence, true);
  const namespace = requireNamespace(state, record.namespace, record.kind);
  cancelLoads(state, record, context.sequence);
  const { sequence, now } = context;
  state.put(namespace, record.key, dirtyContent(record, sequence, now), sequence, now);
  state.dirty.record(namespace.id, dirtyRowOf(record, context));
}

/** Loads of the key that started earlier are now stale. */
function cancelLoads(
  state: ShardState,
  { namespace, key }: Pick<DeleteRecord, "namespace" | "key">,
  sequence: Sequence,
): void {
  const hash = hashOf(namespace, key);
  // ⚑ dirty-refuses-late-values
  state.keyStamps.raise(hash, sequence);
  state.leases.end(hash);
}

function applyClean(state: ShardState, record: CleanRecord, sequence: Sequence): void {
  const { namespace: id, items, isDropped } = record;
  const namespace = state.namespace(id);
  for (const { key, version } of items) {
    const row = state.dirty.clean(id, key, version);
    if (row === undefined || namespace === undefined) continue;
    // A replica that is catching up may lack the item, but must reject the same loads.
    const item = state.find(namespace, key);
    const isFlushed =
      item === none ? version < namespace.stamps.all : namespace.invalidatedBy(item) !== 0;
    const isIncomplete = row.isGone || row.pending?.needsReload === true;
    // ⚑ killed-while-dirty
    if (isDropped || isIncomplete || row.isKilled || isFlushed) {
      cancelLoads(state, { namespace: id, key }, sequence);
      if (item !== none) state.remove(item, false);
    } else if (item !== none && row.expiresAt !== 0) state.touch(namespace, item, row.expiresAt);
  }
  // Dirty items may have kept the namespace over a reduced budget.
  if (namespace !== undefined) state.watchlist.add(namespace);
}

function applyDelete(
  state: ShardState,
  record: DeleteRecord,
  { sequence, now }: ApplyContext,
  cause: RemovalCause | undefined,
): void {
  const item = findItem(state, record.namespace, record.key);
  if (item !== none) state.notifyRemoval(item, cause, now);
  // ⚑ dirty-survives-invalidation
  if (state.dirty.has(record.namespace, record.key))
    state.dirty.invalidate(record.namespace, record.key);
  else if (item !== none) state.remove(item, false);
  const hash = hashOf(record.namespace, record.key);
  state.keyStamps.raise(hash, sequence);
  state.usedNamespace(record.namespace)?.sampler?.recordDelete(hash);
  state.leases.end(hash);
}

/** Expires the item now, and rejects loads that began earlier. */
function applySoftenKey(state: ShardState, record: SoftenKeyRecord, context: ApplyContext): void {
  if (state.dirty.has(record.namespace, record.key)) {
    applyDelete(state, { ...record, kind: "delete" }, context, "deleted");
    return;
  }
  const item = findItem(state, record.namespace, record.key);
  const end = Math.max(context.now, neverFresh + 1) as ShardTime;
  const expiresAt = item === none ? 0 : state.items.expiresAt(item);
  if (item !== none) {
    // Drop a negative entry, since the origin may now have the value.
    if (expiresAt === neverFresh) state.remove(item, false);
    else if (expiresAt === 0 || expiresAt > end) state.touch(state.ownerOf(item), item, end);
  }
  const hash = hashOf(record.namespace, record.key);
  state.keyStamps.raise(hash, context.sequence);
  state.usedNamespace(record.namespace)?.sampler?.recordDelete(hash);
  state.leases.end(hash);
}

function applyTouch(state: ShardState, record: TouchRecord, context: ApplyContext): void {
  recordDedupe(state, record.dedupe, context.sequence, false);
  if (state.dirty.touch(record.namespace, record.key, record.expiresAt)) return;
  const item = findItem(state, record.namespace, record.key);
  if (item !== none) state.touch(state.ownerOf(item), item, record.expiresAt);
}

/** Finds the item that a record refers to; `none` if this replica has already freed it. */
function findItem(state: ShardState, id: NamespaceId, key: Uint8Array): Handle {
  const namespace = state.usedNamespace(id);
  return namespace === undefined ? none : state.find(namespace, key);
}

function recordDedupe(
  state: ShardState,
  dedupe: Dedupe | undefined,
  sequence: Sequence,
  insync: boolean,
): void {
  if (dedupe !== undefined) state.dedupe.record(dedupe, sequence, insync);
}

function requireNamespace(state: ShardState, id: NamespaceId, kind: DataRecord["kind"]): Namespace {
  const namespace = state.namespace(id);
  assert(
    namespace !== undefined,
    () => `namespace ${id} of a ${kind} record is configured in this shard`,
  );
  return namespace;
}
