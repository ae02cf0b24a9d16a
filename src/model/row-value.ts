// An item's value as a table row: a JSON object with one member per column. Members stay JSON text,
// because parsing would round large numbers.

import { bytesEqual, fromUtf8, utf8 } from "../base/bytes.js";
import { jsonParts } from "../base/json-parts.js";

/** The JSON text of each column, by name. */
export type Row = ReadonlyMap<string, string>;

/** PostgreSQL's limit. */
export const columnsMax = 1600;

const loneSurrogate = /\p{Surrogate}/u;

/** Returns undefined if no table could accept the value as a row. */
export function parseRow(value: Uint8Array): Row | undefined {
  const text = fromUtf8(value);
  if (!text.trimStart().startsWith("{")) return undefined;
  // Invalid Unicode would not survive being encoded again.
  if (text.includes("\ufffd") && !bytesEqual(utf8(text), value)) return undefined;
  const row = jsonParts(text);
  if (row === undefined || row.size > columnsMax) return undefined;
  return [...row.keys()].some((name) => loneSurrogate.test(name)) ? undefined : row;
}

/** Encodes the columns of several rows as one. Later values win, and earlier positions. */
export function mergeRows(...rows: readonly Iterable<readonly [string, string]>[]): Uint8Array {
  const merged = new Map(rows.flatMap((row) => [...row]));
  const members = Array.from(merged, ([name, text]) => `${JSON.stringify(name)}:${text}`);
  return utf8(`{${members.join()}}`);
}
