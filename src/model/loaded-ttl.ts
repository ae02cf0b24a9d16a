// Computes the TTL, with its jitter, of a value that was loaded from the database without one.

import type { StoredConfig } from "./namespace-config.js";

/** At least 10%, so that values loaded together expire at different times. */
export function loadedJitterPct(config: StoredConfig): number {
  return Math.max(10, config.ttlJitterPct);
}

/** The shortest and the longest in milliseconds; 0 means no expiry. */
export function loadedTtlRange(config: StoredConfig): readonly [min: number, max: number] {
  const { ttlDefaultMs, ttlMaxMs } = config;
  const max = Math.min(ttlDefaultMs || ttlMaxMs, ttlMaxMs || ttlDefaultMs);
  return [Math.floor(max * (1 - loadedJitterPct(config) / 100)), max];
}
