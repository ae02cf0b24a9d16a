// A paged list of notes for text-steps.ts (PROTOCOL §18). The item holds the page range, and the
// pages hold the notes.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import type { StepItems } from "../../../src/model/atomic-operation.js";

/** Notes per page. */
const notesMax = 3;

/** The item's first and last page, or undefined if it is not a paged item. */
function rangeOf(items: StepItems, key: Uint8Array): [first: number, last: number] | undefined {
  const item = items.get(key);
  const match = item && /^notes (\d+) (\d+)$/.exec(fromUtf8(item.value));
  return match ? [Number(match[1]), Number(match[2])] : undefined;
}

function write(
  items: StepItems,
  key: Uint8Array,
  [first, last]: readonly [number, number],
  pages = items.pages(key),
): void {
  items.set(key, utf8(`notes ${first} ${last}`), { ttl: "none", tags: [], pages });
}

/** Adds a note to the last page, or to a new one. */
export function addNote(items: StepItems, key: Uint8Array, note: string): void {
  const range = rangeOf(items, key);
  const pages = (range && items.pages(key)) ?? items.newPages();
  const [first, last] = range ?? [0, 0];
  if (range === undefined) pages.write(0, utf8(note));
  else {
    const page = pages.get(last) ?? utf8("missing");
    if (fromUtf8(page).split(",").length >= notesMax) {
      pages.write(last + 1, utf8(note));
      write(items, key, [first, last + 1], pages);
      return;
    }
    pages.edit(last, page.length, 0, utf8(`,${note}`));
  }
  write(items, key, [first, last], pages);
}

/** Removes the first page, unless it is the only one. */
export function dropNotes(items: StepItems, key: Uint8Array): void {
  const range = rangeOf(items, key);
  const pages = items.pages(key);
  if (range === undefined || pages === undefined || range[0] === range[1]) return;
  pages.remove(range[0]);
  write(items, key, [range[0] + 1, range[1]], pages);
}

/** All notes, with "missing" for each absent page. */
export function notesOf(items: StepItems, key: Uint8Array): string {
  const [range, pages] = [rangeOf(items, key), items.pages(key)];
  if (range === undefined || pages === undefined) return "-";
  const notes: string[] = [];
  for (let page = range[0]; page <= range[1]; page++) {
    notes.push(fromUtf8(pages.get(page) ?? utf8("missing")));
  }
  return notes.join(",");
}
