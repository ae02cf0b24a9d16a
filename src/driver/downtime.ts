// How much restored items age during a downtime, which only the wall clock measures (PROTOCOL §12).
// Shard time never decreases and ends after 17.4 years, so a wrong clock must not use much of it.

import type { Duration } from "../base/time.js";
import { limits } from "../model/limits.js";

/** Longer than most TTLs and outages. */
const assumedDowntimeMs: Duration = 30 * 24 * 3_600_000;

/** False if the clock moved backwards, or was off by decades, as after a reset to 1970. */
export function isPlausibleDowntime(measuredMs: number): boolean {
  return measuredMs >= 0 && measuredMs < limits.ttlMsMax;
}

/** How far a restored shard's time advances. */
export function elapsedShardTime(measuredMs: number): Duration {
  return isPlausibleDowntime(measuredMs) ? measuredMs : assumedDowntimeMs;
}
