// Time limits and cancellation for the steps of a load.

import { CacheError } from "../../model/cache-error.js";
import { whenAborted } from "../call-options.js";

/** The promise's result, or undefined if it takes longer than `ms` milliseconds. */
export async function within<Result>(
  ms: number,
  promise: Promise<Result>,
): Promise<Result | undefined> {
  // Aborting a promise-based timer would build two errors for every call.
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<undefined>((resolve) => {
    timer = setTimeout(resolve, ms, undefined);
  });
  try {
    return await Promise.race([promise, timeout]);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Waits for the promise of `start`, but at most `hardMs` milliseconds.
 * @throws {CacheError} DEADLINE_EXCEEDED on a timeout, or any error from `start`
 */
export async function withTimeout<Result>(
  hardMs: number,
  start: (signal: AbortSignal) => Promise<Result> | Result,
): Promise<Result> {
  const controller = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const expired = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      const text = `the load took longer than ${hardMs} ms; see hardTimeout and origin_timeout`;
      const error = new CacheError("DEADLINE_EXCEEDED", text);
      controller.abort(error);
      reject(error);
    }, hardMs);
    // A loader that never ends must not keep the process alive.
    timer.unref();
  });
  try {
    return await Promise.race([start(controller.signal), expired]);
  } finally {
    clearTimeout(timer);
  }
}

/** The promise, or a rejection with the signal's reason as soon as it is aborted. */
export function abortable<Result>(promise: Promise<Result>, signal?: AbortSignal): Promise<Result> {
  return signal === undefined ? promise : untilAborted(promise, signal);
}

function untilAborted<Result>(promise: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) reject(signal.reason);
    const stopListening = whenAborted(signal, () => reject(signal.reason));
    promise.then(resolve, reject).finally(stopListening);
  });
}
