// Finds the tables and rows that a Drizzle query reads or writes. It records the builder's objects
// when the dialect compiles them, because the SQL text has only names.

import type { TableUse } from "./query-types.js";
import { hasAlternative, sourceMark, troubleIn, valueMark } from "./sql-words.js";
import { nameSet, unknownNode, unknownProperty } from "./unknown-nodes.js";

/** Classes of Drizzle are told by this name: an application may have several copies. */
const entityKind = Symbol.for("drizzle:entityKind");
const [nameOf, originalNameOf, schemaOf, isTableOf] = [
  ...["Name", "OriginalName", "Schema", "IsDrizzleTable"],
].map((name) => Symbol.for(`drizzle:${name}`)) as [symbol, symbol, symbol, symbol];
const isEnumOf = Symbol.for("drizzle:isPgEnum");
const viewConfigOf = Symbol.for("drizzle:ViewBaseConfig");

const selectProperties =
  nameSet(`withList fields fieldsFlat where having table joins orderBy groupBy
  limit offset lockingClause distinct setOperators`);
const joinProperties = nameSet("on table alias joinType lateral");
const setOperatorProperties = nameSet("type isAll rightSelect limit orderBy offset");
/** Nodes that read nothing. The table of a column is one of the query's. */
const leafKinds = ["Column", "Name", "Placeholder"];

type Fields = Readonly<Record<PropertyKey, unknown>>;
/** A query as its builder describes it. */
type Config = Fields & { readonly table?: unknown; readonly withList?: readonly unknown[] };
/** undefined = it was made elsewhere, or is written as SQL. */
type MadeOf = (
  sql: object,
) => { readonly kind: "select" | "change"; readonly config: Config } | undefined;
type Encoder = { mapToDriverValue(value: unknown): unknown };
type Equalities = Map<string, Map<string, readonly unknown[]>>;

/** A dialect's methods that make SQL of queries. */
export type DrizzleDialect = {
  buildSelectQuery(config: Config): object;
  buildInsertQuery(config: Config): object;
  buildUpdateQuery(config: Config): object;
  buildDeleteQuery(config: Config): object;
  sqlToQuery(sql: object, ...more: unknown[]): object;
};

/** The queries that a dialect has made, as their builders described them. */
export class DrizzleQueries {
  readonly #made = new WeakMap<object, NonNullable<ReturnType<MadeOf>>>();
  /** By the text and parameters that the session gets, the SQL that they were made of. */
  readonly #sources = new WeakMap<object, object>();

  constructor(dialect: DrizzleDialect) {
    for (const name of ["Select", "Insert", "Update", "Delete"] as const) {
      const method = `build${name}Query` as const;
      const build = dialect[method];
      const kind = name === "Select" ? "select" : "change";
      dialect[method] = (config) => {
        const sql = build.call(dialect, config);
        this.#made.set(sql, { kind, config });
        return sql;
      };
    }
    const toQuery = dialect.sqlToQuery;
    dialect.sqlToQuery = (sql, ...more) => {
      const query = toQuery.call(dialect, sql, ...more);
      this.#sources.set(query, sql);
      return query;
    };
  }

  /**
   * What a query does.
   * @param query as the session gets it
   */
  describe(query: object): DrizzleQuery {
    const source = this.#sources.get(query);
    if (source === undefined) return { reads: [], gap: "it is raw SQL", writes: undefined };
    const made = this.#made.get(source);
    if (made?.kind === "change") {
      const { table, withList = [] } = made.config;
      const isPlain = (withList?.length ?? 0) === 0 && isTable(table);
      return { reads: undefined, writes: isPlain ? [tableNameOf(table)] : undefined };
    }
    const collector = new TablesIn((sql) => this.#made.get(sql));
    collector.see(source);
    if (collector.isWriting) return { reads: undefined, writes: undefined };
    const { uses: reads, bypass, trouble: gap = bypass } = collector;
    return { reads, gap, bypass, writes: undefined };
  }
}

export type DrizzleQuery = {
  /** undefined = it changes something. */
  readonly reads: readonly TableUse[] | undefined;
  /** Why it may read more. */
  readonly gap?: string | undefined;
  /** Set when a node is not understood. */
  readonly bypass?: string | undefined;
  /** undefined = if it changes anything, it may be any table. */
  readonly writes: readonly TableUse[] | undefined;
};

/** All tables below a part of a query. */
class TablesIn {
  readonly uses: TableUse[] = [];
  trouble: string | undefined;
  bypass: string | undefined;
  isWriting = false;
  readonly #madeOf: MadeOf;

