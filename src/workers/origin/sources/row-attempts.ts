// Tries to write some rows of a write-behind batch, without harm to the transaction if that fails.
// Exactly one savepoint is open at any time, since each one that has written holds a lock.

import type { PoolClient } from "pg";
import type { RowPosition } from "../../../model/flush.js";
import { isCancelledStatement, isLockTimeout, isRowError } from "../../postgres/server-errors.js";
import type { PendingRow } from "./pending-rows.js";
import { type RowsQuery, tryEachRow, watchFailures } from "./row-trials.js";
import { type LoadedRow, RowNotDeletedError } from "./table-rows.js";

const nonCanonicalKey = "the key is not in the canonical form that the table's mapping produces";
export const skippedRowMessage =
  "the row was not written and no error was raised; a trigger may have skipped it";

/**
 * PostgreSQL tracks 64 subtransactions that have written. With more, the snapshots of all other
 * sessions become slow until the transaction ends.
 */
const keptMax = 60;

/** The statement succeeded, but has not written the rows of its keys. */
class WrongRows extends Error {
  override readonly name = "WrongRows";
}

/** Rows that one statement can write. */
export type Statement = readonly PendingRow[];

export class RowAttempts {
  readonly client: PoolClient;
  /** The written rows that the table has stored with other values. */
  readonly altered: RowPosition[] = [];
  readonly #signal: AbortSignal;
  #savepoints = 0;
  /** The statement at which the last attempt has failed. */
  #failed: RowsQuery | undefined;
  /** The statements that the table is known to accept. */
  readonly #accepted = new Set<string>();

  constructor(client: PoolClient, signal: AbortSignal) {
    this.client = client;
    this.#signal = signal;
  }

  /** Whether the transaction should commit, and leave the remaining rows to the next one. */
  get isFull(): boolean {
    return this.#savepoints > keptMax;
  }

  /** Runs the commands, and keeps all that has happened so far. Call it before any attempt. */
  async keep(...commands: readonly string[]): Promise<void> {
    const release = this.#savepoints > 0 ? ["RELEASE SAVEPOINT piece"] : [];
    await this.client.query([...commands, ...release, "SAVEPOINT piece"].join("; "));
    this.#savepoints++;
  }

  /** Returns the error if the rows were not written. */
  write(rows: Statement): Promise<Error | undefined> {
    return this.#attempt(() => this.#run(rows));
  }

  /** After a failed `write`: those of its rows that are found within `ms` to fail alone too. */
  async culpritsOf(rows: Statement, ms: number): Promise<ReadonlyMap<PendingRow, Error>> {
    if (this.#failed === undefined) return new Map();
    const culprits = await tryEachRow(this.client, this.#failed, rows, ms).catch((error) => {
      // The role may lack PL/pgSQL, or a trial may have timed out.
      if (!isRowError(error) && !isCancelledStatement(error)) throw error;
      return new Map<PendingRow, Error>();
    });
    this.#signal.throwIfAborted();
    await this.#undo();
    return culprits;
  }

  /** Writes statements under one savepoint while `mayGoOn`. Returns them, or none on an error. */
  async writeFirst(statements: readonly Statement[], mayGoOn: () => boolean): Promise<Statement[]> {
    const written: Statement[] = [];
    const error = await this.#attempt(async () => {
      const altered: PendingRow[][] = [];
      for (const rows of statements) {
        if (!mayGoOn()) break;
        altered.push(await this.#run(rows));
        written.push(rows);
      }
      return altered.flat();
    });
    return error === undefined ? written : [];
  }

  /**
   * Writes all statements or none, and checks deferrable constraints only at the end.
   * @param prepare runs before the first statement
   */
  writeTogether(
    statements: readonly Statement[],
    prepare?: () => Promise<void>,
  ): Promise<Error | undefined> {
    return this.#attempt(async () => {
      await this.client.query("SET CONSTRAINTS ALL DEFERRED");
      await prepare?.();
      const altered: PendingRow[][] = [];
      for (const rows of statements) altered.push(await this.#run(rows));
      await this.client.query("SET CONSTRAINTS ALL IMMEDIATE");
      return altered.flat();
    });
  }

  /**
   * Returns the keys of the rows that other transactions have locked, and locks the rest.
   * @throws when the table itself is locked
   */
  async lockedKeys(rows: Statement): Promise<ReadonlySet<string | null | undefined>> {
    const [{ table, fields }] = rows as [PendingRow];
    const keys = rows.map(({ values }) => values);
    try {
      const locked = await table.lockedRows(this.client, keys, fields === undefined);
      await this.keep();
      return locked;
    } catch (error) {
      if (isLockTimeout(error)) throw new Error("the table is locked by another transaction");
      if (!isRowError(error)) throw error;
      await this.#undo();
      return new Set();
    }
  }

  /**
   * Runs a row's statement without rows.
   * @throws when the table itself is at fault, such as for a missing privilege or index
   */
  async checkTableWritable({ table, fields, statement }: PendingRow): Promise<void> {
    if (this.#accepted.has(statement)) return;
    if (fields === undefined) await table.probeDelete(this.client);
    else await table.probeUpsert(this.client, [...fields.keys()]);
    await this.#undo();
    this.#accepted.add(statement);
  }

  /** @param work returns the altered rows */
  async #attempt(work: () => Promise<readonly PendingRow[]>): Promise<Error | undefined> {
    const signal = this.#signal;
    signal.throwIfAborted();
    let altered: readonly PendingRow[];
    try {
      altered = await work();
    } catch (error) {
      const isOwn = error instanceof RowNotDeletedError || error instanceof WrongRows;
      const isTimeout = isLockTimeout(error) || isCancelledStatement(error);
      if (!isOwn && !isRowError(error) && !isTimeout) throw error;
      signal.throwIfAborted();
      await this.#undo();
      return error as Error;
    }
    await this.keep();
    for (const { part, row } of altered) this.altered.push({ part, row });
    return undefined;
  }

  async #undo(): Promise<void> {
    await this.client.query("ROLLBACK TO SAVEPOINT piece");
  }

  /** Returns the altered rows. @throws {WrongRows} */
  async #run(rows: Statement): Promise<PendingRow[]> {
    const [{ table }] = rows as [PendingRow];
    const sets = rows.flatMap(({ key, fields }) => (fields === undefined ? [] : { key, fields }));
    this.#failed = undefined;
    const client = watchFailures(this.client, (query) => {
      this.#failed = query;
    });
    const results: readonly LoadedRow[] =
      sets.length > 0
        ? await table.upsert(client, sets)
        : await table.delete(
            client,
            rows.map(({ values }) => values),
          );
    const stored = new Map(results.map((row) => [table.keyOf(row) ?? "", row]));
    const keys = new Set(rows.map(({ key }) => key));
    if (sets.length > 0 && results.length === 0) throw new WrongRows(skippedRowMessage);
    // A key such as 007 would write the row of key 7.
    const areCanonical = [...stored.keys()].every((key) => keys.has(key));
    const isComplete = sets.length === 0 || results.length === sets.length;
    if (!areCanonical || !isComplete) throw new WrongRows(nonCanonicalKey);
    return rows.filter(({ key, cached }) => cached && table.isAltered(cached, stored.get(key)));
  }
}
