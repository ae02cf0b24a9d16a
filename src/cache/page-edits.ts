// Applies the page edits in an atomic operation's record to compute the new pages (PROTOCOL §18).

import type { PageChange, PageEdit } from "../model/data-record.js";
import { rareFields } from "../model/data-record.js";
import type { Sequence } from "../model/ids.js";
import { type Handle, none } from "./eviction/item-access.js";
import type { Namespace } from "./namespace.js";
import type { NewItem } from "./node-memory.js";
import type { ShardState } from "./shard-state.js";

/** A page has nothing that its item does not have, so its stamp is its version. */
export function pageItem(value: Uint8Array, sequence: Sequence) {
  return { ...rareFields.usual, value, stamp: sequence };
}

/** The pages that the record writes or edits, with their new contents. */
export function pagesWritten(
  state: ShardState,
  namespace: Namespace,
  changes: readonly PageChange[],
  sequence: Sequence,
): NewItem[] {
  const written: NewItem[] = [];
  for (const change of changes) {
    const { key } = change;
    if (change.kind === "write") written.push({ key, item: pageItem(change.value, sequence) });
    if (change.kind !== "edit") continue;
    const page = state.find(namespace, key);
    // This copy is still being filled, and gets the page as it is after this record.
    if (page === none) continue;
    const item = pageItem(edited(viewOf(state, page), change.edits), sequence);
    written.push({ key, item, present: page });
  }
  return written;
}

/** A page's contents, to be read at once. */
export function viewOf({ items }: ShardState, page: Handle): Uint8Array {
  items.locate(page);
  const { source, start, length } = items;
  return source.subarray(start, start + length);
}

/**
 * A page after these edits, one after the other.
 * @param isOwn whether the given bytes may be overwritten
 */
export function edited(page: Uint8Array, edits: readonly PageEdit[], isOwn = false): Uint8Array {
  let present = page;
  let isFree = isOwn;
  for (const { at, removed, added } of edits) {
    if (removed === added.length) {
      if (!isFree) present = present.slice();
    } else {
      const next = new Uint8Array(present.length - removed + added.length);
      next.set(present.subarray(0, at));
      next.set(present.subarray(at + removed), at + added.length);
      present = next;
    }
    present.set(added, at);
    isFree = true;
  }
  return present;
}
