// Converts a failed call to a `CacheError`. A node's own error arrives in a trailer or batch
// result; otherwise the transport status shows whether the request was ever sent.

import { type ServiceError, status } from "@grpc/grpc-js";
import { cache } from "../../gen/messages.js";
import { CacheError, isErrorCode, type Outcome } from "../../model/cache-error.js";
import { unsentPrefix } from "../../model/released-texts.js";
import { dialFailure } from "../../protocol/stream/dialing.js";
import type { CloseStatus } from "../../protocol/stream/frame-stream.js";
import { closeStatusOf } from "../../protocol/stream/grpc-stream.js";
import { FrameError } from "../../protocol/wire/frame-reader.js";
import type { ShardView } from "../map/shard-view.js";
import { shardViewOf } from "../map/wire-records.js";
import { invalidatedShardOf, type ShardReceipt } from "../receipt.js";

/** Classifies a call's failure for the retry logic. */
export type FailureKind =
  /** The node responded with an error. */
  | "answered"
  /** No connection could be made, so nothing was sent. */
  | "unreachable"
  /** The connection was lost after the request was sent. */
  | "dropped"
  /** No response arrived in time. */
  | "silent";

/** The `details` of every {@link CacheError} from a call. */
export type FailureDetails = {
  readonly kind: FailureKind;
  /** The shard's record, as reported by the rejecting node. */
  readonly shard: ShardView | undefined;
  /** For an invalidation: the shards that it did not reach. */
  readonly unreached: readonly ShardReceipt[];
  /**
   * Whether the node rejected the request because it is partitioned from the cluster's majority.
   */
  readonly isCutOff?: boolean;
  /** Whether the node has found no primary for longer than a failover takes. */
  readonly isUnavailable?: boolean;
  /** The node's suggested retry delay in milliseconds; 0 means none. */
  readonly retryAfterMs?: number;
  /** Whether the node rejected the request because it had queued for too long. */
  readonly isShed?: boolean;
};

/** The details of an error, or undefined when it does not come from a call. */
export function failureOf(error: unknown): FailureDetails | undefined {
  if (!(error instanceof CacheError)) return undefined;
  const details = error.details;
  if (typeof details !== "object" || details === null) return undefined;
  return "kind" in details && "unreached" in details ? (details as FailureDetails) : undefined;
}

export function errorOfMessage(message: cache.v1.Error.$Properties): CacheError {
  const text = message.message ?? "";
  const code = message.code ?? "";
  const details: FailureDetails = {
    kind: "answered",
    shard: message.shard ? shardViewOf(message.shard) : undefined,
    unreached: (message.unreached ?? []).map(invalidatedShardOf),
    isCutOff: message.cutOff ?? false,
    isUnavailable: message.unavailable ?? false,
    retryAfterMs: message.retryAfterMs ?? 0,
    isShed: message.shed ?? false,
  };
  const outcome: Outcome =
    message.outcome === cache.v1.Error.Outcome.INDETERMINATE ? "indeterminate" : "refused";
  if (isErrorCode(code)) return new CacheError(code, text, { details, outcome });
  return new CacheError("INTERNAL", `${code}: ${text}`, { details, outcome });
}

/** Converts a grpc-js error. */
export function errorOfCall(error: ServiceError, address: string): CacheError {
  return errorOfCloseStatus(closeStatusOf(error), address);
}

