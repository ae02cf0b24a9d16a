// XREAD and XREADGROUP: read the entries after an ID, or those not yet delivered to a consumer
// group. With BLOCK they wait for an entry.

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  bigintOf,
  CommandError,
  integerOf,
  syntaxError,
  textOf,
  upper,
} from "../types/args.js";
import type { Items } from "../types/items.js";
import { type Group, Groups, type Pending } from "../types/streams/groups.js";
import { entryReplies, entryReply, openStream, storeStream } from "../types/streams/replies.js";
import type { Stream, StreamEntry } from "../types/streams/stream.js";
import { highestId, idText, lowestId, parseId, type StreamId } from "../types/streams/stream-id.js";
import { itemCommands } from "./command.js";

const none = emptyBytes;
/** The entry limit for a read without COUNT, and the approximate byte limit for any read. */
const defaultCount = 20_000;
const replyBytes = 8 * 1024 * 1024;

type ReadOptions = {
  readonly keys: Args;
  /** Where to begin in each stream: an id, `$` or `>`. */
  readonly from: Args;
  readonly count: number;
  /** The BLOCK timeout in milliseconds; undefined means non-blocking. */
  readonly blockMs: number | undefined;
  readonly group: string | undefined;
  readonly consumer: string;
  readonly isNoAck: boolean;
};

function millisecondsOf(arg: Uint8Array): number {
  const ms = Number(bigintOf(arg, "ERR timeout is not an integer or out of range"));
  if (ms < 0) throw new CommandError("ERR timeout is negative");
  return ms;
}

/** @throws {CommandError} when the arguments are malformed */
function readOptionsOf(args: Args): ReadOptions {
  const name = textOf(args[0] ?? none).toLowerCase();
  const isGroupRead = name === "xreadgroup";
  let [count, blockMs, isNoAck] = [0, undefined as number | undefined, false];
  let [group, consumer] = [undefined as string | undefined, ""];
  for (let at = 1; at < args.length; at++) {
    const option = upper(args[at]);
    const [given = none, next = none] = args.slice(at + 1);
    const left = args.length - at - 1;
    if (option === "BLOCK" && left > 0) blockMs = millisecondsOf(given);
    else if (option === "COUNT" && left > 0) count = Math.max(0, integerOf(given));
    else if ((option === "GROUP" || option === "NOACK") && !isGroupRead) {
      const text = `The ${option} option is only supported by XREADGROUP.`;
      throw new CommandError(`ERR ${text} You called XREAD instead.`);
    } else if (option === "GROUP" && left > 1) {
      [group, consumer] = [textOf(given), textOf(next)];
      at++;
    } else if (option === "NOACK") {
      isNoAck = true;
      continue;
    } else if (option === "STREAMS" && left > 0) {
      if (left % 2 === 1) throw unbalancedError(name, isGroupRead);
      if (isGroupRead && group === undefined) {
        throw new CommandError("ERR Missing GROUP option for XREADGROUP");
      }
      const keys = args.slice(at + 1, at + 1 + left / 2);
      const from = args.slice(at + 1 + left / 2);
      return { keys, from, count, blockMs, group, consumer, isNoAck };
    } else throw new CommandError(syntaxError);
    at++;
  }
  throw new CommandError(syntaxError);
}

function unbalancedError(name: string, isGroupRead: boolean): CommandError {
  const choices = isGroupRead ? "an ID or '>'" : "an ID, '+', or '$'";
  const each = `for each stream key ${choices} must be specified.`;
  return new CommandError(`ERR Unbalanced '${name}' list of streams: ${each}`);
}

/** A lagging reader gets at most one atomic operation's worth of entries per call. */
function entryLimit(
  { work }: Stream,
  { count, keys }: Pick<ReadOptions, "count" | "keys">,
): number {
  return Math.min(count || defaultCount, Math.max(1, Math.floor(work.max / keys.length)));
}

/** Returns as many leading entries as fit into one reply, but at least one. */
function entriesWithinLimit(
  entries: Iterable<StreamEntry>,
  { keys }: Pick<ReadOptions, "keys">,
): StreamEntry[] {
  const chosen: StreamEntry[] = [];
  let bytesLeft = replyBytes / keys.length;
  for (const entry of entries) {
    for (const { length } of entry.fields) bytesLeft -= length;
    if (bytesLeft < 0 && chosen.length > 0) break;
    chosen.push(entry);
  }
  return chosen;
}

function read(items: Items, args: Args): Reply {
  const { keys, from, count } = readOptionsOf(args);
  const replies: [Reply, Reply][] = [];
  const starts = from.map((arg) => {
    const given = textOf(arg);
    if (given === ">") {
      const text = "The > ID can be specified only when calling XREADGROUP";
      throw new CommandError(`ERR ${text} using the GROUP <group> <consumer> option.`);
    }
    return given === "$" ? highestId : given === "+" ? "last" : parseId(arg);
  });
  for (const [at, key] of keys.entries()) {
    // After blocking, a value of another type is not an error.
    const isWrongType = items.hasWaited && items.kind(key) !== "stream";
    const stream = isWrongType ? undefined : openStream(items, key);
    const start = starts[at] ?? highestId;
    if (stream === undefined || (start !== "last" && start >= stream.lastId)) continue;
    const entries = entryReplies(
      start === "last"
        ? stream.range(lowestId, highestId, 1, true)
        : entriesWithinLimit(
            stream.range(start + 1n, highestId, entryLimit(stream, { count, keys })),
            { keys },
          ),
    );
    if (entries.length > 0) replies.push([key, entries]);
  }
  if (replies.length > 0) return { kind: "rows", entries: replies };
  // Readers do not compete for entries.
  items.wait(keys, "");
  return { kind: "null-array" };
}

