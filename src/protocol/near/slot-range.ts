// Validates a slot range that a node has sent.

import type { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import { slot } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import { slotCount } from "../../model/slot.js";

/** @throws {CacheError} INTERNAL when the range is malformed */
export function slotRangeOf(range: cache.v1.SlotRange.$Properties | null | undefined): SlotRange {
  const lo = range?.lo ?? 0;
  const hi = range?.hi ?? 0;
  if (lo <= hi && hi < slotCount) return { lo: slot(lo), hi: slot(hi) };
  throw new CacheError("INTERNAL", `the cluster sent a malformed slot range ${lo}–${hi}`);
}
