// Converts the results of Drizzle's drivers to and from their cached form. With `pg`, rows are
// cached as PostgreSQL sent them, and each caller applies its own type parsers.

import type { TypeParsers } from "./decoding.js";

type Fields = Readonly<Record<string, unknown>>;

/** `pg` returns an object; postgres.js returns an array with hidden properties. */
type StoredResult = { readonly result: object; readonly hidden?: Fields };

/** Omits the functions and connections that drivers attach. */
export function toStored(result: unknown, hasMetadata: boolean): StoredResult {
  const { command, count, columns, rowCount, oid, rows, fields } = result as Fields;
  const describe = (list: unknown) =>
    (list as Fields[] | null)?.map(hasMetadata ? withoutFunctions : typeOnly);
  if (!Array.isArray(result)) {
    return { result: { command, rowCount, oid, rows, fields: describe(fields) } };
  }
  const hidden = hasMetadata ? { command, count, columns: describe(columns) } : {};
  return { result: Array.from(result), hidden };
}

function typeOnly({ dataTypeID }: Fields): Fields {
  return { dataTypeID };
}

function withoutFunctions(column: Fields): Fields {
  return Object.fromEntries(Object.entries(column).filter(([, one]) => typeof one !== "function"));
}

export function fromStored({ result, hidden = {} }: StoredResult): unknown {
  for (const [name, value] of Object.entries(hidden)) {
    Object.defineProperty(result, name, { value, writable: true });
  }
  return result;
}

/** The parts of a query that Drizzle 0.44 and 0.45 prepare for `pg`. */
export type PgConfigs = Partial<Record<"queryConfig" | "rawQueryConfig", { types?: TypeParsers }>>;
type PgPool = { readonly Client?: { readonly prototype: object }; readonly options?: Fields };
type PgResult = {
  readonly fields: readonly { readonly name: string; readonly dataTypeID: number }[];
  rows: readonly Record<string | number, unknown>[];
};

const asText: TypeParsers = { getTypeParser: () => (text) => text };

/** Whether it is a pool of `pg` itself, as opposed to native bindings and compatible drivers. */
export function isPgPool(pool: unknown): pool is PgPool {
  return "_handleDataRow" in ((pool as PgPool | undefined)?.Client?.prototype ?? {});
}

/** Whether the pool applies a query's own parsers to text. */
export function canSkipDecoding(pool: unknown): boolean {
  return isPgPool(pool) && !pool.options?.["binary"];
}

/** Makes a query return raw text. Returns its original parsers, or undefined if left unchanged. */
export function skipDecoding({ queryConfig, rawQueryConfig }: PgConfigs): TypeParsers | undefined {
  const types = queryConfig?.types;
  if (!queryConfig || !rawQueryConfig || !types || types === asText) return undefined;
  queryConfig.types = asText;
  rawQueryConfig.types = asText;
  return types;
}

/** Parses the rows of a result in place. */
export function decodeRows(result: unknown, types: TypeParsers): unknown {
  const { fields, rows } = result as PgResult;
  // If several columns have the same name, a row object holds the last.
  const columns = new Map(
    fields.map(({ name, dataTypeID }, at) => [Array.isArray(rows[0]) ? at : name, dataTypeID]),
  );
  for (const [column, oid] of columns) {
    const parse = types.getTypeParser(oid, "text");
    for (const row of rows) {
      const text = row[column];
      if (typeof text === "string") row[column] = parse(text);
    }
  }
  return result;
}
