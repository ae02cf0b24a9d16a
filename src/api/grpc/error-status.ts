// Converts errors to gRPC: the status code from the error table, and a cache.v1.Error in the
// trailer.

import type { StatusObject } from "@grpc/grpc-js";
import { cache } from "../../gen/messages.js";
import { CacheError, errorTable, type Outcome } from "../../model/cache-error.js";
import type { CloseStatus } from "../../protocol/stream/frame-stream.js";
import { statusOf } from "../../protocol/stream/grpc-stream.js";
import { statusText } from "../../protocol/stream/status-text.js";
import { reportsOutage } from "../../service/request-errors.js";
import type { ShardRecordView } from "../../service/shard-record.js";
import type { RetryAfter } from "../admission/rate-limiter.js";

const outcomes: Readonly<Record<Outcome, cache.v1.Error.Outcome>> = {
  refused: cache.v1.Error.Outcome.REFUSED,
  indeterminate: cache.v1.Error.Outcome.INDETERMINATE,
};

/** With its base64 encoding and the status text, a trailer then stays below 8 KiB. */
const errorBytesMax = 3 * 1024;
/** The part of it that lists of names leave for the message. */
const messageBytesMin = 384;

/** The error as cache.v1.Error, with its shard record or unreached shards, if any. */
export function errorMessage(error: CacheError): cache.v1.Error.$Properties {
  const { code, outcome, retryable, details } = error;
  const message = statusText(error.message, errorBytesMax);
  const shard = isShardRecordView(details)
    ? { shard: shardMessage(details), cutOff: details.isCutOff === true }
    : {};
  const unreached = isUnreached(details) ? { unreached: [...details.unreached] } : {};
  const retry = isRetryAfter(details) ? { retryAfterMs: details.retryAfterMs } : {};
  const outage = reportsOutage(error) ? { unavailable: true } : {};
  const optional = { ...shard, ...unreached, ...retry, ...outage };
  return { code, outcome: outcomes[outcome], retryable, message, ...optional };
}

/** The closing status of a stream that fails with this error. */
export function errorCloseStatus(error: CacheError): CloseStatus {
  return {
    code: errorTable[error.code].grpcStatus,
    details: `${error.code}: ${error.message}`,
    error: encodeBounded(error),
  };
}

/** Every unreached shard stays, since clients take the others for invalidated. */
function encodeBounded(error: CacheError): Uint8Array {
  const whole = errorMessage(error);
  const all = whole.unreached ?? [];
  const longest = Math.max(0, ...all.map(({ missing }) => missing?.length ?? 0));
  for (let namesMax = longest; ; namesMax >>= 1) {
    const unreached = all.map((part) => ({
      ...part,
      missing: shortList(part.missing ?? [], namesMax),
    }));
    const rest = cache.v1.Error.encode({ ...whole, unreached, message: "" }).finish();
    const room = errorBytesMax - rest.length;
    if (room < messageBytesMin && namesMax > 0) continue;
    const message = statusText(error.message, Math.max(room, messageBytesMin));
    return cache.v1.Error.encode({ ...whole, unreached, message }).finish();
  }
}

/** The last entry keeps a shortened list from being mistaken for a complete or an empty one. */
function shortList(names: string[], countMax: number): string[] {
  if (names.length <= countMax) return names;
  return [...names.slice(0, countMax), `(${names.length - countMax} more)`];
}

export function errorStatus(error: CacheError): StatusObject {
  return statusOf(errorCloseStatus(error));
}

/** A CacheError is returned unchanged. All other errors become INTERNAL. */
export function asCacheError(error: unknown): CacheError {
  if (error instanceof CacheError) return error;
  const message = error instanceof Error ? error.message : String(error);
  return new CacheError("INTERNAL", message, { cause: error });
}

function isRetryAfter(details: unknown): details is RetryAfter {
  return typeof details === "object" && details !== null && "retryAfterMs" in details;
}

function isShardRecordView(details: unknown): details is ShardRecordView {
  return (
    typeof details === "object" && details !== null && "slots" in details && "epoch" in details
  );
}

/** The details of an Invalidate that missed some shards. */
type Unreached = { readonly unreached: readonly cache.v1.InvalidatedShard.$Properties[] };

function isUnreached(details: unknown): details is Unreached {
  return typeof details === "object" && details !== null && "unreached" in details;
}

function shardMessage(view: ShardRecordView): cache.v1.ShardRecord.$Properties {
  return {
    id: view.shard,
    slots: view.slots,
    epoch: view.epoch,
    configVersion: view.configVersion,
    primary: view.primary === undefined ? null : { node: view.primary },
    primaryAddress: view.address,
  };
}
