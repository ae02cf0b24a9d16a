// Runs an application's loader under its timeout, and collects the value and tags that it returns.

import type { Codec } from "../codec.js";
import { tagList, ttlOf } from "../item-fields.js";
import { StoredForm } from "../stored-form.js";
import { checkOptions } from "../unknown-options.js";
import { tagsFor, ttlFor } from "./computed-options.js";
import { withTimeout } from "./deadlines.js";
import type { Loader, LoadSettings } from "./load-options.js";
import type { RunningLoader } from "./running-loads.js";

/** The result of a loader. */
export type LoaderResult<Value> = {
  /** Undefined means that the origin has no such value. */
  readonly value: StoredForm<Value> | undefined;
  readonly tags: readonly string[];
  /** A result of `ttlOf`, for the value or the negative entry. */
  readonly ttlMs: number;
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
  let negativeMs = 0;
  const value = await withTimeout(settings.hardMs, (signal) =>
    loader({
      signal,
      stale,
      setTags: (more) => {
        added = unionOf(added, more);
        if (typeof settings.tags !== "function") unionOf(settings.tags, added);
        if (added.length > 0) running.recordTags();
      },
      notFound: (options) => {
        checkOptions("notFound", options ?? {}, { ttl: true });
        negativeMs = ttlOf(options?.ttl);
        return undefined;
      },
    }),
  );
  const result = loaderResultOf(value, codec, settings);
  const ttlMs = value === undefined ? negativeMs : result.ttlMs;
  return { value: result.value, tags: unionOf(result.tags, added), ttlMs };
}

/** @throws {CacheError} INVALID_ARGUMENT if the computed tags or TTL are invalid */
export function loaderResultOf<Value>(
  value: Value | undefined,
  codec: Codec<Value>,
  { tags, ttl }: LoadSettings<Value>,
): LoaderResult<Value> {
  return {
    tags: unionOf([], tagsFor(value, tags)),
    ttlMs: value === undefined ? 0 : ttlOf(ttlFor(value, ttl)),
    value: toStoredForm(codec, value),
  };
}

/** The rows of a list often share tags, so duplicates do not count towards the limit. */
function unionOf(tags: readonly string[], more: readonly string[]): readonly string[] {
  return tagList([...new Set([...tags, ...tagList(more, Number.POSITIVE_INFINITY)])]);
}

export function toStoredForm<Value>(
  codec: Codec<Value>,
  value: Value | undefined,
): StoredForm<Value> | undefined {
  return value === undefined ? undefined : new StoredForm(codec, value);
}
