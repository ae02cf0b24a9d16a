// Runs an application's loader under its timeout, and collects the value and tags that it returns.

import { CacheError } from "../../model/cache-error.js";
import type { Codec } from "../codec.js";
import { type Ttl, tagList, ttlOf } from "../item-fields.js";
import { StoredForm } from "../stored-form.js";
import type { Loader, LoadSettings } from "./load-options.js";
import type { Inputs, RunningLoader } from "./running-loads.js";

/** The result of a loader. */
export type LoaderResult<Value> = {
  /** Undefined means that the origin has no such value. */
  readonly value: StoredForm<Value> | undefined;
  readonly tags: readonly string[];
  /** The TTL of a negative entry. */
  readonly negativeTtl: Ttl | undefined;
  readonly inputs: Inputs;
};

/** The dependencies of a load, other than its loader. */
export type LoadParts<Value> = {
  readonly codec: Codec<Value>;
  readonly settings: LoadSettings<Value>;
  readonly running: RunningLoader;
  /** The expired value, if there is one within its grace period. */
  readonly stale?: Value | undefined;
};

/**
 * Calls a loader.
 * @throws {CacheError} DEADLINE_EXCEEDED after `hardMs`; any error of the loader
 */
export async function runLoader<Value>(
  loader: Loader<Value>,
  { codec, settings, running, stale: staleValue }: LoadParts<Value>,
): Promise<LoaderResult<Value>> {
  // The caller may already have received the stale value, and may modify it.
  const stale = staleValue === undefined ? undefined : new StoredForm(codec, staleValue).copy();
  let added: readonly string[] = [];
  let negativeTtl: Ttl | undefined;
  const value = await withTimeout(settings.hardMs, (signal) =>
    loader({
      signal,
      stale,
      setTags: (more) => {
        added = [...added, ...tagList(more)];
        tagList([...settings.tags, ...added]);
        if (added.length > 0) running.recordTags();
      },
      notFound: (options) => {
        ttlOf(options?.ttl);
        negativeTtl = options?.ttl;
        return undefined;
      },
    }),
  );
  const tags = tagList([...tagsOf(value, settings), ...added]);
  return { value: toStoredForm(codec, value), tags, negativeTtl, inputs: running.inputs };
}

export function toStoredForm<Value>(
  codec: Codec<Value>,
  value: Value | undefined,
): StoredForm<Value> | undefined {
  return value === undefined ? undefined : new StoredForm(codec, value);
}

/** The tags of a loaded value. Without a value, only the tags that do not depend on it. */
export function tagsOf<Value>(
  value: Value | undefined,
  settings: LoadSettings<Value>,
): readonly string[] {
  if (value === undefined) return settings.tags;
  if (value !== null) return tagList(settings.tagsOf(value));
  try {
    return tagList(settings.tagsOf(value));
  } catch {
    // Few tag functions handle the null that a database returns for a missing row.
    return settings.tags;
  }
}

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
      const text = `the load took longer than its hardTimeout of ${hardMs} ms`;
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
