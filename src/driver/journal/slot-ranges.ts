// Set operations on ranges of hash slots. The write-ahead log finds data by slot, since shard ids
// are reused.

import type { Slot } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";

/** The slots that two ranges share; undefined means none. */
export function overlapOf(a: SlotRange, b: SlotRange): SlotRange | undefined {
  const [lo, hi] = [Math.max(a.lo, b.lo) as Slot, Math.min(a.hi, b.hi) as Slot];
  return lo <= hi ? { lo, hi } : undefined;
}

export function withoutRange(ranges: readonly SlotRange[], removed: SlotRange): SlotRange[] {
  return ranges.flatMap(({ lo, hi }) => {
    const below = { lo, hi: Math.min(hi, removed.lo - 1) as Slot };
    const above = { lo: Math.max(lo, removed.hi + 1) as Slot, hi };
    return [below, above].filter((range) => range.lo <= range.hi);
  });
}
