// Translates gRPC rate limit and lock requests to atomic operations on a shard, and their results
// back.

import type { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import {
  buildLimitRequest,
  buildLockRequest,
  coordinationStep,
  decodeResponse,
  isCoordination,
} from "../../model/coordination/coordinate.js";
import type { DataReply, StepRequest } from "../../model/data-request.js";
import { limits } from "../../model/limits.js";
import { fenceFields } from "./reply-fence.js";
import { identityOf, keyField, namespaceName } from "./request-fields.js";

type Target = { readonly namespace: string; readonly key: Uint8Array };

/** @throws {CacheError} when a field is out of range */
export function limitRequest(message: cache.v1.LimitRequest): StepRequest {
  return coordinationStep(parseTarget(message), buildLimitRequest(message), identityOf(message));
}

/** @throws {CacheError} when a field is out of range */
export function lockRequest(message: cache.v1.LockRequest): StepRequest {
  const request = buildLockRequest(message);
  const isTake = request.kind === "lock" && request.want === "take";
  const waitMs = isTake ? Math.min(message.waitMs, limits.loadWaitMsMax) : 0;
  return { waitMs, ...coordinationStep(parseTarget(message), request) };
}

function parseTarget({ namespace, key }: Target): Target {
  return { namespace: namespaceName(namespace), key: keyField(key) };
}

export function coordinationResult(
  reply: Extract<DataReply, { kind: "step" }>,
): Extract<cache.v1.BatchResult.$Shape, { result?: "limit" | "lock" }> {
  if (!isCoordination(reply.result))
    throw new CacheError("INTERNAL", "unexpected response to a lock or rate limit request");
  const response = decodeResponse(reply.result);
  const fence = fenceFields(reply.fence);
  if (response.kind === "lock") {
    const { fenceToken, ahead, heldMs } = response;
    return { result: "lock", lock: { fenceToken, ahead, heldMs, ...fence } };
  }
  const { allowed, remaining, retryAfterMs, resetMs } = response;
  return { result: "limit", limit: { allowed, remaining, retryAfterMs, resetMs, ...fence } };
}
