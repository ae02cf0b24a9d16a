// Redis hash commands, such as HSET, HGET and HINCRBY.

import { emptyBytes, utf8 } from "../../base/bytes.js";
import { ok, type Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  bigintOf,
  CommandError,
  integerOf,
  syntaxError,
  textOf,
  upper,
  wrongArity,
} from "../types/args.js";
import { decimalOf, sumText } from "../types/decimals.js";
import type { Items } from "../types/items.js";
import { sample } from "../types/random-elements.js";
import { itemCommands, removalCommand } from "./command.js";
import { scanItem } from "./item-scan.js";

const none = emptyBytes;

/** Returns how many fields are new. */
function setFields(items: Items, args: Args): number {
  const [name = none, key = none] = args;
  if (args.length % 2 === 1) throw new CommandError(wrongArity(textOf(name).toLowerCase()));
  const hash = items.hash(key);
  const before = hash.size;
  for (let at = 2; at < args.length; at += 2) {
    hash.set(textOf(args[at] ?? none), args[at + 1] ?? none);
  }
  items.putHash(key, hash);
  return hash.size - before;
}

/** Computes, stores and returns a field's new value. */
function updateField(
  items: Items,
  [, key = none, field = none]: Args,
  next: (current: Uint8Array | undefined) => string,
): Uint8Array {
  const hash = items.hash(key);
  const value = utf8(next(hash.get(textOf(field))));
  hash.update(textOf(field), value);
  items.putHash(key, hash);
  return value;
}

function incrby(items: Items, args: Args): Reply {
  const delta = bigintOf(args[3]);
  const value = updateField(items, args, (current) => {
    const old = current === undefined ? 0n : bigintOf(current, "ERR hash value is not an integer");
    const sum = old + delta;
    if (BigInt.asIntN(64, sum) === sum) return String(sum);
    throw new CommandError("ERR increment or decrement would overflow");
  });
  return BigInt(textOf(value));
}

function randomFields(items: Items, args: Args): Reply {
  const [, key = none, count, option] = args;
  const hash = items.hash(key);
  if (count === undefined) return sample(hash, 1, items).map(([name]) => name)[0] ?? null;
  if (args.length > 4 || (option !== undefined && upper(option) !== "WITHVALUES")) {
    throw new CommandError(syntaxError);
  }
  const chosen = sample(hash, integerOf(count), items);
  if (option === undefined) return chosen.map(([name]) => name);
  return { kind: "pairs", entries: chosen };
}

export const hashCommands = itemCommands("hash", {
  hset: [-4, "Sets fields of a hash.", { writes: true, run: setFields }],
  hmset: [
    -4,
    "Sets fields of a hash.",
    {
      writes: true,
      run: (items, args) => {
        setFields(items, args);
        return ok;
      },
    },
  ],
  hsetnx: [
    4,
    "Sets a field of a hash if it does not exist.",
    {
      writes: true,
      run: (items, args) => {
        const [, key = none, field = none] = args;
        return items.hash(key).has(textOf(field)) ? 0 : setFields(items, args);
      },
    },
  ],
  hget: [
    3,
    "Returns a field of a hash.",
    { run: (items, [, key = none, field = none]) => items.hash(key).get(textOf(field)) ?? null },
  ],
  hmget: [
    -3,
    "Returns several fields of a hash.",
    {
      run: (items, [, key = none, ...fields]) => {
        const hash = items.hash(key);
        return fields.map((field) => hash.get(textOf(field)) ?? null);
      },
    },
  ],
  hgetall: [
    2,
    "Returns all fields and values of a hash.",
    {
      isLong: true,
      run: (items, [, key = none]) => {
        return { kind: "map", entries: [...items.all(items.hash(key))] };
      },
    },
  ],
  hdel: [
    -3,
    "Deletes fields of a hash.",
    removalCommand((items, [, key = none, ...fields]) => {
      const hash = items.hash(key);
      const removedCount = fields.filter((field) => hash.delete(textOf(field))).length;
      if (removedCount > 0) items.putHash(key, hash);
      return removedCount;
    }),
  ],
  hlen: [
    2,
    "Counts the fields of a hash.",
    { run: (items, [, key = none]) => items.hash(key).size },
  ],
  hexists: [
    3,
    "Checks whether a hash has a field.",
    { run: (items, [, key = none, field = none]) => (items.hash(key).has(textOf(field)) ? 1 : 0) },
  ],
  hkeys: [
    2,
    "Returns the names of a hash's fields.",
    {
      isLong: true,
      run: (items, [, key = none]) => Array.from(items.all(items.hash(key)), ([name]) => name),
    },
  ],
  hvals: [
    2,
    "Returns the values of a hash's fields.",
    {
      isLong: true,
      run: (items, [, key = none]) => Array.from(items.all(items.hash(key)), ([, value]) => value),
    },
  ],
  hstrlen: [
    3,
    "Returns the length of a hash's field.",
    {
      run: (items, [, key = none, field = none]) => items.hash(key).get(textOf(field))?.length ?? 0,
    },
  ],
  hincrby: [4, "Increments an integer field of a hash.", { writes: true, run: incrby }],
  hincrbyfloat: [
    4,
    "Increments a floating-point field of a hash.",
    {
      writes: true,
      run: (items, args) => {
        const infinite = "ERR value is NaN or Infinity";
        const delta = decimalOf(args[3], "ERR value is not a valid float");
        if (delta === "infinite") throw new CommandError(infinite);
        return updateField(items, args, (current) => {
          const old =
            current === undefined ? 0n : decimalOf(current, "ERR hash value is not a float");
          return sumText(old, delta, infinite);
        });
      },
    },
  ],
  hrandfield: [-2, "Returns random fields of a hash.", { run: randomFields }],
  hscan: [
    -3,
    "Iterates over the fields of a hash with a cursor.",
    {
      run: (items, args) =>
        scanItem(
          { args, work: items.work },
          () => items.hash(args[1] ?? none),
          ([name, value]) => [name, value],
          "NOVALUES",
        ),
    },
  ],
});
