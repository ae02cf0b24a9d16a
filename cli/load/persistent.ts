// The retry loop of the load generators: repeats a request until it succeeds or times out. The time
// from first attempt to success measures an outage as an application would see it.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError, type CallOptions } from "../../src/sdk/index.js";

/** The default time in milliseconds after which a request counts as failed. */
export const defaultTimeoutMs = 10_000;

const pauseMs = 20;

/** Milliseconds without any success after which the workload stops. */
const outageMsMax = 60_000;

/** The combined outcomes of repeated requests. */
export class Outcomes {
  /** Requests that never succeeded. */
  errors = 0;
  /**
   * The longest time from the first attempt to success, among requests that failed at least once.
   */
  longestErrorMs = 0;
  /** The last error of a request that never succeeded. */
  lastError: CacheError | undefined;
  /** When the first failed request since the last success began. */
  #downSince: number | undefined;

  /** Whether nothing has succeeded for a minute, so that the workload should stop. */
  get isDown(): boolean {
    return this.#downSince !== undefined && performance.now() - this.#downSince > outageMsMax;
  }

  recordSuccess(): void {
    this.#downSince = undefined;
  }

  /** Records a request that never succeeded. */
  recordFailure(startedAt: number, error: CacheError): void {
    this.errors++;
    this.lastError = error;
    this.#downSince ??= startedAt;
  }
}

/**
 * Runs a request until it succeeds or times out, by default after ten seconds. The client's
 * internal retries count as failures. Redirects to the current owner do not.
 * @param request must call `options` before every operation, so that all share one deadline
 * @returns whether it succeeded
 * @throws errors that a retry cannot fix: bugs and permanent rejections
 */
export async function retry(
  request: (options: () => CallOptions) => Promise<void>,
  outcomes: Outcomes,
  timeoutMs = defaultTimeoutMs,
): Promise<boolean> {
  const startedAt = performance.now();
  let failed = false;
  let cause: CacheError | undefined;
  const onRetry = (error: CacheError): void => {
    if (error.code !== "STALE_EPOCH" && error.code !== "WRONG_OWNER") failed = true;
  };
  const options = (): CallOptions => {
    const remainingMs = timeoutMs - (performance.now() - startedAt);
    return { timeoutMs: Math.max(1, remainingMs), onRetry };
  };
  for (;;) {
    try {
      await request(options);
      if (failed) {
        const elapsed = performance.now() - startedAt;
        outcomes.longestErrorMs = Math.max(outcomes.longestErrorMs, elapsed);
      }
      outcomes.recordSuccess();
      return true;
    } catch (error) {
      if (!(error instanceof CacheError) || cannotSucceed(error)) throw error;
      failed = true;
      // The last attempt may have only a millisecond, so its timeout says nothing about the cause.
      const isTimeout = error.code === "INDETERMINATE" || error.code === "DEADLINE_EXCEEDED";
      if (cause === undefined || !isTimeout) cause = error;
      if (performance.now() - startedAt + pauseMs >= timeoutMs) {
        outcomes.recordFailure(startedAt, cause);
        return false;
      }
      await delay(pauseMs);
    }
  }
}

/** Whether every further request would be refused in the same way. */
function cannotSucceed(error: CacheError): boolean {
  const { code } = error;
  return (
    code === "UNKNOWN_NAMESPACE" ||
    code === "INVALID_ARGUMENT" ||
    code === "ITEM_TOO_LARGE" ||
    code === "KEY_TOO_LARGE" ||
    code === "UNIMPLEMENTED"
  );
}
