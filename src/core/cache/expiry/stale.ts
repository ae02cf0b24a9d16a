// Decides whether an item that is not fresh can still be served, as a stale value within its grace
// period or as a negative cache entry, and when to refresh a value early.

import { mix32 } from "../../../base/hash.js";
import type { ShardTime } from "../../../model/ids.js";
import { type Handle, none } from "../eviction/item-access.js";
import type { Namespace } from "../namespace.js";
import type { ShardState } from "../shard-state.js";
import { neverFresh } from "./expirations.js";

/** Whether an item that is no longer a hit can be served stale at this time. */
export function staleness(
  state: ShardState,
  namespace: Namespace,
  item: Handle,
  now: ShardTime,
): "stale" | "negative" | "miss" {
  if (item === none || state.isDead(namespace, item)) return "miss";
  // A dirty item misses only if it is a deletion. The origin still has the row, so do not load it.
  // ⚑ dirty-delete-is-served
  if (state.isDirty(namespace, item)) return "negative";
  const { items } = state;
  const softened = namespace.softenedBy(item);
  if (softened !== undefined) {
    const isPastGrace = softened.time + items.optionalFields(item).graceMs <= now;
    // A negative entry is never served stale, since the origin may now have the value.
    if (isPastGrace || items.expiresAt(item) === neverFresh) return "miss";
  }
  // Without a grace period, an item misses on expiry, even before a TIME record.
  if (items.endsAt(item) <= now && items.expiresAt(item) !== 0) return "miss";
  if (items.expiresAt(item) === neverFresh) return "negative";
  // Checked on reading, since a renewal or a lowered `ttl_max` leaves the stored grace as it is.
  const { ttlMaxMs } = namespace.config;
  // ⚑ ttl-max-ends-grace
  return ttlMaxMs > 0 && state.writtenAt(item) + ttlMaxMs <= now ? "miss" : "stale";
}

/**
 * An item is not refreshed early while its remaining TTL exceeds this multiple of the usual load
 * time.
 */
export const refreshLoadsMax = 32 * Math.LN2;

/**
 * Whether to load a new value now, before the old one expires at `expiresAt`. The probability rises
 * as expiry approaches and with the load duration. After Vattani et al., "Optimal Probabilistic
 * Cache Stampede Prevention" (XFetch, beta 1).
 * @param hash of the key; together with the time, it determines the random draw
 */
export function isRefreshDue(
  hash: number,
  now: ShardTime,
  expiresAt: ShardTime,
  loadMs: number,
): boolean {
  if (expiresAt === 0 || loadMs <= 0) return false;
  const drawn = (mix32(hash ^ mix32(now % 2 ** 32)) + 1) / 2 ** 32;
  return expiresAt - now <= -Math.log(drawn) * loadMs;
}
