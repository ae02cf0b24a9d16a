// Applies a large atomic write (a group record) to a shard, and leaves most of its items for
// deferred-writes.ts to store (PROTOCOL §16). Everything but the items changes at once, so the
// shard's metadata is always that of its last record.

import { hash32 } from "../../base/hash.js";
import {
  countChanges,
  type DataRecord,
  type GroupChange,
  type GroupRecord,
  groupSlice,
} from "../../model/data-record.js";
import type { Sequence, ShardTime } from "../../model/ids.js";
import { hasNodeRoom } from "./budget/node-room.js";
import { DeferredWrites } from "./deferred-writes.js";
import { none } from "./eviction/item-access.js";
import { plainFootprint } from "./footprint.js";
import type { Namespace } from "./namespace.js";
import type { NewItem } from "./node-memory.js";
import { isPageBuffer } from "./page-edits.js";
import type { ShardState } from "./shard-state.js";

type Group = {
  readonly record: GroupRecord;
  /** The new contents of its pages. */
  readonly written: readonly NewItem[];
  /** Those pages plus the items that the record writes. */
  readonly sets: readonly NewItem[];
  readonly sequence: Sequence;
  readonly now: ShardTime;
};

/** Records that access items only by key. */
const keyedKinds: ReadonlySet<DataRecord["kind"]> = new Set<DataRecord["kind"]>([
  "set",
  "delete",
  "evict",
  "touch",
  "soften-key",
  "time",
  "outcome",
  "link",
  "link-cause",
  "link-positions",
  "lease",
  "lease-end",
]);

/** Whether a record may be applied before the deferred items are stored. */
export function commutesWith({ isTagged }: DeferredWrites, record: DataRecord): boolean {
  if (record.kind === "invalidate-tag") return !isTagged;
  if (record.kind === "group" || record.kind === "paged-group") return record.isOwned !== true;
  return keyedKinds.has(record.kind);
}

/** @param sets the items and pages that the record writes */
export function mayDefer(
  state: ShardState,
  namespace: Namespace,
  record: GroupRecord,
  sets: readonly NewItem[],
): boolean {
  // The reserved sizes depend on whether the epoch has a code, so that must not change meanwhile.
  if (state.migration !== undefined || !state.items.hasEpochCode(state.last)) return false;
  const bytes = totalFootprint(sets);
  if (countChanges(record) <= groupSlice.items && bytes <= groupSlice.bytes) return false;
  // Deferred items are not counted yet, and eviction cannot correct an excess here.
  const isStrict = state.isPrimary && namespace.mayRefuse;
  return !isStrict || (namespace.hasSpare(2 * bytes) && hasNodeRoom(state, namespace, bytes));
}

function totalFootprint(sets: readonly NewItem[]): number {
  let bytes = 0;
  for (const { key, item } of sets) bytes += plainFootprint(key.length + item.value.length);
  return bytes;
}

/** Whether a write must wait for deferred items, since together they might exceed a hard limit. */
export function awaitsDeferred(state: ShardState, namespace: Namespace, growth: number): boolean {
  if (state.memory.deferred.size === 0 || !namespace.mayRefuse || growth <= 0) return false;
  let [own, all] = [0, 0];
  for (const { uncounted } of state.memory.deferred) {
    all += uncounted?.bytes ?? 0;
    if (uncounted?.namespace === namespace.id) own += uncounted.bytes;
  }
  if (own > 0 && !namespace.hasSpare(own + growth)) return true;
  return all > 0 && !hasNodeRoom(state, namespace, all + growth);
}

/** Call this on a complete replica, with memory reserved for the record's items. */
export function deferGroup(state: ShardState, namespace: Namespace, group: Group): void {
  const { record, written, sequence } = group;
  const { changes } = record;
  const removed =
    record.kind === "group" ? [] : record.pages.filter(({ kind }) => kind === "remove");
  const write = createWriter(state, namespace, group, removed);
  const pending = new Map<number, number>();
  let index = 0;
  const add = (key: Uint8Array, isUrgent: boolean): number => {
    const hash = hash32(key, namespace.seed);
    if (isUrgent || pending.has(hash | 0)) write(index++);
    else pending.set(hash | 0, index++);
    return hash;
  };
  let isTagged = false;
  let sets = 0;
  for (const change of changes) {
    const isSet = change.kind === "set";
    // Pages need their owning item, and the reservation for a record's only item cannot be
    // detached.
    const hash = add(change.key, isSet && (sets++ === 0 || change.pages !== undefined));
    isTagged ||= isSet && change.tags.length > 0;
    if (change.kind === "delete") state.keyStamps.raise(hash, sequence);
    if (change.kind !== "touch" && state.leases.size > 0) state.leases.end(hash);
  }
  // A namespace's first page may fail, and the buffers of edited pages are about to be reused.
  for (const page of written) add(page.key, page === written[0] || isPageBuffer(page.item.value));
  for (const { key } of removed) add(key, false);
  const releaseEpoch = state.items.holdEpochCode(sequence);
  const onDone = (): void => {
    releaseEpoch();
    state.deferred = undefined;
    state.memory.deferred.delete(deferred);
    // Pages may have been stored after their item was removed.
    state.pages.settle(state.last);
  };
  const { allocator } = state.items;
  const isStrict = state.isPrimary && namespace.mayRefuse;
  const uncounted = isStrict
    ? { namespace: namespace.id, bytes: totalFootprint(group.sets) }
    : undefined;
  const deferred = new DeferredWrites(pending, { allocator, uncounted, isTagged, write, onDone });
  state.deferred = deferred;
  state.memory.deferred.add(deferred);
  state.hasEvaluated = false;
}

/** Indexes count the record's changes, then its written pages, then its removed ones. */
function createWriter(
  state: ShardState,
  namespace: Namespace,
  { record: { changes }, written, sequence, now }: Group,
  removed: readonly { readonly key: Uint8Array }[],
): (index: number) => number {
  const wasRequested = state.hasEvaluated;
  const put = (key: Uint8Array, item: NewItem["item"]): number => {
    const { hasEvaluated } = state;
    state.hasEvaluated = wasRequested;
    state.put(namespace, key, item, sequence, now);
    state.hasEvaluated = hasEvaluated;
    return item.value.length;
  };
  const change = (one: GroupChange): number => {
    if (one.kind === "set") return put(one.key, one);
    const hash = hash32(one.key, namespace.seed);
    const item = state.find(namespace, one.key, hash);
    if (one.kind === "delete") namespace.sampler?.recordDelete(hash);
    if (item === none) return 0;
    if (one.kind === "touch") state.touch(namespace, item, one.expiresAt);
    else {
      state.notifyRemoval(item, undefined, now);
      state.remove(item, false);
    }
    return 0;
  };
  return (index) => {
    if (index < changes.length) return change(changes[index] as GroupChange);
    const page = written[index - changes.length];
    if (page !== undefined) return put(page.key, page.item);
    const removedPage = removed[index - changes.length - written.length];
    if (removedPage !== undefined) state.freePage(namespace, removedPage.key);
    return 0;
  };
}
