// PostgreSQL tables as the origin of a namespace: read-through loads, write-through of single rows,
// and write-behind batches in one transaction.

import type { PoolClient } from "pg";
import { bytesEqual } from "../../../base/bytes.js";
import type { Flushed, FlushPart, TableMapping, WriteCondition } from "../../../model/flush.js";
import type { Database } from "../../postgres/database.js";
import { sqlStateOf } from "../../postgres/server-errors.js";
import { hiddenRowsMessage, mayHideRows } from "../row-security.js";
import { CombinedLoads } from "./combined-loads.js";
import type { Fence } from "./fence.js";
import { parseKeyValues, pendingRowsOf } from "./pending-rows.js";
import { skippedRowMessage } from "./row-attempts.js";
import { RowBatch } from "./row-batch.js";
import {
  type Access,
  ConditionNotMet,
  commitError,
  type Source,
  type SourceItem,
  type Written,
} from "./source.js";
import {
  itemOf,
  type LoadedRow,
  MissingTableError,
  type RowsOptions,
  TableRows,
} from "./table-rows.js";

/** How long the row visibility check is cached. */
const visibilityTtlMs = 10_000;

export type TableSourceDeps = RowsOptions & {
  readonly database: Database;
  readonly fence: Fence;
};

export class TableSource implements Source {
  readonly #database: Database;
  readonly #fence: Fence;
  readonly #tables: readonly [TableRows, ...TableRows[]];
  readonly #loads = new Map<TableRows, CombinedLoads>();
  /** The cached results of the row visibility check. */
  readonly #visibility = new Map<TableRows, { result: Promise<boolean>; until: number }>();

  /** @param others further tables, for the keys that do not match the earlier ones */
  constructor({ database, fence, ...first }: TableSourceDeps, others: readonly RowsOptions[] = []) {
    this.#database = database;
    this.#fence = fence;
    const rowsOf = (options: RowsOptions): TableRows => new TableRows(database, options);
    this.#tables = [rowsOf(first), ...others.map(rowsOf)];
    for (const table of this.#tables) {
      const loads = new CombinedLoads({
        database,
        table,
        loadAlone: (key, signal) => this.#loadAlone(table, key, signal),
        mayHideRows: () => this.#mayHideRows(table),
      });
      this.#loads.set(table, loads);
    }
  }

  get mapping(): TableMapping {
    const [{ mapping }, second] = this.#tables;
    if (second === undefined) return mapping;
    const byKey = this.#tables.map((table) => ({ key: table.key.text, ...table.mapping }));
    return { isRow: mapping.isRow, columns: [], byKey };
  }

  refusal(access: Access): string | undefined {
    return access === "read" ? undefined : this.#tables.find((one) => one.refusal)?.refusal;
  }

