// Detects stale cache entries by comparing sampled items with the origin. An item counts as wrong
// if it differs from its row and is still cached after the time that an invalidation may take.

import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { fromUtf8 } from "../../base/bytes.js";
import { jsonParts } from "../../base/json-parts.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import { reloadableClient } from "../../sdk/reloadable-client.js";
import type { Source, SourceItem } from "./sources/source.js";

/** The result of comparing sampled cache items with their rows. */
export type OriginInspection = {
  /** Items sampled. */
  readonly sampled: number;
  /** Sampled items that could be compared with a row. */
  readonly compared: number;
  /** Items that were still stale after the time allowed for an invalidation. */
  readonly wrong: number;
  /** The keys of up to 20 stale items. */
  readonly wrongKeys: readonly Uint8Array[];
};

/** The time allowed for an invalidation, even during a failover. */
const invalidationMsMax = 5000;
/** The timeout for loading an item from the origin. */
const loadMsMax = 5000;
const pollMs = 100;
const readConcurrency = 8;
const reportedKeysMax = 20;

type Parts = { readonly cache: CacheClient; readonly source: Source; readonly signal: AbortSignal };

export async function inspect(
  parts: Parts,
  namespace: string,
  sample: number,
): Promise<OriginInspection> {
  const { cache, signal } = parts;
  const keys = await cache.admin.sampleKeys(namespace, sample, { signal });
  // Load one key first, so that a table lock blocks one connection instead of the whole pool.
  if (keys[0] !== undefined) await loadItem(parts, keys[0]);
  const waiting = keys.values();
  const wrongKeys: Uint8Array[] = [];
  let compared = 0;
  const work = async (): Promise<void> => {
    for (const key of waiting) {
      const result = await compare(parts, namespace, key);
      if (result !== "unlike") compared++;
      if (result === "wrong") wrongKeys.push(key);
    }
  };
  await Promise.all(Array.from({ length: readConcurrency }, work));
  const wrong = wrongKeys.length;
  return { sampled: keys.length, compared, wrong, wrongKeys: wrongKeys.slice(0, reportedKeysMax) };
}

async function loadItem(
  { source, signal }: Parts,
  key: Uint8Array,
): Promise<SourceItem | undefined> {
  const abort = new AbortController();
  const stop = (): void => abort.abort(new Error("timed out waiting for the origin"));
  const timer = setTimeout(stop, loadMsMax);
  signal.addEventListener("abort", stop);
  try {
    signal.throwIfAborted();
    return await source.load(fromUtf8(key), abort.signal);
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", stop);
  }
}

/** `unlike` means that the item is gone, or does not represent the row. */
async function compare(
  parts: Parts,
  namespace: string,
  key: Uint8Array,
): Promise<"right" | "wrong" | "unlike"> {
  const { cache, signal } = parts;
  const items = reloadableClient(cache.namespace(namespace));
  const lookup = await items.lookup(key, { signal });
  if (lookup.status === "MISS") return "unlike";
  const comparison = matchesRow(lookup.value, await loadItem(parts, key));
  if (comparison === undefined) return "unlike";
  if (comparison) return "right";
  for (let waitedMs = 0; waitedMs < invalidationMsMax; waitedMs += pollMs) {
    await delay(pollMs, undefined, { signal });
    const latest = await items.lookup(key, { signal });
    if (latest.status === "MISS" || latest.version !== lookup.version) return "right";
  }
  // With write-behind, the row may have caught up with the item in the meantime.
  const matchesNow = matchesRow(lookup.value, await loadItem(parts, key));
  return matchesNow === false ? "wrong" : "right";
}

/** Whether a cached value matches the row in all shared fields; undefined if they share none. */
export function matchesRow(cached: Uint8Array, item: SourceItem | undefined): boolean | undefined {
  const value = parseExact(fromUtf8(cached));
  if (!isObject(value)) {
    return item === undefined ? undefined : Buffer.compare(cached, item.value) === 0 || undefined;
  }
  if (item === undefined) return false;
  const row = parseExact(fromUtf8(item.value));
  if (!isObject(row)) return undefined;
  const shared = Object.keys(value).filter((field) => Object.hasOwn(row, field));
  if (shared.length === 0) return undefined;
  return shared.every((field) => mayMatch(value[field], row[field]));
}

