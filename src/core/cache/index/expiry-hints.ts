// Lets the hash index find expired items without reading them. It stores an approximate expiry time
// in 16 bits per entry, relative to a base time that each segment advances.
// Hot path: `npm run bench -- engine`.

/** One step of the column in milliseconds of shard time. */
export const dueUnitMs = 1024;

/** Marks a segment in which no item expires. */
export const neverDue = Number.POSITIVE_INFINITY;

/** The largest value: about 18 hours after the base, or later. 0 means never expires. */
export const columnMax = 0xffff;

/** Returns the first time unit at which an item with this expiry is certain to have expired. */
export function dueUnit(expiresAt: number): number {
  return Math.ceil(expiresAt / dueUnitMs);
}

/** The stored value for a unit: the number of units after the base, clamped to at least 1. */
export function encodeDueUnit(unit: number, base: number): number {
  return Math.min(columnMax, Math.max(1, unit - base));
}

/**
 * The maximum number of units between base and time. Beyond that, all values are converted to a new
 * base.
 */
export const driftMax = 0x4000;
