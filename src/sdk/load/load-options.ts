// The loader function of an application, its arguments, and the options for how a loaded value is
// kept and waited for.

import { limits } from "../../model/limits.js";
import type { WriteConcern } from "../../model/namespace-config.js";
import { checkCallOptions, noOptions } from "../call-options.js";
import {
  concernOf,
  durationOf,
  keepingTime,
  type Ttl,
  tagList,
  ttlOf,
  wholeNumber,
} from "../item-fields.js";
import type { Names } from "../unheeded-options.js";

/** The argument of a loader. */
export type LoadContext<Value> = {
  /** Aborted when the load takes longer than `hardTimeout`. */
  readonly signal: AbortSignal;
  /** The expired value, if there is one within its grace. */
  readonly stale: Value | undefined;
  /** Adds tags to the value. Together with the tags from the options, at most 16. */
  readonly setTags: (tags: readonly string[]) => void;
  /**
   * Return its result if the origin has no such value. `ttl` sets how long the cache remembers
   * that; the default is the namespace's `ttl_negative`. Returning undefined does the same.
   */
  readonly notFound: (options?: { readonly ttl?: Ttl | undefined }) => undefined;
};

/** Loads one value from its origin. */
export type Loader<Value> = (
  context: LoadContext<Value>,
) => Promise<Value | undefined> | Value | undefined;

/**
 * Loads several values. It returns one result for each key, in the same order, with undefined for
 * missing values. Database rows may be missing or reordered: look them up in a Map.
 */
export type ManyLoader<Key, Value> = (
  keys: readonly Key[],
  context: Pick<LoadContext<Value>, "signal">,
) => Promise<readonly (Value | undefined)[]> | readonly (Value | undefined)[];

/** Options of `getOrLoad`. Durations are milliseconds, or text such as "10m". */
export type LoadOptions<Value> = {
  /** How long the value lives, shortened by a random jitter. Default: the namespace's. */
  readonly ttl?: Ttl | undefined;
  /**
   * Tags of the value, or a function that derives them from it. A list also applies when the origin
   * has no value, so that invalidating the tags makes the cache forget that.
   */
  readonly tags?: readonly string[] | ((value: Value) => readonly string[]) | undefined;
  /**
   * For how long after its expiry a value may still be served, while a new one is loaded or when
   * the load fails. Default: the namespace's.
   */
  readonly grace?: number | string | undefined;
  /**
   * How long to wait for a new value when a stale one is available. With 0, the default, the stale
   * value is returned at once and the new one is loaded in the background. Only the caller that
   * loads waits; others get the stale value.
   */
  readonly softTimeout?: number | string | undefined;
  /**
   * How long a load may take, by this caller or another; at most 60 s. Default: 10 s. Also limits
   * the wait for the cache (as `timeoutMs` does) before the value is loaded without it.
   */
  readonly hardTimeout?: number | string | undefined;
  /** Shortens the ttl by up to this many percent. Default: the namespace's, but at least 10. */
  readonly ttlJitterPct?: number | undefined;
  /** Default: the namespace's. */
  readonly writeConcern?: WriteConcern | undefined;
  /** Rejects when the cache is unavailable, instead of loading without it. Default: false. */
  readonly strict?: boolean | undefined;
  /**
   * Aborts this call, but not the load, since others may wait for it. The call rejects with the
   * signal's reason: by default a DOMException named AbortError or TimeoutError.
   */
  readonly signal?: AbortSignal | undefined;
};

export const loadNames: Names<LoadOptions<unknown>> = {
  ttl: true,
  tags: true,
  grace: true,
  softTimeout: true,
  hardTimeout: true,
  ttlJitterPct: true,
  writeConcern: true,
  strict: true,
  signal: true,
};

/** The checked options, with all defaults. */
export type LoadSettings<Value> = {
  /** A result of `ttlOf`. */
  readonly ttlMs: number;
  /** The tags that do not depend on the value. */
  readonly tags: readonly string[];
  readonly tagsOf: (value: Value) => readonly string[];
  readonly graceMs: number | undefined;
  readonly softMs: number;
  readonly hardMs: number;
  readonly ttlJitterPct: number | undefined;
  readonly writeConcern: number;
  readonly strict: boolean;
};

/** @throws {CacheError} INVALID_ARGUMENT when an option is malformed */
export function loadSettings<Value>(options: LoadOptions<Value>): LoadSettings<Value> {
  return options === noOptions ? defaults : settingsOf(options);
}

const defaults = settingsOf<unknown>({});

function settingsOf<Value>(options: LoadOptions<Value>): LoadSettings<Value> {
  checkCallOptions(options);
  const { tags = [], grace, softTimeout, hardTimeout, ttlJitterPct } = options;
  const fixed = typeof tags === "function" ? [] : tagList(tags);
  if (ttlJitterPct !== undefined) wholeNumber("ttlJitterPct", ttlJitterPct, 0, 100);
  const { loadLeaseMs, loadLeaseMsMax: most } = limits;
  return {
    ttlMs: ttlOf(options.ttl),
    tags: fixed,
    tagsOf: typeof tags === "function" ? tags : () => fixed,
    graceMs: grace === undefined ? undefined : keepingTime("grace", grace, 0),
    softMs: durationOf("softTimeout", softTimeout ?? 0, 0, most),
    hardMs: durationOf("hardTimeout", hardTimeout ?? loadLeaseMs, 1, most),
    ttlJitterPct,
    writeConcern: concernOf(options.writeConcern),
    strict: options.strict ?? false,
  };
}
