// Writes rows that swap unique values within one transaction. Written one at a time, each would
// violate the unique constraint.

import type { PoolClient } from "pg";
import { isRowError, sqlStateOf } from "../../postgres/server-errors.js";
import type { NewRow, TableRows } from "./table-rows.js";

/** PostgreSQL's unique_violation error code. */
const uniqueViolation = "23505";

export type IndexName = { readonly schema: string; readonly name: string };

/** A row that a unique index rejects. */
export type UniqueConflict = { readonly row: NewRow; readonly index: IndexName };

type Index = {
  readonly columns: readonly string[];
  /** The nullable columns. */
  readonly loose: readonly string[];
  /** Whether the constraint can be deferred to the end of the transaction. */
  readonly isDeferrable: boolean;
};

/** A uniqueness conflict with another row that is also being written. */
type BlockedRow = UniqueConflict & { readonly uniqueIndex: Index; readonly holder: string };

/** The unique index that a row violates; undefined if the error is about something else. */
export function violatedIndex(error: unknown): IndexName | undefined {
  if (sqlStateOf(error) !== uniqueViolation) return undefined;
  const { schema, constraint: name } = error as Readonly<Record<string, string | undefined>>;
  return schema === undefined || name === undefined ? undefined : { schema, name };
}

/** Writes rows that swap values. Returns them by key, with the reason if the table rejects them. */
export async function writeSwaps(
  client: PoolClient,
  rows: TableRows,
  conflicts: readonly UniqueConflict[],
): Promise<ReadonlyMap<string, string | undefined>> {
  const blockedRows = new Map<string, BlockedRow>();
  for (const conflict of conflicts) {
    const uniqueIndex = await readIndex(client, conflict.index);
    const holder =
      uniqueIndex && (await rows.findConflictingKey(client, conflict.row, uniqueIndex.columns));
    if (uniqueIndex && holder)
      blockedRows.set(conflict.row.key, { ...conflict, uniqueIndex, holder });
  }
  const outcomes = new Map<string, string | undefined>();
  for (const cycle of findCycles(blockedRows)) {
    const isWritten = await writeCycle(client, rows, cycle);
    for (const blocked of cycle)
      outcomes.set(blocked.row.key, isWritten ? undefined : conflictMessage(blocked));
  }
  return outcomes;
}

/** Cycles of rows, each of which needs a value that the next one holds. */
function findCycles(
  blockedRows: ReadonlyMap<string, BlockedRow>,
): readonly (readonly BlockedRow[])[] {
  const seen = new Set<BlockedRow>();
  const cycles: (readonly BlockedRow[])[] = [];
  for (const first of blockedRows.values()) {
    const path: BlockedRow[] = [];
    let next: BlockedRow | undefined = first;
    while (next !== undefined && !seen.has(next)) {
      seen.add(next);
      path.push(next);
      next = blockedRows.get(next.holder);
    }
    const begin = next === undefined ? -1 : path.indexOf(next);
    if (begin >= 0) cycles.push(path.slice(begin));
  }
  return cycles;
}

/** Returns whether the table accepted the rows. */
async function writeCycle(
  client: PoolClient,
  rows: TableRows,
  cycle: readonly BlockedRow[],
): Promise<boolean> {
  const [first, last] = [cycle[0], cycle.at(-1)];
  if (first === undefined || last === undefined) return false;
  await client.query("SAVEPOINT circle; SET CONSTRAINTS ALL DEFERRED");
  try {
    // Break the cycle with a NULL, which frees the last row's value. Deferrable indexes need none.
    const nullable = last.uniqueIndex.loose.find((column) => first.row.fields.has(column));
    if (!last.uniqueIndex.isDeferrable && nullable !== undefined)
      await rows.setNull(client, first.row, nullable);
    // In reverse order, each row frees the value that the next one needs.
    for (const { row } of cycle.toReversed()) {
      const [written] = await rows.upsert(client, [row]);
      if (written === undefined || rows.keyOf(written) !== row.key) throw new RangeError("untaken");
    }
    await client.query("SET CONSTRAINTS ALL IMMEDIATE; RELEASE SAVEPOINT circle");
    return true;
  } catch (error) {
    if (!isRowError(error) && !(error instanceof RangeError)) throw error;
    await client.query("ROLLBACK TO SAVEPOINT circle; SET CONSTRAINTS ALL IMMEDIATE");
    return false;
  }
}

function conflictMessage({ uniqueIndex, index, holder }: BlockedRow): string {
  const value = uniqueIndex.columns.join(", ");
  const fix = `make ${index.name} a DEFERRABLE constraint to allow swapping values`;
  return `unique conflict on ${value} with ${holder}, which conflicts with another row; ${fix}`;
}

/** Reads an index's columns. Returns undefined for an expression index. */
async function readIndex(
  client: PoolClient,
  { schema, name }: IndexName,
): Promise<Index | undefined> {
  const { rows } = await client.query<Index>(
    `SELECT array_agg(attname::text) AS columns, NOT bool_and(indimmediate) AS "isDeferrable",
       COALESCE(array_agg(attname::text) FILTER (WHERE NOT attnotnull), '{}') AS loose
     FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
       JOIN pg_index i ON indexrelid = c.oid AND indexprs IS NULL
       JOIN pg_attribute a ON attrelid = indrelid
         AND attnum = ANY ((i.indkey::int2[])[0 : i.indnkeyatts - 1])
     WHERE nspname = $1 AND c.relname = $2 GROUP BY c.oid`,
    [schema, name],
  );
  return rows[0];
}
