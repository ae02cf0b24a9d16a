// Stream commands such as XADD, XRANGE and XTRIM. Consumer group commands are in stream-groups.ts.

import { emptyBytes } from "../../base/bytes.js";
import { ok, type Reply } from "../../protocol/resp/reply.js";
import {
  type Args,
  bigintOf,
  CommandError,
  integerOf,
  syntaxError,
  upper,
  wrongArity,
} from "../types/args.js";
import type { Items } from "../types/items.js";
import { entryReplies, newStream, openStream, storeStream } from "../types/streams/replies.js";
import type { Stream, Trim } from "../types/streams/stream.js";
import {
  highestId,
  idText,
  lowestId,
  parseBound,
  parseCount,
  parseId,
  parseNewId,
} from "../types/streams/stream-id.js";
import { itemCommands, removalCommand } from "./command.js";

const none = emptyBytes;
/** The default limit on entries removed by an approximate trim. */
const approximateTrimMax = 10_000;

type TrimOptions = { readonly trim: Trim | undefined; readonly mustExist: boolean };

/** Reads the options from `at` on. Returns them, and the index of the first other argument. */
function trimOptions(args: Args, at: number): TrimOptions & { readonly next: number } {
  let next = at;
  let limit = -1;
  let isApproximate = false;
  let mustExist = false;
  let threshold: Trim["threshold"] | undefined;
  for (; next < args.length; next++) {
    const option = upper(args[next]);
    if (option === "NOMKSTREAM") mustExist = true;
    else if (option === "LIMIT" && args[next + 1] !== undefined) {
      limit = parseCount(args[++next], "LIMIT");
    } else if ((option === "MAXLEN" || option === "MINID") && args[next + 1] !== undefined) {
      if (threshold !== undefined && "length" in threshold !== (option === "MAXLEN")) {
        const text = "MAXLEN and MINID options at the same time are not compatible";
        throw new CommandError(`ERR syntax error, ${text}`);
      }
      const sign = upper(args[next + 1]);
      isApproximate = sign === "~";
      if (isApproximate || sign === "=") next++;
      const given = args[++next];
      threshold =
        option === "MAXLEN" ? { length: parseCount(given, "MAXLEN") } : { from: parseId(given) };
    } else break;
  }
  if (limit >= 0 && !isApproximate) {
    throw new CommandError("ERR syntax error, LIMIT cannot be used without the special ~ option");
  }
  const max = limit >= 0 ? limit : isApproximate ? approximateTrimMax : 0;
  return { trim: threshold && { threshold, isApproximate, limit: max }, mustExist, next };
}

function add(items: Items, args: Args): Reply {
  const [, key = none] = args;
  const { trim, mustExist, next } = trimOptions(args, 2);
  const id = parseNewId(args[next]);
  const fields = args.slice(next + 1);
  if (fields.length === 0 || fields.length % 2 === 1) throw new CommandError(wrongArity("xadd"));
  if (id.kind === "given" && id.id === lowestId) {
    throw new CommandError("ERR The ID specified in XADD must be greater than 0-0");
  }
  const existing = openStream(items, key);
  if (existing === undefined && mustExist) return null;
  const stream = existing ?? newStream(items);
  const added = stream.add(id, fields, items.wall);
  if (trim !== undefined) stream.trim(trim);
  storeStream(items, key, stream);
  return idText(added);
}

function trimTo(items: Items, args: Args): Reply {
  const [, key = none] = args;
  const { trim, next, mustExist } = trimOptions(args, 2);
  if (trim === undefined || next < args.length || mustExist) {
    throw new CommandError(syntaxError);
  }
  const stream = openStream(items, key);
  const removed = stream?.trim(trim) ?? 0;
  if (stream !== undefined && removed > 0) storeStream(items, key, stream);
  return removed;
}

function range(isReverse: boolean) {
  return (items: Items, args: Args): Reply => {
    const [, key = none, first, second, option, given] = args;
    const [from, to] = isReverse ? [second, first] : [first, second];
    const [start, end] = [parseBound(from, true), parseBound(to, false)];
    let count = Number.POSITIVE_INFINITY;
    if (args.length > 4) {
      if (args.length !== 6 || upper(option) !== "COUNT") throw new CommandError(syntaxError);
      count = Math.max(0, integerOf(given));
    }
    const stream = openStream(items, key);
    if (stream === undefined) return [];
    if (count === 0) return { kind: "null-array" };
    const all = stream.rangeOf(start, end, count, isReverse);
    const part = items.replyRange(all.index, all.count, isReverse);
    return entryReplies(stream.entriesAt(part, isReverse));
  };
}

function remove(items: Items, [, key = none, ...args]: Args): Reply {
  const stream = openStream(items, key);
  if (stream === undefined) return 0;
  const ids = args.map((arg) => parseId(arg));
  const removed = ids.filter((id) => stream.delete(id)).length;
  if (removed > 0) storeStream(items, key, stream);
  return removed;
}

function setId(items: Items, args: Args): Reply {
  const [, key = none, given] = args;
  const id = parseId(given);
  let [added, deleted] = [-1, lowestId];
  for (let at = 3; at < args.length; at += 2) {
    const option = upper(args[at]);
    if (args[at + 1] === undefined) throw new CommandError(syntaxError);
    if (option === "ENTRIESADDED") added = Number(bigintOf(args[at + 1]));
    else if (option === "MAXDELETEDID") deleted = parseId(args[at + 1]);
    else throw new CommandError(syntaxError);
    if (option === "ENTRIESADDED" && added < 0) {
      throw new CommandError("ERR entries_added must be positive");
    }
  }
  const idError = (reason: string) =>
    new CommandError(`ERR The ID specified in XSETID is ${reason}`);
  if (id < deleted) throw idError("smaller than the provided max_deleted_entry_id");
  const stream = openStream(items, key);
  if (stream === undefined) throw new CommandError("ERR no such key");
  if (id < stream.maxDeletedId) throw idError("smaller than current max_deleted_entry_id");
  if (stream.length > 0 && id < lastEntryId(stream)) {
    throw idError("smaller than the target stream top item");
  }
  if (added >= 0 && added < stream.length) {
    const text = "entries_added specified in XSETID is smaller than the target stream length";
    throw new CommandError(`ERR The ${text}`);
  }
  stream.lastId = id;
  if (added >= 0) stream.entriesAdded = added;
  if (deleted !== lowestId) stream.maxDeletedId = deleted;
  storeStream(items, key, stream);
  return ok;
}

function lastEntryId(stream: Stream): bigint {
  for (const { id } of stream.range(lowestId, highestId, 1, true)) return id;
  return lowestId;
}

const writes = { writes: true } as const;

export const streamCommands = itemCommands("stream", {
  xadd: [-5, "Adds an entry to a stream.", { ...writes, run: add }],
  xlen: [
    2,
    "Counts the entries.",
    { run: (items, [, key = none]) => openStream(items, key)?.length ?? 0 },
  ],
  xrange: [-4, "Returns a range of entries by ID.", { isLong: true, run: range(false) }],
  xrevrange: [
    -4,
    "Returns a range of entries by ID, newest first.",
    { isLong: true, run: range(true) },
  ],
  xdel: [-3, "Removes entries.", removalCommand(remove)],
  xtrim: [-4, "Removes the oldest entries.", { ...writes, run: trimTo }],
  xsetid: [-3, "Sets the last ID of a stream.", { ...writes, run: setId }],
});
