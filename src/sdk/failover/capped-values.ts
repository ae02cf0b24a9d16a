// Limits the life of values that may come from a lagging database replica (PROTOCOL §20). A client
// that has failed over still loads from its own region's replicas, which the other cluster's
// invalidations do not wait for. Such a value carries a tag, so that every client also caps the
// values that it builds from it.

import { cappedTag } from "../../model/capped-tag.js";
import { limits } from "../../model/limits.js";
import type { NamespaceRules } from "../map/namespace-rules.js";

/** The limit on the sum of a capped value's TTL and grace period. */
export const capMs = 10_000;

/** How a value is to be stored. A TTL of 0 means the namespace's default, and -1 none. */
export type Lifetime = {
  readonly ttlMs: number;
  readonly graceMs: number | undefined;
  readonly tags: readonly string[];
};

/** Never lengthens a TTL or a grace period. The node's jitter only shortens the TTL further. */
export function capped(
  { ttlMs: requested, graceMs = 0, tags }: Lifetime,
  rules: Pick<NamespaceRules, "ttlDefaultMs" | "negativeMs"> | undefined,
  isNegative = false,
): Lifetime {
  const wanted = requested || (isNegative ? rules?.negativeMs : rules?.ttlDefaultMs);
  // The namespace caches no negative entries.
  if (wanted === 0) return { ttlMs: 0, graceMs: 0, tags };
  const ttlMs = wanted === undefined || wanted < 0 ? capMs : Math.min(wanted, capMs);
  const hasRoom = tags.length < limits.tagsPerItemMax;
  // ⚑ failover-caps-ttl
  return {
    ttlMs,
    graceMs: Math.min(graceMs, capMs - ttlMs),
    tags: hasRoom ? [...tags, cappedTag] : tags,
  };
}

export function hasCappedTag(tags: readonly string[]): boolean {
  // ⚑ cap-spreads-outward
  return tags.includes(cappedTag);
}

const keysMax = 65_536;

/** The keys, as load ids, whose values this process has recently read or stored as capped. */
class CappedKeys {
  /** Two generations bound the memory without a timer. */
  #recent = new Map<string, number>();
  #older = new Map<string, number>();
  #newestAt = Number.NEGATIVE_INFINITY;

  add(id: string, now: number): void {
    if (this.#recent.size >= keysMax) [this.#older, this.#recent] = [this.#recent, new Map()];
    this.#recent.set(id, now);
    this.#newestAt = now;
  }

  has(id: string, now: number): boolean {
    if (this.#recent.size === 0) return false;
    if (now - this.#newestAt > capMs) this.clear();
    const at = this.#recent.get(id) ?? this.#older.get(id);
    return at !== undefined && now - at <= capMs;
  }

  clear(): void {
    this.#recent.clear();
    this.#older.clear();
  }
}

/** Shared by all clients, since a loader may read through any of them. */
export const cappedKeys = new CappedKeys();
