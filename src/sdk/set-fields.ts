// The options of writes, and the request fields that only some sets need.

import { cache } from "../gen/messages.js";
import { CacheError } from "../model/cache-error.js";
import { itemNumbersOf, noItemNumbers } from "../model/data-request.js";
import type { WriteConcern } from "../model/namespace-config.js";
import { type Encoded, encodedOf, noFields } from "../wire/request-frames.js";
import { type CallOptions, callNames } from "./call-options.js";
import { type Ttl, tagList, wholeNumber } from "./item-fields.js";
import type { Names } from "./unheeded-options.js";

/** Options of every write. */
export type WriteOptions = CallOptions & {
  /** Default: the namespace's. */
  readonly writeConcern?: WriteConcern | undefined;
  /** Default: the namespace's. */
  readonly ttl?: Ttl | undefined;
};

/** Options of {@link NamespaceClient.set}, with at most one condition. */
export type SetOptions = WriteOptions & {
  /** At most 16, each 1–256 bytes. */
  readonly tags?: readonly string[] | undefined;
  readonly ifAbsent?: boolean | undefined;
  readonly ifPresent?: boolean | undefined;
  /** Write only if the present item has this version. */
  readonly ifVersion?: number | undefined;
  /** Write only if no value with a higher source version is present. */
  readonly sourceVersion?: number | undefined;
  /** Milliseconds for which an expired value may be served. Default: the namespace's. */
  readonly graceMs?: number | undefined;
  /** Shortens the ttl by a random part of up to this many percent. Default: the namespace's. */
  readonly ttlJitterPct?: number | undefined;
  /** The `loadStamp` of the miss that made the caller load this value. */
  readonly loadStamp?: number | undefined;
  /**
   * With `loadStamp`: only invalidations of the tags or the namespace refuse the value. By default
   * a later delete of the key does too, and so may deletes of other keys, which matters for old
   * stamps. May be ignored below cluster version 4.
   */
  readonly ignoreDeletes?: boolean | undefined;
  /**
   * Removes the old value if this one can never be stored, for example because it is too large. The
   * call rejects all the same. Without effect where the cache may have the only copy of an item: in
   * namespaces with `eviction=none` or `write_policy=write_behind`. Not together with a condition.
   * Default: false, a refused set changes nothing.
   */
  readonly orDelete?: boolean | undefined;
};

export const writeNames: Names<WriteOptions> = { ...callNames, writeConcern: true, ttl: true };
export const setNames: Names<SetOptions> = {
  ...writeNames,
  tags: true,
  ifAbsent: true,
  ifPresent: true,
  ifVersion: true,
  sourceVersion: true,
  graceMs: true,
  ttlJitterPct: true,
  loadStamp: true,
  ignoreDeletes: true,
  orDelete: true,
};

const noTags: readonly string[] = [];

/**
 * The fields that most sets do not have.
 * @throws {CacheError} INVALID_ARGUMENT on two conditions, or invalid tags
 */
export function rareFields(options: SetOptions): Encoded {
  const tags = options.tags ?? noTags;
  const condition = conditionOf(options);
  const numbers = itemNumbersOf(options);
  const ignoreDeletes = options.ignoreDeletes ? true : undefined;
  const isPlain = tags.length === 0 && numbers === noItemNumbers && !ignoreDeletes;
  if (isPlain && condition === undefined) return noFields;
  const fields = { ...numbers, tags: tagList(tags), condition, ignoreDeletes };
  return encodedOf(cache.v1.SetRequest.encode(fields).finish());
}

/** @throws {CacheError} INVALID_ARGUMENT when it cannot be a load stamp */
export function loadStampOf({ loadStamp = 0 }: SetOptions): number {
  if (Number.isSafeInteger(loadStamp) && loadStamp >= 0) return loadStamp;
  throw new CacheError("INVALID_ARGUMENT", `loadStamp is the one of a miss, not ${loadStamp}`);
}

export function hasCondition(options: SetOptions): boolean {
  const { ifAbsent, ifPresent, ifVersion, sourceVersion } = options;
  return Boolean(ifAbsent || ifPresent) || (ifVersion ?? sourceVersion) !== undefined;
}

function conditionOf(options: SetOptions): cache.v1.Condition.$Shape | undefined {
  if (!hasCondition(options)) return undefined;
  const { ifAbsent, ifPresent, ifVersion, sourceVersion } = options;
  const named: cache.v1.Condition.$Shape[] = [];
  if (ifAbsent) named.push({ ifAbsent: true });
  if (ifPresent) named.push({ ifPresent: true });
  const version = (name: string, value: number) => {
    return wholeNumber(name, value, 0, Number.MAX_SAFE_INTEGER);
  };
  if (ifVersion !== undefined) named.push({ ifVersion: version("ifVersion", ifVersion) });
  if (sourceVersion !== undefined) {
    named.push({ sourceVersion: version("sourceVersion", sourceVersion) });
  }
  if (named.length > 1) throw new CacheError("INVALID_ARGUMENT", "a set has one condition at most");
  if (options.orDelete) {
    throw new CacheError("INVALID_ARGUMENT", "orDelete does not go with a condition");
  }
  return named[0];
}
