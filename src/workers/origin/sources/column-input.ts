// Converts the JSON of the types that PostgreSQL prints in one form and reads in another.

import { isRounded } from "../../../base/exact-numbers.js";
import { jsonParts } from "../../../base/json-parts.js";
import type { Column } from "./table-columns.js";

/**
 * The JSON from which `json_populate_recordset` reads this value.
 * @param dimensions those of the array that is replaced
 */
export function inputOf(column: Column | undefined, json: string, dimensions?: number): string {
  if (column === undefined || column.isComparable) return json;
  if (column.scalar === "hstore") return hstoreInput(json);
  const isJsonArray = ["json", "jsonb"].includes(column.scalar) && column.dimensions > 0;
  if (!isJsonArray || !json.startsWith("[")) return json;
  // PostgreSQL would take all nested arrays for dimensions, but they may be elements.
  let depth = dimensions ?? column.dimensions;
  while (depth > 1 && !hasDimensions(json, depth)) depth--;
  return JSON.stringify(arrayLiteral(json, depth));
}

function partsOf(json: string): string[] {
  return [...(jsonParts(json)?.values() ?? [])];
}

function hasDimensions(json: string, depth: number): boolean {
  const parts = json.startsWith("[") ? partsOf(json) : [];
  return parts.length > 0 && (depth === 1 || parts.every((one) => hasDimensions(one, depth - 1)));
}

function arrayLiteral(json: string, depth: number): string {
  if (depth === 0) return json === "null" ? "NULL" : quoted(json);
  const elements = partsOf(json).map((one) => arrayLiteral(one, depth - 1));
  return `{${elements.join()}}`;
}

/** @param depth the enclosing arrays, of which PostgreSQL allows six */
function hstoreInput(json: string, depth = 0): string {
  if (json.startsWith("[") && depth < 6) {
    const elements = partsOf(json).map((one) => hstoreInput(one, depth + 1));
    return `[${elements.join()}]`;
  }
  if (!json.startsWith("{")) return json;
  const pairs = Array.from(jsonParts(json) ?? [], ([name, value]) => {
    const text = value.startsWith('"') ? (JSON.parse(value) as string) : value;
    return `${quoted(name)}=>${value === "null" ? "NULL" : quoted(text)}`;
  });
  return JSON.stringify(pairs.join());
}

function quoted(text: string): string {
  return `"${text.replace(/["\\]/g, "\\$&")}"`;
}

/** The JSON for an item that is the text of one column, other than a JSON column. */
export function textInput({ kind }: Column, text: string): string {
  // The JSON codec reads a long number as a string, and so writes it in quotes.
  const isQuotedNumber = kind === "number" && /^".*"$/.test(text) && isRounded(text.slice(1, -1));
  return isQuotedNumber ? text : JSON.stringify(text);
}
