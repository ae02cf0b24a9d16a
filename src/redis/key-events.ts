// Redis keyspace notification events: which events each command causes, and the class letters by
// which `notify-keyspace-events` selects them.

import { bytesEqual } from "../base/bytes.js";
import { keyspaceEventLetters } from "../model/namespace-config.js";
import type { CommandGroup, ItemCommand } from "./commands/command.js";
import { type Args, integerOf, upper } from "./types/args.js";
import type { ChangedKey, Items } from "./types/items.js";

export type KeyEvent = {
  /** The event's class letter. */
  readonly letter: string;
  readonly name: string;
  readonly key: Uint8Array;
};

/** The classes that `A` stands for, in the order in which Redis shows them. */
const allClasses = "g$lshzxetd";

/** Whether these letters enable events of a class. */
export function isEventEnabled(letters: string, letter: string): boolean {
  if (!letters.includes("K") && !letters.includes("E")) return false;
  return letters.includes(letter) || (letters.includes("A") && allClasses.includes(letter));
}

/** Whether these letters enable events that only command execution can produce. */
export function hasCommandEvents(letters: string): boolean {
  return letters !== "none" && [..."g$lshztn"].some((letter) => isEventEnabled(letters, letter));
}

/** The setting as CONFIG GET shows it. */
export function formatEventFlags(letters: string): string {
  if (letters === "none") return "";
  const has = (letter: string): boolean => letters.includes(letter);
  const classes = has("A") || [...allClasses].every(has) ? ["A"] : [...allClasses].filter(has);
  return [...classes, ...[..."nKE"].filter(has)].join("");
}

/** Parses a CONFIG SET value; undefined if it contains unknown letters. */
export function parseEventFlags(given: string): string | undefined {
  if (![...new Set(given)].every((letter) => keyspaceEventLetters.includes(letter)))
    return undefined;
  return formatEventFlags(given) || "none";
}

const classOfGroup: Partial<Record<CommandGroup, string>> = {
  string: "$",
  bitmap: "$",
  hyperloglog: "$",
  tags: "$",
  list: "l",
  set: "s",
  hash: "h",
  "sorted-set": "z",
  geo: "z",
  stream: "t",
};

/** Commands whose event name differs from their own. An empty name means no event. */
const eventAliases = new Map(
  Object.entries({
    set: "setnx setex psetex getset mset msetnx bitop holdfast.set",
    incrby: "incr decr decrby",
    setbit: "bitfield",
    pfadd: "pfmerge",
    expire: "pexpire expireat pexpireat",
    copy_to: "copy",
    sortstore: "sort",
    hdel: "hgetdel",
    hset: "hmset hsetnx",
    hexpire: "hpexpire hexpireat hpexpireat",
    lpush: "lpushx",
    rpush: "rpushx",
    lpop: "blpop",
    rpop: "brpop",
    zadd: "geoadd",
    zincr: "zincrby",
    zpopmin: "bzpopmin",
    zpopmax: "bzpopmax",
    georadiusstore: "georadius georadiusbymember",
    "": "hgetex hsetex xdelex xackdel xack xclaim xautoclaim xreadgroup",
  }).flatMap(([event, names]) => names.split(" ").map((name) => [name, event] as const)),
);

/** Events whose class is the same, whichever command causes them. */
const classOfEvent = new Map(Object.entries({ expire: "g", persist: "g", del: "g", new: "n" }));

function optionsOf(name: string, args: Args): Args {
  return args.slice(name === "msetex" ? 2 + 2 * integerOf(args[1]) : 3);
}

/** The events of a command on one of its keys, except for `del` and `new`. */
function eventNames(name: string, args: Args, key: Uint8Array, hasTtl: boolean): string[] {
  const isAt = (at: number): boolean => bytesEqual(args[at] ?? new Uint8Array(0), key);
  const end = (arg: Uint8Array | undefined): string => (upper(arg) === "LEFT" ? "l" : "r");
  const lastEnd = (): string => upper(args.at(upper(args.at(-2)) === "COUNT" ? -3 : -1));
  const moveEvents = (source: string, target: string) => [
    isAt(2) ? target : "",
    isAt(1) ? source : "",
  ];
  switch (name) {
    case "set":
    case "holdfast.set":
    case "msetex":
      return optionsOf(name, args).some((arg) => /^[EP]X(AT)?$/.test(upper(arg)))
        ? ["set", "expire"]
        : ["set"];
    case "setex":
    case "psetex":
      return ["set", "expire"];
    case "getex":
      return [hasTtl ? "expire" : "persist"];
    case "rename":
    case "renamenx":
      return moveEvents("rename_from", "rename_to");
    case "smove":
      return moveEvents("srem", "sadd");
    case "rpoplpush":
    case "brpoplpush":
      return moveEvents("rpop", "lpush");
    case "lmove":
    case "blmove":
      return moveEvents(`${end(args[3])}pop`, `${end(args[4])}push`);
    case "lmpop":
    case "blmpop":
      return [lastEnd() === "LEFT" ? "lpop" : "rpop"];
    case "zmpop":
    case "bzmpop":
      return [`zpop${lastEnd().toLowerCase()}`];
    case "xgroup":
      // The createconsumer event is emitted by whichever command adds the consumer.
      return upper(args[1]) === "CREATECONSUMER" ? [] : [`xgroup-${upper(args[1]).toLowerCase()}`];
    default:
      return [eventAliases.get(name) ?? name];
  }
}

/** The events of a command that has stored a string, if it is unknown whether the key existed. */
export function stringWriteEvents(command: string, args: Args, key: Uint8Array): KeyEvent[] {
  const names = eventNames(command, args, key, false);
  return names.map((name) => ({ letter: classOfEvent.get(name) ?? "$", name, key }));
}

/** The events of a command that has run, in Redis' order. */
export function eventsOf(
  items: Items,
  { name: command, group }: ItemCommand,
  args: Args,
  changed: readonly ChangedKey[],
): KeyEvent[] {
  const eventClass = command === "sort" ? "l" : (classOfGroup[group] ?? "g");
  // Redis reports the destination list before the source list.
  const inOrder = eventClass === "l" ? changed.toReversed() : changed;
  const events = inOrder.flatMap(({ key, existed, events: extra }) => {
    const ttl = items.ttlOf(key);
    if (ttl === undefined && !existed) return [];
    let names = [...extra, ...eventNames(command, args, key, Number.isFinite(ttl))];
    if (ttl === undefined && !command.startsWith("rename")) {
      // Only a command that removes the last element emits its own event before the key is deleted.
      const removesElements =
        "lshz".includes(eventClass) && !names.some((name) => name.endsWith("store"));
      names = [...(removesElements ? names : []), "del"];
    }
    return (existed ? names : ["new", ...names])
      .filter((name) => name !== "")
      .map((name) => ({ letter: classOfEvent.get(name) ?? eventClass, name, key }));
  });
  // RENAME emits the new-key event before any other.
  const isNew = ({ letter }: KeyEvent): number => (letter === "n" ? 1 : 0);
  return group === "generic" ? events.sort((a, b) => isNew(b) - isNew(a)) : events;
}
