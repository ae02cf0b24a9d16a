// The loader types and options of `getOrLoad`, with their validation and defaults.

import { invalid } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import type { WriteConcern } from "../../model/namespace-config.js";
import { checkCallOptions, noOptions } from "../call-options.js";
import {
  checkedInteger,
  concernOf,
  durationOf,
  type Key,
  type Ttl,
  tagList,
  ttlOf,
} from "../item-fields.js";
import { graceOf } from "../set-fields.js";

/** The argument passed to a loader. */
export type LoadContext<Value> = {
  /** Aborted when the load times out; see `hardTimeout`. */
  readonly signal: AbortSignal;
  /** The stale value, if one is still within its grace period. */
  readonly stale: Value | undefined;
  /** Adds tags to the loaded value. At most 127, including those from the options. */
  readonly setTags: (tags: readonly string[]) => void;
  /**
   * Return its result if the origin has no such value (negative caching). `ttl` sets how long the
   * absence is cached. Default: the namespace's `ttl_negative`, as when returning undefined.
   */
  readonly notFound: (options?: { readonly ttl?: Ttl | undefined }) => undefined;
};

/** Loads one value from the origin, such as a database. Returns undefined if there is none. */
export type Loader<Value> = (
  context: LoadContext<Value>,
) => Promise<Value | undefined> | Value | undefined;

/**
 * Loads several values from the origin. Must return one result per key, in key order, with
 * undefined for missing values. Databases omit and reorder rows, so look them up in a Map. A
 * loader that reorders `keys` itself is called again, since the order of its results is ambiguous.
 */
export type ManyLoader<Key, Value> = (
  keys: readonly Key[],
  context: Pick<LoadContext<Value>, "signal">,
) => Promise<readonly (Value | undefined)[]> | readonly (Value | undefined)[];

/**
 * How `getOrLoad` obtained its result:
 * - `HIT`: from the cache, as fresh as the read mode promises
 * - `STALE`: it has expired or may have been invalidated, so do not cache it elsewhere
 * - `LOADED`: from a loader in this process
 */
export type LoadStatus = "HIT" | "STALE" | "LOADED";

/** Options of `getOrLoad`. Durations are milliseconds, or strings such as "10m". */
export type LoadOptions<Value> = {
  /**
   * The time to live, or a function that computes it from the loaded value. A computed TTL below
   * 1 ms counts as 1 ms. Shortened by `ttlJitterPct`. Default: the namespace's `ttl_default`.
   */
  readonly ttl?: Ttl | ((value: NonNullable<Value>) => Ttl | undefined) | undefined;
  /**
   * The value's tags, or a function that derives them from it. An array also applies to a "not
   * found" result, so invalidating those tags clears that result too. Default: none.
   */
  readonly tags?: readonly string[] | ((value: Value) => readonly string[]) | undefined;
  /**
   * How long after expiry the stale value may be served, during a reload (stale-while-revalidate)
   * or after a failed one (stale-if-error). Default: the namespace's `ttl_grace`.
   */
  readonly grace?: number | string | undefined;
  /**
   * How long the loading caller waits for the new value when a stale one is available; other
   * callers get the stale value. Default: 0, which returns it at once and reloads in the
   * background.
   */
  readonly softTimeout?: number | string | undefined;
  /**
   * The timeout of a load, whether by this caller or another. Like `timeoutMs`, it also limits the
   * wait for the cache before falling back to the origin. Maximum: 60 s. Default: 10 s, but a
   * background refresh may run for 60 s.
   */
  readonly hardTimeout?: number | string | undefined;
  /**
   * How long to wait for the cache's response before loading without it, and for storing the value.
   * It does not limit the load, by this caller or another. Default: the client's `timeoutMs`.
   */
  readonly cacheTimeout?: number | string | undefined;
  /**
   * How long this process reuses a value that it loaded while the cache was unavailable. Changes by
   * other processes go unseen for that long. Default: the client's `outageTtl`; without one, 0 in a
   * `linearizable` namespace.
   */
  readonly outageTtl?: number | string | undefined;
  /**
   * Shortens the TTL by a random amount up to this percentage, so that items do not expire
   * together. Default: the namespace's `ttl_jitter_pct`, but at least 10.
   */
  readonly ttlJitterPct?: number | undefined;
  /** When storing the value is acknowledged. Default: the namespace's `write_concern`. */
  readonly writeConcern?: WriteConcern | undefined;
  /**
   * If another caller's load stores nothing, all waiting callers load concurrently instead of in
   * turn. For values that may be invalidated faster than they load. Default: false.
   */
  readonly waitOnce?: boolean | undefined;
  /** Rejects if the cache is unavailable, instead of falling back to the loader. Default: false. */
  readonly strict?: boolean | undefined;
  /**
   * Aborts this call, but not the load, since others may wait for it. The call rejects with the
   * signal's reason: by default a DOMException named AbortError or TimeoutError.
   */
  readonly signal?: AbortSignal | undefined;
  /** Receives the status of each key's result, just before the call resolves. */
  readonly onStatus?: ((status: LoadStatus, key: Key) => void) | undefined;
};

