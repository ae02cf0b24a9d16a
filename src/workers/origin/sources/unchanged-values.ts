// Keeps a column as it is when a write repeats its value. JSON does not show everything about a
// value, such as JSON null or an array's bounds, and clients reformat it, as from 1.50 to 1.5.
// Common types are compared within the UPDATE. The others cost a SELECT before it.

import { mayHaveQuotedNumber, quoteRounded, restoreNumbers } from "../../../base/exact-numbers.js";
import { isStoredAsGiven } from "./stored-values.js";
import type { Column } from "./table-columns.js";

/** The types that have equal values with different texts: 1.5 and 1.50, or 0 and -0. */
const looseScalars = ["numeric", "float4", "float8"];

/**
 * The SQL for a column's value after an update.
 * @param stored the SQL for its value before, and `given` for the one that was written
 */
export function newValueSql(column: Column | undefined, stored: string, given: string): string {
  const unless = (isEqual: string): string =>
    `CASE WHEN ${isEqual} THEN ${stored} ELSE ${given} END`;
  if (column?.isComparable !== true) return given;
  if (column.dimensions > 0) return unless(`to_jsonb(${stored}) = to_jsonb(${given})`);
  if (column.isJson) return unless(`${stored} = COALESCE(${given}, 'null')`);
  return looseScalars.includes(column.scalar) ? unless(`${stored} = ${given}`) : given;
}

/** Whether {@link newValueSql} does not suffice to write this JSON to the column. */
export function needsStoredValue(column: Column | undefined, given: string): boolean {
  if (column === undefined) return false;
  return !column.isComparable || (column.isJson && mayHaveQuotedNumber(given));
}

/** The JSON to write instead of `given`; undefined if the column has that value already. */
export function changeOf(given: string, stored: string): string | undefined {
  if (isStoredAsGiven(quoteRounded(given), quoteRounded(stored), "other")) return undefined;
  return mayHaveQuotedNumber(given) ? restoreNumbers(given, stored) : given;
}
