// Sets of slots, as lists of inclusive ranges.

import { slotCount } from "./slot.js";

export type Range = { readonly lo: number; readonly hi: number };

export const allSlots: readonly Range[] = [{ lo: 0, hi: slotCount - 1 }];

export function includes(ranges: readonly Range[], slot: number): boolean {
  return ranges.some(({ lo, hi }) => lo <= slot && slot <= hi);
}

export function overlaps(ranges: readonly Range[], other: Range): boolean {
  return ranges.some(({ lo, hi }) => lo <= other.hi && other.lo <= hi);
}

export function intersection(ranges: readonly Range[], others: readonly Range[]): Range[] {
  return ranges.flatMap((one) =>
    others
      .map((other) => ({ lo: Math.max(one.lo, other.lo), hi: Math.min(one.hi, other.hi) }))
      .filter(({ lo, hi }) => lo <= hi),
  );
}

/** The slots of both sets, as disjoint ranges in ascending order. */
export function union(ranges: readonly Range[], others: readonly Range[]): Range[] {
  const joined: Range[] = [];
  for (const { lo, hi } of [...ranges, ...others].sort((a, b) => a.lo - b.lo)) {
    const last = joined.at(-1);
    if (last === undefined || lo > last.hi + 1) joined.push({ lo, hi });
    else joined[joined.length - 1] = { lo: last.lo, hi: Math.max(last.hi, hi) };
  }
  return joined;
}