/** A group's reader of one stream. */
type Reader = {
  readonly stream: Stream;
  readonly groups: Groups;
  readonly group: Group;
  readonly options: ReadOptions;
  readonly wall: number;
};

/** The entries that no consumer of the group has read. */
function readNew({ stream, groups, group, options, wall }: Reader): Reply[] {
  const { consumer: name, isNoAck } = options;
  const unread = stream.range(group.lastId + 1n, highestId, entryLimit(stream, options));
  const entries = entriesWithinLimit(unread, options);
  if (entries.length === 0) return [];
  const { firstId } = stream;
  for (const { id } of entries) {
    // Unread entries may have been trimmed or deleted since the group's last read.
    const isNext = group.lastId >= firstId && !stream.hasGapFrom(group.lastId);
    const isCounted = group.entriesRead !== undefined && isNext;
    group.entriesRead = isCounted ? (group.entriesRead ?? 0) + 1 : stream.countTo(id);
    // ⚑ group-delivers-once
    group.lastId = id;
    if (isNoAck) continue;
    groups.removePending(group.name, id);
    groups.putPending(group.name, { id, consumer: name, deliveredAt: wall, deliveryCount: 1 });
  }
  groups.put(group);
  const added = isNoAck ? 0 : entries.length;
  const consumer = groups.consumer(group.name, name);
  const pending = (consumer?.pending ?? 0) + added;
  groups.putConsumer(group.name, { name, seenAt: wall, activeAt: wall, pending });
  return entryReplies(entries);
}

/** Reads the consumer's pending entries. */
function readPending({ groups, group, options, wall, stream }: Reader, from: StreamId): Reply[] {
  const [name, count] = [options.consumer, entryLimit(stream, options)];
  const { activeAt = -1, pending = 0 } = groups.consumer(group.name, name) ?? {};
  const own: Pending[] = [];
  // The group's list also has the entries of all other consumers.
  for (const one of pending === 0 ? [] : groups.pendingFrom(group.name, from + 1n)) {
    if (one.consumer === name && own.push(one) === Math.min(count, pending)) break;
  }
  const replies: Reply[] = [];
  let bytesLeft = replyBytes / options.keys.length;
  for (const one of own) {
    const entry: StreamEntry | undefined = stream.entry(one.id);
    for (const { length } of entry?.fields ?? []) bytesLeft -= length;
    if (bytesLeft < 0 && replies.length > 0) break;
    if (entry === undefined) replies.push([idText(one.id), { kind: "null-array" }]);
    else {
      replies.push(entryReply(entry));
      groups.putPending(group.name, {
        ...one,
        deliveredAt: wall,
        deliveryCount: one.deliveryCount + 1,
      });
    }
  }
  groups.putConsumer(group.name, { name, seenAt: wall, activeAt, pending });
  return replies;
}

/**
 * Returns whether the consumer is new. A blocking read then returns null, and its node repeats it.
 */
function registerConsumer({ groups, group, options, wall }: Reader): boolean {
  const name = options.consumer;
  if (groups.consumer(group.name, name) !== undefined) return false;
  groups.putConsumer(group.name, { name, seenAt: wall, activeAt: -1, pending: 0 });
  return true;
}

function readAsGroup(items: Items, args: Args): Reply {
  const options = readOptionsOf(args);
  const name = options.group ?? "";
  const starts = options.from.map((arg) => {
    const text = textOf(arg);
    if (text === "$") {
      throw new CommandError(
        "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history " +
          "of this consumer by specifying a proper ID, or use the > ID to get new messages. The " +
          "$ ID would just return an empty result set.",
      );
    }
    if (text === "+")
      throw new CommandError("ERR The + ID is meaningless in the context of XREADGROUP");
    return text === ">" ? undefined : parseId(arg);
  });
  const readers = options.keys.map((key): Reader => {
    const stream = openStream(items, key);
    const groups = stream && new Groups(stream);
    const group = groups?.get(name);
    if (stream === undefined || groups === undefined || group === undefined) {
      const text = `No such key '${textOf(key)}' or consumer group '${name}'`;
      throw new CommandError(`NOGROUP ${text} in XREADGROUP with GROUP option`);
    }
    return { stream, groups, group, options, wall: items.wall };
  });
  const replies: [Reply, Reply][] = [];
  for (const [at, reader] of readers.entries()) {
    const [key = none, start] = [options.keys[at], starts[at]];
    const entries = start === undefined ? readNew(reader) : readPending(reader, start);
    if (start !== undefined || entries.length > 0) replies.push([key, entries]);
    else if (items.hasWaited || !registerConsumer(reader)) continue;
    storeStream(items, key, reader.stream);
  }
  if (replies.length > 0) return { kind: "rows", entries: replies };
  items.wait(options.keys, `group ${name}`);
  return { kind: "null-array" };
}

const blocking = {
  keys: { half: "STREAMS" },
  waitMs: (args: Args) => readOptionsOf(args).blockMs,
} as const;

export const streamReadCommands = itemCommands("stream", {
  xread: [-4, "Returns the entries after an ID from streams.", { ...blocking, run: read }],
  xreadgroup: [
    -7,
    "Returns new or pending entries for a consumer of a group.",
    { ...blocking, writes: true, run: readAsGroup },
  ],
});

/** For each stream read from `$`, maps the key's argument index to that of the `$`. */
export function lastIdIndexes(args: Args): ReadonlyMap<number, number> {
  const head = args.findIndex((arg) => upper(arg) === "STREAMS") + 1;
  const count = (args.length - head) / 2;
  const pairs = Array.from({ length: count }, (_, at) => [head + at, head + count + at] as const);
  return new Map(pairs.filter(([, from]) => textOf(args[from] ?? none) === "$"));
}
