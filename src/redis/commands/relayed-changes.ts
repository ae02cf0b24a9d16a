// Finds the keys to invalidate in other regions after the old Redis server has run a command during
// a live migration. No shard evaluates such a command, and the importer cannot tell a delete from
// an expiry (PROTOCOL §20).

import { emptyBytes } from "../../base/bytes.js";
import { limits } from "../../model/limits.js";
import type { LinkMode } from "../../model/namespace-config.js";
import { type Args, bytesOf, textOf, upper } from "../types/args.js";
import { keysOf, syntaxProblem } from "./command.js";
import { itemCommand } from "./item-commands.js";
import { exempt, isRenewal, writtenKeys } from "./linked-writes.js";

/** Commands that remove their first key, unless they are renewals. */
const removesKey = /^(?:del|unlink|getdel|getex|delex|delifeq|rename(?:nx)?|p?expire(?:at)?)$/;
/** Commands that may remove a collection's last element. A move takes it from its first key. */
const removesElements = /^(?:h(?:del|getdel|getex|p?expire(?:at)?)|[slz]rem.*|ltrim)$|move|pop/;
/** Commands that delete their destination if the result is empty. */
const storesResult = /store$|^(?:sort|georadius(?:bymember)?|bitop)$/;
const writesAllKeys = /^(?:del|unlink)$|^(?:mset|rename)|move|pop/;
/** The start of an encoded null, zero or empty list. */
const emptyReply = /^(?:_|[$*]-|[:*~]0)/;

/**
 * The keys to invalidate in linked clusters.
 * @param replies encoded
 * @param untraced the keys that other calls may have changed, as in a script that has failed
 */
export function relayedChanges(
  link: LinkMode,
  calls: readonly Args[],
  replies: Args,
  wall: number,
  untraced: Args = [],
): Args {
  const changed = new Set<string>();
  for (const [at, args] of calls.entries()) {
    const command = itemCommand(args[0]);
    const reply = textOf((replies[at] ?? emptyBytes).subarray(0, 2));
    if (!command?.writes || reply[0] === "-" || syntaxProblem(command, args)) continue;
    const { name } = command;
    const returnsOld = name === "set" && args.slice(3).some((one) => upper(one) === "GET");
    const isConditional = (exempt.has(name) || name.endsWith("nx")) && !name.includes("expire");
    if (isConditional && !returnsOld && emptyReply.test(reply)) continue;
    if (isRenewal(name, args, wall)) continue;
    const keys = writesAllKeys.test(name) ? keysOf(command, args) : writtenKeys(command, args);
    for (const [index, key] of (name === "copy" ? args.slice(2, 3) : keys).entries()) {
      const isRemoved = mayRemove(name, index, emptyReply.test(reply));
      if (isRemoved || link === "writes") changed.add(textOf(key));
      else if (link === "net-deletes") changed.delete(textOf(key));
    }
  }
  for (const key of untraced) changed.add(textOf(key));
  return [...changed]
    .filter(({ length }) => length > 0 && length <= limits.keyBytesMax)
    .map(bytesOf);
}

/**
 * No reply tells whether a collection is now empty, and an extra invalidation only costs a reload.
 * @param index the key's position among those that the command writes
 */
function mayRemove(name: string, index: number, isEmptyReply: boolean): boolean {
  if (index > 0 && /^rename|move|poplpush/.test(name)) return false;
  if (removesKey.test(name)) return true;
  return (isEmptyReply ? storesResult : removesElements).test(name);
}
