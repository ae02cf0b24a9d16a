// XACKDEL and XDELEX: delete stream entries with regard to the consumer groups that refer to them.

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, bigintOf, CommandError, syntaxError, textOf, upper } from "../types/args.js";
import type { Items } from "../types/items.js";
import { Groups } from "../types/streams/groups.js";
import { openStream, storeStream } from "../types/streams/replies.js";
import type { Stream } from "../types/streams/stream.js";
import { parseId, type StreamId } from "../types/streams/stream-id.js";
import { itemCommands, removalCommand } from "./command.js";

const none = emptyBytes;
const outcomes = { absent: -1, deleted: 1, referenced: 2 } as const;
/** Whether references in pending entry lists are kept, are removed, or prevent the deletion. */
const policies = ["KEEPREF", "DELREF", "ACKED"];

/** @throws {CommandError} when the options are malformed */
function optionsOf(args: Args, from: number): { readonly policy: string; readonly ids: Args } {
  let policy: string | undefined;
  let ids: Args | undefined;
  for (let at = from; at < args.length; at++) {
    const option = upper(args[at]);
    if (policy === undefined && policies.includes(option)) policy = option;
    else if (option === "IDS" && at + 1 < args.length) {
      const countError = "ERR Number of IDs must be a positive integer";
      const count = Number(bigintOf(args[++at], countError));
      if (count < 1) throw new CommandError(countError);
      if (count >= args.length - at) {
        throw new CommandError("ERR The `numids` parameter must match the number of arguments");
      }
      ids = args.slice(at + 1, at + 1 + count);
      at += count;
    } else throw new CommandError(syntaxError);
  }
  if (ids === undefined) throw new CommandError("ERR IDS option is required");
  return { policy: policy ?? "KEEPREF", ids };
}

/** Deletes entries of one stream by one policy. */
class Deletion {
  isChanged = false;
  readonly groups: Groups;
  readonly #stream: Stream;
  readonly #policy: string;

  constructor(stream: Stream, policy: string) {
    this.groups = new Groups(stream);
    this.#stream = stream;
    this.#policy = policy;
  }

  delete(id: StreamId): number {
    const { groups } = this;
    const all = this.#policy === "KEEPREF" ? [] : groups.all();
    this.#stream.work.charge(all.length);
    for (const { name, lastId } of all) {
      if (this.#policy === "DELREF")
        this.isChanged = groups.removePending(name, id) || this.isChanged;
      else if (lastId < id || groups.pending(name, id) !== undefined) return outcomes.referenced;
    }
    if (!this.#stream.delete(id)) return outcomes.absent;
    this.isChanged = true;
    return outcomes.deleted;
  }
}

/**
 * @param group acknowledges each entry for this group first; only its pending entries are deleted
 */
function remove(items: Items, args: Args, group?: string): Reply {
  const [, key = none] = args;
  const stream = openStream(items, key);
  const { policy, ids } = optionsOf(args, group === undefined ? 2 : 3);
  const deletion = stream && new Deletion(stream, policy);
  const hasGroup = group === undefined || deletion?.groups.get(group) !== undefined;
  if (stream === undefined || deletion === undefined || !hasGroup) {
    return ids.map(() => outcomes.absent);
  }
  const { length } = stream;
  const replies = ids
    .map((arg) => parseId(arg))
    .map((id) => {
      if (group === undefined) return deletion.delete(id);
      if (!deletion.groups.removePending(group, id)) return outcomes.absent;
      deletion.isChanged = true;
      return Math.max(deletion.delete(id), outcomes.deleted);
    });
  if (deletion.isChanged) storeStream(items, key, stream);
  if (stream.length < length) items.notify(key, "xdel");
  return replies;
}

export const streamDeleteCommands = itemCommands("stream", {
  xdelex: [
    -5,
    "Removes entries, optionally only those that all groups have acknowledged.",
    removalCommand((items, args) => remove(items, args)),
  ],
  xackdel: [
    -6,
    "Acknowledges entries for a consumer group, and removes them.",
    removalCommand((items, args) => remove(items, args, textOf(args[2] ?? none))),
  ],
});
