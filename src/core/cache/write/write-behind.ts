// Evaluates a write to a write-behind namespace, which updates the database later (PROTOCOL §14).
// The resulting record marks the item as dirty until then.

import { emptyBytes, utf8 } from "../../../base/bytes.js";
import {
  type DataRecord,
  type DirtyRecord,
  type MutationOutcome,
  rareFields,
} from "../../../model/data-record.js";
import type { WriteBehindRequest } from "../../../model/data-request.js";
import { deleteOutcome } from "../../../model/delete-outcome.js";
import type { Sequence, ShardTime } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import { pendingBytes } from "../../../model/pending-changes.js";
import { columnsMax } from "../../../model/row-value.js";
import type { Evaluation } from "../../../model/shard-store.js";
import { keepsMetadata } from "../../../model/ttl-protection.js";
import { none } from "../eviction/item-access.js";
import { neverFresh } from "../expiry/expirations.js";
import { staleness } from "../expiry/stale.js";
import { footprintOf } from "../footprint.js";
import type { ItemContent } from "../item/item-extras.js";
import { isClientLoaded } from "../reloadable-items.js";
import { planEvictions } from "./capacity-check.js";
import {
  checkCondition,
  checkIncrement,
  checkTtl,
  checkValue,
  parseColumnInteger,
  type RequestRefusal,
  refuse,
} from "./request-check.js";
import { combineChange } from "./row-changes.js";
import { incrementedValue } from "./set.js";
import { dirtyMessage, storedOutcome, type Target, type WriteContext } from "./write-context.js";

/** The fraction of a shard's share that dirty items may fill. Everything else is evictable. */
const dirtyFraction = 1 / 2;

const needsOriginRead: Evaluation = {
  kind: "answer",
  status: "UNREAD",
  outcome: { ...storedOutcome, status: "MISS" },
  version: 0 as Sequence,
  dependsOn: 0 as Sequence,
  insync: false,
};

export function evaluateWriteBehind(
  context: WriteContext,
  target: Target,
  { key, ttl, change, mapping }: WriteBehindRequest,
): Evaluation {
  const isKept = change.kind === "set" && keepsMetadata(ttl, change.condition);
  const problem = (isKept ? undefined : checkTtl(ttl)) ?? checkChange(change);
  if (problem !== undefined) return problem;
  const isGone = change.kind === "delete";
  const isPlain = isGone || (change.kind === "set" && change.condition.kind === "none");
  // ⚑ base-is-known
  if (!isPlain && !hasBaseValue(context, target)) return needsOriginRead;
  if (change.kind === "set" && !context.meetsCondition(change.condition, target)) {
    return context.withOutcomeRecord(context.conditionFailed(target, true));
  }
  const sum =
    change.kind === "increment"
      ? incrementedValue(context, target, change, parseColumnInteger)
      : undefined;
  if (typeof sum === "object") return sum;
  const expiresAt = isKept ? context.currentExpiry(target) : context.expiry(target, ttl);
  const status = sum === undefined ? "STORED" : "INCREMENTED";
  const existed = target.live !== none;
  const outcome: MutationOutcome = isGone
    ? deleteOutcome(existed)
    : { status, value: sum ?? 0, expiresAt };
  const value = change.kind === "set" ? change.value : isGone ? emptyBytes : utf8(String(sum));
  const record: DirtyRecord = {
    kind: "dirty",
    namespace: context.namespace.id,
    key,
    value,
    isGone,
    expiresAt,
    dedupe: context.dedupe(outcome),
  };
  const records = isGone
    ? planRecords(context, target, record)
    : planCombined(context, target, record, mapping);
  if ("kind" in records) return records;
  return { kind: "apply", records, insync: true, outcome, existed };
}

type Plan = readonly DataRecord[] | Extract<Evaluation, { kind: "refuse" }>;

function planRecords(context: WriteContext, { present }: Target, record: DirtyRecord): Plan {
  const { key, value, pending } = record;
  if (value.length + pendingBytes(pending) > limits.valueBytesMax) {
    return refuse("ITEM_TOO_LARGE", `the row exceeds ${limits.valueBytesMax} bytes`);
  }
  const item = dirtyContent(record, context.last, context.now);
  const evictions =
    backlogRefusal(context, record) ?? planEvictions(context, [{ key, item, replaced: present }]);
  return "kind" in evictions ? evictions : [...evictions, record];
}

