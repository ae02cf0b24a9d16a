// The options of writes, and the encoding of the less common ones, such as tags and conditions.

import { cache } from "../gen/messages.js";
import { invalid } from "../model/cache-error.js";
import { noNumericOptions, numericOptionsOf } from "../model/data-request.js";
import type { WriteConcern } from "../model/namespace-config.js";
import { keptTtl } from "../model/ttl-protection.js";
import { type Encoded, encodedOf, noFields } from "../protocol/wire/request-frames.js";
import type { CallOptions } from "./call-options.js";
import { checkedInteger, clampedDuration, type Ttl, tagList } from "./item-fields.js";

/** Options of every write. */
export type WriteOptions = CallOptions & {
  /** When the write is acknowledged. Default: the namespace's `write_concern`. */
  readonly writeConcern?: WriteConcern | undefined;
  /** The time to live: milliseconds, or a string such as "10m". Default: the namespace's. */
  readonly ttl?: Ttl | undefined;
};

/** Options of `set`, with at most one condition. */
export type SetOptions = WriteOptions & {
  /** Tags for `invalidateTags`: at most 127, each 1 to 256 bytes. Default: none. */
  readonly tags?: readonly string[] | undefined;
  /** Writes only if the key does not exist, like `SET NX` in Redis. */
  readonly ifAbsent?: boolean | undefined;
  /** Writes only if the key exists, like `SET XX` in Redis. */
  readonly ifPresent?: boolean | undefined;
  /** Writes only if the existing item has this version (compare-and-set). */
  readonly ifVersion?: number | undefined;
  /**
   * With `ifVersion`, and instead of `ttl`: keeps the item's expiry, and its tags and grace period
   * unless they are given. Default: false, which replaces them like any other write.
   */
  readonly keep?: boolean | undefined;
  /** The value's version in its source. Writes only if the existing item's is not higher. */
  readonly sourceVersion?: number | undefined;
  /**
   * How long after expiry the stale value may be served: milliseconds, or a string such as "10m".
   * Default: the namespace's `ttl_grace`.
   */
  readonly grace?: number | string | undefined;
  /** Shortens the TTL by a random amount up to this percentage. Default: `ttl_jitter_pct`. */
  readonly ttlJitterPct?: number | undefined;
  /**
   * The `loadStamp` of the preceding miss. The value is then reloadable: it is skipped if an
   * invalidation came since, and is never written to an origin. Without a condition or
   * `ignoreDeletes`, it does not replace a newer value either.
   */
  readonly loadStamp?: number | undefined;
  /**
   * With `loadStamp`: only tag and namespace invalidations prevent the write. By default, a later
   * delete of the key does too, and so may deletes of other keys, which matters for old stamps.
   * Default: false.
   */
  readonly ignoreDeletes?: boolean | undefined;
  /**
   * Removes the cached value if the new one can never be stored, for example because it is too
   * large. The call still rejects. It never deletes a row of an origin, and has no effect where the
   * cache may hold the only copy: on unevictable items, with write-behind and during an import.
   * Cannot be combined with a condition. Default: false.
   */
  readonly orDelete?: boolean | undefined;
};

const noTags: readonly string[] = [];

/**
 * The fields that most sets do not have.
 * @throws {CacheError} INVALID_ARGUMENT on two conditions, or invalid tags
 */
export function encodeExtraFields(options: SetOptions): Encoded {
  const tags = options.tags ?? noTags;
  const condition = conditionOf(options);
  if (options.keep && (options.ifVersion === undefined || options.ttl !== undefined)) {
    throw invalid("keep needs ifVersion, and cannot be combined with ttl");
  }
  const numbers = numericOptionsOf({
    graceMs: graceOf(options),
    ttlJitterPct: options.ttlJitterPct,
  });
  const ignoreDeletes = options.ignoreDeletes ? true : undefined;
  const isPlain = tags.length === 0 && numbers === noNumericOptions && !ignoreDeletes;
  if (isPlain && condition === undefined) return noFields;
  const ttlMs = options.keep ? keptTtl : undefined;
  const fields = { ...numbers, tags: tagList(tags), condition, ignoreDeletes, ttlMs };
  return encodedOf(cache.v1.SetRequest.encode(fields).finish());
}

/** The grace period of a set or load in milliseconds. @throws {CacheError} INVALID_ARGUMENT */
export function graceOf(options: Pick<SetOptions, "grace">): number | undefined {
  const grace = options.grace ?? undefined;
  return grace === undefined ? undefined : clampedDuration("grace", grace, 0);
}

/** @throws {CacheError} INVALID_ARGUMENT when it cannot be a load stamp */
export function loadStampOf({ loadStamp = 0 }: SetOptions): number {
  if (Number.isSafeInteger(loadStamp) && loadStamp >= 0) return loadStamp;
  throw invalid(`loadStamp must be the value that lookup() returned on a miss, not ${loadStamp}`);
}

export function hasCondition(options: SetOptions): boolean {
  const { ifAbsent, ifPresent, ifVersion, sourceVersion } = options;
  return Boolean(ifAbsent || ifPresent) || ifVersion !== undefined || sourceVersion !== undefined;
}

function conditionOf(options: SetOptions): cache.v1.Condition.$Shape | undefined {
  if (!hasCondition(options)) return undefined;
  const { ifAbsent, ifPresent, ifVersion, sourceVersion } = options;
  const conditions: cache.v1.Condition.$Shape[] = [];
  if (ifAbsent) conditions.push({ ifAbsent: true });
  if (ifPresent) conditions.push({ ifPresent: true });
  const version = (name: string, value: number) => {
    return checkedInteger(name, value, 0, Number.MAX_SAFE_INTEGER);
  };
  if (ifVersion !== undefined) conditions.push({ ifVersion: version("ifVersion", ifVersion) });
  if (sourceVersion !== undefined) {
    conditions.push({ sourceVersion: version("sourceVersion", sourceVersion) });
  }
  if (conditions.length > 1)
    throw invalid("use at most one of ifAbsent, ifPresent, ifVersion and sourceVersion");
  if (options.orDelete) {
    throw invalid("orDelete cannot be combined with a condition");
  }
  return conditions[0];
}