/** The error for requests still pending when a stream or call closed. */
export function errorOfCloseStatus(closeStatus: CloseStatus, address: string): CacheError {
  const nodeError = decodeError(closeStatus.error);
  if (nodeError !== undefined) return nodeError;
  const text = closeStatus.details;
  if (text.startsWith(unsentPrefix) && closeStatus.code === status.UNAVAILABLE) {
    const reason = text.slice(unsentPrefix.length);
    return callError("NO_PRIMARY", "unreachable", `${address} cannot be reached: ${reason}`);
  }
  switch (closeStatus.code) {
    case status.OK:
      return disconnectError(address, "closed by the node");
    case status.UNAVAILABLE:
      return closeStatus.isUnsent === true || isNeverSent(text)
        ? callError(
            "NO_PRIMARY",
            "unreachable",
            `${address} cannot be reached: ${dialFailure(text)}`,
          )
        : callError("INDETERMINATE", "dropped", `connection to ${address} was lost: ${text}`);
    case status.DEADLINE_EXCEEDED:
      return text.includes("Waiting for LB pick") || text.startsWith(unsentPrefix)
        ? callError("DEADLINE_EXCEEDED", "silent", `timed out connecting to ${address}`)
        : callError("INDETERMINATE", "silent", `${address} did not respond in time`);
    case status.RESOURCE_EXHAUSTED:
      return text.includes("larger than")
        ? callError("ITEM_TOO_LARGE", "answered", text)
        : callError("OVERLOADED", "answered", text);
    case status.INVALID_ARGUMENT:
      return callError("INVALID_ARGUMENT", "answered", text);
    // From the application's token function, or a proxy. Neither says anything about the node.
    case status.UNAUTHENTICATED:
      return callError("UNAUTHENTICATED", "answered", text);
    case status.NOT_FOUND:
      return callError("NOT_FOUND", "answered", text);
    case status.UNIMPLEMENTED:
      return callError(
        "UNIMPLEMENTED",
        "answered",
        `${address} is probably too old for this request; finish the upgrade (${text})`,
      );
    default:
      return callError("INDETERMINATE", "dropped", `call to ${address} failed: ${text}`);
  }
}

/** The connection was lost after the request was sent. */
export function disconnectError(address: string, reason: string): CacheError {
  return callError("INDETERMINATE", "dropped", `connection to ${address} was lost: ${reason}`);
}

/** The request was never sent. */
export function unsentError(address: string, reason: string): CacheError {
  return callError("NO_PRIMARY", "unreachable", `request not sent to ${address}: ${reason}`);
}

/** The error for operations that fail fast while no node responds. */
export function outageError(): CacheError {
  const text = "no node responds; requests fail fast until the client reconnects automatically";
  return callError("NO_PRIMARY", "unreachable", text);
}

/** The deadline passed before the request could be sent. */
export function sendTimeoutError(address: string): CacheError {
  return callError(
    "DEADLINE_EXCEEDED",
    "silent",
    `timed out before the request could be sent to ${address}`,
  );
}

export function noResponseError(message: string): CacheError {
  return callError("INDETERMINATE", "silent", message);
}

/** The caller aborted a running operation. */
export function abortedError(signal: AbortSignal): CacheError {
  return new CacheError("INDETERMINATE", "aborted by the caller", { cause: signal.reason });
}

/** The caller had aborted the operation before it began. */
export function abortedBeforeStartError(signal: AbortSignal): CacheError {
  const text = "aborted by the caller before it was sent";
  return new CacheError("DEADLINE_EXCEEDED", text, { cause: signal.reason });
}

/** The response cannot be decoded, or the application's codec failed on the value. */
export function unreadableError(error: unknown): CacheError {
  if (error instanceof CacheError) return error;
  const reason = error instanceof Error ? error.message : String(error);
  return error instanceof FrameError
    ? new CacheError("INTERNAL", `cannot decode the response: ${reason}`, { cause: error })
    : new CacheError("INVALID_ARGUMENT", `the codec cannot decode the value: ${reason}`, {
        cause: error,
      });
}

/** Decodes a cache.v1.Error; undefined if it is missing or malformed. */
function decodeError(bytes: Uint8Array | undefined): CacheError | undefined {
  if (bytes === undefined) return undefined;
  try {
    return errorOfMessage(cache.v1.Error.decode(bytes));
  } catch {
    return undefined;
  }
}

/** The prefixes of grpc-js messages for calls that were never sent. */
const neverSentTexts = [
  "No connection established",
  "Name resolution failed",
  "Stream refused",
  "Channel closed before call started",
];

function isNeverSent(text: string): boolean {
  return neverSentTexts.some((start) => text.startsWith(start));
}

function callError(
  code:
    | "NO_PRIMARY"
    | "INDETERMINATE"
    | "DEADLINE_EXCEEDED"
    | "ITEM_TOO_LARGE"
    | "OVERLOADED"
    | "INVALID_ARGUMENT"
    | "UNAUTHENTICATED"
    | "NOT_FOUND"
    | "UNIMPLEMENTED",
  kind: FailureKind,
  message: string,
): CacheError {
  const details: FailureDetails = { kind, shard: undefined, unreached: [] };
  return new CacheError(code, message, { details });
}