  async prepare(): Promise<void> {
    for (const table of this.#tables) await table.prepare();
  }

  async probe(signal: AbortSignal): Promise<void> {
    for (const { selectSql, key } of this.#tables) {
      const noKey = key.columns.map(() => null);
      await this.#database.rows(selectSql, noKey, signal);
    }
  }

  /** The first table also gets the keys that match none, and rejects them. */
  #tableOf(key: string): TableRows {
    const [first, second] = this.#tables;
    return (second && this.#tables.find((table) => table.key.matches(key))) ?? first;
  }

  load(key: string, signal: AbortSignal): Promise<SourceItem | undefined> {
    return (this.#loads.get(this.#tableOf(key)) as CombinedLoads).load(key, signal);
  }

  async #loadAlone(
    table: TableRows,
    key: string,
    signal: AbortSignal,
  ): Promise<SourceItem | undefined> {
    let isCertain = true;
    for (const values of table.key.readings(key)) {
      try {
        const [row] = await this.#database.rows<LoadedRow>(table.selectSql, values, signal);
        const item = itemOf(table, row, key);
        if (item !== undefined) return item;
        if (row === undefined) isCertain = false;
      } catch (error) {
        if (!isDataException(error) || (await this.#isValidKey(table, values, signal))) throw error;
      }
    }
    if (!isCertain) await this.#requireRowVisibility(table);
    return undefined;
  }

  /** No row has a key that its columns cannot hold. Reading a row can raise the same errors. */
  async #isValidKey(
    table: TableRows,
    values: readonly string[],
    signal: AbortSignal,
  ): Promise<boolean> {
    try {
      await this.#database.rows(table.keyTestSql, values, signal);
      return true;
    } catch (error) {
      if (isDataException(error)) return false;
      throw error;
    }
  }

  /** @throws {Error} when a row that was not found may exist anyway */
  async #requireRowVisibility(table: TableRows): Promise<void> {
    if (await this.#mayHideRows(table)) throw new Error(hiddenRowsMessage);
  }

  #mayHideRows(table: TableRows): Promise<boolean> {
    const now = performance.now();
    let check = this.#visibility.get(table);
    if (check === undefined || check.until < now) {
      check = { result: mayHideRows(this.#database, table.mapped), until: now + visibilityTtlMs };
      this.#visibility.set(table, check);
    }
    return check.result.catch((error: unknown) => {
      this.#visibility.delete(table);
      throw error;
    });
  }

  async write(
    key: string,
    value: Uint8Array | undefined,
    signal: AbortSignal,
    condition?: WriteCondition,
  ): Promise<Written> {
    const table = this.#tableOf(key);
    const values = parseKeyValues(key, table.key);
    await table.prepare();
    requireUnambiguous(table);
    const fields = value && (await table.fieldsOf(value, values));
    const written = await this.#database.transaction(
      async (client) => {
        signal.throwIfAborted();
        if (condition !== undefined) await this.#lockMatching(client, key, values, condition);
        const [row] = fields
          ? await table.upsert(client, [{ key, fields }])
          : await table.delete(client, [values]);
        signal.throwIfAborted();
        if (row === undefined && fields) throw new RangeError(skippedRowMessage);
        // A key such as 007 would write the row of key 7.
        if (row !== undefined && table.keyOf(row) !== key) {
          throw new RangeError(
            "the key is not in canonical form; the row's key is " +
              `${JSON.stringify(table.keyOf(row))}`,
          );
        }
        if (row?.value === null && fields) {
          throw new RangeError("the value would be stored as NULL, which reads as a missing item");
        }
        return { row, loaded: itemOf(table, row, key) };
      },
      commitError,
      signal,
    );
    if (fields !== undefined) return { item: written.loaded };
    // A row that is invisible to this user still exists.
    if (written.row === undefined) await this.#requireRowVisibility(table);
    return { existed: written.row !== undefined };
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
    const table = this.#tableOf(key);
    const item = itemOf(table, await table.lock(client, values), key);
    if (item === undefined || (value !== undefined && !bytesEqual(value, item.value))) {
      throw new ConditionNotMet();
    }
  }

  flush(namespace: string, parts: readonly FlushPart[], signal: AbortSignal): Promise<Flushed> {
    return this.#fence.commit(namespace, parts, signal, async () => {
      const problems = await this.#unusableTables();
      const { rows, refused } = await pendingRowsOf(parts, (key) => {
        const table = this.#tableOf(key);
        // As rejected rows, they are retried after those of the other tables.
        if (problems.has(table)) throw new RangeError(problems.get(table));
        return table;
      });
      return async (client) => {
        const flushed = await new RowBatch(client, rows, signal).write();
        return { ...flushed, refused: [...refused, ...flushed.refused] };
      };
    });
  }

  /**
   * The tables that can take no row, with the reason.
   * @throws {Error} if there is no other, so that all changes wait
   */
  async #unusableTables(): Promise<ReadonlyMap<TableRows, string>> {
    const problems = new Map<TableRows, string>();
    for (const table of this.#tables) {
      try {
        await table.prepare();
        if (table.refusal !== undefined) problems.set(table, table.refusal);
      } catch (error) {
        if (!(error instanceof MissingTableError)) throw error;
        problems.set(table, error.message);
      }
    }
    if (problems.size === this.#tables.length) throw new Error(problems.get(this.#tables[0]));
    return problems;
  }

  reclaim(namespace: string, signal: AbortSignal): Promise<number> {
    return this.#fence.reclaim(namespace, signal);
  }
}

/** @throws {Error} which is no fault of a row, so unflushed changes wait for a better mapping */
function requireUnambiguous(table: TableRows): TableRows {
  if (table.refusal !== undefined) throw new Error(table.refusal);
  return table;
}

function isDataException(error: unknown): boolean {
  return sqlStateOf(error)?.startsWith("22") === true;
}
