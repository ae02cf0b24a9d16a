// Evaluates deletes and invalidations of a key, of tags, or of a whole namespace.

import { hash32 } from "../../../base/hash.js";
import type { DataRecord, Dedupe } from "../../../model/data-record.js";
import type { DeleteRequest, InvalidateShardRequest } from "../../../model/data-request.js";
import { deleteOutcome } from "../../../model/delete-outcome.js";
import type { ShardTime } from "../../../model/ids.js";
import type { Evaluation } from "../../../model/shard-store.js";
import { none } from "../eviction/item-access.js";
import type { Namespace } from "../namespace.js";
import { isIrreplaceable, isWritten, mayHaveIrreplaceableItems } from "../reloadable-items.js";
import { checkTags, refuse } from "./request-check.js";
import { dirtyMessage, storedOutcome, type Target, type WriteContext } from "./write-context.js";

/** Logs a record even for an absent key: fills whose load began earlier must be refused. */
export function evaluateDelete(
  context: WriteContext,
  target: Target,
  request: DeleteRequest,
): Evaluation {
  const { state, namespace } = context;
  const { live, present } = target;
  const { key, soft, copyOnly, ifFlushed, claim } = request;
  // ⚑ write-through-awaits-flush
  if (ifFlushed && state.dirty.has(namespace.id, key)) {
    const hint = `if this persists, see: cachectl origin failed ${namespace.settings.name}`;
    return refuse("ORIGIN_BUSY", `${dirtyMessage}; ${hint}`);
  }
  // ⚑ cleanup-spares-only-copy
  if (copyOnly && isIrreplaceable(state, namespace, present)) {
    return refuse("INVALID_ARGUMENT", "the item was kept, since it is unevictable or unflushed");
  }
  // ⚑ link-repeat-spares-writes
  if (request.local === "write-repeat" && isWritten(state, namespace, live)) {
    return context.conditionFailed(target, true);
  }
  const version = claim?.ifVersion;
  // An invalidation here would make the conditions of competing writers fail too.
  // ⚑ mismatch-invalidates-nothing
  if (version !== undefined && !context.meetsCondition({ kind: "if-version", version }, target)) {
    return context.withOutcomeRecord(context.conditionFailed(target, true));
  }
  const hasOutcome = isDeduplicated(namespace, request);
  const outcome = hasOutcome ? deleteOutcome(live !== none, claim) : storedOutcome;
  const ofReloadable = hasOutcome
    ? undefined
    : reloadableDeleteOf(namespace, request, live !== none);
  // ⚑ delete-is-remembered
  const dedupe = hasOutcome ? context.dedupe(outcome) : ofReloadable;
  const record: DataRecord =
    dedupe === undefined
      ? { kind: soft ? "soften-key" : "delete", namespace: namespace.id, key }
      : deleteWithOutcome(namespace, key, dedupe);
  return {
    kind: "apply",
    records: request.linksOnly ? [] : [record],
    insync: true,
    outcome,
    // ⚑ delete-in-sync
    existed: live !== none,
  };
}

/** The outcome of a delete that may run again, but whose caller still needs its first result. */
function reloadableDeleteOf(
  namespace: Namespace,
  { identity, key, soft }: DeleteRequest,
  existed: boolean,
): Dedupe | undefined {
  if (!identity || soft) return undefined;
  const { clientId, requestSeq, ackedUpTo } = identity;
  const outcome = {
    status: "COPY_DELETED",
    value: existed ? 1 : 0,
    expiresAt: 0 as ShardTime,
    fingerprint: keyFingerprint(namespace, key),
  } as const;
  return { clientId, requestSeq, ackedUpTo, outcome };
}

