// Hedged requests for queries that any node can serve. The next address is tried as soon as one
// fails or is slow, and the first successful response wins.

import { CacheError } from "../../model/cache-error.js";
import { dialHint } from "../../protocol/stream/dialing.js";
import { failureOf } from "./call-failure.js";

export type HedgeOptions = {
  readonly addresses: readonly string[];
  /** The delay before the request is also sent to the next address. */
  readonly hedgeMs: number;
  /** Milliseconds until the request fails. */
  readonly timeoutMs: number;
  readonly now: () => number;
  readonly signal?: AbortSignal | undefined;
};

/**
 * Returns the first successful response from any address.
 * @throws {CacheError} a permanent error immediately; otherwise the last error, when every address
 * failed
 */
export function queryPeers<Reply>(
  query: (address: string, timeoutMs: number, signal: AbortSignal) => Promise<Reply>,
  options: HedgeOptions,
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const deadline = options.now() + options.timeoutMs;
    const waiting = [...options.addresses];
    // Cancels the other requests after a successful response.
    const cancellation = new AbortController();
    const { signal } = cancellation;
    const combined = options.signal ? AbortSignal.any([signal, options.signal]) : signal;
    const failures: unknown[] = [];
    let pending = 0;
    let isDone = false;
    let timer: NodeJS.Timeout | undefined;
    const finish = (end: () => void) => {
      isDone = true;
      clearTimeout(timer);
      end();
      cancellation.abort();
    };
    const next = () => {
      clearTimeout(timer);
      const address = waiting.shift();
      if (isDone || address === undefined) return;
      pending++;
      timer = setTimeout(next, options.hedgeMs);
      query(address, Math.max(1, deadline - options.now()), combined).then(
        (reply) => finish(() => resolve(reply)),
        (error: unknown) => {
          pending--;
          if (isDone) return;
          failures.push(error);
          if (isFinal(error)) finish(() => reject(error));
          else if (pending > 0 || waiting.length > 0) next();
          else finish(() => reject(combinedError(failures, options.addresses)));
        },
      );
    };
    if (waiting.length === 0) reject(new CacheError("NO_LEADER", "no node address is known"));
    else next();
  });
}

/** The last failure, or one error for all if no node can be reached. */
function combinedError(failures: readonly unknown[], addresses: readonly string[]): unknown {
  // A node's error is more informative than a failed connection.
  const nodeError = failures.findLast((failure) => failureOf(failure)?.kind === "answered");
  const last = nodeError ?? failures.at(-1);
  if (!failures.every((failure) => failureOf(failure)?.kind === "unreachable")) {
    if (!(last instanceof CacheError) || last.outcome === "refused") return last;
    if (last.code === "SHUTTING_DOWN") return new CacheError(last.code, last.message);
    // A query has no effect, so its outcome is never in doubt.
    const { message, details } = last;
    return new CacheError("DEADLINE_EXCEEDED", message, { cause: last, details });
  }
  const hint = dialHint(last instanceof CacheError ? last.message : "");
  const text = `no node can be reached at ${addresses.join(", ")}; ${hint}`;
  return new CacheError("NO_PRIMARY", text, { cause: last, details: failureOf(last) });
}

/** Whether other nodes would give the same response. */
function isFinal(error: unknown): boolean {
  return error instanceof CacheError && !error.retryable && failureOf(error)?.kind === "answered";
}
