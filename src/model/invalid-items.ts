// Drops items with invalid tags from the data of old releases. Releases up to cluster version 3
// stored items whose tags exceed the bounds of the format, and may have left them in a checkpoint.
// Decoders drop such an item and keep the rest: rejecting it would reject its whole frame or
// checkpoint, on every attempt.

import { type DataRecord, type GroupChange, itemTags } from "./data-record.js";

export function hasInvalidTags({ tags }: { readonly tags: readonly string[] }): boolean {
  return tags.length > 0 && itemTags.wrong?.(tags) !== undefined;
}

/** How many invalid items the record writes. */
export function countInvalidItems(record: DataRecord): number {
  if (record.kind === "set") return hasInvalidTags(record) ? 1 : 0;
  if (record.kind !== "group" && record.kind !== "paged-group") return 0;
  let count = 0;
  for (const change of record.changes) if (isInvalid(change)) count++;
  return count;
}

/** The record with a delete in place of each invalid item, so that no older value survives. */
export function withoutInvalidItems(record: DataRecord): DataRecord {
  if (record.kind === "group" || record.kind === "paged-group") {
    const changes = record.changes.map(
      (change): GroupChange => (isInvalid(change) ? { kind: "delete", key: change.key } : change),
    );
    return { ...record, changes };
  }
  if (record.kind !== "set" || !hasInvalidTags(record)) return record;
  // Unlike a delete, a group keeps the outcome that retries need.
  const { namespace, key, insync, dedupe } = record;
  const changes = [{ kind: "delete", key } as const];
  return { kind: "group", namespace, changes, insync, dedupe, result: undefined };
}

function isInvalid(change: GroupChange): boolean {
  return change.kind === "set" && hasInvalidTags(change);
}
