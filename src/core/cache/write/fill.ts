// Evaluates the result of loading a missing key from the database, storing either the value or a
// negative cache entry.

import { emptyBytes } from "../../../base/bytes.js";
import { isRetryable } from "../../../model/cache-error.js";
import type { MutationOutcome } from "../../../model/data-record.js";
import type { FillRequest, SetRequest, TtlChoice } from "../../../model/data-request.js";
import { limits } from "../../../model/limits.js";
import { loadedJitterPct } from "../../../model/loaded-ttl.js";
import type { StoredConfig } from "../../../model/namespace-config.js";
import type { Evaluation } from "../../../model/shard-store.js";
import { evaluateSet, outdatedBy } from "./set.js";
import { storedOutcome, type Target, type WriteContext } from "./write-context.js";

const superseded: MutationOutcome = { ...storedOutcome, status: "CONDITION_NOT_MET" };

/**
 * Stores a loaded value if its lease is still valid. The load began at the lease's stamp. In every
 * case, the lease ends, so that no caller waits for its expiry. Late fills need no deduplication,
 * since a lease is never reinstated.
 */
export function evaluateFill(
  context: WriteContext,
  target: Target,
  request: FillRequest,
): Evaluation {
  const filled = redeemLease(context, target, request);
  // ⚑ write-through-outdates-stamps
  if (!request.isWrite || filled.kind !== "apply") return filled;
  // A reader that missed while the origin was being written may have loaded the old row. The
  // delete outdates its load stamp.
  const outdate = { kind: "delete", namespace: context.namespace.id, key: request.key } as const;
  return { ...filled, records: [outdate, ...filled.records], insync: true };
}

function redeemLease(context: WriteContext, target: Target, request: FillRequest): Evaluation {
  const { state, namespace } = context;
  const { hash } = target;
  const lease = state.leases.at(hash);
  // ⚑ fill-needs-load-lease
  if (lease?.stamp !== request.lease) return context.conditionFailed(target, false);
  const records = [{ kind: "lease-end", hash } as const];
  // ⚑ derived-fill-follows-round
  const overlapsRound = request.cutoff !== undefined && lease.from <= request.cutoff;
  if (overlapsRound || storesNothing(request, namespace.config)) {
    // A caller that arrived after a change must not see the earlier state.
    const isStale = overlapsRound || outdatedBy(context, target, request.lease, request.tags) > 0;
    const outcome = isStale ? superseded : storedOutcome;
    return { kind: "apply", records, insync: false, outcome, existed: false };
  }
  const isNegative = request.loaded.kind === "not-found";
  const stored = evaluateSet(context, target, toSetRequest(request, namespace.config), isNegative);
  if (stored.kind === "apply") namespace.recordLoad(context.now - lease.from);
  // End the lease unless a retry may succeed, since it would never be used.
  if (stored.kind === "refuse") return isRetryable(stored.code) ? stored : { ...stored, records };
  if (stored.kind !== "answer") return stored;
  const { insync, outcome } = stored;
  return { kind: "apply", records, insync, outcome, existed: false };
}

/** Whether a fill stores nothing: the load failed, or the namespace has no negative caching. */
function storesNothing({ loaded, ttl }: FillRequest, config: StoredConfig): boolean {
  if (loaded.kind === "not-found") return ttl === "default" && config.ttlNegativeMs === 0;
  return loaded.kind === "failed";
}

/** The set that corresponds to a fill, without its lease. */
function toSetRequest(fill: FillRequest, config: StoredConfig): SetRequest {
  const { loaded, lease } = fill;
  return {
    value: loaded.kind === "value" ? loaded.value : emptyBytes,
    condition: { kind: "none" },
    // ⚑ fill-is-dated
    loadStamp: lease,
    ...fill,
    kind: "set",
    ttl: loaded.kind === "value" ? fill.ttl : negativeTtl(fill.ttl, config),
    ttlJitterPct: fill.ttlJitterPct ?? loadedJitterPct(config),
  };
}

function negativeTtl(ttl: TtlChoice, config: StoredConfig): number {
  if (ttl === "default") return config.ttlNegativeMs;
  return ttl === "none" ? limits.ttlMsMax : ttl;
}
