// Limits how far a TTL can be extended in a namespace that receives invalidations from other
// regions over a link (PROTOCOL §20). While a link is down, another region may have invalidated an
// item, and only its expiry ends the staleness.

import type { NamespaceId, Sequence, ShardTime } from "../../../model/ids.js";
import type { Handle } from "../eviction/item-access.js";
import type { Namespace } from "../namespace.js";
import type { ShardState } from "../shard-state.js";
import type { WriteContext } from "./write-context.js";

/**
 * The expiry that a live item gets if `requested` is requested. The limit never shortens its TTL.
 */
export function renewedExpiry(
  { state, namespace, now }: WriteContext,
  item: Handle,
  requested: ShardTime,
): ShardTime {
  const lagMs = state.rules.linkLagMs?.(namespace.settings.name) ?? 0;
  const current = state.items.expiresAt(item);
  // ⚑ link-bounds-renewals
  if (lagMs === 0 || current === 0) return requested;
  // ⚑ link-caught-up-allows-renewals
  const validAt = Math.max(state.writtenAt(item), now - lagMs);
  const limit = Math.floor(validAt + namespace.config.ttlMaxMs);
  return Math.min(requested, Math.max(current, limit)) as ShardTime;
}

/**
 * The stamp of a rewritten live item. One that survived a link's gap or an outage for lack of a TTL
 * needs a newer stamp, or it would be invalid once it has one.
 */
export function renewedStamp({ state, namespace }: WriteContext, item: Handle): Sequence {
  return Math.max(state.items.stamp(item), lastExpiringMark(namespace)) as Sequence;
}

/** Whether the item survived for lack of a TTL, so that setting one requires a rewrite. */
export function wasSpared({ state, namespace }: WriteContext, item: Handle): boolean {
  // ⚑ spared-survives-expire
  return state.items.stamp(item) < lastExpiringMark(namespace);
}

/** The last record that invalidated the items with a TTL, or made them stale; 0 if none. */
function lastExpiringMark({ stamps, soft }: Namespace): number {
  // ⚑ outage-survivor-takes-ttl
  return Math.max(stamps.expiring, soft.expiringDistrusted?.sequence ?? 0);
}

/** Whether neither rule can affect a renewal to this TTL. */
export function mayRenewTo(state: ShardState, id: NamespaceId, ttlMs: number): boolean {
  const namespace = state.usedNamespace(id);
  if (namespace === undefined) return false;
  if (lastExpiringMark(namespace) !== 0 && namespace.persistentBytes > 0) return false;
  const lagMs = state.rules.linkLagMs?.(namespace.settings.name) ?? 0;
  return lagMs === 0 || ttlMs + lagMs <= namespace.config.ttlMaxMs;
}
