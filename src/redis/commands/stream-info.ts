// XINFO: describes a stream, its consumer groups and their consumers.

import { emptyBytes } from "../../base/bytes.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, CommandError, integerOf, syntaxError, textOf, upper } from "../types/args.js";
import type { Items } from "../types/items.js";
import { type Group, Groups } from "../types/streams/groups.js";
import { entryReplies, entryReply, openStream } from "../types/streams/replies.js";
import type { Stream } from "../types/streams/stream.js";
import { highestId, idText, lowestId } from "../types/streams/stream-id.js";
import { itemCommands } from "./command.js";
import { latin1 } from "./stream-groups.js";

const none = emptyBytes;
/** Entries per radix tree node in Redis. Tools display the node count. */
const nodeEntries = 100;
/** The default COUNT of the FULL form. */
const fullCount = 10;

function mapOf(fields: Readonly<Record<string, Reply>>): Reply {
  return { kind: "map", entries: Object.entries(fields) };
}

/** How many entries a group has not read; null means unknown. */
function lagOf(stream: Stream, { lastId, entriesRead }: Group): number | null {
  if (stream.entriesAdded === 0) return 0;
  // Regardless of what was deleted before the first entry, all remaining entries are unread.
  if (lastId < stream.firstId && stream.maxDeletedId < stream.firstId) return stream.length;
  if (stream.length === 0) return 0;
  const isKnown = entriesRead !== undefined && !stream.hasGapFrom(lastId);
  const read = isKnown ? entriesRead : stream.countTo(lastId);
  return read === undefined ? null : stream.entriesAdded - read;
}

function edgeEntries(stream: Stream): { first: Reply; last: Reply } {
  const [first] = [...stream.range(lowestId, highestId, 1)];
  const [last] = [...stream.range(lowestId, highestId, 1, true)];
  return { first: first ? entryReply(first) : null, last: last ? entryReply(last) : null };
}

function summaryFields(stream: Stream): Record<string, Reply> {
  const keys = Math.ceil(stream.length / nodeEntries);
  return {
    length: stream.length,
    "radix-tree-keys": keys,
    "radix-tree-nodes": keys + 1,
    "last-generated-id": idText(stream.lastId),
    "max-deleted-entry-id": idText(stream.maxDeletedId),
    "entries-added": stream.entriesAdded,
    "recorded-first-entry-id": idText(stream.firstId),
  };
}

function groupFields(stream: Stream, groups: Groups, group: Group): Record<string, Reply> {
  return {
    name: latin1(group.name),
    consumers: groups.consumers(group.name).length,
    pending: groups.pendingCount(group.name),
    "last-delivered-id": idText(group.lastId),
    "entries-read": group.entriesRead ?? null,
    lag: lagOf(stream, group),
  };
}

function fullInfo(stream: Stream, count: number): Reply {
  const max = count || Number.POSITIVE_INFINITY;
  const groups = new Groups(stream);
  const groupReplies = groups.all().map((group) => {
    const pending = [...groups.pendingFrom(group.name, lowestId)];
    const consumers = groups.consumers(group.name).map((one) => {
      const own = pending.filter(({ consumer }) => consumer === one.name);
      const times = { "seen-time": one.seenAt, "active-time": one.activeAt };
      const rows = own
        .slice(0, max)
        .map((row) => [idText(row.id), row.deliveredAt, row.deliveryCount]);
      return mapOf({ name: latin1(one.name), ...times, "pel-count": own.length, pending: rows });
    });
    const rows = pending
      .slice(0, max)
      .map(({ id, consumer, deliveredAt, deliveryCount }) => [
        idText(id),
        latin1(consumer),
        deliveredAt,
        deliveryCount,
      ]);
    const { pending: pelCount, consumers: _count, ...fields } = groupFields(stream, groups, group);
    return mapOf({ ...fields, "pel-count": pelCount ?? 0, pending: rows, consumers });
  });
  const entries = entryReplies(stream.range(lowestId, highestId, max));
  return mapOf({ ...summaryFields(stream), entries, groups: groupReplies });
}

function info(items: Items, args: Args): Reply {
  const [, action, key = none, given = none] = args;
  const stream = openStream(items, key);
  if (stream === undefined) throw new CommandError("ERR no such key");
  const groups = new Groups(stream);
  switch (upper(action)) {
    case "STREAM": {
      if (args.length === 3) {
        const { first, last } = edgeEntries(stream);
        const counts = { ...summaryFields(stream), groups: groups.all().length };
        return mapOf({ ...counts, "first-entry": first, "last-entry": last });
      }
      const isCounted = args.length === 6 && upper(args[4]) === "COUNT";
      if (upper(given) !== "FULL" || (args.length !== 4 && !isCounted)) {
        throw new CommandError(syntaxError);
      }
      return fullInfo(stream, isCounted ? Math.max(0, integerOf(args[5])) : fullCount);
    }
    case "GROUPS":
      return groups.all().map((group) => mapOf(groupFields(stream, groups, group)));
    // CONSUMERS
    default: {
      const name = textOf(given);
      if (groups.get(name) === undefined) {
        const text = `No such consumer group '${name}' for key name '${textOf(key)}'`;
        throw new CommandError(`NOGROUP ${text}`);
      }
      return groups.consumers(name).map(({ name: own, pending, seenAt, activeAt }) => {
        const idle = Math.max(0, items.wall - seenAt);
        const inactive = activeAt < 0 ? -1 : Math.max(0, items.wall - activeAt);
        return mapOf({ name: latin1(own), pending, idle, inactive });
      });
    }
  }
}

export const streamInfoCommands = itemCommands("stream", {
  xinfo: [
    -2,
    "Describes a stream, its consumer groups or their consumers.",
    {
      keys: { first: 2, last: 2, step: 1 },
      parts: { stream: -3, groups: 3, consumers: 4 },
      run: info,
    },
  ],
});
