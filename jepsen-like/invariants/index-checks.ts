// Checks the layout of one segment of a shard's hash table.

import { assert } from "../../src/base/assert.js";
import { none } from "../../src/core/cache/eviction/item-access.js";
import { columnMax, dueUnit } from "../../src/core/cache/index/due-column.js";
import type { IndexedItems } from "../../src/core/cache/index/indexed-items.js";
import type { SegmentTable } from "../../src/core/cache/index/segment-table.js";

/** @throws {AssertionError} when an item would not be found */
export function checkSegment(table: SegmentTable, segment: number, items: IndexedItems): void {
  const row = table.row(segment);
  const slots = table.slots(segment);
  let size = 0;
  let before = 0;
  let gap = -1;
  for (let slot = 0; slot < slots; slot++) {
    const region = table.regionOf(segment, slot);
    const at = table.wordOf(segment, slot);
    const item = region[at + 1] as number;
    const tag = (region[at] as number) >>> 16;
    if (item === none) {
      assert(region[at] === 0, "an empty slot is 0");
      gap = slot;
      continue;
    }
    size++;
    const home = table.home(segment, tag);
    assert(tag === table.tagOf(segment, items.computeHash(item)), "a slot has its item's tag");
    assert(tag >= before, "slots are ordered by tag");
    assert(home <= slot && home > gap, "no gap before an item");
    before = tag;
    const column = (region[at] as number) & columnMax;
    const expiresAt = items.endsAt(item);
    assert((column === 0) === (expiresAt === 0), "what expires is filed");
    if (column === 0) continue;
    const storedUnit = (table.bases[row] as number) + column;
    assert(column === 1 || storedUnit <= dueUnit(expiresAt), "nothing is filed late");
    const due = Math.min(dueUnit(expiresAt), storedUnit);
    assert((table.nextExpiries[row] as number) <= due, "a segment knows when something may be due");
  }
  assert(gap === slots - 1, "the last slot is empty");
  assert(size === table.sizes[row], "a segment counts its items");
}
