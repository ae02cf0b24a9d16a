// Set intersection, union and difference, and SMOVE. All keys must be in one slot.

import { bytesEqual, emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, bytesOf, textOf, upper } from "../types/args.js";
import type { Members } from "../types/collection-access.js";
import type { Items } from "../types/items.js";
import { SmallMembers } from "../types/small-collections.js";
import type { WorkMeter } from "../types/work.js";
import { everyKey, type ItemCommand, itemCommands, removalCommand } from "./command.js";
import { keysAfterCount, parseLimit } from "./several-keys.js";

const none = emptyBytes;
/** Returns distinct members. */
type SetOperation = (first: Members, others: readonly Members[], work: WorkMeter) => string[];

/** The members that are in all of the other sets or, unless `isShared`, in none of them. */
function select(
  members: Iterable<string>,
  others: readonly Members[],
  isShared: boolean,
): string[] {
  let selected = Array.from(members);
  for (const other of others) {
    // A large set yields its members in ascending order.
    const has = other.ascendingLookup?.() ?? ((name: string) => other.has(name));
    selected = selected.filter((one) => has(one) === isShared);
  }
  return selected;
}

/** Iterates over the smallest set, and looks up each member in the others. */
const inter: SetOperation = (first, others, work) => {
  const [min = first, ...rest] = [first, ...others].sort((a, b) => a.size - b.size);
  return select(work.all(min), rest, true);
};
const union: SetOperation = (first, others, work) => {
  const members = new Set<string>();
  for (const set of [first, ...others]) for (const one of work.all(set)) members.add(one);
  return [...members];
};
const diff: SetOperation = (first, others, work) => select(work.all(first), others, false);

function combine(items: Items, keys: Args, operation: SetOperation): string[] {
  const [first = new SmallMembers(), ...others] = keys.map((key) => items.members(key));
  return operation(first, others, items.work);
}

function replyHandler(operation: SetOperation): ItemCommand["run"] {
  return (items, [, ...keys]) => {
    return { kind: "set", items: combine(items, keys, operation).map(bytesOf) };
  };
}

function storeHandler(operation: SetOperation): ItemCommand["run"] {
  return (items, [, to = none, ...keys]) => {
    const members = new SmallMembers(combine(items, keys, operation));
    items.remove(to);
    items.putMembers(to, members);
    return members.size;
  };
}

function move(items: Items, [, from = none, to = none, member = none]: Args): Reply {
  if (items.item(from) === undefined) return 0;
  const [source, target] = [items.members(from), items.members(to)];
  const name = textOf(member);
  if (bytesEqual(from, to)) return source.has(name) ? 1 : 0;
  if (!source.delete(name)) return 0;
  items.putMembers(from, source);
  if (target.has(name)) return 1;
  target.add(name);
  items.putMembers(to, target);
  return 1;
}

function count(items: Items, args: Args): Reply {
  const tooFew = "ERR numkeys should be greater than 0";
  const tooMany = "ERR Number of keys can't be greater than number of args";
  const { keys, rest } = keysAfterCount(args, 1, { tooFew, tooMany, notNumeric: tooFew });
  const limit = parseLimit(rest, upper(rest[0]));
  const { length: size } = combine(items, keys, inter);
  return limit === 0 ? size : Math.min(size, limit);
}

const readsAll = { keys: everyKey } as const;
const writesAll = { writes: true, keys: everyKey } as const;

export const setAlgebraCommands = itemCommands("set", {
  sinter: [-2, "Returns the intersection of sets.", { ...readsAll, run: replyHandler(inter) }],
  sinterstore: [-3, "Stores the intersection of sets.", { ...writesAll, run: storeHandler(inter) }],
  sintercard: [-3, "Counts the intersection of sets.", { keys: { count: 1 }, run: count }],
  sunion: [-2, "Returns the union of sets.", { ...readsAll, run: replyHandler(union) }],
  sunionstore: [-3, "Stores the union of sets.", { ...writesAll, run: storeHandler(union) }],
  sdiff: [-2, "Returns the difference of sets.", { ...readsAll, run: replyHandler(diff) }],
  sdiffstore: [-3, "Stores the difference of sets.", { ...writesAll, run: storeHandler(diff) }],
  smove: [
    4,
    "Moves a member from one set to another.",
    { keys: { first: 1, last: 2, step: 1 }, ...removalCommand(move) },
  ],
});
