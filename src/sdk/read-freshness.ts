// Derives how fresh a read must be from its options or its namespace's read policy.

import { invalid } from "../model/cache-error.js";
import { limits } from "../model/limits.js";
import type { ReadMode } from "../model/namespace-config.js";
import { readModes } from "../protocol/wire/read-modes.js";
import { checkedInteger } from "./item-fields.js";
import type { ReadPolicy } from "./map/read-policy.js";
import type { Freshness } from "./near/near-reader.js";

/**
 * The read mode set in the options, if any.
 * @throws {CacheError} INVALID_ARGUMENT when the mode or the bound is invalid, or they conflict
 */
export function requestedMode(
  options: Freshness & { readonly readMode?: ReadMode | undefined },
): ReadMode | undefined {
  const { readMode, maxStalenessMs } = options;
  if (readMode !== undefined && !Object.hasOwn(readModes, readMode)) {
    const text = `readMode must be one of ${Object.keys(readModes).join(", ")}, not ${readMode}`;
    throw invalid(text);
  }
  if (maxStalenessMs === undefined) return readMode;
  if (readMode !== undefined && readMode !== "bounded") {
    throw invalid(`maxStalenessMs conflicts with readMode ${readMode}`);
  }
  checkedInteger("maxStalenessMs", maxStalenessMs, 1, limits.ttlMsMax);
  return "bounded";
}

/** The freshness that a read policy requires of the near cache. */
export function freshnessOf({ mode, maxStalenessMs }: ReadPolicy): Freshness {
  return mode === "bounded" ? { readMode: mode, maxStalenessMs } : { readMode: mode };
}

/** The maximum local TTL of a value loaded while the cache was unavailable. */
const fallbackTtlMsMax = 3000;

/** The local TTL of such a value, within the namespace's staleness bound. */
export function fallbackTtlOf(policy: ReadPolicy | undefined): number {
  if (policy === undefined) return 0;
  return policy.mode === "bounded"
    ? Math.min(policy.maxStalenessMs, fallbackTtlMsMax)
    : fallbackTtlMsMax;
}
