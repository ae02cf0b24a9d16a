// Converts errors to gRPC: the status code from the error table, and a cache.v1.Error in the
// trailer.

import type { StatusObject } from "@grpc/grpc-js";
import { cache } from "../../gen/messages.js";
import { CacheError, errorTable, type Outcome } from "../../model/cache-error.js";
import type { CloseStatus } from "../../protocol/stream/frame-stream.js";
import { statusOf } from "../../protocol/stream/grpc-stream.js";
import { reportsOutage } from "../../service/request-errors.js";
import type { ShardRecordView } from "../../service/shard-record.js";
import type { RetryAfter } from "../admission/rate-limiter.js";

const outcomes: Readonly<Record<Outcome, cache.v1.Error.Outcome>> = {
  refused: cache.v1.Error.Outcome.REFUSED,
  indeterminate: cache.v1.Error.Outcome.INDETERMINATE,
};

/** The error as cache.v1.Error, with its shard record or unreached shards, if any. */
export function errorMessage(error: CacheError): cache.v1.Error.$Properties {
  const { code, outcome, retryable, message, details } = error;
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
    error: cache.v1.Error.encode(errorMessage(error)).finish(),
  };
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
