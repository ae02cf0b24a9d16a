// Computes the cache key and invalidation tags of a query, or the reason why it cannot be cached.

import { createHash } from "node:crypto";
import {
  type FollowedTable,
  type KeyKind,
  rowTag,
  tableName,
  tableTag,
  wholeTag,
} from "../../sdk/query-board.js";
import type { SessionFacts } from "./database-session.js";
import type { CachedBoard } from "./followed-tables.js";
import type { QueryOptions, ReadQuery, TableUse } from "./query-types.js";
import { callsIn, changingIn, changingOf, isMoment } from "./sql-words.js";

export type Plan = {
  readonly key: string;
  readonly tags: readonly string[];
  /** Names of the tables that the query reads. */
  readonly tables: readonly string[];
  /** Whether no worker follows them any more. */
  readonly isOver: boolean;
};

export type Circumstances = {
  readonly facts: SessionFacts;
  readonly board: CachedBoard;
  readonly options: Omit<QueryOptions, "scope"> & { readonly scope: string | undefined };
  /** @throws {Unkeepable} when something inside has no bytes */
  readonly encode: (parts: unknown) => Uint8Array;
};

/** Tags of an item, and their bytes, as nodes allow them. */
const tagsMax = 16;
const tagBytesMax = 256;
/** With more rows, a result has the tag of their table. */
const rowsMax = 6;

type UsedTable = { readonly use: TableUse; readonly name: string; readonly table: FollowedTable };

export function planOf(kind: string, query: ReadQuery, given: Circumstances): Plan | string {
  const { facts, board, options, encode } = given;
  const obstacle = obstacleOf(query, options);
  if (obstacle !== undefined) return obstacle;
  if (facts.isReplica && !board.hasReplicas) {
    return "it runs on a database replica, but the origin worker's configuration lists none";
  }
  const behind = tablesBehind([...query.reads, ...(options.tables ?? []).map(useOf)], given);
  if (typeof behind === "string") return behind;
  const { used, views } = behind;
  const own = used.flatMap((one) => tagsOf(facts.database, one));
  const tags = [...new Set([...own, ...(options.tags ?? [])])];
  if (tags.length > tagsMax) return `its result has ${tags.length} tags; the limit is ${tagsMax}`;
  const versions = [...used.map(({ name, table }) => `${name} ${table.version}`), ...views];
  // A caller must not get a result that another one has stored for longer, or without its tags.
  const { scope = null, ttl, grace, tags: named } = options;
  let bytes: Uint8Array;
  try {
    bytes = encode([kind, facts.text, scope, versions, query.parts, ttl, grace, named]);
  } catch (error) {
    return `its parameters cannot be serialized: ${(error as Error).message}`;
  }
  return {
    key: `${used[0]?.name ?? "none"} ${createHash("sha256").update(bytes).digest("base64url")}`,
    tags,
    tables: [...new Set(used.map(({ name }) => name))],
    isOver: board.isOver,
  };
}

/** Why a query's own text keeps it from being cached; undefined = it does not. */
function obstacleOf(
  { name, gap, values }: ReadQuery,
  { tables, scope }: Circumstances["options"],
): string | undefined {
  if (values?.some(isMoment)) return `it compares with "${values.find(isMoment)}"`;
  if (gap === undefined) return undefined;
  const obstacle = changingIn(name) ?? troubleWith(callsIn(name), scope, "it");
  if (obstacle !== undefined || tables !== undefined) return obstacle;
  return `${gap}: name its tables, for example { tables: ["users"] }`;
}

/** Why a result may not be kept that depends on these functions. @param who calls them */
function troubleWith(
  calls: readonly string[],
  scope: string | undefined,
  who: string,
): string | undefined {
  const changing = changingOf(calls);
  if (changing !== undefined) return `${who} calls ${changing}`;
  if (scope !== undefined || !calls.includes("current_setting")) return undefined;
  return `${who} reads a setting; set the option scope, for example to the tenant`;
}