/** Plans a write together with the key's unflushed changes and, if they fit, its other columns. */
function planCombined(
  context: WriteContext,
  target: Target,
  record: DirtyRecord,
  mapping: WriteBehindRequest["mapping"],
): Plan {
  const { state, namespace, last } = context;
  const { live } = target;
  const dirty = state.dirty.get(namespace.id, record.key);
  const isNeeded = mapping === "row" || (mapping !== "value" && dirty !== undefined);
  const cached = isNeeded && live !== none ? state.items.value(live) : undefined;
  // A worker has cached that the row is absent.
  const isNew = live === none && dirty === undefined && hasBaseValue(context, target);
  const plan = (isBase: boolean): Plan => {
    const change = { value: record.value, mapping, dirty, cached, isBase, isNew, id: last + 1 };
    const combined = combineChange(change);
    if (combined === "too-wide") {
      return refuse("ITEM_TOO_LARGE", `the row exceeds ${columnsMax} columns`);
    }
    return planRecords(context, target, { ...record, ...combined });
  };
  // A dirty item outlives invalidations, but the columns that were loaded into it must not.
  const hasBase =
    cached !== undefined &&
    hasBaseValue(context, target) &&
    dirty?.isKilled !== true &&
    namespace.invalidatedBy(live) === 0 &&
    namespace.softenedBy(live) === undefined;
  const first = plan(hasBase);
  const planned = hasBase && isTooLarge(first) ? plan(false) : first;
  if (dirty === undefined || !isTooLarge(planned)) return planned;
  const fitsAlone = dirtyBytes(record) <= namespace.itemBytesMax(false).bytes;
  const text = `${dirtyMessage}, and is too large to hold both changes`;
  return fitsAlone ? refuse("ORIGIN_BUSY", text) : planned;
}

function isTooLarge(plan: Plan): boolean {
  return "kind" in plan && plan.code === "ITEM_TOO_LARGE";
}

function checkChange(change: WriteBehindRequest["change"]): RequestRefusal | undefined {
  if (change.kind === "increment") return checkIncrement(change);
  return change.kind === "set"
    ? (checkValue(change.value) ?? checkCondition(change.condition))
    : undefined;
}

/**
 * Whether the cache holds the origin's current or pending value. A clean item from before the fence
 * may predate a change that the shard sent before it lost data.
 */
function hasBaseValue({ state, namespace, now }: WriteContext, { present, live }: Target): boolean {
  if (present === none) return false;
  if (state.isDirty(namespace, present)) return true;
  // ⚑ base-is-no-client-copy
  if (isClientLoaded(state, namespace, present)) return false;
  const isCached = live !== none || staleness(state, namespace, present, now) === "negative";
  // ⚑ base-from-behind-the-fence
  return isCached && state.dirty.isFenced(namespace.id);
}

/** The rejection of a write when too many changes are waiting for the origin. */
function backlogRefusal(
  { state, namespace }: WriteContext,
  record: DirtyRecord,
): RequestRefusal | undefined {
  const backlog = state.dirty.sizeOf(namespace.id);
  const before = state.dirty.get(namespace.id, record.key);
  const items = backlog.items + (before === undefined ? 1 : 0);
  const bytes = backlog.bytes - (before?.bytes ?? 0) + dirtyBytes(record);
  // ⚑ dirty-is-bounded
  const isOverLimit = items > 1 && bytes > namespace.share.bytes * dirtyFraction;
  if (items <= limits.dirtyItemsMax && !isOverLimit) return undefined;
  const text =
    `this shard has ${backlog.items} unflushed items of namespace ` + `${namespace.settings.name}`;
  return refuse("ORIGIN_BUSY", `write-behind backlog is full: ${text}; check the origin worker`);
}

/**
 * The shard time at which a tombstone ends, long after it is flushed. For its first nine years a
 * shard uses the constant of earlier releases, so that all replicas store the same item.
 */
function tombstoneEndOf(now: ShardTime): number {
  return Math.max(limits.ttlMsMax, now + limits.ttlMsMax / 10);
}

function dirtyBytes({ key, value, isGone, pending }: DirtyRecord): number {
  const item = footprintOf({ key: key.length, value: value.length, tags: [], rare: isGone });
  return item + pendingBytes(pending);
}

/** The stored form of a dirty item, which neither expires nor predates any invalidation. */
export function dirtyContent(
  { value, isGone }: DirtyRecord,
  stamp: Sequence,
  now: ShardTime,
): ItemContent {
  return {
    ...rareFields.usual,
    value,
    expiresAt: isGone ? neverFresh : (0 as ShardTime),
    graceMs: isGone ? tombstoneEndOf(now) : 0,
    insync: true,
    stamp,
  };
}

/** The row for a dirty item. */
export function dirtyRowOf(
  record: DirtyRecord,
  { sequence, now }: { readonly sequence: Sequence; readonly now: ShardTime },
) {
  const { key, isGone, expiresAt, pending } = record;
  const common = { key: key.slice(), version: sequence, isGone, isKilled: false };
  return { ...common, expiresAt, since: now, bytes: dirtyBytes(record), pending };
}
