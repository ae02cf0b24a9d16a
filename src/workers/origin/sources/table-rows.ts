// The SQL that reads and writes table rows as cache items. Table and column names come from the
// configuration and the catalog, and are quoted. Data is passed as parameters, in its original
// text, because JavaScript numbers would lose precision.

import { isUtf8 } from "node:buffer";
import type { PoolClient } from "pg";
import { fromUtf8, utf8 } from "../../../base/bytes.js";
import { jsonParts } from "../../../base/json-parts.js";
import { appendTo } from "../../../base/maps.js";
import type { TableMapping } from "../../../model/flush.js";
import { limits } from "../../../model/limits.js";
import type { Template } from "../../../model/template.js";
import type { Database } from "../../postgres/database.js";
import type { Pg } from "../../postgres/packages.js";
import { inUtcSql } from "../../postgres/session-settings.js";
import type { MappedTable } from "../origin-options.js";
import { inputOf, textInput } from "./column-input.js";
import type { SourceItem } from "./source.js";
import { deleteAmbiguityOf, lacksDeleteRule } from "./source-tables.js";
import { isStoredAsGiven } from "./stored-values.js";
import { type Column, columnsOf } from "./table-columns.js";
import { changeOf, needsStoredValue, newValueSql } from "./unchanged-values.js";

/** An item's value, and the columns of its key as text. */
export type LoadedRow = {
  readonly value: string | null;
  readonly texts: readonly (string | null)[];
};

/** The values of a key's columns. */
type KeyValues = readonly string[];

/** New column values as JSON, including the key columns. */
export type RowFields = ReadonlyMap<string, string>;

/** A row to write under its item's key. */
export type NewRow = {
  readonly key: string;
  readonly fields: RowFields;
  /** By column, the dimensions of the arrays that it replaces, if they were read. */
  readonly dimensions?: ReadonlyMap<string, number | undefined>;
};

export type RowsOptions = {
  readonly pg: Pg;
  readonly mapped: MappedTable;
  readonly key: Template;
  /** The column that holds the item's value; undefined means the whole row as JSON. */
  readonly value: string | undefined;
  /** What deleting an item does. Without it, only a row that has no other columns is deleted. */
  readonly onDelete?: "row" | "clear" | undefined;
};

/** A column's JSON, and its dimensions if it is an array with elements. */
type StoredValue = { readonly json: string; readonly ndims: number | null };

/** The columns of a foreign key from a table to itself. */
export type SelfReference = { readonly from: readonly string[]; readonly to: readonly string[] };

/** How long writes use cached column metadata. */
const columnsValidMs = 1000;

const protectedRowMessage =
  "the row was not deleted and no error was raised; a trigger or policy may protect it";

/** A DELETE left its row unchanged, or must be rolled back. */
export class RowNotDeletedError extends RangeError {
  constructor(message = protectedRowMessage) {
    super(message);
  }
}

export class MissingTableError extends Error {}

export class TableRows {
  readonly #database: Database;
  readonly #options: RowsOptions;
  readonly #table: string;
  #columns: ReadonlyMap<string, Column> = new Map();
  #columnsReadAt = Number.NEGATIVE_INFINITY;
  #refusal: string | undefined;

  constructor(database: Database, options: RowsOptions) {
    this.#database = database;
    this.#options = options;
    const { schema, table } = options.mapped;
    this.#table = `${this.#quote(schema)}.${this.#quote(table)}`;
  }

  get key(): Template {
    return this.#options.key;
  }

  get mapped(): MappedTable {
    return this.#options.mapped;
  }