/** These tables, those behind views and those that policies look at; or why one is not followed. */
function tablesBehind(
  uses: readonly TableUse[],
  { facts, board, options }: Circumstances,
): { readonly used: readonly UsedTable[]; readonly views: readonly string[] } | string {
  const used: UsedTable[] = [];
  const views: string[] = [];
  const all = [...uses];
  for (const use of all) {
    const name = nameOf(use, facts, board);
    const table = name === undefined ? undefined : board.tables[name];
    if (table === undefined && use.isMaybe) continue;
    if (name === undefined || table === undefined)
      return `no origin worker tracks the table ${use.table}`;
    const view = options.tables && board.views[name];
    const further = typeof table === "string" ? view?.reads : table.guards;
    if (typeof table === "string") {
      const trouble = view ? troubleWith(view.calls, options.scope, name) : `${name} ${table}`;
      if (trouble !== undefined) return trouble;
      views.push(`${name} ${view?.version}`);
    } else {
      const trouble = troubleWithPolicies(name, table, options);
      if (trouble !== undefined) return trouble;
      used.push({ use, name, table });
    }
    if (typeof further !== "object") continue;
    all.push(...further.map(useOf).filter((one) => !all.some((other) => isSame(one, other))));
  }
  return { used, views };
}

function troubleWithPolicies(
  name: string,
  { guards, calls = [] }: FollowedTable,
  { scope, tables }: Circumstances["options"],
): string | undefined {
  if (guards === undefined) return undefined;
  if (scope === undefined) {
    return `${name} has row-level security; set the option scope, for example to the tenant`;
  }
  const policies = `the row-level security of ${name}`;
  if (guards !== "any" || tables !== undefined) return troubleWith(calls, scope, policies);
  return `${policies} calls functions; list all tables that they read in the option tables`;
}

/** All tables that change with a write of these; undefined = maybe any. */
export function tablesOf(
  uses: readonly TableUse[],
  facts: SessionFacts,
  board: CachedBoard | undefined,
): readonly string[] | undefined {
  const names = new Set<string>();
  for (const use of uses) {
    const name = board && nameOf(use, facts, board);
    const table = name === undefined ? undefined : board?.tables[name];
    if (table === undefined && use.isMaybe) continue;
    if (name === undefined || typeof table !== "object" || table.changes === null) return undefined;
    for (const one of [name, ...table.changes]) names.add(one);
  }
  return [...names];
}

/** The tags that all results of these tables have, one or the other. */
export function allTagsOf(
  uses: readonly TableUse[],
  facts: SessionFacts,
  board: CachedBoard,
): readonly string[] {
  const names = uses.flatMap((use) => nameOf(use, facts, board) ?? []);
  return names.flatMap((name) => [tableTag(facts.database, name), wholeTag(facts.database, name)]);
}

function isSame(one: TableUse, other: TableUse): boolean {
  return one.schema === other.schema && one.table === other.table && other.only === undefined;
}

function useOf(name: string): TableUse {
  const [schema, table] = name.split(".");
  return table === undefined ? { table: name } : { schema, table };
}

function nameOf(use: TableUse, facts: SessionFacts, board: CachedBoard): string | undefined {
  const schemas = use.schema === undefined ? facts.schemas : [use.schema];
  const names = schemas.map((schema) => tableName(schema, use.table));
  return names.find((name) => Object.hasOwn(board.tables, name));
}

/** The tags of the only rows that count, or that of the table. */
function tagsOf(database: string, { use, name, table }: UsedTable): readonly string[] {
  const rows = rowsOf(use, table)?.map((key) => rowTag(database, name, key));
  const areShort = rows?.every((tag) => Buffer.byteLength(tag) <= tagBytesMax) ?? false;
  return rows && areShort ? [...rows, wholeTag(database, name)] : [tableTag(database, name)];
}

/** The keys of the only rows that count; undefined = any row may. */
function rowsOf(
  { only }: TableUse,
  { key, guards }: FollowedTable,
): readonly string[][] | undefined {
  // A policy may look at other rows.
  if (only === undefined || key.length === 0 || guards !== undefined) return undefined;
  let rows: string[][] = [[]];
  for (const [column, kind] of key) {
    const values = only.get(column)?.map((value) => textOf(value, kind));
    if (values === undefined || values.includes(undefined)) return undefined;
    rows = rows.flatMap((row) => values.map((value) => [...row, value as string]));
    if (rows.length > rowsMax) return undefined;
  }
  return rows;
}

/** The value as PostgreSQL writes it in its log; undefined = that is not certain. */
function textOf(value: unknown, kind: KeyKind): string | undefined {
  if (kind === "number") {
    const isWhole = typeof value === "bigint" || Number.isSafeInteger(value);
    return isWhole || /^-?[1-9]\d{0,18}$|^0$/.test(`${value}`)
      ? `${value}`.replace(/^-0$/, "0")
      : undefined;
  }
  if (typeof value !== "string") return undefined;
  if (kind === "text") return value;
  const isUuid = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(value);
  return isUuid ? value.toLowerCase() : undefined;
}
