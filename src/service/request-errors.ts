// The errors of routed requests: which ones allow a retry, and what the caller receives.

import { ReplacedAttemptError } from "../driver/shard/refusals.js";
import type { ShardResult } from "../driver/shard/shard-call.js";
import { CacheError, type ErrorCode } from "../model/cache-error.js";
import { type DataRequest, isRead } from "../model/data-request.js";
import { hasReason } from "../model/error-reason.js";
import type { Shard, ShardMap } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";
import type { DataNode } from "./data-node.js";
import type { RequestContext } from "./request-context.js";
import { shardOf } from "./request-shard.js";
import { shardRecordView } from "./shard-record.js";

/** The minimum remaining time for another attempt at the primary. */
const retryMsMin = 200;

/** Whether another attempt may succeed. */
export function mayRetry(context: RequestContext, error: CacheError, clock: Clock): boolean {
  const remainingMs = context.options.deadline - clock.now();
  if (remainingMs <= 0 || context.options.caller?.isDisconnected === true) return false;
  // On the primary's own node, two attempts would replace each other in a busy loop.
  if (error instanceof ReplacedAttemptError) return false;
  switch (error.code) {
    case "NO_PRIMARY":
      // With so little time left, the primary would time out again.
      if (remainingMs < retryMsMin) return false;
      return context.options.mayForward && context.options.epoch === 0;
    case "WRONG_OWNER":
    case "STALE_EPOCH":
    case "SHUTTING_DOWN":
      return context.options.mayForward && context.options.epoch === 0;
    case "INDETERMINATE":
      // ⚑ lost-reply-is-final
      if (hasReason(error, "reply-lost")) return false;
      if (hasReason(error, "duplicate-write")) return false;
      return context.options.mayForward && isRepeatable(context.request);
    default:
      return false;
  }
}

/** Whether a request that may have taken effect can safely be sent again. */
function isRepeatable(request: DataRequest): boolean {
  // ⚑ repeat-needs-identity
  return isRead(request) || !("identity" in request) || request.identity !== undefined;
}

/** The result for the caller if an earlier attempt may have succeeded: never a plain refusal. */
export function asIndeterminate(executed: ShardResult): ShardResult {
  if (executed.ok || executed.error.outcome !== "refused") return executed;
  const { message, details } = executed.error;
  const text = `${message}; an earlier attempt may have taken effect`;
  return { ok: false, error: new CacheError("INDETERMINATE", text, { details }) };
}

/** Errors carry this so that the caller can correct its map. */
export function shardRecordOf(
  map: ShardMap,
  request: DataRequest,
): ReturnType<typeof shardRecordView> | undefined {
  const shard = shardOf(map, request);
  return shard === undefined ? undefined : shardRecordView(map, shard);
}

/** Whether the request failed because its shard is unavailable. */
export function reportsOutage(error: CacheError | undefined): boolean {
  return (error?.details as { isUnavailable?: boolean } | undefined)?.isUnavailable === true;
}

/** Creating errors is slow, so consecutive equal refusals for one shard share an error. */
export class RefusalCache {
  readonly #node: DataNode;
  #shard: Shard | undefined;
  #error: CacheError | undefined;

  constructor(node: DataNode) {
    this.#node = node;
  }

  errorFor(request: DataRequest, code: ErrorCode, message: string): CacheError {
    const map = this.#node.map();
    const shard = shardOf(map, request);
    const last = this.#error;
    const isCutOff = code === "NO_PRIMARY" && this.#node.isCutOff();
    const isUnavailable =
      code === "NO_PRIMARY" && !isCutOff && this.#node.availability.isUnavailable(shard);
    const isSame = this.#shard === shard && last?.code === code && last.message === message;
    if (isSame && reportsOutage(last) === isUnavailable) return last;
    const record = shardRecordOf(map, request);
    const flags = isCutOff ? { isCutOff } : isUnavailable ? { isUnavailable } : undefined;
    const details = flags === undefined ? record : { ...record, ...flags };
    this.#shard = shard;
    this.#error = new CacheError(code, message, { details });
    return this.#error;
  }
}
