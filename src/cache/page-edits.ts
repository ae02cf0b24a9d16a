// Large Redis collections are stored in pages, and their changes are replicated as edits to those
// pages. This file applies such edits to compute the new pages (PROTOCOL §18).

import { copyBytes, pooledBytes, pooledCopy } from "../base/byte-pool.js";
import type { PageChange, PageEdit } from "../model/data-record.js";
import { rareFields } from "../model/data-record.js";
import type { Sequence } from "../model/ids.js";
import { type Handle, none } from "./eviction/item-access.js";
import type { Namespace } from "./namespace.js";
import type { NewItem } from "./node-memory.js";
import type { ShardState } from "./shard-state.js";

/** A page has nothing that its item does not have, so its stamp is its version. */
export function pageItem(value: Uint8Array, stamp: Sequence): NewItem["item"] {
  const { expiresAt, tags, graceMs, sourceVersion, insync, pages } = rareFields.usual;
  return { value, stamp, expiresAt, tags, graceMs, sourceVersion, insync, pages };
}

/** The pages that the record writes or edits, with their new contents. */
export function pagesWritten(
  state: ShardState,
  namespace: Namespace,
  changes: readonly PageChange[],
  sequence: Sequence,
): NewItem[] {
  reusePageBuffers();
  const written: NewItem[] = [];
  for (const change of changes) {
    const { key } = change;
    if (change.kind === "write") written.push({ key, item: pageItem(change.value, sequence) });
    if (change.kind !== "edit") continue;
    const page = state.find(namespace, key);
    // This copy is still being filled, and gets the page as it is after this record.
    if (page === none) continue;
    const value = edited(viewOf(state, page), change.edits, false, pageBuffer);
    written.push({ key, item: pageItem(value, sequence), present: page });
  }
  return written;
}

/** A page's contents, to be read at once. */
export function viewOf({ items }: ShardState, page: Handle): Uint8Array {
  items.locate(page);
  const { source, start, length } = items;
  return source.subarray(start, start + length);
}

/** Memory for edited pages. Allocating a buffer for each costs more than the rest of a command. */
const pageBuffers = new ArrayBuffer(1024 * 1024);
let pageBuffersUsed = 0;

/** Invalidates all page buffers. Call it before a step is evaluated or applied. */
export function reusePageBuffers(): void {
  pageBuffersUsed = 0;
}

/** Whether the bytes are valid only until {@link reusePageBuffers}. */
export function isPageBuffer(page: Uint8Array): boolean {
  return page.buffer === pageBuffers;
}

/** The same bytes in memory that stays valid. */
export function lastingPage(page: Uint8Array): Uint8Array {
  return isPageBuffer(page) ? pooledCopy(page) : page;
}

/** Memory with any contents, valid until {@link reusePageBuffers}. */
export function pageBuffer(length: number): Uint8Array {
  if (pageBuffersUsed + length > pageBuffers.byteLength) return pooledBytes(length);
  pageBuffersUsed += length;
  return new Uint8Array(pageBuffers, pageBuffersUsed - length, length);
}

/**
 * A page after these edits, in order.
 * @param isOwn whether the given bytes may be overwritten
 */
export function edited(
  page: Uint8Array,
  edits: readonly PageEdit[],
  isOwn: boolean,
  allocate: (length: number) => Uint8Array,
): Uint8Array {
  let { length } = page;
  let peak = length;
  let isInPlace = isOwn;
  for (const { removed, added } of edits) {
    length += added.length - removed;
    peak = Math.max(peak, length);
    // Callers may hold views of other entries, which must not move.
    isInPlace &&= added.length === removed;
  }
  const next = isInPlace ? page : allocate(peak);
  if (!isInPlace) next.set(page);
  let end = page.length;
  for (const { at, removed, added } of edits) {
    if (added.length !== removed) next.copyWithin(at + added.length, at + removed, end);
    copyBytes(next, at, added);
    end += added.length - removed;
  }
  return length === peak ? next : next.subarray(0, length);
}
