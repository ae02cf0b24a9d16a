// Pairs a batch loader's results with their keys, even if it has reordered its array in place. Its
// results may then be in the old order or in the new one, and nothing tells which. Freezing the
// array would break loaders that work, so the loader is called again in a way that leaves no doubt.

import { invalid } from "../../model/cache-error.js";
import type { Key } from "../item-fields.js";
import type { ManyLoader } from "./load-options.js";

type Values<Value> = readonly (Value | undefined)[];

type Call<Name, Value> = {
  readonly values: Values<Value>;
  /** The loader's array after it was reordered; undefined if it was not. */
  readonly reordered: readonly Name[] | undefined;
};

/** The array may end up empty after these, so its final state does not reveal them. */
const reorderingMethods = ["sort", "reverse", "pop"] as const;

let hasWarned = false;

/**
 * Returns one value or undefined for each of the distinct keys, in their order.
 * @throws {CacheError} INVALID_ARGUMENT if the loader returns another number of values
 */
export async function loadInKeyOrder<Name extends Key, Value>(
  keys: readonly Name[],
  loader: ManyLoader<Name, Value>,
  context: { readonly signal: AbortSignal },
): Promise<Values<Value>> {
  const call = (order: readonly Name[]) => {
    context.signal.throwIfAborted();
    return watchCall(order, (array) => loader(array, context));
  };
  const { values, reordered } = await call(keys);
  if (reordered === undefined || keys.length === 1) return values;
  warnOfReordering();
  const members = new Set(reordered);
  if (keys.every((key) => members.has(key))) {
    // Sorting changes nothing the second time.
    const again = await call(reordered);
    const byKey = new Map(reordered.map((key, at) => [key, again.values[at]]));
    if (again.reordered === undefined) return keys.map((key) => byKey.get(key));
  }
  return Promise.all(keys.map(async (key) => (await call([key])).values[0]));
}

async function watchCall<Name extends Key, Value>(
  keys: readonly Name[],
  load: (keys: Name[]) => Promise<Values<Value>> | Values<Value>,
): Promise<Call<Name, Value>> {
  const array = [...keys];
  let reordered: readonly Name[] | undefined;
  for (const method of reorderingMethods) {
    const value = (...args: unknown[]): unknown => {
      const before = [...array];
      const result: unknown = Reflect.apply(Array.prototype[method], array, args);
      if (before.some((key, at) => key !== array[at])) reordered = [...array];
      return result;
    };
    Object.defineProperty(array, method, { value, writable: true, configurable: true });
  }
  const values = await load(array);
  checkCount(keys.length, values);
  if (array.length === keys.length && array.some((key, at) => key !== keys[at])) {
    // A key that was converted in its place, say to a number, has not moved.
    const given = new Set(keys);
    if (array.some((key, at) => key !== keys[at] && given.has(key))) reordered = array;
  }
  return { values, reordered };
}

/** If a missing row were simply left out, keys would get each other's values. */
function checkCount(count: number, values: unknown): void {
  if (Array.isArray(values) && values.length === count) return;
  const given = Array.isArray(values) ? `${values.length} values` : typeof values;
  const text = `the loader must return one value or undefined for each of the ${count} keys`;
  throw invalid(`${text}, in key order; it returned ${given}`);
}

function warnOfReordering(): void {
  if (hasWarned) return;
  hasWarned = true;
  const what = "a loader of getOrLoadMany reorders its array of keys, so it is called again";
  process.emitWarning(`${what}; reorder a copy, and return the values in the original order`);
}
