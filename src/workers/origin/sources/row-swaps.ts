// Flushes write-behind rows that exchange the values of a unique column, such as two positions in a
// list. Written one at a time, each would violate the constraint, so it finds the conflicting row.

import { sqlStateOf } from "../../postgres/server-errors.js";
import type { PendingRow } from "./pending-rows.js";
import type { RowAttempts } from "./row-attempts.js";
import type { NewRow } from "./table-rows.js";

/** PostgreSQL's unique_violation error code. */
export const uniqueViolation = "23505";

type Index = {
  readonly name: string;
  readonly columns: readonly string[];
  /** The nullable columns, except those whose changes a foreign key passes on to other rows. */
  readonly loose: readonly string[];
  /** Whether a foreign key refers to the index, which then cannot be made deferrable. */
  readonly isReferenced: boolean;
  /** Whether the constraint can be deferred to the end of the transaction. */
  readonly isDeferrable: boolean;
};

/** A row that a unique index rejects, and the key of the row that has its value. */
export type UniqueConflict = {
  readonly row: PendingRow & NewRow;
  readonly index: Index;
  readonly holder: string;
};

export class RowSwaps {
  readonly #attempts: RowAttempts;
  readonly #indexes = new Map<string, Index | undefined>();

  constructor(attempts: RowAttempts) {
    this.#attempts = attempts;
  }

  /** Returns undefined if the error is about something else, or about an expression index. */
  async conflictOf(pending: PendingRow, error: unknown): Promise<UniqueConflict | undefined> {
    const { fields, table } = pending;
    if (sqlStateOf(error) !== uniqueViolation || fields === undefined) return undefined;
    const { schema = "", constraint = "" } = error as Readonly<Record<string, string | undefined>>;
    const index = await this.#indexOf(schema, constraint);
    if (index === undefined) return undefined;
    const row = { ...pending, fields };
    const holder = await table.findConflictingKey(this.#attempts.client, row, index.columns);
    return holder && holder !== row.key ? { row, index, holder } : undefined;
  }

  /**
   * Writes rows each of which needs a value that the next one holds. Returns the error if the table
   * rejects them.
   */
  write(cycle: readonly UniqueConflict[]): Promise<Error | undefined> {
    const [first, last] = [cycle[0], cycle.at(-1)] as [UniqueConflict, UniqueConflict];
    // Break the cycle with a NULL, which frees the last row's value. Deferrable indexes need none.
    const nullable = last.index.loose.find((column) => first.row.fields.has(column));
    const freeValue = async (): Promise<void> => {
      if (last.index.isDeferrable || nullable === undefined) return;
      await first.row.table.setNull(this.#attempts.client, first.row, nullable);
    };
    // In reverse order, each row frees the value that the next one needs.
    const statements = cycle.toReversed().map(({ row }) => [row]);
    return this.#attempts.writeTogether(statements, freeValue);
  }

  async #indexOf(schema: string, name: string): Promise<Index | undefined> {
    const id = JSON.stringify([schema, name]);
    if (this.#indexes.has(id)) return this.#indexes.get(id);
    const { rows } = await this.#attempts.client.query<Index>(
      `SELECT $2 AS name, array_agg(attname::text) AS columns,
         NOT bool_and(indimmediate) AS "isDeferrable",
         EXISTS (SELECT FROM pg_constraint WHERE contype = 'f' AND conindid = c.oid)
           AS "isReferenced",
         COALESCE(array_agg(attname::text) FILTER (WHERE NOT attnotnull AND NOT EXISTS (
           SELECT FROM pg_constraint WHERE confrelid = attrelid AND attnum = ANY (confkey)
             AND confupdtype IN ('c', 'n', 'd'))), '{}') AS loose
       FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
         JOIN pg_index i ON indexrelid = c.oid AND indexprs IS NULL
         JOIN pg_attribute a ON attrelid = indrelid
           AND attnum = ANY ((i.indkey::int2[])[0 : i.indnkeyatts - 1])
       WHERE nspname = $1 AND c.relname = $2::text GROUP BY c.oid`,
      [schema, name],
    );
    this.#indexes.set(id, rows[0]);
    return rows[0];
  }
}

/** Why a row of a cycle could not be written. */
export function swapProblemOf({ index, holder }: UniqueConflict): string {
  const value = index.columns.join(", ");
  const fix = index.isReferenced
    ? `a foreign key refers to ${index.name}, so give one row an unused value first`
    : `make ${index.name} a DEFERRABLE constraint to allow swapping values`;
  return `unique conflict on ${value} with ${holder}, which conflicts with another row; ${fix}`;
}
