// Immutable maps in key order, so that every node iterates them identically, and lists that drop
// their oldest elements.

/** Orders text by code unit, numbers by value. */
function compareKeys<K extends string | number>(a: K, b: K): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** The map with this entry added; `map` must be in key order. */
export function withEntry<K extends string | number, V>(
  map: ReadonlyMap<K, V>,
  key: K,
  value: V,
): ReadonlyMap<K, V> {
  if (map.has(key)) return new Map(map).set(key, value);
  return inKeyOrder([...map, [key, value]]);
}

export function inKeyOrder<K extends string | number, V>(
  entries: readonly (readonly [K, V])[],
): ReadonlyMap<K, V> {
  return new Map(entries.toSorted(([a], [b]) => compareKeys(a, b)));
}

/** The list with `more` appended, without the oldest elements beyond `max`. */
export function appendBounded<T>(
  list: readonly T[],
  more: readonly T[],
  max: number,
): readonly T[] {
  if (more.length === 0) return list;
  return [...list, ...more].slice(-max);
}
