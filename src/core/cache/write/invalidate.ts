// Evaluates deletes and invalidations of a key, of tags, or of a whole namespace.

import type { DataRecord } from "../../../model/data-record.js";
import type { DeleteRequest, InvalidateShardRequest } from "../../../model/data-request.js";
import { introducedIn } from "../../../model/feature-versions.js";
import type { Evaluation } from "../../../model/shard-store.js";
import { isOnlyCopy } from "../copies.js";
import { none } from "../eviction/item-access.js";
import { type Decision, dirtyMessage, storedOutcome, type Target } from "./decision.js";
import { checkTags, refuse } from "./request-check.js";

/** Logs a record even for an absent key: fills whose load began earlier must be refused. */
export function decideDelete(
  { state, namespace }: Decision,
  { live, present }: Target,
  { key, soft, copyOnly, ifFlushed }: DeleteRequest,
): Evaluation {
  // ⚑ write-through-awaits-flush
  if (ifFlushed && state.dirty.has(namespace.id, key)) {
    const hint = `if this persists, see: cachectl origin failed ${namespace.settings.name}`;
    return refuse("ORIGIN_BUSY", `${dirtyMessage}; ${hint}`);
  }
  // ⚑ cleanup-spares-only-copy
  if (copyOnly && isOnlyCopy(state, namespace, present)) {
    return refuse("INVALID_ARGUMENT", "the item was kept, since it is unevictable or unflushed");
  }
  return {
    kind: "apply",
    records: [{ kind: soft ? "soften-key" : "delete", namespace: namespace.id, key }],
    insync: true,
    outcome: storedOutcome,
    // ⚑ delete-in-sync
    existed: live !== none,
  };
}

export function decideInvalidation(
  decision: Decision,
  request: InvalidateShardRequest,
): Evaluation {
  const malformed = checkTags(request.tags);
  if (malformed !== undefined) return malformed;
  if (request.local === "gap" && decision.namespace.config.eviction === "none") {
    return refuse(
      "INVALID_ARGUMENT",
      `a link cannot flush ${request.namespace}: it has eviction=none`,
    );
  }
  const tags = [...new Set(request.tags)];
  const { batchTagsMax } = decision.state.floors;
  if (tags.length > batchTagsMax) {
    return refuse("INVALID_ARGUMENT", `cannot invalidate more than ${batchTagsMax} tags at once`);
  }
  return {
    kind: "apply",
    records: recordsOf(decision, request, tags),
    insync: true,
    outcome: storedOutcome,
    // ⚑ invalidation-in-sync
    existed: decision.namespace.heldItems() > 0,
  };
}

function recordsOf(
  decision: Decision,
  { soft, local }: InvalidateShardRequest,
  tags: readonly string[],
): DataRecord[] {
  const { id: namespace, isVolatile } = decision.namespace;
  const isGap = local === "gap" && decision.state.rules.clusterVersion >= introducedIn.gapRecords;
  // ⚑ gap-spares-unevictable
  if (isGap) return [{ kind: "link-gap", namespace, isVolatile, isSoft: !!soft && !isVolatile }];
  return soft ? softRecords(decision, tags) : hardRecords(decision, tags);
}

/** Invalidates these tags of the namespace, or all of it if there are none. */
function hardRecords({ state, namespace }: Decision, tags: readonly string[]): DataRecord[] {
  const { id } = namespace;
  if (tags.length === 0) return [{ kind: "invalidate-namespace", namespace: id }];
  const records: DataRecord[] = state.floors.evictionsFor(namespace, tags);
  for (const tag of tags) records.push({ kind: "invalidate-tag", namespace: id, tag });
  return records;
}

/** Makes the items with these tags stale, or all items of the namespace if there are none. */
function softRecords({ namespace: { id } }: Decision, tags: readonly string[]): DataRecord[] {
  return (tags.length === 0 ? [""] : tags).map((tag) => ({ kind: "soften", namespace: id, tag }));
}
