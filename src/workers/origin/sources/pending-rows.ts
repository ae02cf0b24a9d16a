// Converts the items of a write-behind batch to the rows of their tables.

import {
  type FlushPart,
  type FlushRow,
  flushStages,
  type RefusedRow,
  type RowPosition,
} from "../../../model/flush.js";
import type { Template } from "../../../model/template.js";
import { decodeText, type RowFields, type TableRows } from "./table-rows.js";

/** A row to write, or to delete if it has no fields. */
export type PendingRow = RowPosition & {
  readonly table: TableRows;
  readonly key: string;
  readonly values: readonly string[];
  readonly fields: RowFields | undefined;
  /** The cached value that the fields came from. */
  readonly cached: Uint8Array | undefined;
  readonly stage: number;
  /** Equal for rows that one statement can write: they have the same table and columns. */
  readonly statement: string;
};

/** Chooses a key's table. @throws {RangeError} if the key cannot be written */
export type TableChooser = (key: string) => TableRows;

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

/** Converts all rows first, so that a transaction never waits for another connection. */
export async function pendingRowsOf(
  parts: readonly FlushPart[],
  tableOf: TableChooser,
): Promise<{ readonly rows: readonly PendingRow[]; readonly refused: readonly RefusedRow[] }> {
  const rows: PendingRow[] = [];
  const refused: RefusedRow[] = [];
  for (const [part, one] of parts.entries()) {
    for (const [row, item] of one.rows.entries()) {
      try {
        rows.push(await pendingRowOf(part, row, item, tableOf));
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
        refused.push({ part, row, message: error.message });
      }
    }
  }
  return { rows, refused };
}

async function pendingRowOf(
  part: number,
  row: number,
  item: FlushRow,
  tableOf: TableChooser,
): Promise<PendingRow> {
  const { value: cached, carried } = item;
  const key = decodeText(item.key);
  const table = tableOf(key);
  const values = parseKeyValues(key, table.key);
  const fields = cached && (await table.fieldsOf(cached, values, carried));
  const statement = JSON.stringify([table.key.text, fields && [...fields.keys()].sort()]);
  const stage = Math.min(item.stage ?? flushStages.fresh, flushStages.failed);
  return { part, row, table, key, values, fields, cached, stage, statement };
}
