// Decides the most frequent write without creating an object: a plain set that replaces no item
// with rare fields, and for which nothing must be evicted. For these, evaluate.ts decides the same.
// Hot path: bench:sdk.

import { hash32 } from "../../base/hash.js";
import type { Sequence } from "../../model/ids.js";
import type { PlainSet, PlainSetRecord } from "../../model/plain-set.js";
import type { EvaluationContext } from "../../model/shard-store.js";
import { fitsAsIs } from "../budget.js";
import { plainFootprint } from "../footprint.js";
import type { Namespace } from "../namespace.js";
import { type Handle, none } from "../order/item-access.js";
import type { ShardState } from "../shard-state.js";
import { nothing } from "../shared-budget.js";
import { checkIdentity, checkKey, checkSet } from "./request-check.js";
import { expiresAt } from "./ttl.js";

/** Whether something of the present item must stay: a source's version, or a dirty value. */
function isBound(state: ShardState, namespace: Namespace, present: Handle): boolean {
  return state.items.hasExtras(present) || state.isDirty(namespace, present);
}

/** Fills the record. Returns false, and changes nothing, when the set needs `evaluate`. */
export function decidePlain(
  state: ShardState,
  request: PlainSet,
  { now, last }: EvaluationContext,
  record: PlainSetRecord,
): boolean {
  const { key, value, identity, ttl, ttlJitterPct: jitterPct } = request;
  if (request.loadStamp !== undefined) return false;
  if (identity !== undefined) {
    if (checkIdentity(identity) !== undefined) return false;
    if (state.dedupe.lookup(identity).kind !== "new") return false;
  }
  const namespace = state.named(request.namespace);
  if (namespace === undefined || namespace.config.ttlGraceMs > 0) return false;
  if (checkKey(key) !== undefined || checkSet(request) !== undefined) return false;
  const hash = hash32(key, namespace.seed);
  const present = state.find(namespace, key, hash);
  if (present !== none && isBound(state, namespace, present)) return false;
  const bytes = plainFootprint(key.length + value.length);
  if (namespace.budget.wanted !== nothing || bytes > namespace.itemBytesMax().bytes) return false;
  if (!fitsAsIs(state, namespace, bytes, present)) return false;
  const { config } = namespace;
  const expiry = expiresAt({ ttl, jitterPct, config, now, hash, last });
  record.namespace = namespace.id;
  record.key = key;
  record.value = value;
  record.stamp = last;
  record.conclude(identity, expiry);
  return state.memory.keepRoom(key.length, record, (last + 1) as Sequence);
}
