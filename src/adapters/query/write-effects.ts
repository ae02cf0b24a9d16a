// Determines which cached tables a write may have changed. Names are matched in all schemas, since
// the search path of the connection that wrote may be unknown.

import { partitionReason, type QueryBoard } from "../../sdk/query-contract.js";
import { bareName } from "./direct-access.js";
import type { Write } from "./query-types.js";

const indexes = new WeakMap<QueryBoard, Map<string, string[]>>();

/** The qualified names of the tables and views with this name. */
function relationsNamed(table: string, board: QueryBoard): readonly string[] {
  let index = indexes.get(board);
  if (index === undefined) {
    index = new Map();
    indexes.set(board, index);
    for (const name of Object.keys(board.tables)) {
      const bare = bareName(name);
      if (index.get(bare)?.push(name) === undefined) index.set(bare, [name]);
    }
  }
  return index.get(table) ?? [];
}

/** Whether the statement changes anything, as opposed to only calling read-only functions. */
export function modifiesData({ tables, calls }: Write, board: QueryBoard | undefined): boolean {
  return tables?.length !== 0 || calls.some((name) => board?.writers.includes(name));
}

/** The changed tables that may have cached results, including by cascades; undefined means any. */
export function cachedTablesOf(
  writes: readonly Write[],
  board: QueryBoard,
): readonly string[] | undefined {
  const changed = new Set<string>();
  for (const { tables, calls } of writes) {
    if (tables === undefined || modifiesData({ tables: [], calls }, board)) return undefined;
    const matches = tables.map((table) => relationsNamed(table, board));
    if (matches.some((names) => names.length === 0)) return undefined;
    for (const name of matches.flat()) changed.add(name);
  }
  for (const name of changed) {
    const table = board.tables[name];
    const cascades = typeof table === "object" ? table.changes : board.uncached[name];
    if (!cascades) return undefined;
    for (const other of cascades) changed.add(other);
  }
  return [...changed].filter((name) => !Object.hasOwn(board.uncached, name));
}

/** The tracked tables whose results may change by DDL, which the WAL does not report. */
export function redefinedTablesOf(writes: readonly Write[], board: QueryBoard): readonly string[] {
  const mentioned = writes.flatMap(({ redefines = [] }) =>
    redefines === "any"
      ? Object.keys(board.tables)
      : redefines.flatMap((name) => relationsNamed(name, board)),
  );
  const names = new Set(mentioned);
  for (const name of names) for (const source of board.views[name]?.reads ?? []) names.add(source);
  // The worker does not publish the parent table of a partition.
  const hasPartition = mentioned.some((name) => board.tables[name] === partitionReason);
  const all = hasPartition ? Object.keys(board.tables) : [...names];
  return all.filter((name) => typeof board.tables[name] === "object");
}