  /**
   * Why nothing may be written. A column that is added while the worker runs stops only deletes, so
   * that a migration causes no outage.
   */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  /** The column that a delete sets to NULL; undefined if it deletes the row. */
  #clearedColumn(): string | undefined {
    const { onDelete, value } = this.#options;
    return onDelete === "clear" && value !== undefined ? this.#quote(value) : undefined;
  }

  get mapping(): TableMapping {
    const { key, value } = this.#options;
    if (value !== undefined) return { isRow: false, columns: [] };
    const columns = [...this.#columns.keys()].filter((name) => !key.columns.includes(name));
    return { isRow: true, columns };
  }

  /** The SELECT statement for one row, with the key's values as parameters. */
  get selectSql(): string {
    return `SELECT ${this.#itemSql()} ${this.#byKeySql()}`;
  }

  /** Like {@link selectSql}, for this many keys. */
  selectManySql(count: number): string {
    const { columns } = this.#options.key;
    const names = columns.map((name) => `t.${this.#quote(name)}`);
    const keys = Array.from({ length: count }, (_, key) =>
      columns.map((_name, at) => `$${key * columns.length + at + 1}`).join(),
    );
    const where = `(${names.join()}) IN ((${keys.join("),(")}))`;
    return `SELECT ${this.#itemSql()} FROM ${this.#table} AS t WHERE ${where}`;
  }

  /** A statement that only parses the same parameters. */
  get keyTestSql(): string {
    return `SELECT ${this.#byKeySql()} LIMIT 0`;
  }

  #byKeySql(): string {
    const { columns } = this.#options.key;
    const where = columns.map((name, at) => `t.${this.#quote(name)} = $${at + 1}`).join(" AND ");
    return `FROM ${this.#table} AS t WHERE ${where}`;
  }

  /** Reads a row, and keeps other transactions from changing it. */
  async lock(client: PoolClient, key: KeyValues): Promise<LoadedRow | undefined> {
    const text = `SELECT ${this.#selectList()} ${this.#byKeySql()} FOR NO KEY UPDATE`;
    return (await client.query<LoadedRow>(text, [...key])).rows[0];
  }

  /**
   * Converts a value to columns.
   * @param optional the members to ignore if the table has no such column
   * @throws {RangeError} when the value is invalid for the table
   */
  async fieldsOf(
    value: Uint8Array,
    keyValues: readonly string[],
    optional: readonly string[] = [],
  ): Promise<RowFields> {
    const { key, value: column } = this.#options;
    const keys = key.columns.map((name, at) => [name, JSON.stringify(keyValues[at])] as const);
    const text = decodeText(value);
    if (column === undefined) {
      const fields = text.trimStart().startsWith("{") ? jsonParts(text) : undefined;
      if (fields === undefined)
        throw new RangeError("the value must be a JSON object to be written as a row");
      const columns = await this.#columnsWith([...fields.keys()]);
      const kept = [...fields].filter(([name]) => columns.has(name) || !optional.includes(name));
      const unknown = kept.find(([name]) => !columns.has(name))?.[0];
      if (unknown === undefined) return new Map([...kept, ...keys]);
      throw new RangeError(`the table has no column ${unknown}`);
    }
    const metadata = (await this.#columnsWith([column])).get(column);
    // Like a missing table, this is no fault of the row.
    if (metadata === undefined) throw new Error(`the table has no column ${column}`);
    if (metadata.isComputed)
      throw new RangeError(`column ${column} is generated and cannot be written`);
    return new Map([
      [column, metadata.isJson ? validateJson(text) : textInput(metadata, text)],
      ...keys,
    ]);
  }

  /**
   * Updates rows that share a column list, inserts the missing ones, and returns the results. A
   * plain INSERT would reject an existing row because of the omitted columns.
   */
  async upsert(client: PoolClient, rows: readonly NewRow[]): Promise<readonly LoadedRow[]> {
    const columns = this.#columns;
    const isWritable = (name: string) => columns.get(name)?.isComputed !== true;
    const { key } = this.#options;
    const given = [...(rows[0]?.fields.keys() ?? [])];
    const sets = given.filter((name) => isWritable(name) && !key.columns.includes(name));
    const changed: LoadedRow[] = [];
    for (const group of await this.#withoutUnchanged(client, rows, sets)) {
      const remaining = sets.filter((name) => group[0]?.fields.has(name));
      changed.push(...(await this.#update(client, group, remaining)));
    }
    const done = new Set(changed.map((row) => this.keyOf(row)));
    const rest = rows.filter((row) => !done.has(row.key));
    if (rest.length === 0) return changed;
    // The caller supplies the key, even if the table would otherwise generate it.
    const identities = key.columns.filter((name) => columns.get(name)?.isNumbered === true);
    const names = given.filter((name) => isWritable(name) || identities.includes(name));
    const added = await this.#insert(client, rest, {
      names,
      sets,
      isNumbered: identities.length > 0,
    });
    return [...changed, ...added];
  }

  /**
   * Removes the values that rows already have, where the UPDATE cannot tell that itself. Returns
   * groups of rows that share a column list.
   */
  async #withoutUnchanged(
    client: PoolClient,
    rows: readonly NewRow[],
    sets: readonly string[],
  ): Promise<readonly (readonly NewRow[])[]> {
    const names = sets.filter((name) => {
      const column = this.#columns.get(name);
      return rows.some(({ fields }) => needsStoredValue(column, fields.get(name) as string));
    });
    if (names.length === 0) return [rows];
    const stored = await this.#lockValues(client, rows, names);
    const groups = new Map<string, NewRow[]>();
    for (const { key, fields: given } of rows) {
      const fields = new Map(given);
      const dimensions = new Map<string, number | undefined>();
      for (const [at, name] of names.entries()) {
        const { json, ndims } = stored.get(key)?.[at] ?? {};
        const change = json && changeOf(given.get(name) as string, json);
        if (change !== undefined) fields.set(name, change);
        else if (json !== undefined) fields.delete(name);
        dimensions.set(name, ndims ?? undefined);
      }
      appendTo(groups, names.map((name) => fields.has(name)).join(), { key, fields, dimensions });
    }
    return [...groups.values()];
  }

  /** Locks the rows that exist, and returns their values in these columns by key. */
  async #lockValues(
    client: PoolClient,
    rows: readonly NewRow[],
    names: readonly string[],
  ): Promise<ReadonlyMap<unknown, readonly StoredValue[]>> {
    const values = names.map((name) => {
      const column = `t.${this.#quote(name)}`;
      const ndims = this.#columns.get(name)?.dimensions ? `array_ndims(${column})` : "NULL";
      const json = `COALESCE(to_json(${column})::text, 'null')`;
      return `json_build_object('json', ${json}, 'ndims', ${ndims})`;
    });
    const text = `
      SELECT ${inUtcSql(`${this.#keySql()}, ARRAY[${values.join(", ")}] AS stored`)}
      FROM ${this.#table} AS t, ${this.#inputRowsSql()}
      WHERE ${this.#isSame("given")} FOR NO KEY UPDATE OF t`;
    const keys = this.#jsonOf(rows.map((row) => this.#narrow(row, [])));
    type Locked = LoadedRow & { readonly stored: readonly StoredValue[] };
    const locked = await client.query<Locked>(text, [keys]);
    return new Map(locked.rows.map((row) => [this.keyOf(row), row.stored]));
  }

  async #update(
    client: PoolClient,
    rows: readonly NewRow[],
    sets: readonly string[],
  ): Promise<readonly LoadedRow[]> {
    const changes = sets.map((name) => {
      const column = this.#quote(name);
      const value = newValueSql(this.#columns.get(name), `t.${column}`, `given.${column}`);
      return `${column} = ${value}`;
    });
    const matches = this.#isSame("given");
    const given = this.#inputRowsSql(rows[0]);
    const text =
      changes.length === 0
        ? `SELECT ${this.#selectList()} FROM ${this.#table} AS t, ${given} WHERE ${matches}`
        : `UPDATE ${this.#table} AS t SET ${changes.join(", ")}
           FROM ${given} WHERE ${matches} RETURNING ${this.#selectList()}`;
    return (await client.query<LoadedRow>(text, [this.#jsonOf(rows)])).rows;
  }

  async #insert(
    client: PoolClient,
    rows: readonly NewRow[],
    how: {
      readonly names: readonly string[];
      readonly sets: readonly string[];
      readonly isNumbered: boolean;
    },
  ): Promise<readonly LoadedRow[]> {
    const names = how.names.map((name) => this.#quote(name)).join(", ");
    const keys = this.#options.key.columns.map((name) => this.#quote(name)).join(", ");
    const sets = how.sets.map((name) => `${this.#quote(name)} = EXCLUDED.${this.#quote(name)}`);
    const text = `
      INSERT INTO ${this.#table} AS t (${names}) ${how.isNumbered ? "OVERRIDING SYSTEM VALUE" : ""}
      SELECT ${names} FROM ${this.#inputRowsSql(rows[0])} ON CONFLICT (${keys})
      DO ${sets.length === 0 ? "NOTHING" : `UPDATE SET ${sets.join(", ")}`}
      RETURNING ${this.#selectList()}`;
    return (await client.query<LoadedRow>(text, [this.#jsonOf(rows)])).rows;
  }

  /** Loads or refreshes column metadata, so that a transaction does not have to. */
  async prepare(): Promise<void> {
    if (performance.now() - this.#columnsReadAt > columnsValidMs) await this.#queryColumns();
  }

  /**
   * Rewrites a row unchanged, and plans an empty insert and delete, to test privileges, triggers
   * and indexes. The transaction must be rolled back.
   */
  async dryRun(client: PoolClient): Promise<void> {
    const sample = `SELECT ${this.#selectList()} FROM ${this.#table} AS t LIMIT 1`;
    const [row] = (await client.query<LoadedRow>(sample)).rows;
    const name = row && this.keyOf(row);
    const values = row?.texts.flatMap((text) => text ?? []) ?? [];
    if (row?.value != null && name != null) {
      await this.upsert(client, [
        { key: name, fields: await this.fieldsOf(utf8(row.value), values) },
      ]);
    }
    await this.probeUpsert(client, []);
    await this.probeDelete(client);
  }

  /**
   * Runs an upsert without rows, which fails if the table would reject every row.
   * @param given the columns that rows would have
   */
  async probeUpsert(client: PoolClient, given: readonly string[]): Promise<void> {
    const { key } = this.#options;
    if (given.some((column) => !key.columns.includes(column))) {
      await client.query(`SELECT FROM ${this.#table} WHERE false FOR UPDATE`);
    }
    const names = key.columns.filter((column) => {
      const { isComputed = false, isNumbered = false } = this.#columns.get(column) ?? {};
      return !isComputed || isNumbered;
    });
    if (names.length !== key.columns.length) return;
    const columns = names.map((column) => this.#quote(column)).join(", ");
    await client.query(`
      INSERT INTO ${this.#table} (${columns}) OVERRIDING SYSTEM VALUE
      SELECT ${columns} FROM ${this.#table} WHERE false ON CONFLICT (${columns}) DO NOTHING`);
  }

  /** Runs a delete without rows, which fails if the table would reject every delete. */
  async probeDelete(client: PoolClient): Promise<void> {
    const column = this.#clearedColumn();
    const change = column
      ? `UPDATE ${this.#table} SET ${column} = NULL`
      : `DELETE FROM ${this.#table}`;
    await client.query(`${change} WHERE false`);
  }

  /**
   * Deletes the items with these keys, and returns the rows that had one.
   * @throws {RowNotDeletedError} when a row was left unchanged
   */
  async delete(client: PoolClient, keys: readonly KeyValues[]): Promise<readonly LoadedRow[]> {
    const cleared = this.#clearedColumn();
    if (cleared !== undefined) return this.#clear(client, keys, cleared);
    // The known columns may be outdated, but those of a deleted row are not.
    const names = lacksDeleteRule(this.#options) ? "json_object_keys(row_to_json(t.*))" : undefined;
    const text = `
      DELETE FROM ${this.#table} AS t USING ${this.#inputRowsSql()}
      WHERE ${this.#isSame("given")}
      RETURNING ${this.#selectList()}${names ? `, ARRAY(SELECT ${names}) AS names` : ""}`;
    type Deleted = LoadedRow & { readonly names?: readonly string[] };
    const { rows } = await client.query<Deleted>(text, [this.#keysJson(keys)]);
    const ambiguity = deleteAmbiguityOf(this.#options, rows[0]?.names ?? []);
    if (ambiguity !== undefined) throw new RowNotDeletedError(ambiguity);
    const [column] = this.#columns.values();
    if (rows.length >= keys.length || column?.isStored !== true) return rows;
    // A trigger may mark a row as deleted instead: then this transaction has written it.
    const retained = `
      SELECT FROM ${this.#table} AS t, ${this.#inputRowsSql()}
      WHERE ${this.#isSame("given")} AND age(t.xmin) > 0`;
    const left = await client.query(retained, [this.#keysJson(keys)]);
    if (left.rows.length > 0) throw new RowNotDeletedError();
    return rows;
  }

  async #clear(
    client: PoolClient,
    keys: readonly KeyValues[],
    column: string,
  ): Promise<readonly LoadedRow[]> {
    const filled = `${this.#isSame("given")} AND num_nonnulls(t.${column}) > 0`;
    const text = `
      UPDATE ${this.#table} AS t SET ${column} = NULL FROM ${this.#inputRowsSql()}
      WHERE ${filled} RETURNING ${this.#selectList()}`;
    const { rows } = await client.query<LoadedRow>(text, [this.#keysJson(keys)]);
    if (rows.length >= keys.length && rows.every(({ value }) => value === null)) return rows;
    // A trigger may have skipped the update, or put a value back.
    const retained = `SELECT FROM ${this.#table} AS t, ${this.#inputRowsSql()} WHERE ${filled}`;
    const left = await client.query(retained, [this.#keysJson(keys)]);
    if (left.rows.length > 0) throw new RowNotDeletedError();
    return rows;
  }

  async selfReferences(client: PoolClient): Promise<readonly SelfReference[]> {
    const namesSql = (numbers: string): string => `ARRAY(
      SELECT attname::text FROM unnest(${numbers}) WITH ORDINALITY AS k (number, position)
        JOIN pg_attribute ON attrelid = conrelid AND attnum = number ORDER BY position)`;
    const text = `
      SELECT ${namesSql("conkey")} AS "from", ${namesSql("confkey")} AS "to" FROM pg_constraint
      WHERE contype = 'f' AND conrelid = $1::regclass AND confrelid = conrelid`;
    return (await client.query<SelfReference>(text, [this.#table])).rows;
  }

  /** The keys of the rows that refer to a row. */
  async referringKeys(
    client: PoolClient,
    key: KeyValues,
    { from, to }: SelfReference,
  ): Promise<readonly string[]> {
    const columnsSql = (alias: string, names: readonly string[]): string =>
      names.map((name) => `${alias}.${this.#quote(name)}`).join(", ");
    const text = `
      SELECT ${this.#selectList()}
      FROM ${this.#table} AS t, ${this.#table} AS o, ${this.#inputRowsSql()}
      WHERE ${this.#isSame("given", "o")} AND (${columnsSql("t", from)}) = (${columnsSql("o", to)})
      LIMIT ${limits.flushItemsMax}`;
    const { rows } = await client.query<LoadedRow>(text, [this.#keysJson([key])]);
    return rows.flatMap((row) => this.keyOf(row) ?? []);
  }

  /**
   * Returns the rows locked by other transactions, and locks the rest.
   * @param isDelete whether the rows will be deleted, which must also block references to them
   */
  async lockedRows(
    client: PoolClient,
    keys: readonly KeyValues[],
    isDelete: boolean,
  ): Promise<ReadonlySet<string | null | undefined>> {
    const select = `
      SELECT ${this.#selectList()} FROM ${this.#table} AS t, ${this.#inputRowsSql()}
      WHERE ${this.#isSame("given")}`;
    const mode = isDelete && this.#clearedColumn() === undefined ? "UPDATE" : "NO KEY UPDATE";
    const free = `${select} FOR ${mode} OF t SKIP LOCKED`;
    const own = (await client.query<LoadedRow>(free, [this.#keysJson(keys)])).rows;
    const all = (await client.query<LoadedRow>(select, [this.#keysJson(keys)])).rows;
    const lockedRows = new Set(all.map((row) => this.keyOf(row)));
    for (const row of own) lockedRows.delete(this.keyOf(row));
    return lockedRows;
  }

  /** Returns the key of the row that currently holds a new row's values in these columns. */
  async findConflictingKey(
    client: PoolClient,
    whole: NewRow,
    columns: readonly string[],
  ): Promise<string | null | undefined> {
    const row = this.#narrow(whole, columns);
    const same = columns.map((column) => {
      const name = this.#quote(column);
      const own = `SELECT o.${name} FROM ${this.#table} AS o WHERE ${this.#isSame("given", "o")}`;
      return `t.${name} = ${row.fields.has(column) ? `given.${name}` : `(${own})`}`;
    });
    const text = `
      SELECT ${this.#selectList()} FROM ${this.#table} AS t, ${this.#inputRowsSql(row)}
      WHERE ${same.join(" AND ")} LIMIT 1`;
    const [holder] = (await client.query<LoadedRow>(text, [this.#jsonOf([row])])).rows;
    return holder && this.keyOf(holder);
  }

  /** Sets a row's column to NULL. */
  async setNull(client: PoolClient, row: NewRow, column: string): Promise<void> {
    const text = `
      UPDATE ${this.#table} AS t SET ${this.#quote(column)} = NULL
      FROM ${this.#inputRowsSql()} WHERE ${this.#isSame("given")}`;
    await client.query(text, [this.#jsonOf([this.#narrow(row, [])])]);
  }

  /**
   * Whether the table may have stored something other than this item. A `value` mapping is never
   * compared, because the writer's codec may not read its loaded form, such as t for true.
   */
  isAltered(item: Uint8Array, row: LoadedRow | undefined): boolean {
    if (this.#options.value !== undefined) return false;
    if (row?.value == null) return true;
    const stored = jsonParts(row.value);
    return [...(jsonParts(fromUtf8(item)) ?? [])].some(([name, json]) => {
      const other = stored?.get(name);
      const kind = this.#columns.get(name)?.kind ?? "other";
      return other === undefined || !isStoredAsGiven(json, other, kind);
    });
  }

  /** The cache key that a row maps to. */
  keyOf({ texts }: LoadedRow): string | null | undefined {
    const { key } = this.#options;
    return key.of(Object.fromEntries(key.columns.map((name, at) => [name, texts[at] ?? null])));
  }

  /** The select list for a row in a transaction. */
  #selectList(): string {
    const isZoned = [...this.#columns.values()].some((column) => column.isZoned);
    return isZoned ? inUtcSql(this.#itemSql()) : this.#itemSql();
  }

  /** The select list for a row. In text form, columns are formatted as in the WAL. */
  #itemSql(): string {
    const { value } = this.#options;
    // Without the star, this could refer to a column with the same name.
    const item = value === undefined ? "row_to_json(t.*)::text" : this.#asTextSql(value);
    return `${item} AS value, ${this.#keySql()}`;
  }

  #keySql(): string {
    const texts = this.#options.key.columns.map((name) => this.#asTextSql(name));
    return `ARRAY[${texts.join(", ")}]::text[] AS texts`;
  }

  #asTextSql(name: string): string {
    const column = `t.${this.#quote(name)}`;
    return `CASE WHEN ${column} IS NULL THEN NULL ELSE concat(${column}) END`;
  }

  #quote(name: string): string {
    return this.#options.pg.escapeIdentifier(name);
  }

  /**
   * SQL that expands the JSON parameter $1 to rows. Columns of type json keep their field order.
   */
  #inputRowsSql(row?: NewRow): string {
    const names = [...(row?.fields.keys() ?? this.#options.key.columns)];
    const columns = [...this.#columns.values()];
    if (!columns.some(({ name, isDomain }) => isDomain && !names.includes(name))) {
      return `json_populate_recordset(NULL::${this.#table}, $1::json) AS given`;
    }
    // A domain type may reject the NULL used for an omitted column.
    const typed = names.map((name) => `${this.#quote(name)} ${this.#columns.get(name)?.type}`);
    return `json_to_recordset($1::json) AS given (${typed.join(", ")})`;
  }

  #isSame(other: string, one = "t"): string {
    const names = this.#options.key.columns.map((name) => this.#quote(name));
    return names.map((name) => `${one}.${name} = ${other}.${name}`).join(" AND ");
  }

  /** The row with only its key and these columns. */
  #narrow({ key, fields }: NewRow, names: readonly string[]): NewRow {
    const kept = [...this.#options.key.columns, ...names];
    return { key, fields: new Map([...fields].filter(([name]) => kept.includes(name))) };
  }

  #jsonOf(rows: readonly NewRow[]): string {
    const texts = rows.map(({ fields, dimensions }) => {
      const members = Array.from(fields, ([name, json]) => {
        const input = inputOf(this.#columns.get(name), json, dimensions?.get(name));
        return `${JSON.stringify(name)}:${input}`;
      });
      return `{${members.join()}}`;
    });
    return `[${texts.join()}]`;
  }

  /** Encodes rows that have only key columns. */
  #keysJson(keys: readonly KeyValues[]): string {
    const { columns } = this.#options.key;
    return JSON.stringify(
      keys.map((values) => Object.fromEntries(columns.map((name, at) => [name, values[at]]))),
    );
  }

  /** Reloads the metadata if a requested column is missing, since it may have been added. */
  async #columnsWith(wanted: readonly string[]): Promise<ReadonlyMap<string, Column>> {
    const isKnown = this.#columns.size > 0 && wanted.every((name) => this.#columns.has(name));
    if (!isKnown) await this.#queryColumns();
    return this.#columns;
  }

  async #queryColumns(): Promise<void> {
    const requestedAt = performance.now();
    const columns = await columnsOf(this.#database, this.#options.mapped);
    // A migration may rename the table for a while. That is no fault of the row being written.
    if (columns.size === 0) throw new MissingTableError(`table ${this.#table} does not exist`);
    if (this.#columns.size === 0 || this.#refusal !== undefined) {
      this.#refusal = deleteAmbiguityOf(this.#options, [...columns.keys()]);
    }
    this.#columns = columns;
    this.#columnsReadAt = requestedAt;
  }
}

/** The item that a row has for this key. */
export function itemOf(
  table: TableRows,
  row: LoadedRow | undefined,
  key: string,
): SourceItem | undefined {
  if (row === undefined || row.value === null) return undefined;
  // Changes to the row invalidate only the key that the mapping produces ⚑.
  // ⚑ row-has-one-key
  if (table.keyOf(row) !== key) return undefined;
  // With the mapping's tags, a change of one row would invalidate all items that share them.
  return { value: utf8(row.value), tags: [], ttlMs: undefined };
}

/**
 * @throws {RangeError} when PostgreSQL cannot store the text, and would reject the whole statement
 */
export function decodeText(value: Uint8Array): string {
  const text = fromUtf8(value);
  if (isUtf8(value) && !text.includes("\0")) return text;
  throw new RangeError(
    "the value is not valid PostgreSQL text: it must be UTF-8 without NUL bytes",
  );
}

function validateJson(text: string): string {
  try {
    JSON.parse(text);
    return text;
  } catch {
    throw new RangeError("the value is not valid JSON, which the column requires");
  }
}
