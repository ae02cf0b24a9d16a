// SORT and SORT_RO: sort a collection's elements by value, or by other keys in the same slot.

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  bytesOf,
  CommandError,
  integerOf,
  syntaxError,
  textOf,
  upper,
  wrongType,
} from "../types/args.js";
import type { Items } from "../types/items.js";
import { scoreOf } from "../types/score-range.js";
import { SmallList } from "../types/small-collections.js";
import { itemCommands, requireOneSlot, type SlotOf } from "./command.js";

const none = emptyBytes;

type SortOptions = {
  isReverse: boolean;
  isAlpha: boolean;
  limit: readonly [offset: number, count: number] | undefined;
  by: string | undefined;
  readonly get: string[];
  store: Uint8Array | undefined;
};

/** @throws {CommandError} when the options are malformed */
function optionsOf(args: Args, mayStore: boolean): SortOptions {
  const options: SortOptions = {
    isReverse: false,
    isAlpha: false,
    limit: undefined,
    by: undefined,
    get: [],
    store: undefined,
  };
  for (let at = 2; at < args.length; at++) {
    const option = upper(args[at]);
    const next = args[at + 1];
    if (option === "ASC" || option === "DESC") options.isReverse = option === "DESC";
    else if (option === "ALPHA") options.isAlpha = true;
    else if (option === "LIMIT" && at + 2 < args.length) {
      options.limit = [integerOf(args[++at]), integerOf(args[++at])];
    } else if (next === undefined) throw new CommandError(syntaxError);
    else if (option === "BY") options.by = textOf(next);
    else if (option === "GET") options.get.push(textOf(next));
    else if (option === "STORE" && mayStore) options.store = next;
    else throw new CommandError(syntaxError);
    if (["BY", "GET", "STORE"].includes(option)) at++;
  }
  return options;
}

type Reference = { readonly key: Uint8Array; readonly field: string | undefined };

/** Substitutes an element into a pattern. Returns the key, and the hash field after "->". */
function referenceOf(pattern: string, element: string): Reference | undefined {
  const star = pattern.indexOf("*");
  if (star < 0) return undefined;
  const arrow = pattern.indexOf("->", star);
  const hasField = arrow > 0 && arrow + 2 < pattern.length;
  const end = hasField ? arrow : undefined;
  const key = bytesOf(pattern.slice(0, star) + element + pattern.slice(star + 1, end));
  return { key, field: hasField ? pattern.slice(arrow + 2) : undefined };
}

/** Looks up a BY or GET pattern for each element. */
function lookUp(
  items: Items,
  pattern: string,
  elements: readonly string[],
): (Uint8Array | undefined)[] {
  if (pattern === "#") return elements.map(bytesOf);
  items.work.charge(elements.length);
  const references = elements.map((one) => referenceOf(pattern, one));
  if (items.canPrefetch)
    items.prefetch(references.flatMap((one) => (one === undefined ? [] : [one.key])));
  return references.map((one) => {
    if (one === undefined) return undefined;
    const { key, field } = one;
    if (items.kind(key) !== (field === undefined ? "string" : "hash")) return undefined;
    return field === undefined ? items.text(key) : items.hash(key).get(field);
  });
}

function elementsOf(items: Items, key: Uint8Array): string[] {
  switch (items.kind(key)) {
    case "none":
      return [];
    case "list":
      return Array.from(items.work.all(items.list(key)), textOf);
    case "set":
      return [...items.work.all(items.members(key))];
    case "zset":
      return Array.from(items.work.all(items.scores(key)), ([member]) => member);
    default:
      throw new CommandError(wrongType);
  }
}

function compare<T>(a: T, b: T): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

function sortElements(
  items: Items,
  elements: readonly string[],
  { by, isAlpha }: SortOptions,
): string[] {
  const weights = lookUp(items, by ?? "#", elements).map((weight) => {
    if (isAlpha) return weight === undefined ? "" : textOf(weight);
    const failure = "ERR One or more scores can't be converted into double";
    return weight === undefined || weight.length === 0 ? 0 : scoreOf(weight, failure);
  });
  const indexes = [...elements.keys()].sort((a, b) => {
    return compare(weights[a], weights[b]) || compare(elements[a], elements[b]);
  });
  return indexes.map((at) => elements[at] ?? "");
}

const sort =
  (mayStore: boolean) =>
  (items: Items, args: Args): Reply => {
    const [, key = none] = args;
    const options = optionsOf(args, mayStore);
    // A set has no order of its own, so Redis sorts what it stores to get a defined result.
    if (
      options.store !== undefined &&
      options.by?.includes("*") === false &&
      items.kind(key) === "set"
    ) {
      options.by = undefined;
      options.isAlpha = true;
    }
    const { by, isReverse, limit, get, store } = options;
    let elements = elementsOf(items, key);
    const skipsSort = by !== undefined && !by.includes("*");
    if (!skipsSort) elements = sortElements(items, elements, options);
    if (isReverse && (!skipsSort || items.kind(key) !== "set")) elements.reverse();
    if (limit !== undefined) {
      const from = Math.max(0, limit[0]);
      elements = elements.slice(from, limit[1] < 0 ? undefined : from + limit[1]);
    }
    const columns = (get.length === 0 ? ["#"] : get).map((one) => lookUp(items, one, elements));
    const values = elements.flatMap((_, at) => columns.map((column) => column[at] ?? null));
    if (store === undefined) return values;
    items.requireSameSlot(key, store);
    items.remove(store);
    const list = values.map((one) => one ?? none);
    items.putList(store, new SmallList(list));
    return list.length;
  };

function precheck(args: Args, slotOf: SlotOf): void {
  const { store } = optionsOf(args, true);
  if (store !== undefined) requireOneSlot([args[1] ?? none, store], slotOf);
}

export const sortCommands = itemCommands("generic", {
  sort: [
    -2,
    "Sorts the elements of a collection and returns or stores them.",
    { writes: true, run: sort(true), precheck },
  ],
  sort_ro: [-2, "Sorts the elements of a collection and returns them.", { run: sort(false) }],
});
