// Maps a row change to the keys and tags that it invalidates.

import { utf8Length } from "../../base/bytes.js";
import { limits } from "../../model/limits.js";
import type { Row, Template } from "../../model/template.js";
import type { Targets } from "./targets.js";

/** The mapping of a table's rows to items. */
export type TableMapping = {
  readonly namespace: string;
  /** Undefined means rows have no items of their own, only tags. */
  readonly key: Template | undefined;
  readonly tags: readonly Template[];
};

/** A row before and after a change; undefined means that it did not exist. */
export type RowChange = { readonly before: Row | undefined; readonly after: Row | undefined };

/**
 * Adds the targets that a change invalidates: the row's old and new key and tags. If the WAL lacks
 * a required column, adds the whole namespace.
 */
export function addInvalidations(to: Targets, mapping: TableMapping, change: RowChange): void {
  const { namespace, key, tags } = mapping;
  for (const row of [change.before, change.after]) {
    if (row === undefined) continue;
    const rowKey = key?.of(row);
    const rowTags = tags.map((tag) => tag.of(row));
    // ⚑ unknown-column-is-any
    if ((key !== undefined && rowKey === undefined) || rowTags.includes(undefined)) {
      to.addNamespace(namespace);
    }
    // No item has a longer key or tag.
    if (isValidName(rowKey, limits.keyBytesMax)) to.addKey(namespace, rowKey);
    for (const tag of rowTags) if (isValidName(tag, limits.tagBytesMax)) to.addTag(namespace, tag);
  }
}

function isValidName(name: string | null | undefined, bytesMax: number): name is string {
  return typeof name === "string" && name !== "" && utf8Length(name) <= bytesMax;
}
