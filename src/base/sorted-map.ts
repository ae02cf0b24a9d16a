// An immutable map in key order. After a change, it shares nearly all its parts with the previous
// map. So changes are cheap even in a large map, and results computed for a part, such as its hash,
// can be reused.

import { getOrCreate } from "./maps.js";

/** Adjacent entries. A part is never changed. */
export type MapPart<K, V> = { readonly keys: readonly K[]; readonly values: readonly V[] };

/** Memoizes a function per part, so that it only runs for changed parts. */
export function memoizeByPart<K, V, Result>(
  compute: (part: MapPart<K, V>) => Result,
): (part: MapPart<K, V>) => Result {
  const results = new WeakMap<MapPart<K, V>, Result>();
  return (part) => {
    return getOrCreate(results, part, () => compute(part));
  };
}

/**
 * The maximum number of entries in a part. Copying them costs about as much as copying the list of
 * parts.
 */
const partMax = 64;

/** Strings are ordered by code unit, numbers by value. */
export class SortedMap<K extends string | number, V> implements ReadonlyMap<K, V> {
  readonly size: number;
  readonly #parts: readonly MapPart<K, V>[];

  private constructor(parts: readonly MapPart<K, V>[], size: number) {
    this.#parts = parts;
    this.size = size;
  }

  /** The entries in key order. Returns a SortedMap unchanged. Keys must differ. */
  static of<K extends string | number, V>(
    entries: Iterable<readonly [K, V]> | SortedMap<K, V>,
  ): SortedMap<K, V> {
    if (entries instanceof SortedMap) return entries;
    const sorted = [...entries].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
    const parts: MapPart<K, V>[] = [];
    for (let from = 0; from < sorted.length; from += partMax) {
      const batch = sorted.slice(from, from + partMax);
      parts.push({ keys: batch.map(([key]) => key), values: batch.map(([, value]) => value) });
    }
    return new SortedMap(parts, sorted.length);
  }

  get parts(): readonly MapPart<K, V>[] {
    return this.#parts;
  }

  get(key: K): V | undefined {
    const part = this.#parts[this.#indexOf(key)];
    if (part === undefined) return undefined;
    const at = lowerBound(part.keys, key);
    return part.keys[at] === key ? part.values[at] : undefined;
  }

  has(key: K): boolean {
    const part = this.#parts[this.#indexOf(key)];
    return part !== undefined && part.keys[lowerBound(part.keys, key)] === key;
  }

  with(key: K, value: V): SortedMap<K, V> {
    const index = this.#indexOf(key);
    const part = this.#parts[index];
    if (part === undefined) return new SortedMap([{ keys: [key], values: [value] }], 1);
    const { keys, values } = part;
    const at = lowerBound(keys, key);
    if (keys[at] === key) {
      return this.#spliceParts(index, [{ keys, values: values.with(at, value) }], this.size);
    }
    const isEnd = at === keys.length && index === this.#parts.length - 1;
    if (isEnd && keys.length >= partMax) {
      // Keys usually ascend, so leave this part full and start a new one.
      return this.#spliceParts(index, [part, { keys: [key], values: [value] }], this.size + 1);
    }
    const grown = { keys: keys.toSpliced(at, 0, key), values: values.toSpliced(at, 0, value) };
    return this.#spliceParts(index, splitIfFull(grown), this.size + 1);
  }

  without(key: K): SortedMap<K, V> {
    const index = this.#indexOf(key);
    const part = this.#parts[index];
    if (part === undefined) return this;
    const at = lowerBound(part.keys, key);
    if (part.keys[at] !== key) return this;
    const rest = { keys: part.keys.toSpliced(at, 1), values: part.values.toSpliced(at, 1) };
    const next = this.#parts[index + 1];
    if (next !== undefined && rest.keys.length + next.keys.length <= partMax / 2) {
      const keys = [...rest.keys, ...next.keys];
      const one = { keys, values: [...rest.values, ...next.values] };
      return this.#spliceParts(index, [one], this.size - 1, 2);
    }
    return this.#spliceParts(index, rest.keys.length > 0 ? [rest] : [], this.size - 1);
  }

  /** The entries that `other` lacks or has with another value. Skips shared parts. */
  *changedFrom(other: SortedMap<K, V>): Generator<[K, V], undefined> {
    const shared = new Set(other.#parts);
    for (const part of this.#parts) {
      if (shared.has(part)) continue;
      for (const entry of entriesOf(part)) if (other.get(entry[0]) !== entry[1]) yield entry;
    }
  }

  *entries(): Generator<[K, V], undefined> {
    for (const part of this.#parts) yield* entriesOf(part);
  }

  *keys(): Generator<K, undefined> {
    for (const { keys } of this.#parts) yield* keys;
  }

  *values(): Generator<V, undefined> {
    for (const { values } of this.#parts) yield* values;
  }

  [Symbol.iterator](): Generator<[K, V], undefined> {
    return this.entries();
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this.entries()) visit(value, key, this);
  }

  /** The index of the part that would contain the key. */
  #indexOf(key: K): number {
    let low = 0;
    let high = this.#parts.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      const first = this.#parts[middle]?.keys[0];
      if (first !== undefined && first <= key) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #spliceParts(
    index: number,
    replacements: readonly MapPart<K, V>[],
    size: number,
    count = 1,
  ): SortedMap<K, V> {
    return new SortedMap(this.#parts.toSpliced(index, count, ...replacements), size);
  }
}

function* entriesOf<K, V>({ keys, values }: MapPart<K, V>): Generator<[K, V], undefined> {
  for (const [at, key] of keys.entries()) yield [key, values[at] as V];
}

function splitIfFull<K, V>(part: MapPart<K, V>): MapPart<K, V>[] {
  const { keys, values } = part;
  if (keys.length <= partMax) return [part];
  const middle = keys.length >>> 1;
  return [
    { keys: keys.slice(0, middle), values: values.slice(0, middle) },
    { keys: keys.slice(middle), values: values.slice(middle) },
  ];
}

/** The index of the first key that is not below this one. */
function lowerBound<K>(keys: readonly K[], key: K): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as K) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
