// Computes for how long client-side (near) caches may use a primary's values, and until when they
// may still use those of the previous primary.

import { after, type Instant } from "../../base/time.js";
import type { GetRequest, NearPolicy } from "../../model/data-request.js";
import { maxLeaseDuration, type Settings } from "../../model/settings.js";
import type { Shard } from "../../model/shard-map.js";
import type { StoreNamespaces, StoreReads } from "../../model/shard-store.js";

/** The conditions under which a near cache may store the value just read. */
export function nearTerms(
  store: StoreNamespaces & StoreReads,
  { namespace, key }: Pick<GetRequest, "namespace" | "key">,
): NearPolicy {
  const view = store.resolve(namespace);
  if (view === undefined) return { ttlMs: 0, tags: [] };
  const ttlMs = view.config.nearAllowed ? view.config.nearMaxTtlMs : 0;
  return { ttlMs, tags: store.tagsOf({ namespace: view.id, key }) };
}

/**
 * The time by which all earlier primaries' leases have expired, for a replica that has just learned
 * of the current epoch. A primary that handed over has served nothing since.
 */
export function leaseEndOf({ takeover }: Shard, settings: Settings, now: Instant): Instant {
  return after(now, takeover === "fenced" ? maxLeaseDuration(settings) : 0);
}
