// Requests and records in the form that the engine's fast path accepts.

import { viewOf } from "../../../src/base/byte-ranges.js";
import { concatBytes, utf8 } from "../../../src/base/bytes.js";
import { PlainReader } from "../../../src/core/replication/plain-record.js";
import { bytesOfRecord } from "../../../src/core/replication/stream-record.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import type { FillRequest, SetRequest } from "../../../src/model/data-request.js";
import { FastPathItem, noClient } from "../../../src/model/fast-path-item.js";
import type { NamespaceId, Sequence, ShardTime } from "../../../src/model/ids.js";
import type { ReadResult } from "../../../src/model/read-result.js";
import type {
  EvaluationContext,
  MutationRequest,
  ShardStore,
} from "../../../src/model/shard-store.js";

/** The record as a backup reads it from a frame: a plain item, if it can be one. */
export function asReceived(sequence: Sequence, time: ShardTime, record: DataRecord): DataRecord {
  if (record.kind !== "set" || !Number.isInteger(time)) return record;
  const bytes = bytesOfRecord({ sequence, time, record });
  return new PlainReader(bytes, viewOf(bytes)).read(0) ?? record;
}

/** The records that the fast path produces for a request, or undefined if it declines. */
export function evaluateOnFastPath(
  store: ShardStore,
  request: MutationRequest,
  { now, last }: EvaluationContext,
): DataRecord[] | undefined {
  const item = new FastPathItem();
  const namespace = store.resolve(request.namespace)?.id;
  if (namespace === undefined || !fillPlainSet(item, request)) return undefined;
  const evictions = store.evaluatePlain(Object.assign(item, { namespace, time: now, stamp: last }));
  if (evictions === undefined) return undefined;
  if (item.sequence !== last + evictions.length + 1) throw new Error("a set follows its evictions");
  return [...evictions, item];
}

/** Like {@link ShardStore.read}, but uses the fast path where possible. */
export function readOnFastPath(
  store: ShardStore,
  { namespace, key, time }: { namespace: NamespaceId; key: Uint8Array; time: ShardTime },
  out: ReadResult,
): boolean {
  const item = Object.assign(new FastPathItem(), { namespace, time });
  item.setKeyRange(viewOf(key), 0, key.length);
  return store.readPlain(item, out) ? out.isHit : store.read(namespace, key, time, out);
}

/** Fills the item from a set or fill. Returns false for other requests or uncommon fields. */
function fillPlainSet(item: FastPathItem, request: MutationRequest): boolean {
  if (request.kind !== "set" && request.kind !== "fill") return false;
  const { key, tags, graceMs, identity } = request;
  const value = plainValueOf(request);
  if (value === undefined || graceMs !== undefined) return false;
  if (request.kind === "fill") item.lease = request.lease as Sequence;
  const frame = concatBytes([key, value, utf8(identity?.clientId ?? "")]);
  item.setKeyRange(viewOf(frame), 0, key.length);
  item.valueAt = key.length;
  item.valueEnd = key.length + value.length;
  item.tags = tags;
  item.ttl = request.ttl;
  item.ttlJitterPct = request.ttlJitterPct;
  item.writeConcern = request.writeConcern;
  item.clientId = identity?.clientId ?? noClient;
  item.clientAt = item.valueEnd;
  item.clientEnd = frame.length;
  item.requestSeq = identity?.requestSeq ?? 0;
  item.ackedUpTo = identity?.ackedUpTo ?? 0;
  return true;
}

function plainValueOf(request: SetRequest | FillRequest): Uint8Array | undefined {
  if (request.kind === "set") {
    const isPlain = request.condition.kind === "none" && request.loadStamp === undefined;
    return isPlain ? request.value : undefined;
  }
  const { loaded, lease, derived, cutoff, isWrite, fromOrigin, ttlJitterPct } = request;
  const isRare = derived || isWrite || fromOrigin || (cutoff ?? ttlJitterPct) !== undefined;
  return loaded.kind === "value" && lease !== 0 && !isRare ? loaded.value : undefined;
}