/** The first result of such a delete, while the shard remembers it. */
export function replayReloadableDelete(
  { state, namespace }: WriteContext,
  { identity, key, claim, linksOnly }: DeleteRequest,
): Evaluation | undefined {
  if (identity === undefined || claim !== undefined || linksOnly) return undefined;
  const earlier = state.reloadableDeletes.lookup(identity);
  if (earlier.kind !== "known") return undefined;
  const { outcome, version } = earlier.row;
  // An identity that is reused for another key must not suppress its invalidation.
  // ⚑ copy-delete-is-replayed
  if (outcome.fingerprint !== keyFingerprint(namespace, key)) return undefined;
  return { kind: "answer", status: "REPEATED", outcome, version, dependsOn: version, insync: true };
}

function keyFingerprint({ id }: Namespace, key: Uint8Array): number {
  return hash32(key, id) || 1;
}

/** Whether a delete must apply at most once. For a reloadable item, a repeat only evicts. */
export function isDeduplicated(
  namespace: Namespace | undefined,
  { claim, identity }: DeleteRequest,
): boolean {
  return claim !== undefined || (identity !== undefined && namespace?.mayRefuse === true);
}

/** One record, so that no failover can keep the delete and lose its outcome. */
function deleteWithOutcome({ id }: Namespace, key: Uint8Array, dedupe: Dedupe): DataRecord {
  const changes = [{ kind: "delete", key } as const];
  return { kind: "group", namespace: id, changes, insync: true, dedupe, result: undefined };
}

export function evaluateInvalidation(
  context: WriteContext,
  request: InvalidateShardRequest,
): Evaluation {
  const malformed = checkTags(request.tags);
  if (malformed !== undefined) return malformed;
  if (request.local === "gap" && context.namespace.config.eviction === "none") {
    return refuse(
      "INVALID_ARGUMENT",
      `a link cannot flush ${request.namespace}: it has eviction=none`,
    );
  }
  // ⚑ late-tag-spares-only-copies
  if (request.copyOnly && mayHaveIrreplaceableItems(context.state, context.namespace)) {
    return refuse(
      "INVALID_ARGUMENT",
      "the items were kept, since some are unevictable or unflushed",
    );
  }
  const tags = [...new Set(request.tags)];
  return {
    kind: "apply",
    records: recordsOf(context, request, tags),
    insync: true,
    outcome: storedOutcome,
    // ⚑ invalidation-in-sync
    existed: context.namespace.heldItems() > 0,
  };
}

function recordsOf(
  context: WriteContext,
  { soft, local }: InvalidateShardRequest,
  tags: readonly string[],
): DataRecord[] {
  const { id: namespace, isVolatile } = context.namespace;
  // ⚑ gap-spares-unevictable
  if (local === "gap")
    return [{ kind: "link-gap", namespace, isVolatile, isSoft: !!soft && !isVolatile }];
  return soft ? softRecords(context, tags) : hardRecords(context, tags);
}

/** Invalidates these tags of the namespace, or all of it if there are none. */
function hardRecords({ namespace: { id } }: WriteContext, tags: readonly string[]): DataRecord[] {
  if (tags.length === 0) return [{ kind: "invalidate-namespace", namespace: id }];
  return tags.map((tag) => ({ kind: "invalidate-tag", namespace: id, tag }));
}

/**
 * Makes the items with these tags stale, or all items of the namespace if there are none. A
 * discarded mark outdates every older tagged item, so beside unevictable items, a tag that does not
 * fit is invalidated hard.
 */
function softRecords({ namespace }: WriteContext, tags: readonly string[]): DataRecord[] {
  const { id, evicts, isVolatile, persistentBytes, waiting } = namespace;
  const mayPin = !evicts || (isVolatile && (persistentBytes > 0 || waiting !== undefined));
  // ⚑ soft-tags-spare-other-items
  const hard = new Set(mayPin ? namespace.soft.overflowOf(tags) : []);
  return (tags.length === 0 ? [""] : tags).map((tag) => {
    return { kind: hard.has(tag) ? "invalidate-tag" : "soften", namespace: id, tag };
  });
}
