// Large Redis collections are stored in pages, and their changes are replicated as edits to those
// pages. This file applies such edits, in place if the page keeps its size class (PROTOCOL §18).
// Hot path: `npm run bench -- mix`.

import { copyBytes, pooledBytes, pooledCopy } from "../../base/byte-pool.js";
import { emptyBytes } from "../../base/bytes.js";
import type { PageChange, PageEdit } from "../../model/data-record.js";
import { rareFields } from "../../model/data-record.js";
import type { Sequence } from "../../model/ids.js";
import { type Handle, none } from "./eviction/item-access.js";
import { valueLengthOf } from "./item/item-parts.js";
import type { Namespace } from "./namespace.js";
import type { NewItem } from "./node-memory.js";
import type { ShardState } from "./shard-state.js";

/** A page needs no metadata beyond its item's, so its stamp is simply its version. */
export function pageItem(value: Uint8Array, stamp: Sequence): NewItem["item"] {
  const { expiresAt, tags, graceMs, sourceVersion, insync, pages } = rareFields.usual;
  return { value, stamp, expiresAt, tags, graceMs, sourceVersion, insync, pages };
}

type EditedPage = Extract<PageChange, { kind: "edit" }>;

/** Whether the record with this sequence can edit a stored page without new memory. */
export function fitsInPlace(
  { items }: ShardState,
  page: Handle,
  edits: readonly PageEdit[],
  sequence: Sequence,
): boolean {
  let length = valueLengthOf(items, page);
  let peak = length;
  for (const { at, removed, added } of edits) {
    // The bytes after the page belong to other items.
    if (at + removed > length) return false;
    length += added.length - removed;
    if (length > peak) peak = length;
  }
  return items.isEditable(page, length, peak) && items.hasEpochCode(sequence);
}

/** Separates the pages of a record that need new memory from the rest, without changing any. */
export function planPages(
  state: ShardState,
  namespace: Namespace,
  changes: readonly PageChange[],
  sequence: Sequence,
): { readonly written: readonly NewItem[]; readonly inPlace: readonly EditedPage[] } {
  if (changes.length > 0) reusePageBuffers();
  const written: NewItem[] = [];
  const inPlace: EditedPage[] = [];
  for (const change of changes) {
    const { key } = change;
    if (change.kind === "write") written.push({ key, item: pageItem(change.value, sequence) });
    if (change.kind !== "edit") continue;
    const page = state.find(namespace, key);
    // This replica is still catching up, and will receive the page with this record applied.
    if (page === none) continue;
    if (fitsInPlace(state, page, change.edits, sequence)) inPlace.push(change);
    else {
      const value = withEdits(viewOf(state, page), change.edits, 0, false, pageBuffer);
      written.push({ key, item: pageItem(value, sequence) });
    }
  }
  return { written, inPlace };
}

/** Edits cannot be undone, so call this only when the rest of the record is certain to fit. */
export function editInPlace(
  state: ShardState,
  namespace: Namespace,
  pages: readonly EditedPage[],
  sequence: Sequence,
): void {
  const { items } = state;
  const fields = pageItem(emptyBytes, sequence);
  for (const { key, edits } of pages) {
    // Reserving memory may have moved the page since it was planned.
    const page = state.find(namespace, key);
    const before = items.bytes(page);
    items.locate(page);
    const length = applyEdits(items.source, items.start, items.length, edits, 0);
    items.finishEdit(page, length, fields, sequence);
    state.pages.resizePage(key, items.bytes(page) - before);
  }
}

/** A view of a page's contents, which must be read immediately. */
export function viewOf({ items }: ShardState, page: Handle): Uint8Array {
  items.locate(page);
  const { source, start, length } = items;
  return source.subarray(start, start + length);
}

/** Memory for edited pages. Allocating a buffer for each costs more than the rest of a command. */
const pageBuffers = new ArrayBuffer(1024 * 1024);
let pageBuffersUsed = 0;

/** Invalidates all page buffers. Call this before a step is evaluated or applied. */
export function reusePageBuffers(): void {
  pageBuffersUsed = 0;
}

/** Whether the bytes are valid only until {@link reusePageBuffers}. */
export function isPageBuffer(page: Uint8Array): boolean {
  return page.buffer === pageBuffers;
}

/** Returns the page in memory that outlives the page buffers. */
export function persistentPage(page: Uint8Array): Uint8Array {
  return isPageBuffer(page) ? pooledCopy(page) : page;
}

/** Returns uninitialized memory, valid until {@link reusePageBuffers}. */
export function pageBuffer(length: number): Uint8Array {
  if (pageBuffersUsed + length > pageBuffers.byteLength) return pooledBytes(length);
  pageBuffersUsed += length;
  return new Uint8Array(pageBuffers, pageBuffersUsed - length, length);
}

/**
 * A page after the edits from index `first` on.
 * @param mayOverwrite whether the given bytes may be overwritten
 */
export function withEdits(
  page: Uint8Array,
  edits: readonly PageEdit[],
  first: number,
  mayOverwrite: boolean,
  allocate: (length: number) => Uint8Array,
): Uint8Array {
  let { length } = page;
  let peak = length;
  let isInPlace = mayOverwrite;
  for (let i = first; i < edits.length; i++) {
    const { removed, added } = edits[i] as PageEdit;
    length += added.length - removed;
    peak = Math.max(peak, length);
    // Callers may hold views of other entries, which must not move.
    isInPlace &&= added.length === removed;
  }
  const next = isInPlace ? page : allocate(peak);
  if (!isInPlace) next.set(page);
  applyEdits(next, 0, page.length, edits, first);
  return length === peak ? next : next.subarray(0, length);
}

/** Edits the page at `bytes[start, start + length)`, and returns its new length. */
function applyEdits(
  bytes: Uint8Array,
  start: number,
  length: number,
  edits: readonly PageEdit[],
  first: number,
): number {
  let end = start + length;
  for (let i = first; i < edits.length; i++) {
    const { at, removed, added } = edits[i] as PageEdit;
    const tail = start + at + removed;
    const growth = added.length - removed;
    if (growth !== 0 && tail < end) bytes.copyWithin(tail + growth, tail, end);
    copyBytes(bytes, start + at, added);
    end += growth;
  }
  return end - start;
}
