// Remembers when this process last read or wrote each table without the cache. It may then have
// seen newer rows than the cached ones, which must not be served during a database outage. Names
// are unqualified and may include a statement's other identifiers; both are conservative.

import type { QueryBoard } from "../../sdk/query-contract.js";

const namesMax = 10_000;
/** A wildcard for any database or table. No real identifier is empty. */
const wildcard = "";

const byDatabase = new Map<string, Map<string, number>>();

export function bareName(name: string): string {
  return name.slice(name.indexOf(".") + 1);
}

/** An undefined database or list of names matches everything. */
export function recordAccess(
  database: string | undefined,
  names: readonly string[] | undefined,
): void {
  const times = byDatabase.get(database ?? wildcard) ?? new Map<string, number>();
  byDatabase.set(database ?? wildcard, times);
  const now = performance.now();
  for (const name of names ?? [wildcard]) times.set(name, now);
  if (times.size <= namesMax) return;
  times.clear();
  times.set(wildcard, now);
}

/** Whether one of these tables was accessed, directly or through a view, after `since`. */
export function wasAccessed(
  { database, tables }: { readonly database: string; readonly tables: readonly string[] },
  views: QueryBoard["views"],
  since: number,
): boolean {
  const isRecent = (name: string): boolean =>
    [database, wildcard].some((one) => (byDatabase.get(one)?.get(bareName(name)) ?? since) > since);
  const viewSources = new Set(Object.keys(views).filter(isRecent));
  for (const name of viewSources) for (const one of views[name]?.reads ?? []) viewSources.add(one);
  return isRecent(wildcard) || tables.some((table) => isRecent(table) || viewSources.has(table));
}
