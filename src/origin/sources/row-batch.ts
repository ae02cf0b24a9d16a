// Writes a write-behind batch to a table in one transaction. Rows that the table rejects, or that
// other transactions have locked, are skipped and reported.

import type { PoolClient } from "pg";
import type { Template } from "../../changes/template.js";
import type { Flushed, FlushPart, FlushRow, RefusedRow } from "../../model/flush.js";
import {
  isLockTimeout,
  isRowError,
  isValueError,
  serverCode,
} from "../../postgres/server-errors.js";
import { exchange, type IndexName, indexIn } from "./row-swaps.js";
import {
  KeptRowError,
  type LoadedRow,
  type RowFields,
  type TableRows,
  textIn,
} from "./table-rows.js";

/** A row to write, or to delete if it has no fields. */
type PendingRow = {
  readonly part: number;
  readonly row: number;
  readonly key: string;
  readonly values: readonly string[];
  readonly fields: RowFields | undefined;
};

/** A row that the table has rejected so far. */
type RejectedRow = {
  readonly wanted: PendingRow;
  readonly message: string;
  /** The unique index that it violates. */
  readonly index: IndexName | undefined;
};

type BatchOptions = {
  readonly signal: AbortSignal;
  /** Whether rows locked by other transactions may be deferred. */
  readonly mayDelay: boolean;
};

/** The retry limit for rows that may have failed because they depend on other rows. */
const retriesMax = 3;
/** The lock timeout in milliseconds: initially, and after `lockWaitsMax` waits. */
const lockMs = { first: 200, last: 1 };
const lockWaitsMax = 10;

const nonCanonicalKey = "the key is not in the canonical form that the table's mapping produces";
export const untaken =
  "the row was not written and no error was raised; a trigger may have skipped it";

const heldRow = "the row is locked by another transaction";

/**
 * The values of a key's columns.
 * @throws {RangeError} if the key cannot be parsed unambiguously
 */
export function keyValuesIn(text: string, key: Template): readonly string[] {
  const [values, other] = key.readings(text);
  if (values === undefined) throw new RangeError("the key does not match the table's key template");
  if (other !== undefined)
    throw new RangeError("the key is ambiguous: it could refer to several rows");
  return values;
}

export class RowBatch {
  readonly #rows: TableRows;
  readonly #refused: RefusedRow[] = [];
  readonly #delayed: RefusedRow[] = [];
  #rejected: RejectedRow[] = [];
  #mayDelay = false;
  #lockWaits = 0;
  /** Column lists that the table is known to accept; undefined represents deletes. */
  readonly #acceptedColumns = new Set<string | undefined>();
  /** Rows grouped by column list, so that one statement can write each group. */
  readonly #groups = new Map<string, PendingRow[]>();

  private constructor(rows: TableRows) {
    this.#rows = rows;
  }

  /** Converts all rows first, so that a transaction never waits for another connection. */
  static async of(rows: TableRows, parts: readonly FlushPart[], key: Template): Promise<RowBatch> {
    const batch = new RowBatch(rows);
    for (const [part, one] of parts.entries()) {
      for (const [row, wanted] of one.rows.entries()) await batch.#add({ part, row }, wanted, key);
    }
    return batch;
  }

