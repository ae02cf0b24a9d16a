// One attempt of an invalidation on a node's request stream, which costs the node a fraction of a
// unary call. The caller chooses the node and retries.

import { cache } from "../../gen/messages.js";
import type { CacheError } from "../../model/cache-error.js";
import { slot } from "../../model/ids.js";
import type { TraceContext } from "../../model/trace-context.js";
import { resultField } from "../../protocol/wire/reply-frames.js";
import { whenAborted } from "../call-options.js";
import { Attempt } from "./attempt.js";
import { abortedBeforeStartError, abortedError, noResponseError } from "./call-failure.js";
import type { NodeStreams } from "./node-streams.js";
import { expectField, type Operation, writeGenerated } from "./operation.js";
import type { CallTarget } from "./unary-call.js";

export type InvalidationStreams = Pick<NodeStreams, "submit" | "cancel">;

export function invalidateOnStream(
  streams: InvalidationStreams,
  invalidate: cache.v1.InvalidateRequest.$Properties,
  { address, timeoutMs, signal }: CallTarget,
  now: number,
  trace: TraceContext | undefined,
): Promise<cache.v1.InvalidateResponse> {
  if (signal?.aborted) return Promise.reject(abortedBeforeStartError(signal));
  return new Promise((resolve, reject) => {
    const end = (): void => {
      owner.isDone = true;
      stopListening?.();
    };
    const fail = (error: CacheError): void => {
      end();
      reject(error);
    };
    const owner = {
      deadline: now + timeoutMs,
      isDone: false,
      span: { trace },
      onResponse: (_: Attempt, response: unknown): void => {
        end();
        resolve(response as cache.v1.InvalidateResponse);
      },
      onFailure: (_: Attempt, error: CacheError) => fail(error),
      onDeadline: () => fail(noResponseError(`${address} did not respond in time`)),
      onOverdue: () => undefined,
      isRouteStale: () => false,
    };
    const route = { address, epoch: 0, settled: true };
    const operation = operationOf(invalidate, timeoutMs);
    const attempt = new Attempt(owner, operation, route, now, owner.deadline);
    const stopListening =
      signal &&
      whenAborted(signal, () => {
        streams.cancel(attempt);
        fail(abortedError(signal));
      });
    streams.submit(attempt);
  });
}

function operationOf(
  invalidate: cache.v1.InvalidateRequest.$Properties,
  waitMs: number,
): Operation {
  return {
    // Like a delete, it is idempotent and never shed.
    kind: "delete",
    slot: slot(0),
    requestSeq: 0,
    anyReplica: false,
    hasOwnStream: true,
    // The node may wait for its peers. That must not block other operations or liveness probes.
    waitMs,
    write: (to, { tag, deadlineMs, trace }) =>
      writeGenerated(to, { tag, deadlineMs, invalidate, ...(trace && { trace }) }),
    read(from, result) {
      expectField(result, resultField.invalidate, "delete");
      return cache.v1.InvalidateResponse.decode(from.buffer.subarray(result.at, result.end));
    },
  };
}
