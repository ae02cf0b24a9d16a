// Redis commands on a single set, such as SADD, SMEMBERS and SPOP.

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, bigintOf, bytesOf, CommandError, syntaxError, textOf } from "../types/args.js";
import type { Items } from "../types/items.js";
import { sample } from "../types/random-elements.js";
import { itemCommands, removalCommand } from "./command.js";
import { scanItem } from "./item-scan.js";

const none = emptyBytes;

function pickRandom(items: Items, args: Args, removes: boolean): Reply {
  const [, key = none, count] = args;
  if (args.length > 3) throw new CommandError(syntaxError);
  const notPositive = "ERR value is out of range, must be positive";
  const wanted =
    count === undefined ? 1 : Number(bigintOf(count, removes ? notPositive : undefined));
  if (removes && wanted < 0) throw new CommandError(notPositive);
  const members = items.members(key);
  const chosen = sample(members, wanted, items);
  if (removes && chosen.length > 0) {
    for (const one of chosen) members.delete(one);
    items.putMembers(key, members);
  }
  if (count !== undefined) {
    return removes ? { kind: "set", items: chosen.map(bytesOf) } : chosen.map(bytesOf);
  }
  return chosen[0] === undefined ? null : bytesOf(chosen[0]);
}

export const setCommands = itemCommands("set", {
  sadd: [
    -3,
    "Adds members to a set.",
    {
      writes: true,
      run: (items, [, key = none, ...added]) => {
        const members = items.members(key);
        const before = members.size;
        for (const one of added) members.add(textOf(one));
        if (members.size > before) items.putMembers(key, members);
        return members.size - before;
      },
    },
  ],
  srem: [
    -3,
    "Removes members of a set.",
    removalCommand((items, [, key = none, ...removed]) => {
      const members = items.members(key);
      const removedCount = removed.filter((one) => members.delete(textOf(one))).length;
      if (removedCount > 0) items.putMembers(key, members);
      return removedCount;
    }),
  ],
  smembers: [
    2,
    "Returns all members of a set.",
    {
      isLong: true,
      run: (items, [, key = none]) => {
        const members = items.all(items.members(key));
        return { kind: "set", items: Array.from(members, bytesOf) };
      },
    },
  ],
  scard: [
    2,
    "Counts the members of a set.",
    { run: (items, [, key = none]) => items.members(key).size },
  ],
  sismember: [
    3,
    "Checks whether a set has a member.",
    { run: (items, [, key = none, one = none]) => (items.members(key).has(textOf(one)) ? 1 : 0) },
  ],
  smismember: [
    -3,
    "Checks whether a set has each of several members.",
    {
      run: (items, [, key = none, ...requested]) => {
        const members = items.members(key);
        return requested.map((one) => (members.has(textOf(one)) ? 1 : 0));
      },
    },
  ],
  spop: [
    -2,
    "Removes and returns random members.",
    { writes: true, run: (items, args) => pickRandom(items, args, true) },
  ],
  srandmember: [
    -2,
    "Returns random members.",
    { run: (items, args) => pickRandom(items, args, false) },
  ],
  sscan: [
    -3,
    "Iterates over the members of a set with a cursor.",
    {
      run: (items, args) =>
        scanItem(
          { args, work: items.work },
          () => items.members(args[1] ?? none),
          (one) => [bytesOf(one)],
        ),
    },
  ],
});