  constructor(madeOf: MadeOf) {
    this.#madeOf = madeOf;
  }

  /** Visits an expression, or each of a list. */
  see(value: unknown): void {
    if (Array.isArray(value)) for (const one of value) this.see(one);
    else this.#judge(this.#flatten(value));
  }

  #judge(text: string): void {
    this.trouble ??= troubleIn(text);
  }

  /** The text of a part, with marks for the parts that are not text. Those are visited. */
  #flatten(value: unknown): string {
    if (value === undefined) return "";
    if (typeof value === "function" && !(isEnumOf in value)) {
      this.bypass ??= unknownNode("a function");
    }
    if (typeof value !== "object" || value === null) return valueMark;
    if (Array.isArray(value)) return `(${value.map((one) => this.#flatten(one)).join(", ")})`;
    const made = this.#madeOf(value);
    if (made?.kind === "change") this.isWriting = true;
    if (made?.kind === "select") this.#select(made.config);
    if (made !== undefined) return sourceMark;
    const part = value as Fields;
    if (isTable(value) || viewConfigOf in part) {
      this.uses.push(isTable(value) ? tableNameOf(part) : viewOf(part));
      return sourceMark;
    }
    const chunks = chunksOf(part);
    if (chunks !== undefined) return chunks.map((chunk) => this.#flatten(chunk)).join("");
    if (isKind(part, "StringChunk")) return (part["value"] as readonly string[]).join("");
    if (isKind(part, "Subquery")) {
      const { sql, isWith } = part["_"] as Fields;
      this.see(sql);
      return isWith ? sourceMark : `(${sourceMark}) ${valueMark}`;
    }
    if (isKind(part, "Param")) return this.#parameter(part);
    if (isKind(part, "SQL.Aliased")) this.see(part["sql"]);
    else if (!leafKinds.some((kind) => isKind(part, kind))) return this.#other(part);
    return valueMark;
  }

  /** A custom type may turn its value into SQL. */
  #parameter({ value, encoder }: Fields): string {
    if (value === null || isKind(value, "Placeholder")) return valueMark;
    const mapped = (encoder as Encoder).mapToDriverValue(value);
    return isKind(mapped, "SQL") ? this.#flatten(mapped) : valueMark;
  }

  /** A builder stands for its SQL. An object that is not Drizzle's is sent as a value. */
  #other(part: Fields): string {
    const { getSQL } = part;
    const made: unknown = part.constructor;
    const kind = (made as Fields | undefined)?.[entityKind];
    if (typeof getSQL !== "function" && kind === undefined) return valueMark;
    const sql: unknown = typeof getSQL === "function" ? getSQL.call(part) : undefined;
    if (isKind(sql, "SQL") && !chunksOf(sql)?.includes(part)) return `(${this.#flatten(sql)})`;
    this.bypass ??= unknownNode(`a node ${kind ?? "without a kind"}`);
    return valueMark;
  }

  /** The fields of a selection, which may be grouped in objects to any depth. */
  #fields(field: unknown): void {
    if (typeof field !== "object" || field === null) return;
    const made = (field as Fields)["constructor"];
    const isNode = typeof made === "function" && entityKind in made;
    if (isNode) this.see(field);
    else for (const member of Object.values(field)) this.#fields(member);
  }

  /** Conditions of the query may leave only certain rows of a table. */
  #select(config: Config): void {
    const {
      table,
      joins = [],
      where,
      fieldsFlat,
      fields,
      withList,
      lockingClause,
      ...rest
    } = config;
    this.bypass ??= unknownProperty(config, selectProperties);
    if (lockingClause !== undefined) this.trouble ??= "it locks rows";
    const equalities: Equalities = new Map();
    if (!hasAlternative(textOf(where))) collect(where, equalities);
    const joined = joins as readonly Fields[];
    for (const source of [table, ...joined.map((join) => join["table"])]) {
      if (!isTable(source)) {
        this.#judge(`from ${this.#flatten(source)}`);
        continue;
      }
      const only = equalities.get(`${source[nameOf]}`);
      this.uses.push(only === undefined ? tableNameOf(source) : { ...tableNameOf(source), only });
    }
    for (const join of joined) {
      this.bypass ??= unknownProperty(join, joinProperties);
      this.see(join["on"]);
    }
    const list = fieldsFlat as readonly Fields[] | undefined;
    this.#fields(list?.map(({ field }) => field) ?? Object.values((fields ?? {}) as Fields));
    this.see([where, withList, rest["having"], rest["orderBy"], rest["groupBy"]]);
    this.see([rest["limit"], rest["offset"]]);
    for (const operator of (rest["setOperators"] ?? []) as readonly Fields[]) {
      this.bypass ??= unknownProperty(operator, setOperatorProperties);
      this.see(Object.values(operator));
    }
    this.see((rest["distinct"] as Fields | undefined)?.["on"]);
  }
}

