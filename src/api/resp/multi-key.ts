// Splits multi-key commands such as MGET and DEL into one part per slot, and merges the replies of
// the parts.

import { emptyBytes, fromUtf8 } from "../../base/bytes.js";
import type { Slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { encodedBytes, isError, ok, type Reply } from "../../protocol/resp/reply.js";
import { replyTooLong } from "../../protocol/resp/reply-writer.js";
import {
  type CommandInfo,
  type ItemCommand,
  keyIndexesOf,
  type SlotOf,
} from "../../redis/commands/command.js";
import type { Args } from "../../redis/types/args.js";
import { errorOf } from "./command-dispatch.js";
import { andThen, type MaybeAsync } from "./maybe-async.js";
import { runInRounds } from "./slot-rounds.js";

/** The part of a command that concerns one slot. */
export type SlotKeys = {
  readonly slot: Slot;
  /** The first key in this slot. */
  readonly key: Uint8Array;
  /** The positions of its keys among the command's arguments. */
  readonly indexes: number[];
};

/** The keys of a command by slot, in the order of their first appearance. */
export function groupBySlot(command: CommandInfo, args: Args, slotOf: SlotOf): SlotKeys[] {
  const groups = new Map<Slot, SlotKeys>();
  for (const at of keyIndexesOf(command, args)) {
    const key = args[at] ?? emptyBytes;
    const slot = slotOf(key);
    const group = groups.get(slot);
    if (group === undefined) groups.set(slot, { slot, key, indexes: [at] });
    else group.indexes.push(at);
  }
  return [...groups.values()];
}

/** Each key's arguments, including itself. */
export function argsPerKey({ keys }: ItemCommand): number {
  return keys !== undefined && "first" in keys ? keys.step : 1;
}

/** Builds the arguments of the subcommand for one slot. */
export function argsForSlot(command: ItemCommand, args: Args, { indexes }: SlotKeys): Args {
  const step = argsPerKey(command);
  const slotArgs = [args[0] ?? emptyBytes];
  for (const at of indexes)
    for (let i = 0; i < step; i++) slotArgs.push(args[at + i] ?? emptyBytes);
  return slotArgs;
}

/**
 * Runs a command slot by slot, in rounds.
 * @param run returns an encoded reply
 * @param earlier the values of an MGET's other slots, with their size
 */
export function runPerSlot(
  command: ItemCommand,
  args: Args,
  groups: readonly SlotKeys[],
  run: (args: Args, slot: Slot) => MaybeAsync<Reply>,
  earlier?: { readonly values: Reply[]; readonly bytes: number },
): MaybeAsync<Reply> {
  let [received, sent] = [earlier?.bytes ?? 0, 0];
  let sizeError: Reply | undefined;
  const enforceLimit = (reply: Reply): Reply => {
    received += encodedBytes(reply).length;
    if (received <= limits.respSpreadReplyBytesMax) return reply;
    sizeError ??= errorOf(replyTooLong(limits.respSpreadReplyBytesMax));
    return sizeError;
  };
  const runGroup = (group: SlotKeys): MaybeAsync<Reply> => {
    if (command.spread === "ok") for (const at of group.indexes) sent += args[at + 1]?.length ?? 0;
    return sizeError ?? andThen(run(argsForSlot(command, args, group), group.slot), enforceLimit);
  };
  const values = { bytes: () => received + sent, isRead: !command.writes };
  const replies = runInRounds(groups, runGroup, command.spread === "sum" ? undefined : values);
  return andThen(replies, (all) => mergeReplies(command, groups, all, earlier?.values));
}

const minus = 0x2d;
const dollar = 0x24;
const newline = 0x0a;
const colon = 0x3a;
const zero = 0x30;

/**
 * Combines the per-slot replies, or returns the first error among them.
 * @param replies the reply to each slot's {@link argsForSlot}
 */
export function mergeReplies(
  { spread }: ItemCommand,
  groups: readonly SlotKeys[],
  replies: readonly Reply[],
  values?: Reply[],
): Reply {
  for (const one of replies) if (isError(one) || encodedBytes(one)[0] === minus) return one;
  if (spread === "ok") return ok;
  if (spread === "sum")
    return replies.reduce<number>((sum, one) => sum + sumOfIntegers(encodedBytes(one)), 0);
  // Every argument is a key, so a key's position is also the position of its reply.
  const items =
    values ?? new Array<Reply>(groups.reduce((sum, { indexes }) => sum + indexes.length, 0));
  groups.forEach(({ indexes }, at) => {
    const list = encodedBytes(replies[at] ?? null);
    let start = list.indexOf(newline) + 1;
    for (const index of indexes) {
      const end = indexes.length === 1 ? list.length : endOfString(list, start);
      items[index - 1] = { kind: "encoded", bytes: list.subarray(start, end) };
      start = end;
    }
  });
  return items;
}

/** Adds up consecutive encoded replies, which are integers and not negative. */
export function sumOfIntegers(encoded: Uint8Array): number {
  let [sum, value] = [0, 0];
  for (const byte of encoded) {
    if (byte === colon) value = 0;
    else if (byte === newline) sum += value;
    else if (byte >= zero) value = 10 * value + byte - zero;
  }
  return sum;
}

/** Returns the end offset of an encoded string or null. */
function endOfString(bytes: Uint8Array, start: number): number {
  const headEnd = bytes.indexOf(newline, start) + 1;
  if (bytes[start] !== dollar || bytes[start + 1] === minus) return headEnd;
  return headEnd + Number(fromUtf8(bytes.subarray(start + 1, headEnd - 2))) + 2;
}