  async #add(
    item: Pick<PendingRow, "part" | "row">,
    { key: name, value }: FlushRow,
    key: Template,
  ): Promise<void> {
    try {
      const text = textIn(name);
      const values = keyValuesIn(text, key);
      const fields = value && (await this.#rows.fieldsOf(value, values));
      const columns = JSON.stringify(fields && [...fields.keys()]);
      const group = this.#groups.get(columns) ?? [];
      group.push({ ...item, key: text, values, fields });
      this.#groups.set(columns, group);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#refused.push({ ...item, message: error.message });
    }
  }

  /**
   * Returns the rows that were rejected permanently, and those that were deferred.
   * @throws when the table rejects all rows regardless of their values
   */
  async write(
    client: PoolClient,
    { signal, mayDelay }: BatchOptions,
  ): Promise<Pick<Flushed, "refused" | "delayed">> {
    this.#mayDelay = mayDelay;
    const limit = mayDelay ? `; SET LOCAL lock_timeout = ${lockMs.first}` : "";
    // Check deferred constraints now, so that a violation rejects only its own row.
    await client.query(`SET CONSTRAINTS ALL IMMEDIATE${limit}`);
    for (const group of this.#groups.values()) await this.#put(client, group, signal);
    await this.#retryRejected(client, signal);
    if (await this.#exchange(client)) await this.#retryRejected(client, signal);
    const refused = this.#rejected.map(({ wanted: { part, row }, message }) => {
      return { part, row, message };
    });
    return { refused: [...this.#refused, ...refused], delayed: this.#delayed };
  }

  /**
   * Retries rows that referenced a later row, or conflicted with a row that has since been deleted.
   */
  async #retryRejected(client: PoolClient, signal: AbortSignal): Promise<void> {
    for (let time = 0; time < retriesMax; time++) {
      const before = this.#rejected;
      this.#rejected = [];
      for (const { wanted } of before) await this.#put(client, [wanted], signal);
      if (this.#rejected.length === before.length) break;
    }
  }

  /** Writes rows that swap unique values. Returns whether any were written. */
  async #exchange(client: PoolClient): Promise<boolean> {
    const conflicts = this.#rejected.flatMap(({ wanted: { key, fields }, index }) => {
      return fields === undefined || index === undefined ? [] : { row: { key, fields }, index };
    });
    if (conflicts.length < 2) return false;
    const ends = await exchange(client, this.#rows, conflicts);
    const before = this.#rejected;
    this.#rejected = before.flatMap((rejected) => {
      const { key } = rejected.wanted;
      if (!ends.has(key)) return rejected;
      const reason = ends.get(key);
      return reason === undefined ? [] : { ...rejected, message: `${rejected.message}; ${reason}` };
    });
    return this.#rejected.length < before.length;
  }

  /** Writes rows together. If one is rejected, retries each half separately. */
  async #put(
    client: PoolClient,
    wanted: readonly PendingRow[],
    signal: AbortSignal,
  ): Promise<void> {
    signal.throwIfAborted();
    await client.query("SAVEPOINT piece");
    let refusal: unknown = new Error(nonCanonicalKey);
    try {
      const results = await this.#writeGroup(client, wanted);
      const keys = new Set(wanted.map(({ key }) => key));
      // A key such as 007 would write the row of key 7.
      const isRight = results.every((row) => keys.has(this.#rows.keyOf(row) ?? ""));
      if (isRight && (results.length === wanted.length || wanted[0]?.fields === undefined)) {
        await client.query("RELEASE SAVEPOINT piece");
        return;
      }
      if (results.length === 0) refusal = new Error(untaken);
    } catch (error) {
      const isOwn = error instanceof KeptRowError || isRowError(error);
      if (!isOwn && !(this.#mayDelay && isLockTimeout(error))) throw error;
      refusal = error;
    }
    await client.query("ROLLBACK TO SAVEPOINT piece");
    const rest = isLockTimeout(refusal) ? await this.#unlocked(client, wanted) : wanted;
    const [first] = rest;
    if (rest.length < wanted.length) {
      if (first !== undefined) await this.#put(client, rest, signal);
    } else if (wanted.length > 1) {
      const half = Math.ceil(wanted.length / 2);
      await this.#put(client, wanted.slice(0, half), signal);
      await this.#put(client, wanted.slice(half), signal);
    } else if (first !== undefined) await this.#reject(client, first, refusal);
  }

  async #reject(client: PoolClient, wanted: PendingRow, refusal: unknown): Promise<void> {
    const message = refusal instanceof Error ? refusal.message : String(refusal);
    if (isLockTimeout(refusal)) {
      this.#delay(wanted, message);
      return;
    }
    const isFromServer = serverCode(refusal) !== undefined;
    if (isFromServer && !isValueError(refusal)) await this.#requireTable(client, wanted);
    this.#rejected.push({ wanted, message, index: indexIn(refusal) });
  }

  /**
   * Defers locked rows, and returns the rest.
   * @throws when the table itself is locked
   */
  async #unlocked(
    client: PoolClient,
    wanted: readonly PendingRow[],
  ): Promise<readonly PendingRow[]> {
    this.#lockWaits++;
    // A lock wait also delays the rows already written, and the callers that wait for them.
    if (this.#lockWaits === lockWaitsMax) {
      await client.query(`SET LOCAL lock_timeout = ${lockMs.last}`);
    }
    const isDelete = wanted[0]?.fields === undefined;
    const keys = wanted.map(({ values }) => values);
    const held = await this.#rows
      .lockedRows(client, keys, isDelete)
      .catch(async (error: unknown) => {
        if (isLockTimeout(error)) throw new Error("the table is locked by another transaction");
        if (!isRowError(error)) throw error;
        await client.query("ROLLBACK TO SAVEPOINT piece");
        return new Set<string>();
      });
    for (const one of wanted) if (held.has(one.key)) this.#delay(one, heldRow);
    return wanted.filter(({ key }) => !held.has(key));
  }

  #delay({ part, row }: PendingRow, message: string): void {
    this.#delayed.push({ part, row, message });
  }

  /**
   * Runs the same statement without rows, and rolls it back.
   * @throws when the table itself is at fault, such as for a missing privilege or index
   */
  async #requireTable(client: PoolClient, { fields }: PendingRow): Promise<void> {
    const columns = fields && [...fields.keys()];
    const kind = columns && JSON.stringify(columns);
    if (this.#acceptedColumns.has(kind)) return;
    if (columns === undefined) await this.#rows.deleteNone(client);
    else await this.#rows.upsertNone(client, columns);
    await client.query("ROLLBACK TO SAVEPOINT piece");
    this.#acceptedColumns.add(kind);
  }

  #writeGroup(client: PoolClient, wanted: readonly PendingRow[]): Promise<readonly LoadedRow[]> {
    const rows = wanted.flatMap(({ key, fields }) => (fields === undefined ? [] : { key, fields }));
    if (rows.length > 0) return this.#rows.upsert(client, rows);
    return this.#rows.delete(
      client,
      wanted.map(({ values }) => values),
    );
  }
}
