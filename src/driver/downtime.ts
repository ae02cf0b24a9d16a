// Measures how long a node was stopped, for which it has only its wall clock (PROTOCOL §12). Shard
// time never decreases, so items that a wrong clock has aged cannot be brought back.

import type { Duration } from "../base/time.js";
import { limits } from "../model/limits.js";
import type { Logger } from "../ports/logger.js";

export type Downtime = {
  /** How far a restored shard's time advances. */
  readonly ageMs: Duration;
  /** The length of the outage that is compared with `trusted_outage`. */
  readonly outageMs: Duration;
};

/** Nothing expires early, and nothing that may be outdated is trusted. */
const unknownDowntime: Downtime = {
  // ⚑ unknown-downtime-ages-nothing
  ageMs: 0,
  // ⚑ unknown-downtime-is-distrusted
  outageMs: limits.ttlMsMax + 1,
};

/**
 * The downtime between two readings of the wall clock. It is unknown, and a warning is logged, if
 * the clock moved backwards or was off by ten years or more, as after a reset to 1970.
 * @param startedAt undefined if the voters dispute this node's clock
 */
export function measureDowntime(
  stoppedAt: number,
  startedAt: number | undefined,
  logger: Logger,
): Downtime {
  if (startedAt === undefined) {
    logger.warn("the clock differs from the voters' by over a minute; items may expire late");
    return unknownDowntime;
  }
  const downtimeMs = Math.floor(startedAt - stoppedAt);
  const isPlausible = downtimeMs >= 0 && downtimeMs < limits.ttlMsMax;
  if (isPlausible) return { ageMs: downtimeMs, outageMs: downtimeMs };
  logger.warn("the clock jumped during the downtime; items may expire late", { downtimeMs });
  return unknownDowntime;
}
