// Computes the TTL and jitter of a value that was loaded from the database.

import type { StoredConfig } from "./namespace-config.js";

/** At least 10%, so that values loaded together expire at different times. */
export function loadedJitterPct(config: StoredConfig): number {
  return Math.max(10, config.ttlJitterPct);
}

/**
 * The longest TTL that leaves room for the grace within `ttl_max`; 0 means no limit. At least half
 * is left to the TTL, so that a long grace does not cause constant reloads.
 */
export function loadedTtlMax({ ttlMaxMs }: StoredConfig, graceMs: number): number {
  return Math.max(Math.ceil(ttlMaxMs / 2), ttlMaxMs - graceMs);
}

/** The shortest and the longest default TTL in milliseconds; 0 means no expiry. */
export function loadedTtlRange(config: StoredConfig): readonly [min: number, max: number] {
  const { ttlDefaultMs, ttlGraceMs } = config;
  const limit = loadedTtlMax(config, ttlGraceMs);
  const max = Math.min(ttlDefaultMs || limit, limit || ttlDefaultMs);
  return [Math.floor(max * (1 - loadedJitterPct(config) / 100)), max];
}