/** Time zone offsets differ by multiples of 15 minutes, up to a maximum. */
const zoneStepMs = 15 * 60_000;
const zoneOffsetMsMax = 14 * 3600_000;
const timePattern = /^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d:\d\d(?:\.\d+)?(Z|[+-]\d\d(?::?\d\d)?)?)?$/;
/** JavaScript represents all numbers with this many digits distinctly. */
const exactDigits = 15;
/** Values that JavaScript's JSON writes as null. */
const nonFinitePattern = /^(?:-?infinity|nan)$/i;

/**
 * Whether a cached field may match a column. Drivers format numbers, times, intervals and bytes
 * differently, so incomparable values count as equal.
 */
function mayMatch(cached: unknown, column: unknown): boolean {
  if (isDeepStrictEqual(cached, column)) return true;
  if (column === null) return false;
  if (cached === null) return nonFinitePattern.test(String(column));
  if (Array.isArray(cached) && Array.isArray(column)) {
    return cached.length === column.length && cached.every((one, at) => mayMatch(one, column[at]));
  }
  if (isObject(cached) && isObject(column)) {
    const names = Object.keys(cached);
    if (names.length !== Object.keys(column).length) return false;
    return names.every(
      (name) => Object.hasOwn(column, name) && mayMatch(cached[name], column[name]),
    );
  }
  // The application's driver may have parsed the column's text into an object.
  if (typeof cached === "object" || typeof column === "object") return true;
  const [one, other] = [String(cached), String(column)];
  if (one === other) return true;
  return isSameNumber(one, other) || isSameTime(one, other);
}

/** Compares integers digit by digit, since identity values can exceed JavaScript's precision. */
function isSameNumber(cached: string, column: string): boolean {
  const areIntegers = [cached, column].every((text) => /^-?\d+$/.test(text));
  if (areIntegers) return BigInt(cached) === BigInt(column);
  if (cached.trim() === "" || Number(cached) !== Number(column)) return false;
  const digits = cached.replace(/e.*$/i, "").replace(/\D/g, "");
  const isExact = digits.replace(/^0+|0+$/g, "").length <= exactDigits;
  // An application may have rounded a long fraction, but only as JavaScript does.
  return isExact || cached === String(Number(column));
}

function isSameTime(one: string, other: string): boolean {
  const [a, b] = [timePattern.exec(one), timePattern.exec(other)];
  if (a === null || b === null) return false;
  const differenceMs = Math.abs(parseTime(one, a[1]) - parseTime(other, b[1]));
  // A date, or a time without a zone, is interpreted in the application's time zone.
  const hasZones = a[1] !== undefined && b[1] !== undefined;
  return (
    differenceMs === 0 ||
    (!hasZones && differenceMs <= zoneOffsetMsMax && differenceMs % zoneStepMs === 0)
  );
}

/** Unix time in milliseconds; without a zone, as if it were UTC. */
function parseTime(text: string, zone: string | undefined): number {
  return Date.parse(zone === undefined && text.length > "2026-01-01".length ? `${text}Z` : text);
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Like JSON.parse, but keeps numbers as source text. Returns undefined for invalid JSON. */
function parseExact(text: string): unknown {
  const parts = jsonParts(text);
  if (parts === undefined) {
    try {
      const value: unknown = JSON.parse(text);
      return typeof value === "number" ? text.trim() : value;
    } catch {
      return undefined;
    }
  }
  const read = Array.from(parts, ([name, part]) => [name, parseExact(part)] as const);
  const isArray = text.trimStart().startsWith("[");
  return isArray ? read.map(([, value]) => value) : Object.fromEntries(read);
}
