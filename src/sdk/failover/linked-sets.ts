// Adapts a `set` for failover between clusters: encodes its value in advance, translates its
// options for the cluster that receives it, and interprets the result.

import { CacheError } from "../../model/cache-error.js";
import type { SetResult } from "../call/operation.js";
import type { Codec } from "../codec.js";
import { checkedKey, copyKey, type Key, tagList, ttlOf } from "../item-fields.js";
import type { NamespaceRules } from "../map/namespace-rules.js";
import { graceOf, hasCondition, type SetOptions } from "../set-fields.js";
import { StoredForm } from "../stored-form.js";
import { isUnstorable } from "../unusable-values.js";
import { capped } from "./capped-values.js";
import {
  addClusterMark,
  clusterOf,
  notLoaded,
  replacesValue,
  stripClusterMark,
  unconditionalStamp,
} from "./cluster-marks.js";

/** Sends a value as it was encoded at the time of the call. Only writes use it. */
export const preEncodedCodec: Codec<EncodedValue> = {
  encode: (form) => form.bytes,
  decode: (bytes) => ({ bytes }),
};
export type EncodedValue = Pick<StoredForm<unknown>, "bytes">;

export const notStored: SetResult = Object.freeze({ stored: false, version: 0, achieved: 0 });

/** An entry of `setMany`. A malformed one has no `key`, and is left for that method to report. */
export function encodeEntry<Value>(
  codec: Codec<Value>,
  entry: readonly [Key, Value],
): { readonly pair: readonly [Key, EncodedValue]; readonly key?: Key } {
  if (!Array.isArray(entry) || entry.at(2) !== undefined) return { pair: entry as never };
  const value = new StoredForm(codec, entry[1]);
  try {
    checkedKey(entry[0]);
  } catch {
    return { pair: [entry[0], value] };
  }
  const key = copyKey(entry[0]);
  return { pair: [key, value], key };
}

/**
 * Translates versions and load stamps for a cluster, and caps a loaded value in a fallback.
 * Undefined means that they are from another cluster.
 * @throws {CacheError} INVALID_ARGUMENT when an option is malformed
 */
export function translateOptions(
  cluster: number,
  options: SetOptions,
  rules: NamespaceRules | undefined,
): SetOptions | undefined {
  let translated = options;
  for (const name of ["loadStamp", "ifVersion"] as const) {
    const number = options[name] ?? 0;
    if (!Number.isSafeInteger(number) || number <= 0 || number === unconditionalStamp) continue;
    if (clusterOf(number) !== cluster) return undefined;
    if (cluster > 0) translated = { ...translated, [name]: stripClusterMark(number) };
  }
  if (cluster === 0 || !isLoaded(options)) return translated;
  const { ttl, tags = [] } = options;
  const wanted = { ttlMs: ttlOf(ttl), graceMs: graceOf(options), tags: tagList(tags) };
  const lifetime = capped(wanted, rules);
  return { ...translated, ttl: lifetime.ttlMs, grace: lifetime.graceMs, tags: lifetime.tags };
}

function isLoaded(options: SetOptions): boolean {
  // `keep` updates the item in place, and asks for its TTL and tags to stay.
  const { loadStamp, keep } = options;
  return Boolean(loadStamp) && !keep && loadStamp !== unconditionalStamp && !(notLoaded in options);
}

/** Whether a set has changed its key although it fails with this error. */
export function deletesOldValue(options: SetOptions, error: unknown): boolean {
  return Boolean(options.orDelete) && !hasCondition(options) && isUnstorable(error);
}

/** Whether a set may have made the key's value in other clusters outdated. A fill does not. */
export function isChange(options: SetOptions, result?: SetResult | CacheError): boolean {
  if (deletesOldValue(options, result)) return true;
  if (options.loadStamp) return replacesValue in options;
  if (result instanceof CacheError) return result.retryable || result.outcome !== "refused";
  // Another cluster may have the value that `ifPresent` did not find here.
  return result?.stored !== false || Boolean(options.ifPresent);
}

export function isStored(result: SetResult | CacheError | undefined): boolean {
  return !(result instanceof CacheError) && result?.stored === true;
}

/** Whether `link=writes` leaves nothing for the client to replay. */
export function isForwardedSet(options: SetOptions, result: SetResult | CacheError): boolean {
  if (result instanceof CacheError || options.loadStamp) return false;
  return result.stored || !isChange(options, result);
}

export function markVersion<Result extends { readonly version: number }>(
  result: Result,
  cluster: number,
): Result {
  return cluster === 0 ? result : { ...result, version: addClusterMark(result.version, cluster) };
}
