// Blocking list and sorted set commands, such as BLPOP and BZPOPMIN. Each tries its non-blocking
// variant first, and otherwise reports the keys to wait for. They never block inside transactions
// or scripts.

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, bytesOf, CommandError, textOf, wrongType } from "../types/args.js";
import type { Items } from "../types/items.js";
import { type ItemCommand, itemCommands } from "./command.js";
import { listCommands } from "./lists.js";
import { keysAfterCount } from "./several-keys.js";
import { sortedSetCommands } from "./sorted-sets.js";

const none = emptyBytes;
/** The value types that clients block on. Waiters for the same type and key compete. */
type Kind = "list" | "zset";

const nonBlocking = new Map([...listCommands, ...sortedSetCommands].map((one) => [one.name, one]));

function run(items: Items, name: string, args: Args): Reply {
  return nonBlocking.get(name)?.run(items, [bytesOf(name), ...args]) ?? null;
}

/**
 * Converts a timeout argument from seconds to milliseconds; 0 means no timeout.
 * @throws {CommandError} when the timeout is invalid
 */
function timeoutMsOf(arg: Uint8Array = none): number {
  const text = textOf(arg);
  const isNumber = /^(?:[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|0x[\da-f]+)$/i.test(text);
  const ms = Math.ceil(Number(text) * 1000);
  if (!isNumber) throw new CommandError("ERR timeout is not a float or out of range");
  if (ms < 0) throw new CommandError("ERR timeout is negative");
  if (ms >= 2 ** 63) throw new CommandError("ERR timeout is out of range");
  return ms;
}

function blockOn(items: Items, keys: Args, kind: Kind): Reply {
  // ⚑ blocking-pop-waits
  items.wait(keys, kind);
  return { kind: "null-array" };
}

/** The keys that may have elements. After blocking, a value of another type is not an error. */
function usableKeys(items: Items, keys: Args, kind: Kind): Args {
  return keys.filter((key) => {
    const actual = items.kind(key);
    if (actual === kind) return true;
    if (actual !== "none" && !items.hasWaited) throw new CommandError(wrongType);
    return false;
  });
}

/** Pops one element from the first non-empty key. */
function popOne(name: string, kind: Kind): ItemCommand["run"] {
  return (items, args) => {
    timeoutMsOf(args.at(-1));
    const keys = args.slice(1, -1);
    for (const key of keys) {
      if (usableKeys(items, [key], kind).length === 0) continue;
      const reply = run(items, name, [key]);
      return Array.isArray(reply) ? [key, ...reply] : [key, reply];
    }
    return blockOn(items, keys, kind);
  };
}

/** Pops several elements from the first non-empty key. */
function popMany(name: string, kind: Kind): ItemCommand["run"] {
  return (items, args) => {
    timeoutMsOf(args[1]);
    const { keys, rest } = keysAfterCount(args, 2);
    const requested = items.hasWaited ? usableKeys(items, keys, kind) : keys;
    const count = bytesOf(String(requested.length));
    const reply = requested.length === 0 ? null : run(items, name, [count, ...requested, ...rest]);
    return Array.isArray(reply) ? reply : blockOn(items, keys, kind);
  };
}

/** Moves an element, and returns it. */
function move(name: string): ItemCommand["run"] {
  return (items, args) => {
    const [, from = none, ...rest] = args.slice(0, -1);
    timeoutMsOf(args.at(-1));
    const isUsable = usableKeys(items, [from], "list").length > 0;
    const moved = isUsable ? run(items, name, [from, ...rest]) : null;
    if (moved === null) blockOn(items, [from], "list");
    return moved;
  };
}

const timeoutLast = { writes: true, waitMs: (args: Args) => timeoutMsOf(args.at(-1)) } as const;
const timeoutFirst = { writes: true, waitMs: (args: Args) => timeoutMsOf(args[1]) } as const;
const anyKey = { ...timeoutLast, keys: { first: 1, last: -2, step: 1 } } as const;
const twoKeys = { ...timeoutLast, keys: { first: 1, last: 2, step: 1 } } as const;
const countedKeys = { ...timeoutFirst, keys: { count: 2 } } as const;

export const blockingListCommands = itemCommands("list", {
  blpop: [-3, "Blocking variant of LPOP.", { ...anyKey, run: popOne("lpop", "list") }],
  brpop: [-3, "Blocking variant of RPOP.", { ...anyKey, run: popOne("rpop", "list") }],
  blmove: [6, "Blocking variant of LMOVE.", { ...twoKeys, run: move("lmove") }],
  brpoplpush: [4, "Blocking variant of RPOPLPUSH.", { ...twoKeys, run: move("rpoplpush") }],
  blmpop: [-5, "Blocking variant of LMPOP.", { ...countedKeys, run: popMany("lmpop", "list") }],
});

export const blockingSetCommands = itemCommands("sorted-set", {
  bzpopmin: [-3, "Blocking variant of ZPOPMIN.", { ...anyKey, run: popOne("zpopmin", "zset") }],
  bzpopmax: [-3, "Blocking variant of ZPOPMAX.", { ...anyKey, run: popOne("zpopmax", "zset") }],
  bzmpop: [-5, "Blocking variant of ZMPOP.", { ...countedKeys, run: popMany("zmpop", "zset") }],
});
