// The size classes of the item allocator. They match those of footprint.ts, so that an item
// occupies exactly the memory that it is charged for.

import { sizeClassOf } from "../footprint.js";

/** The unit of handles in bytes (a power of two). */
export const unitBytes = 8;

/** The smallest slot in bytes. */
export const slotBytesMin = 32;

/** The largest slot in a page of the largest size. */
const slotBytesMax = 18 * 1024;

/** The size class for each number of units, from 0 on. */
const classByUnits = new Uint8Array(slotBytesMax / unitBytes + 1);

/** The units of a slot by size class, ascending. */
export const slotUnits: Uint16Array = Uint16Array.from(sizeClasses());

/** The class of the smallest slot for `bytes`, at most 18 KiB. */
export function classFor(bytes: number): number {
  return classByUnits[(bytes + unitBytes - 1) >>> 3]!;
}

/**
 * The largest slot for pages of this size (a power of two). At least 14 such slots fit into a page,
 * and at most 3.6 % at its end stay unused in any class.
 */
export function slotBytesMaxOf(pageBytes: number): number {
  return (pageBytes * 9) / 128;
}

/** Also fills `classByUnits`. */
function sizeClasses(): number[] {
  const classes: number[] = [];
  for (let units = 0; units < classByUnits.length; units++) {
    const size = sizeClassOf(Math.max(units * unitBytes, slotBytesMin)) / unitBytes;
    if (classes.at(-1) !== size) classes.push(size);
    classByUnits[units] = classes.length - 1;
  }
  return classes;
}
