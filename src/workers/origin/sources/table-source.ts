// A PostgreSQL table as an origin: read-through loads, write-through of single rows, and
// write-behind batches in one transaction.

import type { PoolClient } from "pg";
import { bytesEqual, utf8 } from "../../../base/bytes.js";
import type { Template } from "../../../core/changes/template.js";
import type { Flushed, FlushPart, TableMapping, WriteCondition } from "../../../model/flush.js";
import type { Database } from "../../postgres/database.js";
import { isRefusedCommit, sqlStateOf } from "../../postgres/server-errors.js";
import type { MappedTable } from "../origin-options.js";
import { hiddenRowsMessage, mayHideRows } from "../row-security.js";
import { type Fence, OutdatedParts } from "./fence.js";
import { parseKeyValues, RowBatch, skippedRowMessage } from "./row-batch.js";
import { ConditionNotMet, type Source, type SourceItem, UnknownOutcome } from "./source.js";
import { type LoadedRow, type RowsOptions, TableRows } from "./table-rows.js";

/** SQLSTATE class 22: the key is not a valid value of its column, so no such row exists. */
const dataException = /^22/;
/** How long the row visibility check is cached. */
const visibilityTtlMs = 10_000;

export type TableSourceDeps = RowsOptions & {
  readonly database: Database;
  readonly fence: Fence;
};

export class TableSource implements Source {
  readonly #database: Database;
  readonly #fence: Fence;
  readonly #rows: TableRows;
  readonly #key: Template;
  readonly #table: MappedTable;
  /** The cached result of the row visibility check. */
  #visibilityCheck: { readonly result: Promise<boolean>; readonly until: number } | undefined;

  constructor({ database, fence, ...options }: TableSourceDeps) {
    this.#database = database;
    this.#fence = fence;
    this.#rows = new TableRows(database, options);
    this.#key = options.key;
    this.#table = options.mapped;
  }

  get mapping(): TableMapping {
    return this.#rows.mapping;
  }

  prepare(): Promise<void> {
    return this.#rows.prepare();
  }

  async load(key: string, signal: AbortSignal): Promise<SourceItem | undefined> {
    let isCertain = true;
    for (const values of this.#key.readings(key)) {
      try {
        const [row] = await this.#database.rows<LoadedRow>(this.#rows.selectSql, values, signal);
        const item = this.#itemOf(row, key);
        if (item !== undefined) return item;
        if (row === undefined) isCertain = false;
      } catch (error) {
        if (!dataException.test(sqlStateOf(error) ?? "")) throw error;
      }
    }
    if (!isCertain) await this.#requireRowVisibility();
    return undefined;
  }

  /** @throws {Error} when a row that was not found may exist anyway */
  async #requireRowVisibility(): Promise<void> {
    const now = performance.now();
    if (this.#visibilityCheck === undefined || this.#visibilityCheck.until < now) {
      const result = mayHideRows(this.#database, this.#table);
      this.#visibilityCheck = { result, until: now + visibilityTtlMs };
    }
    const { result } = this.#visibilityCheck;
    const hides = await result.catch((error: unknown) => {
      this.#visibilityCheck = undefined;
      throw error;
    });
    if (hides) throw new Error(hiddenRowsMessage);
  }

  async write(
    key: string,
    value: Uint8Array | undefined,
    signal: AbortSignal,
    condition?: WriteCondition,
  ): Promise<SourceItem | undefined> {
    const values = parseKeyValues(key, this.#key);
    await this.#rows.prepare();
    const fields = value && (await this.#rows.fieldsOf(value, values));
    const written = await this.#database.transaction(
      async (client) => {
        signal.throwIfAborted();
        if (condition !== undefined) await this.#lockMatching(client, key, values, condition);
        const [row] = fields
          ? await this.#rows.upsert(client, [{ key, fields }])
          : await this.#rows.delete(client, [values]);
        signal.throwIfAborted();
        if (row === undefined && fields) throw new RangeError(skippedRowMessage);
        // A key such as 007 would write the row of key 7.
        if (row !== undefined && this.#rows.keyOf(row) !== key) {
          throw new RangeError(
            "the key is not in canonical form; the row's key is " +
              `${JSON.stringify(this.#rows.keyOf(row))}`,
          );
        }
        if (row?.value === null && fields) {
          throw new RangeError("the value would be stored as NULL, which reads as a missing item");
        }
        return { row, loaded: this.#itemOf(row, key) };
      },
      commitError,
      signal,
    );
    if (fields !== undefined) return written.loaded;
    // A row that is invisible to this user still exists.
    if (written.row === undefined) await this.#requireRowVisibility();
    return undefined;
  }

  /**
   * Locks the row, so that it is neither deleted nor changed before the write.
   * @throws {ConditionNotMet}
   */
  async #lockMatching(
    client: PoolClient,
    key: string,
    values: readonly string[],
    { value }: WriteCondition,
  ): Promise<void> {
    const select = `${this.#rows.selectSql} FOR NO KEY UPDATE`;
    const item = this.#itemOf((await client.query<LoadedRow>(select, [...values])).rows[0], key);
    if (item === undefined || (value !== undefined && !bytesEqual(value, item.value))) {
      throw new ConditionNotMet();
    }
  }

  async flush(
    namespace: string,
    parts: readonly FlushPart[],
    signal: AbortSignal,
    mayDelay = false,
  ): Promise<Flushed> {
    await this.#fence.prepare();
    await this.#rows.prepare();
    const batch = await RowBatch.of(this.#rows, parts, this.#key);
    try {
      return await this.#database.transaction(
        async (client) => {
          await this.#fence.raise(client, namespace, parts);
          return { outdated: [], ...(await batch.write(client, { signal, mayDelay })) };
        },
        commitError,
        signal,
      );
    } catch (error) {
      if (error instanceof OutdatedParts)
        return { outdated: error.parts, refused: [], delayed: [] };
      throw error;
    }
  }

  #itemOf(row: LoadedRow | undefined, key: string): SourceItem | undefined {
    if (row === undefined || row.value === null) return undefined;
    // Changes to the row invalidate only the key that the mapping produces ⚑.
    // ⚑ row-has-one-key
    if (this.#rows.keyOf(row) !== key) return undefined;
    // With the mapping's tags, a change of one row would invalidate all items that share them.
    return { value: utf8(row.value), tags: [], ttlMs: undefined };
  }
}

/** The error for a failed COMMIT, which may have succeeded unless PostgreSQL reports otherwise. */
function commitError(error: unknown): unknown {
  if (isRefusedCommit(error)) return error;
  return new UnknownOutcome("the connection was lost during COMMIT; the outcome is unknown", {
    cause: error,
  });
}