/** The checked options, with all defaults. */
export type LoadSettings<Value> = {
  readonly ttl: LoadOptions<Value>["ttl"];
  readonly tags: NonNullable<LoadOptions<Value>["tags"]>;
  /** Whether the options give tags, or a function for them. */
  readonly hasTags: boolean;
  /** For a nested load: how long it may wait for a fresh value from the primary; otherwise 0. */
  readonly freshMs: number;
  readonly graceMs: number | undefined;
  readonly softMs: number;
  readonly hardMs: number;
  /** Whether `hardMs` also applies to a background refresh. */
  readonly limitsRefresh: boolean;
  readonly cacheMs: number | undefined;
  readonly outageMs: number | undefined;
  readonly ttlJitterPct: number | undefined;
  readonly writeConcern: number;
  readonly waitOnce: boolean;
  readonly strict: boolean;
};

/** @throws {CacheError} INVALID_ARGUMENT when an option is malformed */
export function loadSettings<Value>(options: LoadOptions<Value>): LoadSettings<Value> {
  return options === noOptions ? defaults : settingsOf(options);
}

const defaults = settingsOf<unknown>({});

function settingsOf<Value>(options: LoadOptions<Value>): LoadSettings<Value> {
  checkCallOptions(options);
  const { ttl, tags = [], softTimeout, hardTimeout, ttlJitterPct, onStatus } = options;
  if (typeof ttl !== "function") ttlOf(ttl);
  if (onStatus !== undefined) checkFunction("onStatus", onStatus);
  if (ttlJitterPct !== undefined) checkedInteger("ttlJitterPct", ttlJitterPct, 0, 100);
  const { cacheTimeout, outageTtl } = options;
  const { loadLeaseMs, loadLeaseMsMax: max } = limits;
  return {
    ttl,
    tags: typeof tags === "function" ? tags : tagList(tags),
    hasTags: typeof tags === "function" || tags.length > 0,
    freshMs: 0,
    graceMs: graceOf(options),
    softMs: durationOf("softTimeout", softTimeout ?? 0, 0, max),
    hardMs: durationOf("hardTimeout", hardTimeout ?? loadLeaseMs, 1, max),
    limitsRefresh: hardTimeout !== undefined,
    cacheMs:
      cacheTimeout === undefined ? undefined : durationOf("cacheTimeout", cacheTimeout, 1, max),
    outageMs:
      outageTtl === undefined ? undefined : durationOf("outageTtl", outageTtl, 0, limits.ttlMsMax),
    ttlJitterPct,
    writeConcern: concernOf(options.writeConcern),
    waitOnce: options.waitOnce ?? false,
    strict: options.strict ?? false,
  };
}

/** How long the caller that refreshes a stale value waits for the new one. */
export function refreshWaitMs(
  { softMs, hardMs }: Pick<LoadSettings<unknown>, "softMs" | "hardMs">,
  freshMs: number,
): number {
  return Math.min(hardMs, Math.max(softMs, freshMs));
}

/** @throws {CacheError} INVALID_ARGUMENT when the argument is not a function */
export function checkFunction(name: string, given: unknown): void {
  if (typeof given === "function") return;
  throw invalid(`${name} must be a function, not ${typeof given}`);
}
