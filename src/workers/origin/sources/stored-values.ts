// Decides whether a value may stay cached after write-behind has written it to the database: only
// if it provably equals what the database has stored. Nothing here rounds or predicts PostgreSQL's
// parsing, so an unknown spelling costs a cache miss.

import { isDeepStrictEqual } from "node:util";
import { exactDuration, exactTime } from "./exact-times.js";
import type { Column } from "./table-columns.js";

const jsonToken = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const decimal = /^"?(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,9}))?"?$/;

/** Both values are JSON text. */
export function isStoredAsGiven(given: string, stored: string, kind: Column["kind"]): boolean {
  if (given === stored) return true;
  try {
    return isDeepStrictEqual(exactJson(given, kind), exactJson(stored, kind));
  } catch {
    // Very deep nesting overflows the stack.
    return false;
  }
}

/** Significant digits and exponent. Drivers put `bigint` and `numeric` values in strings. */
function exactNumber(json: string): string {
  const [, sign, whole, fraction = "", exponent = "0"] = decimal.exec(json) ?? [];
  if (whole === undefined) return json;
  const digits = `${whole}${fraction}`.replace(/(?<!0)0+$/, "");
  const scale = Number(exponent) + whole.length - digits.length;
  return digits === "" ? "0" : `${sign}${digits.replace(/^0+/, "")}e${scale}`;
}

/** The canonical form of a JSON string or number. Only text keeps its quotes. */
function exactScalar(json: string, kind: Column["kind"]): string {
  if (kind === "number" || !json.startsWith('"')) return exactNumber(json);
  if (kind === "time") return exactTime(json.slice(1, -1)) ?? json;
  if (kind === "duration") return exactDuration(json.slice(1, -1)) ?? json;
  return kind === "uuid" ? json.toLowerCase() : json;
}

/** Parses numbers and times into strings to keep their precision. A prefix tells them from text. */
function exactJson(json: string, kind: Column["kind"]): unknown {
  const prefixed = (token: string): string => {
    const exact = exactScalar(token, kind);
    return exact.startsWith('"') ? `"s${exact.slice(1)}` : `"n${exact}"`;
  };
  return JSON.parse(json.replace(jsonToken, prefixed));
}
