// Maps a row change to the tags of the cached query results that it invalidates. There are tags for
// any change to a table, for a change to one row, and for changes that affect all rows.

import { utf8Length } from "../../base/bytes.js";
import { limits } from "../../model/limits.js";
import type { Row } from "../../model/template.js";
import type { ChangeFeed } from "./change-feed.js";
import type { RowChange } from "./table-mapping.js";
import type { Targets } from "./targets.js";

export type QueriedTable = {
  readonly namespace: string;
  /** The tag of results that any row may change. */
  readonly any: string;
  /** The table-wide tag of results that otherwise have only row tags. */
  readonly all: string;
  /** The columns that identify a row. If empty, rows have no tags. */
  readonly key: readonly string[];
  readonly tagOf: (key: readonly string[]) => string;
  /** Other columns by which results select rows. The list may grow. */
  readonly columns: readonly QueriedColumn[];
};

export type QueriedColumn = {
  readonly name: string;
  /** The tag of all results that select by this column. */
  readonly all: string;
  readonly tagOf: (value: string) => string;
};

/** If a transaction changes more rows of a table than this, a single tag covers them all. */
const taggedRowsMax = 200;

export class QueriedRows {
  readonly table: QueriedTable;
  /** The transaction that changed rows last, and how many. */
  #transaction: number | undefined;
  #count = 0;

  constructor(table: QueriedTable) {
    this.table = table;
  }

  /** Whether further changes of the feed's last transaction are already covered. */
  isCovered(feed: ChangeFeed): boolean {
    if (feed.isCovered(this.table.namespace)) return true;
    return this.#transaction === feed.transaction && this.#count > taggedRowsMax;
  }

  onChange(feed: ChangeFeed, change: RowChange): void {
    // Another tag would needlessly repeat the mapped keys of a large transaction.
    if (this.isCovered(feed)) return;
    if (this.#transaction !== feed.transaction) this.#count = 0;
    this.#transaction = feed.transaction;
    this.#count++;
    const rows = [change.before, change.after].filter((row) => row !== undefined);
    const keys = rows.map((row) => this.table.key.map((column) => row[column]));
    // Rows that are no longer tagged individually must still invalidate row-tagged results ⚑.
    // ⚑ rows-or-all
    const hasRowTags = this.#count <= taggedRowsMax && keys.every(isKnown);
    if (!hasRowTags) {
      this.invalidateAll(feed);
      return;
    }
    const { namespace, any, columns, tagOf } = this.table;
    this.#change(feed, (to) => {
      to.addTag(namespace, any);
      if (this.table.key.length > 0) for (const key of keys) this.#add(to, tagOf(key as string[]));
      for (const column of columns) for (const row of rows) this.#addValue(to, column, row);
    });
  }

  /** Handles a change that may affect every row. */
  invalidateAll(feed: ChangeFeed): void {
    const { namespace, any, all } = this.table;
    this.#change(feed, (to) => {
      to.addTag(namespace, any);
      to.addTag(namespace, all);
    });
  }

  /** Query results are inputs of loaders. */
  #change(feed: ChangeFeed, add: (to: Targets) => void): void {
    feed.change(this.table.namespace, add, true);
  }

  #addValue(to: Targets, { name, all, tagOf }: QueriedColumn, row: Row): void {
    const value = row[name];
    // A value missing from the WAL could be anything, whereas NULL matches nothing.
    if (value === undefined) this.#add(to, all);
    else if (value !== null) this.#add(to, tagOf(value));
  }

  #add(to: Targets, tag: string): void {
    // No result has a longer tag.
    if (utf8Length(tag) <= limits.tagBytesMax) to.addTag(this.table.namespace, tag);
  }
}

function isKnown(key: readonly (string | null | undefined)[]): boolean {
  return key.every((value) => typeof value === "string");
}
