// Recovers invalidations after the promotion of a read replica (PROTOCOL §13) or a standby (§6.10).
// A returning replica lists the changes that only it has before discarding them. They may have been
// acknowledged, so the new primary logs them as invalidations.

import { toHex } from "../../base/bytes.js";
import { type DataRecord, flattenRecord } from "../../model/data-record.js";
import type { Sequence } from "../../model/ids.js";
import { isUnevictable } from "../../model/namespace-config.js";
import { noSequence } from "../../model/sequence.js";
import { type Shard, standbyPromotionOf } from "../../model/shard-map.js";
import { hasHashTag } from "../../model/slot.js";
import { type LineagePoint, lastCommon } from "./lineage.js";
import type { LostChanges } from "./message.js";
import type { ReplicaData } from "./replica-data.js";

/** Beyond this many, whole namespaces are invalidated instead. */
const changesMax = 10_000;

/** At the primary: the sequence after which another replica has lost changes, if it has any. */
export function lostChangesAfter(
  shard: Shard,
  data: ReplicaData,
  other: LineagePoint,
): Sequence | undefined {
  const { staleEpoch } = shard;
  if (staleEpoch === undefined || other.lineage.some(({ epoch }) => epoch >= staleEpoch)) {
    return undefined;
  }
  const noted = standbyPromotionOf(shard)?.notedThrough ?? noSequence;
  const common = Math.max(lastCommon(data, other) ?? noSequence, noted) as Sequence;
  return common < other.last ? common : undefined;
}

/** Converts this replica's changes after `common` into invalidations. */
export function lostChanges(data: ReplicaData, common: Sequence): readonly DataRecord[] {
  const byKey = new Map<string, DataRecord>();
  const isInLog = data.log.indexAfter(common) !== undefined;
  for (const entry of isInLog ? data.log.after(common) : []) {
    const isPartial = entry.record.kind === "link-gap";
    for (const record of isPartial ? [entry.record] : flattenRecord(entry.record)) {
      const lost = invalidationOf(record);
      if (lost !== undefined) byKey.set(identityOf(lost), lost);
    }
  }
  if (isInLog && byKey.size <= changesMax) return [...byKey.values()];
  // The log no longer lists all changes, or there are far too many.
  return data.store.namespaces().map(({ id }) => ({ kind: "invalidate-namespace", namespace: id }));
}

/** The invalidation that replaces a change whose value is lost: the older value is stale. */
function invalidationOf(record: DataRecord): DataRecord | undefined {
  switch (record.kind) {
    case "set":
    case "delete":
    case "touch":
      return { kind: "delete", namespace: record.namespace, key: record.key };
    case "soften-key":
    case "soften":
    case "invalidate-tag":
    case "invalidate-namespace":
    case "link-gap":
      return record;
    default:
      return undefined;
  }
}

/** At the primary: the reported invalidations that it must log. */
export function neededInvalidations(
  shard: Shard,
  data: ReplicaData,
  message: LostChanges,
): readonly DataRecord[] {
  const isAfterStandby = standbyPromotionOf(shard) !== undefined;
  return message.records.filter(
    (record) =>
      (!isAfterStandby || appliesToStandby(record, data)) &&
      needsInvalidation(record, message, data),
  );
}

/** Beyond a standby's notes, only asynchronous sets were acknowledged, and those may be lost. */
function appliesToStandby(record: DataRecord, { store }: ReplicaData): boolean {
  // A long list of changes names whole namespaces, which would discard what the standby has saved.
  // ⚑ returning-primary-flushes-nothing
  if (record.kind !== "delete") return false;
  const config = store.configOf(record.namespace)?.config;
  // A queue that the standby kept is consistent, and has been in use since.
  // ⚑ returning-primary-tears-no-queue
  return !(config !== undefined && isUnevictable(config) && hasHashTag(record.key));
}

/**
 * Whether a reported change still needs an invalidation: its namespace has not been deleted, nor
 * its key reloaded.
 */
function needsInvalidation(
  record: DataRecord,
  { common }: { readonly common: Sequence },
  { store }: ReplicaData,
): boolean {
  if (!("namespace" in record) || store.configOf(record.namespace) === undefined) return false;
  if (record.kind !== "delete" && record.kind !== "soften-key") return true;
  const item = store.copyOf({ namespace: record.namespace, key: record.key });
  return item === undefined || item.stamp <= common;
}

function identityOf(record: DataRecord): string {
  if (record.kind === "link-gap") return JSON.stringify(record);
  const namespace = "namespace" in record ? record.namespace : 0;
  const key = "key" in record ? toHex(record.key) : "";
  return JSON.stringify([record.kind, namespace, key, "tag" in record ? record.tag : ""]);
}
