// Wraps one unary gRPC call in a promise that settles by its deadline and rejects only with a
// `CacheError`.

import { assertValid, textProblem } from "../../model/argument-check.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import { abortedBeforeStartError, abortedError, errorOfCall } from "./call-failure.js";
import type { ChannelPool } from "./channel-pool.js";

/** A unary method, as the generated service tables describe it. */
export type UnaryMethod<Request, Reply> = {
  readonly path: string;
  readonly requestSerialize: (message: Request) => Buffer;
  readonly requestDeserialize: (bytes: Buffer) => unknown;
  readonly responseDeserialize: (bytes: Buffer) => Reply;
};

export type CallPool = Pick<
  ChannelPool,
  "channel" | "trackCall" | "untrackCall" | "isClosed" | "headers"
>;

export type CallTarget = {
  readonly pool: CallPool;
  readonly address: string;
  /** Milliseconds until the call fails. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
};

/**
 * Calls a method once.
 * @throws {CacheError} the node's or the transport's error; its `details` are a FailureDetails
 */
export function callUnary<Request, Reply>(
  method: UnaryMethod<Request, Reply>,
  request: Request,
  target: CallTarget,
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const { signal } = target;
    if (signal?.aborted) {
      reject(abortedBeforeStartError(signal));
      return;
    }
    const { pool, address } = target;
    const onAbort = () => call.cancel();
    const call = pool
      .channel(address)
      .makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        pool.headers,
        { deadline: Date.now() + Math.max(1, Math.ceil(target.timeoutMs)) },
        (error, reply) => {
          signal?.removeEventListener("abort", onAbort);
          pool.untrackCall(call);
          if (error !== null) {
            const closed = pool.isClosed ? closedError() : undefined;
            const failure = closed ?? errorOfCall(error, address);
            reject(signal?.aborted ? abortedError(signal) : failure);
          } else if (reply === undefined) {
            reject(new CacheError("INTERNAL", `${address} sent an empty response`));
          } else {
            resolve(reply);
          }
        },
      );
    pool.trackCall(call);
    signal?.addEventListener("abort", onAbort, { once: true });
  });
}

/**
 * Checks that a request survives encoding unchanged. protobuf would encode text in place of a
 * number as 0, and for example fail over a shard that the caller did not specify.
 * @throws {CacheError} INVALID_ARGUMENT naming the field
 */
export function checkRoundTrip<Request extends object>(
  method: UnaryMethod<Request, unknown>,
  request: Request,
): void {
  const fields = Object.entries(request);
  for (const [name, given] of fields)
    if (typeof given === "string") assertValid(textProblem(name, given));
  let decoded: object;
  try {
    decoded = method.requestDeserialize(method.requestSerialize(request)) as object;
  } catch (error) {
    throw invalid(`cannot encode the request: ${String(error)}`);
  }
  const decodedFields = new Map<string, unknown>(Object.entries(decoded));
  for (const [name, given] of fields) {
    // Default values are not sent. They are on the message's prototype.
    const actual = decodedFields.get(name) ?? Reflect.get(decoded, name);
    if (JSON.stringify(actual) === JSON.stringify(given)) continue;
    throw invalid(`invalid value for ${name}: ${JSON.stringify(given)}`);
  }
}

/** The client was closed during the call. */
function closedError(): CacheError {
  return new CacheError("SHUTTING_DOWN", "this client is closed", { outcome: "indeterminate" });
}
