// Decides whether a flushed value may stay cached: only if it provably equals the stored one.
// Nothing here rounds or predicts PostgreSQL's parsing, so an unknown spelling costs a cache miss.

import { isDeepStrictEqual } from "node:util";
import type { Column } from "./table-columns.js";

const jsonToken = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const decimal = /^"?(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,9}))?"?$/;
const isoTime = /^"(\d{4}-\d\d-\d\d)(?:[T ]([\d:]{8})(?:\.(\d+))?(?:Z|([+-]\d\d)(:\d\d)?)?)?"$/;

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

/** An instant with all its digits. Without a zone it is in UTC, as in the worker's sessions. */
function exactTime(json: string): string {
  const [, day, time = "00:00:00", fraction = "0", hours = "+00", minutes = ":00"] =
    isoTime.exec(json) ?? [];
  const ms = day === undefined ? Number.NaN : Date.parse(`${day}T${time}${hours}${minutes}`);
  return Number.isNaN(ms) ? json : `${ms}+${exactNumber(`0.${fraction}`)}`;
}

/** The canonical form of a JSON string or number. Only text keeps its quotes. */
function exactScalar(json: string, kind: Column["kind"]): string {
  if (kind === "number" || !json.startsWith('"')) return exactNumber(json);
  if (kind === "time") return exactTime(json);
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
