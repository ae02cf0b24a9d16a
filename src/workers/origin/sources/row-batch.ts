// Writes a write-behind batch to a table in one transaction. Rows that the table rejects, or that
// other transactions have locked, are skipped and reported.

import type { PoolClient } from "pg";
import { appendTo } from "../../../base/maps.js";
import type { Template } from "../../../core/changes/template.js";
import type {
  Flushed,
  FlushPart,
  FlushRow,
  RefusedRow,
  RowPosition,
} from "../../../model/flush.js";
import {
  isLockTimeout,
  isRowError,
  isValueError,
  sqlStateOf,
} from "../../postgres/server-errors.js";
import { type IndexName, violatedIndex, writeSwaps } from "./row-swaps.js";
import {
  decodeText,
  type LoadedRow,
  type RowFields,
  RowNotDeletedError,
  type TableRows,
} from "./table-rows.js";

/** A row to write, or to delete if it has no fields. */
type PendingRow = {
  readonly part: number;
  readonly row: number;
  readonly key: string;
  readonly values: readonly string[];
  readonly fields: RowFields | undefined;
  /** The cached value that the fields came from. */
  readonly cached: Uint8Array | undefined;
};

/** A row that the table has rejected so far. */
type RejectedRow = {
  readonly pending: PendingRow;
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
export const skippedRowMessage =
  "the row was not written and no error was raised; a trigger may have skipped it";

const lockedRowMessage = "the row is locked by another transaction";

/**
 * The values of a key's columns.
 * @throws {RangeError} if the key cannot be parsed unambiguously
 */
export function parseKeyValues(text: string, key: Template): readonly string[] {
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
  readonly #altered: RowPosition[] = [];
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
      for (const [row, pending] of one.rows.entries())
        await batch.#add({ part, row }, pending, key);
    }
    return batch;
  }

  async #add(
    item: Pick<PendingRow, "part" | "row">,
    { key: name, value, carried }: FlushRow,
    key: Template,
  ): Promise<void> {
    try {
      const text = decodeText(name);
      const values = parseKeyValues(text, key);
      const fields = value && (await this.#rows.fieldsOf(value, values, carried));
      const columns = JSON.stringify(fields && [...fields.keys()].sort());
      appendTo(this.#groups, columns, { ...item, key: text, values, fields, cached: value });
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#refused.push({ ...item, message: error.message });
    }
  }

  /**
   * Returns the rows that were rejected permanently, deferred, or stored with other values.
   * @throws when the table rejects all rows regardless of their values
   */
  async write(
    client: PoolClient,
    { signal, mayDelay }: BatchOptions,
  ): Promise<Omit<Flushed, "outdated">> {
    this.#mayDelay = mayDelay;
    const limit = mayDelay ? `; SET LOCAL lock_timeout = ${lockMs.first}` : "";
    // Check deferred constraints now, so that a violation rejects only its own row.
    await client.query(`SET CONSTRAINTS ALL IMMEDIATE${limit}`);
    for (const group of this.#groups.values()) await this.#writeOrBisect(client, group, signal);
    await this.#retryRejected(client, signal);
    if (await this.#writeSwaps(client)) await this.#retryRejected(client, signal);
    const refused = this.#rejected.map(({ pending: { part, row }, message }) => {
      return { part, row, message };
    });
    return {
      refused: [...this.#refused, ...refused],
      delayed: this.#delayed,
      altered: this.#altered,
    };
  }

  /**
   * Retries rows that referenced a later row, or conflicted with a row that has since been deleted.
   */
  async #retryRejected(client: PoolClient, signal: AbortSignal): Promise<void> {
    for (let attempt = 0; attempt < retriesMax; attempt++) {
      const before = this.#rejected;
      this.#rejected = [];
      for (const { pending } of before) await this.#writeOrBisect(client, [pending], signal);
      if (this.#rejected.length === before.length) break;
    }
  }

  /** Writes rows that swap unique values. Returns whether any were written. */
  async #writeSwaps(client: PoolClient): Promise<boolean> {
    const conflicts = this.#rejected.flatMap(({ pending: { key, fields }, index }) => {
      return fields === undefined || index === undefined ? [] : { row: { key, fields }, index };
    });
    if (conflicts.length < 2) return false;
    const outcomes = await writeSwaps(client, this.#rows, conflicts);
    const before = this.#rejected;
    this.#rejected = before.flatMap((rejected) => {
      const { key, part, row } = rejected.pending;
      if (!outcomes.has(key)) return rejected;
      const reason = outcomes.get(key);
      // A swap returns no row to compare. Counting it as altered only costs a load.
      if (reason === undefined && this.#rows.mapping.isRow) this.#altered.push({ part, row });
      return reason === undefined ? [] : { ...rejected, message: `${rejected.message}; ${reason}` };
    });
    return this.#rejected.length < before.length;
  }

  /** Writes rows together. If one is rejected, retries each half separately. */
  async #writeOrBisect(
    client: PoolClient,
    pending: readonly PendingRow[],
    signal: AbortSignal,
  ): Promise<void> {
    signal.throwIfAborted();
    await client.query("SAVEPOINT piece");
    let failure: unknown = new Error(nonCanonicalKey);
    try {
      const results = await this.#writeGroup(client, pending);
      const keys = new Set(pending.map(({ key }) => key));
      // A key such as 007 would write the row of key 7.
      const areCanonical = results.every((row) => keys.has(this.#rows.keyOf(row) ?? ""));
      if (areCanonical && (results.length === pending.length || pending[0]?.fields === undefined)) {
        await client.query("RELEASE SAVEPOINT piece");
        this.#noteAltered(pending, results);
        return;
      }
      if (results.length === 0) failure = new Error(skippedRowMessage);
    } catch (error) {
      const isRowFailure = error instanceof RowNotDeletedError || isRowError(error);
      if (!isRowFailure && !(this.#mayDelay && isLockTimeout(error))) throw error;
      failure = error;
    }
    await client.query("ROLLBACK TO SAVEPOINT piece");
    const rest = isLockTimeout(failure) ? await this.#deferLocked(client, pending) : pending;
    const [first] = rest;
    if (rest.length < pending.length) {
      if (first !== undefined) await this.#writeOrBisect(client, rest, signal);
    } else if (pending.length > 1) {
      const half = Math.ceil(pending.length / 2);
      await this.#writeOrBisect(client, pending.slice(0, half), signal);
      await this.#writeOrBisect(client, pending.slice(half), signal);
    } else if (first !== undefined) await this.#reject(client, first, failure);
  }

  #noteAltered(pending: readonly PendingRow[], results: readonly LoadedRow[]): void {
    const stored = new Map(results.map((row) => [this.#rows.keyOf(row), row]));
    for (const { key, cached, part, row } of pending) {
      if (cached && this.#rows.isAltered(cached, stored.get(key)))
        this.#altered.push({ part, row });
    }
  }

  async #reject(client: PoolClient, pending: PendingRow, failure: unknown): Promise<void> {
    const message = failure instanceof Error ? failure.message : String(failure);
    if (isLockTimeout(failure)) {
      this.#delay(pending, message);
      return;
    }
    const isFromServer = sqlStateOf(failure) !== undefined;
    if (isFromServer && !isValueError(failure)) await this.#checkTableWritable(client, pending);
    this.#rejected.push({ pending, message, index: violatedIndex(failure) });
  }

  /**
   * Defers locked rows, and returns the rest.
   * @throws when the table itself is locked
   */
  async #deferLocked(
    client: PoolClient,
    pending: readonly PendingRow[],
  ): Promise<readonly PendingRow[]> {
    this.#lockWaits++;
    // A lock wait also delays the rows already written, and the callers that wait for them.
    if (this.#lockWaits === lockWaitsMax) {
      await client.query(`SET LOCAL lock_timeout = ${lockMs.last}`);
    }
    const isDelete = pending[0]?.fields === undefined;
    const keys = pending.map(({ values }) => values);
    const locked = await this.#rows
      .lockedRows(client, keys, isDelete)
      .catch(async (error: unknown) => {
        if (isLockTimeout(error)) throw new Error("the table is locked by another transaction");
        if (!isRowError(error)) throw error;
        await client.query("ROLLBACK TO SAVEPOINT piece");
        return new Set<string>();
      });
    for (const one of pending) if (locked.has(one.key)) this.#delay(one, lockedRowMessage);
    return pending.filter(({ key }) => !locked.has(key));
  }

  #delay({ part, row }: PendingRow, message: string): void {
    this.#delayed.push({ part, row, message });
  }

  /**
   * Runs the same statement without rows, and rolls it back.
   * @throws when the table itself is at fault, such as for a missing privilege or index
   */
  async #checkTableWritable(client: PoolClient, { fields }: PendingRow): Promise<void> {
    const columns = fields && [...fields.keys()];
    const kind = columns && JSON.stringify(columns);
    if (this.#acceptedColumns.has(kind)) return;
    if (columns === undefined) await this.#rows.probeDelete(client);
    else await this.#rows.probeUpsert(client, columns);
    await client.query("ROLLBACK TO SAVEPOINT piece");
    this.#acceptedColumns.add(kind);
  }

  #writeGroup(client: PoolClient, pending: readonly PendingRow[]): Promise<readonly LoadedRow[]> {
    const rows = pending.flatMap(({ key, fields }) =>
      fields === undefined ? [] : { key, fields },
    );
    if (rows.length > 0) return this.#rows.upsert(client, rows);
    return this.#rows.delete(
      client,
      pending.map(({ values }) => values),
    );
  }
}
