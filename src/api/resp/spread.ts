// Splits multi-key commands such as MGET and DEL into one part per slot, and merges the replies of
// the parts.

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
  const step = keys !== undefined && "first" in keys ? keys.step : 1;
  const name = words[0] ?? emptyBytes;
  if (spread === "list") return indexes.map((at) => [name, words[at] ?? emptyBytes]);
  const all = [name];
  for (const at of indexes) all.push(...words.slice(at, at + step));
  return [all];
}

/** Whether its request or reply has a value for each key, and so may be large. */
export function hasValues({ spread }: ItemCommand): boolean {
  return spread === "list" || spread === "ok";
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
  for (const ofShare of replies) {
    for (const one of ofShare) if (isError(one) || encodedBytes(one)[0] === minus) return one;
  }
  if (spread === "ok") return ok;
  if (spread === "sum") {
    const counts = replies.map(([one = null]) => fromUtf8(encodedBytes(one).subarray(1, -2)));
    return counts.reduce((sum, count) => sum + Number(count), 0);
  }
  // The keys of such a command are all its arguments, so a key's position is that of its reply.
  const items = new Array<Reply>(shares.reduce((sum, { indexes }) => sum + indexes.length, 0));
  shares.forEach(({ indexes }, at) => {
    indexes.forEach((index, i) => {
      // Each is a list of one item, behind its head.
      const bytes = encodedBytes(replies[at]?.[i] ?? null).subarray(listHead);
      items[index - 1] = { kind: "encoded", bytes };
    });
  });
  return items;
}

/** The bytes of a reply that a primary has encoded; empty = it is another kind. */
export function encodedBytes(reply: Reply): Uint8Array {
  const isEncoded = typeof reply === "object" && reply !== null && "kind" in reply;
  return isEncoded && reply.kind === "encoded" ? reply.bytes : emptyBytes;
}
