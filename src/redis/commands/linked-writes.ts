// Makes a Redis write that finds no key in this region still invalidate that key in the clusters of
// other regions (PROTOCOL §20). With `link=writes`, each write invalidates the others, so a
// collection usually exists in only one region.

import { emptyBytes } from "../../base/bytes.js";
import { type Args, textOf, upper } from "../types/args.js";
import type { Items } from "../types/items.js";
import { type ItemCommand, keysOf } from "./command.js";
import { accessOptions } from "./field-options.js";

/** Commands for which having no effect does not mean that the source data has changed. */
export const exempt: ReadonlySet<string> = new Set([
  // Consumers poll with these.
  ...["lpop", "rpop", "lmpop", "lmove", "rpoplpush", "spop", "zpopmin", "zpopmax", "zmpop"],
  ...["blpop", "brpop", "blmpop", "blmove", "brpoplpush", "bzpopmin", "bzpopmax", "bzmpop"],
  // Their condition has failed, as when a lock is taken or has expired.
  ...["set", "holdfast.set", "msetnx", "msetex", "delex", "delifeq", "copy"],
  // Readers renew TTLs. With a past time, EXPIRE deletes even an absent key.
  ...["expire", "pexpire", "expireat", "pexpireat", "persist", "hpersist"],
  // It has only read.
  "bitfield",
]);

/**
 * Call this after a write command has succeeded without changing anything. It deletes the absent
 * keys that the command would have written, and the link forwards that as a write.
 */
export function forwardNoOpWrite(items: Items, command: ItemCommand, args: Args): void {
  if (!items.forwardsWrites() || exempt.has(command.name)) return;
  if (isRenewal(command.name, args, items.wall)) return;
  for (const key of writtenKeys(command, args)) {
    if (items.item(key) === undefined) items.invalidate(key, true);
  }
}

/** Whether the command changes at most a TTL. A time in the past removes data instead. */
export function isRenewal(name: string, args: Args, wall: number): boolean {
  const numberAt = (at: number): number => Number(textOf(args[at] ?? emptyBytes));
  switch (name) {
    case "persist":
    case "hpersist":
      return true;
    case "expire":
    case "pexpire":
    case "hexpire":
    case "hpexpire":
      return numberAt(2) > 0;
    case "expireat":
    case "hexpireat":
      return numberAt(2) * 1000 > wall;
    case "pexpireat":
    case "hpexpireat":
      return numberAt(2) > wall;
    case "hgetex": {
      const { expiry } = accessOptions(args, "HGETEX", wall);
      return typeof expiry !== "number" || expiry > wall;
    }
    case "getex":
      if (upper(args[2]) === "EXAT") return numberAt(3) * 1000 > wall;
      return upper(args[2]) !== "PXAT" || numberAt(3) > wall;
    default:
      return false;
  }
}

/** Most commands write their first key, and only read any others. */
export function writtenKeys(command: ItemCommand, args: Args): Args {
  switch (command.name) {
    case "smove":
      return keysOf(command, args);
    case "sort":
    case "georadius":
    case "georadiusbymember":
      return storeDestination(args.slice(Math.abs(command.arity)));
    default:
      return keysOf(command, args).slice(0, 1);
  }
}

/** The key of the last STORE option, if any. */
function storeDestination(options: Args): Args {
  let keys: Args = [];
  for (let at = 0; at < options.length; at++) {
    const option = upper(options[at]);
    if (option === "STORE" || option === "STOREDIST") keys = [options[++at] ?? emptyBytes];
    else if (option === "BY" || option === "GET") at++;
  }
  return keys;
}
