// The per-call options (timeout, abort signal, retry callback) and their validation, which runs
// before anything is sent. Many calls may share one signal, and callbacks may throw.

import { type CacheError, invalid } from "../model/cache-error.js";
import { notify } from "./events.js";

/** Options of a single operation. */
export type CallOptions = {
  /** Timeout in milliseconds, including retries; capped at 60,000. Default: the client's. */
  readonly timeoutMs?: number | undefined;
  /**
   * Aborts the operation. An aborted write may or may not have been applied. The error's `cause` is
   * the signal's reason.
   */
  readonly signal?: AbortSignal | undefined;
  /** Called before each retry with the error of the attempt that failed or timed out. */
  readonly onRetry?: ((error: CacheError) => void) | undefined;
};

/** The default for omitted options; it needs no validation. */
export const noOptions: CallOptions = {};

/**
 * The caller's timeout. A value that is not a number would never expire.
 * @throws {CacheError} INVALID_ARGUMENT when it is not positive
 */
export function timeoutOf({ timeoutMs }: CallOptions): number | undefined {
  if (timeoutMs === undefined || (typeof timeoutMs === "number" && timeoutMs > 0)) return timeoutMs;
  throw invalid(`timeoutMs must be a number above 0, not ${JSON.stringify(timeoutMs)}`);
}

/** @throws {CacheError} INVALID_ARGUMENT naming the invalid option */
export function checkCallOptions(options: CallOptions): void {
  if (options === noOptions) return;
  if (typeof options !== "object" || options === null) {
    throw invalid(
      `options must be an object such as { ttl: "10m" }, not ${JSON.stringify(options)}`,
    );
  }
  timeoutOf(options);
  const { signal, onRetry } = options;
  if (signal !== undefined && typeof signal?.addEventListener !== "function") {
    throw invalid("signal must be an AbortSignal, such as new AbortController().signal");
  }
  if (onRetry !== undefined && typeof onRetry !== "function") {
    throw invalid(`onRetry must be a function, not ${JSON.stringify(onRetry)}`);
  }
}

export function notifyRetry({ onRetry }: CallOptions, error: CacheError): void {
  if (onRetry !== undefined) notify("onRetry", () => onRetry(error));
}

/** The callbacks registered for one signal, and their shared listener. */
type AbortListeners = { readonly calls: Set<() => void>; readonly listener: () => void };

const bySignal = new WeakMap<AbortSignal, AbortListeners>();

/**
 * Calls back when the signal is aborted, until the returned function is called. A signal gets only
 * one listener, however many calls share it.
 */
export function whenAborted(signal: AbortSignal, call: () => void): () => void {
  const waiting = bySignal.get(signal) ?? listenTo(signal);
  waiting.calls.add(call);
  return () => {
    waiting.calls.delete(call);
    if (waiting.calls.size > 0 || bySignal.get(signal) !== waiting) return;
    // A signal made by `AbortSignal.any` is kept alive by its listeners.
    signal.removeEventListener("abort", waiting.listener);
    bySignal.delete(signal);
  };
}

function listenTo(signal: AbortSignal): AbortListeners {
  const calls = new Set<() => void>();
  const listener = (): void => {
    for (const call of calls) call();
  };
  const waiting = { calls, listener };
  bySignal.set(signal, waiting);
  signal.addEventListener("abort", listener, { once: true });
  return waiting;
}

/**
 * The key of an internal read option: the result is no part of the value that an enclosing loader
 * builds. It is registered, since an adapter and its client may come from different bundles.
 */
export const notAnInput: unique symbol = Symbol.for("holdfast.notAnInput");

/** The key of an internal option: a function that returns true once no attempt may start. */
export const stopsRetrying: unique symbol = Symbol("stopsRetrying");
export type RetryOptions = CallOptions & { readonly [stopsRetrying]?: () => boolean };

/** The key of an internal option: the request finds out whether an outage has ended. */
export const isProbe: unique symbol = Symbol("isProbe");

/** The key of an internal read option: whether the read itself avoids items with queued tags. */
export const checksTags: unique symbol = Symbol("checksTags");

/** The key of an adapter's option: if this set fails in an outage, its key is queued. */
export const invalidatesOnFailure: unique symbol = Symbol.for("holdfast.invalidatesOnFailure");

/** The key of an adapter's option: the caller retries this invalidation itself. */
export const neverReplayed: unique symbol = Symbol.for("holdfast.neverReplayed");
