// Lets a cached join depend on a few rows of the joined table instead of all of them, such as the
// author of one post. The result may lack the foreign key, so a miss reads it with a separate
// statement. That runs under the load lease: if the key changes afterwards, the result is
// invalidated anyway, since it also depends on the row that holds the key.

import type { KeyColumn, KeyKind, TrackedTable } from "../../sdk/query-contract.js";
import type { Rows, Statement } from "./database-session.js";
import type { Join, TableUse } from "./query-types.js";
import { combinationsOf, tagsMax, type UsedTable } from "./result-tags.js";
import { truncateName } from "./sql-lexer.js";

/** Builds SQL, and appends its parameters to `values`. Hits never call it. */
type Sql = (values: string[]) => string;
type Lookup = { readonly target: UsedTable; readonly column: string; readonly sql: Sql };
type Resolve = (use: TableUse) => UsedTable | undefined;
type TagsOf = (used: readonly UsedTable[]) => readonly string[];

const sqlTypes: Readonly<Record<KeyKind, string>> = { number: "int8", text: "text", uuid: "uuid" };

export class ParentLookup {
  readonly #used: readonly UsedTable[];
  readonly #lookups: readonly Lookup[];
  readonly #tagsOf: TagsOf;

  private constructor(used: readonly UsedTable[], lookups: readonly Lookup[], tagsOf: TagsOf) {
    this.#used = used;
    this.#lookups = lookups;
    this.#tagsOf = tagsOf;
  }

  /** Undefined if a lookup would narrow nothing. */
  static create(
    used: readonly UsedTable[],
    resolve: Resolve,
    tagsOf: TagsOf,
  ): ParentLookup | undefined {
    const lookups = used.flatMap((target) => lookupsFor(target, resolve));
    return lookups.length === 0 ? undefined : new ParentLookup(used, lookups, tagsOf);
  }

  /** A list that reaches the limit is too long for tags, so the table's tag is used. */
  statement(): Statement {
    const values: string[] = [];
    const lists = this.#lookups.map(
      ({ sql }) => `to_json(ARRAY(SELECT DISTINCT k::text FROM (${sql(values)}) s (k)
        WHERE k IS NOT NULL LIMIT ${tagsMax}))`,
    );
    return [`SELECT to_json(ARRAY[${lists.join(", ")}])::text AS keys`, values];
  }

  /** @param rows the result of {@link statement}; undefined if it failed */
  tagsOf(rows: Rows | undefined): readonly string[] {
    const lists = JSON.parse(`${rows?.[0]?.["keys"] ?? "[]"}`) as string[][];
    return this.#tagsOf(this.withKeys((at) => lists[at]));
  }

  /** The query's tables, restricted to the keys that each lookup has found. */
  withKeys(keysOf: (lookup: number) => readonly string[] | undefined): UsedTable[] {
    return this.#used.map((one) => {
      const only = new Map(one.only);
      for (const [at, { target, column }] of this.#lookups.entries()) {
        const keys = target === one ? keysOf(at) : undefined;
        if (keys !== undefined) only.set(column, keys);
      }
      return { name: one.name, table: one.table, only };
    });
  }
}

function uniqueKeysOf({ key, columns, unique = [] }: TrackedTable): (readonly KeyColumn[])[] {
  const others = columns.filter(([name]) => unique.includes(name)).map((column) => [column]);
  return key.length === 0 ? others : [key, ...others];
}

/** The lookups that complete a unique key of the table, unless the query itself gives one. */
function lookupsFor(target: UsedTable, resolve: Resolve): Lookup[] {
  const { table, only, joins = [] } = target;
  if (joins.length === 0) return [];
  const keys = uniqueKeysOf(table);
  if (keys.some((key) => combinationsOf(key, only))) return [];
  for (const key of keys) {
    const lookups = key
      .filter((column) => !combinationsOf([column], only))
      .map((column) => ({ target, column: column[0], sql: joinedSql(column, joins, resolve) }));
    if (lookups.every((one): one is Lookup => one.sql !== undefined)) return lookups;
  }
  return [];
}

/** Selects the values that a column is joined to, if their rows are selected by a unique key. */
function joinedSql(
  [name, kind]: KeyColumn,
  joins: readonly Join<TableUse>[],
  resolve: Resolve,
): Sql | undefined {
  for (const { column, source, sourceColumn } of joins) {
    const from = column === name ? resolve(source) : undefined;
    if (from === undefined) continue;
    // Equal values of other types may differ as text.
    const typed = [...from.table.key, ...from.table.columns];
    if (!typed.some((one) => one[0] === sourceColumn && one[1] === kind)) continue;
    const conditions = uniqueKeysOf(from.table)
      .map((key) => key.map((one) => conditionSql(one, source, resolve)))
      .find((all) => all.every((one) => one !== undefined));
    if (conditions === undefined) continue;
    return (values) => {
      const table = truncateName(source.table);
      const schema = from.name.slice(0, -table.length - 1);
      return `SELECT ${quoteName(sourceColumn)} FROM ${quoteName(schema)}.${quoteName(table)}
        WHERE ${conditions.map((condition) => condition(values)).join(" AND ")}`;
    };
  }
  return undefined;
}

function conditionSql(column: KeyColumn, use: TableUse, resolve: Resolve): Sql | undefined {
  const [name, kind] = column;
  const given = combinationsOf([column], use.only)?.flat();
  const list: Sql | undefined = given
    ? (values) => given.map((one) => `$${values.push(one)}::text::${sqlTypes[kind]}`).join()
    : joinedSql(column, use.joins ?? [], resolve);
  return list && ((values) => `${quoteName(name)} IN (${list(values) || "NULL"})`);
}

function quoteName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
