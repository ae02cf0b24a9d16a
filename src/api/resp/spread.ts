// Splits multi-key commands such as MGET and DEL into one share per slot, and merges the replies of
// the shares.

import { emptyBytes, fromUtf8 } from "../../base/bytes.js";
import type { Slot } from "../../model/ids.js";
import {
  type Described,
  type ItemCommand,
  keyIndexesOf,
  type SlotOf,
} from "../../redis/commands/command.js";
import type { Args } from "../../redis/types/args.js";
import { isError, ok, type Reply } from "../../resp/reply.js";

/** The part of a command that concerns one slot. */
export type Share = {
  readonly slot: Slot;
  /** Its first key. */
  readonly key: Uint8Array;
  /** The positions of its keys among the command's arguments. */
  readonly indexes: number[];
};

/** The keys of a command by slot, in the order of their first appearance. */
export function sharesOf(command: Described, words: Args, slotOf: SlotOf): Share[] {
  const shares = new Map<Slot, Share>();
  for (const at of keyIndexesOf(command, words)) {
    const key = words[at] ?? emptyBytes;
    const slot = slotOf(key);
    const share = shares.get(slot);
    if (share === undefined) shares.set(slot, { slot, key, indexes: [at] });
    else share.indexes.push(at);
  }
  return [...shares.values()];
}

/** The commands that run in the slot of a share. */
export function commandsOfShare(command: ItemCommand, words: Args, { indexes }: Share): Args[] {
  const { keys, spread } = command;
  const step = keys !== undefined && "step" in keys ? keys.step : 1;
  const name = words[0] ?? emptyBytes;
  const parts = indexes.map((at) => words.slice(at, at + step));
  return spread === "list" ? parts.map((part) => [name, ...part]) : [[name, ...parts.flat()]];
}

const minus = 0x2d;
const listHead = "*1\r\n".length;

/**
 * The reply of the whole command: the first error, if a share has one.
 * @param replies for each share, those of {@link commandsOfShare}
 */
export function joinShares(
  { spread }: ItemCommand,
  shares: readonly Share[],
  replies: readonly (readonly Reply[])[],
): Reply {
  const failed = replies.flat().find((one) => isError(one) || encodedBytes(one)[0] === minus);
  if (failed !== undefined) return failed;
  if (spread === "ok") return ok;
  if (spread === "sum") {
    const counts = replies.map(([one = null]) => fromUtf8(encodedBytes(one).subarray(1, -2)));
    return counts.reduce((sum, count) => sum + Number(count), 0);
  }
  const items = new Map<number, Reply>();
  for (const [at, { indexes }] of shares.entries()) {
    for (const [i, index] of indexes.entries()) {
      // Each is a list of one item, behind its head.
      const bytes = encodedBytes(replies[at]?.[i] ?? null).subarray(listHead);
      items.set(index, { kind: "encoded", bytes });
    }
  }
  return [...items].sort(([a], [b]) => a - b).map(([, item]) => item);
}

/** The bytes of a reply that a primary has encoded; empty = it is another kind. */
export function encodedBytes(reply: Reply): Uint8Array {
  const isEncoded = typeof reply === "object" && reply !== null && "kind" in reply;
  return isEncoded && reply.kind === "encoded" ? reply.bytes : emptyBytes;
}