function isKind(value: unknown, kind: string): boolean {
  if (typeof value !== "object" || value === null) return false;
  let made: unknown = (Object.getPrototypeOf(value) as Fields | null)?.["constructor"];
  while (typeof made === "function") {
    if ((made as unknown as Fields)[entityKind] === kind) return true;
    made = Object.getPrototypeOf(made);
  }
  return false;
}

function isTable(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && isTableOf in value;
}

export function tableNameOf(table: Fields): TableUse {
  const schema = table[schemaOf] as string | undefined;
  return { schema, table: `${table[originalNameOf] ?? table[nameOf]}` };
}

function viewOf(view: Fields): TableUse {
  const { schema, originalName, name } = view[viewConfigOf] as Fields;
  return { schema: schema as string | undefined, table: `${originalName ?? name}` };
}

function chunksOf(sql: unknown): readonly unknown[] | undefined {
  const chunks = (sql as { readonly queryChunks?: unknown } | undefined)?.queryChunks;
  return Array.isArray(chunks) ? chunks : undefined;
}

/** The text of a chunk; undefined = it is something else. */
function wordOf(chunk: unknown): string | undefined {
  return isKind(chunk, "StringChunk")
    ? (chunk as { value: unknown[] }).value.join("").trim()
    : undefined;
}

/** All that is written as text in a condition. */
function textOf(sql: unknown): string {
  const parts = Array.isArray(sql) ? sql : chunksOf(sql);
  return wordOf(sql) ?? parts?.map(textOf).join(" ") ?? "";
}

/** Finds what must hold for all rows: `and(eq(a, 1), inArray(b, [2, 3]))`. */
function collect(condition: unknown, equalities: Equalities): void {
  const parts = chunksOf(condition)?.filter((chunk) => wordOf(chunk) !== "") ?? [];
  const form = parts.map((chunk) => wordOf(chunk) ?? "?").join(" ");
  const [column, , value] = parts;
  const isEqual = form === "? = ?" || form === "? in ?";
  if (isEqual && isKind(column, "Column")) {
    const { name, table } = column as { readonly name: string; readonly table: Fields };
    const values = (Array.isArray(value) ? value : [value]).map(paramOf);
    if (values.includes(unknownValue)) return;
    const columns = equalities.get(`${table[nameOf]}`) ?? new Map<string, readonly unknown[]>();
    equalities.set(`${table[nameOf]}`, columns.set(name, values));
    return;
  }
  if (/^(?:\( \? \)|\?(?: and \?)*)$/.test(form))
    for (const part of parts) collect(part, equalities);
}

const unknownValue = Symbol("unknown");

function paramOf(value: unknown): unknown {
  if (!isKind(value, "Param")) return typeof value === "object" ? unknownValue : value;
  const { value: given, encoder } = value as {
    readonly value: unknown;
    readonly encoder: Encoder;
  };
  return typeof given === "object" ? unknownValue : encoder.mapToDriverValue(given);
}
