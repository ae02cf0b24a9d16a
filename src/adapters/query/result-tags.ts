// Chooses the invalidation tags of a cached query result. If the query filters on a column that the
// change data capture worker tracks, it gets tags for those rows, and otherwise for the whole
// table.

import {
  columnTag,
  type KeyColumn,
  type KeyKind,
  rowTag,
  type TrackedTable,
  tableTag,
  valueTag,
  wholeTableTag,
} from "../../sdk/query-contract.js";
import type { TableUse } from "./query-types.js";

export type UsedTable = Pick<TableUse, "only" | "joins"> & {
  readonly name: string;
  readonly table: TrackedTable;
};

/** The rows of a table that a result depends on. */
export type Dependency = {
  readonly table: string;
  readonly tags: readonly string[];
  /** A human-readable description, for `queryStats`. */
  readonly description: string;
};

/** The limits on an item's tag count and tag size. */
export const tagsMax = 16;
const tagBytesMax = 256;

/** Falls back to whole tables until the tags fit into `budget`, if that is possible. */
export function dependenciesOf(
  database: string,
  used: readonly UsedTable[],
  budget: number,
): Dependency[] {
  let narrow: Dependency[] = [];
  const fullTables = new Set<string>();
  for (const one of used) {
    const dependency = byPrimaryKey(database, one) ?? byColumn(database, one);
    if (dependency === undefined) fullTables.add(one.name);
    else narrow.push(dependency);
  }
  narrow.sort((one, other) => other.tags.length - one.tags.length);
  for (;;) {
    narrow = narrow.filter(({ table }) => !fullTables.has(table));
    const count = fullTables.size + new Set(narrow.flatMap(({ tags }) => tags)).size;
    if (count <= budget || narrow[0] === undefined) break;
    fullTables.add(narrow[0].table);
  }
  const anyRow = (table: string): Dependency => {
    return { table, tags: [tableTag(database, table)], description: `${table}: any row` };
  };
  return [...narrow, ...[...fullTables].map(anyRow)];
}

function byPrimaryKey(database: string, { name, table, only }: UsedTable): Dependency | undefined {
  const tags = combinationsOf(table.key, only)?.map((key) => rowTag(database, name, key));
  return tags && ifTagsFit(name, [...tags, wholeTableTag(database, name)], table.key);
}

function byColumn(database: string, { name, table, only }: UsedTable): Dependency | undefined {
  for (const column of table.columns) {
    const values = combinationsOf([column], only)?.flat();
    if (values === undefined) continue;
    const all = columnTag(database, name, column[0]);
    const tags = values.map((value) => valueTag(all, value));
    return ifTagsFit(name, [...tags, all, wholeTableTag(database, name)], [column]);
  }
  return undefined;
}

function ifTagsFit(
  table: string,
  tags: readonly string[],
  columns: readonly KeyColumn[],
): Dependency | undefined {
  if (tags.some((tag) => Buffer.byteLength(tag) > tagBytesMax)) return undefined;
  const names = columns.map(([name]) => name).join(", ");
  return { table, tags, description: `${table}: rows with the same ${names}` };
}

/**
 * The values that the selected rows can have in these columns; undefined means any, or too many.
 */
export function combinationsOf(
  columns: readonly KeyColumn[],
  only: TableUse["only"],
): string[][] | undefined {
  if (columns.length === 0) return undefined;
  let rows: string[][] = [[]];
  for (const [column, kind] of columns) {
    const values = only?.get(column);
    if (values === undefined || rows.length * values.length >= tagsMax) return undefined;
    const texts = values.map((value) => textOf(value, kind));
    if (!texts.every((text) => text !== undefined)) return undefined;
    rows = rows.flatMap((row) => texts.map((text) => [...row, text]));
  }
  return rows;
}

/** The value as PostgreSQL writes it in the WAL; undefined if that is not certain. */
function textOf(value: unknown, kind: KeyKind): string | undefined {
  if (typeof value === "bigint" || Number.isSafeInteger(value)) {
    return kind === "number" ? `${value}` : undefined;
  }
  if (typeof value !== "string") return undefined;
  if (kind === "number") return /^-?[1-9]\d{0,18}$|^0$/.test(value) ? value : undefined;
  // Drivers replace an unpaired surrogate.
  if (kind === "text") return /\p{Surrogate}/u.test(value) ? undefined : value;
  const isUuid = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(value);
  return isUuid ? value.toLowerCase() : undefined;
}
