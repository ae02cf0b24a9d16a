// Stream consumer group commands: XGROUP, XACK, XPENDING, XCLAIM and XAUTOCLAIM.

import { emptyBytes } from "../../base/bytes.js";
import { ok, type Reply } from "../../protocol/resp/reply.js";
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
import { type Consumer, type Group, Groups, type Pending } from "../types/streams/groups.js";
import { entryReply, newStream, openStream, storeStream } from "../types/streams/replies.js";
import { type Stream, treeIndex } from "../types/streams/stream.js";
import {
  highestId,
  idText,
  lowestId,
  parseBound,
  parseId,
  type StreamId,
} from "../types/streams/stream-id.js";
import { itemCommands } from "./command.js";

const none = emptyBytes;

type OpenGroup = { readonly stream: Stream; readonly groups: Groups; readonly group: Group };

/** @throws {CommandError} when the stream has no such group */
function openGroup(items: Items, key: Uint8Array, name: string): OpenGroup {
  const stream = openStream(items, key);
  const groups = stream && new Groups(stream);
  const group = groups?.get(name);
  if (stream !== undefined && groups !== undefined && group !== undefined) {
    return { stream, groups, group };
  }
  throw new CommandError(`NOGROUP No such key '${textOf(key)}' or consumer group '${name}'`);
}

function acknowledge(items: Items, [, key = none, group = none, ...args]: Args): Reply {
  const stream = openStream(items, key);
  const groups = stream && new Groups(stream);
  if (stream === undefined || groups?.get(textOf(group)) === undefined) return 0;
  const ids = args.map((arg) => parseId(arg));
  const acked = ids.filter((id) => groups.removePending(textOf(group), id)).length;
  if (acked > 0) storeStream(items, key, stream);
  return acked;
}

function idleOf({ deliveredAt }: Pending, { wall }: Items): number {
  return Math.max(0, wall - deliveredAt);
}

function pending(items: Items, args: Args): Reply {
  const [, key = none, name = none, ...rest] = args;
  const hasIdle = upper(rest[0]) === "IDLE";
  const minIdle = hasIdle ? integerOf(rest[1]) : 0;
  const [first, last, given, consumer] = hasIdle ? rest.slice(2) : rest;
  if (rest.length > 0 && given === undefined) throw new CommandError(syntaxError);
  // Redis ignores arguments after the consumer, up to this length.
  if (rest.length > 6) throw new CommandError(syntaxError);
  const isSummary = rest.length === 0;
  const count = isSummary ? 0 : Math.max(0, integerOf(given));
  const [from, to] = isSummary
    ? [lowestId, highestId]
    : [parseBound(first, true), parseBound(last, false)];
  const { groups, group } = openGroup(items, key, textOf(name));
  if (isSummary) return summary(groups, group);
  const replies: Reply[] = [];
  for (const one of groups.pendingFrom(group.name, from)) {
    if (one.id > to || replies.length >= count) break;
    if (consumer !== undefined && one.consumer !== textOf(consumer)) continue;
    const idle = idleOf(one, items);
    if (idle >= minIdle)
      replies.push([idText(one.id), latin1(one.consumer), idle, one.deliveryCount]);
  }
  return replies;
}

export function latin1(name: string): Uint8Array {
  return Buffer.from(name, "latin1");
}

function summary(groups: Groups, { name }: Group): Reply {
  const [count, last] = [groups.pendingCount(name), groups.lastPending(name)];
  let first: StreamId | undefined;
  for (const { id } of groups.pendingFrom(name, lowestId)) {
    first = id;
    break;
  }
  if (first === undefined || last === undefined) return [0, null, null, { kind: "null-array" }];
  const consumers = groups
    .consumers(name)
    .filter(({ pending: own }) => own > 0)
    .map((one): Reply => [latin1(one.name), String(one.pending)]);
  return [count, idText(first), idText(last), consumers];
}

type Claim = {
  readonly consumer: string;
  readonly minIdle: number;
  readonly deliveredAt: number;
  /** If undefined, the delivery count is incremented, unless only ids are requested. */
  readonly retryCount: number | undefined;
  readonly isForced: boolean;
  readonly isIdOnly: boolean;
};

/**
 * Transfers a pending entry to another consumer. Returns its reply, or undefined if not claimed.
 */
function claimOne(
  items: Items,
  { stream, groups, group }: OpenGroup,
  id: StreamId,
  claim: Claim,
): Reply | undefined {
  const current = groups.pending(group.name, id);
  const entry = stream.entry(id);
  if (entry === undefined) {
    if (current !== undefined) groups.removePending(group.name, id);
    return undefined;
  }
  if (current === undefined && !claim.isForced) return undefined;
  if (current !== undefined && idleOf(current, items) < claim.minIdle) return undefined;
  const { consumer: name, deliveredAt, isIdOnly } = claim;
  groups.removePending(group.name, id);
  const deliveryCount = claim.retryCount ?? (current?.deliveryCount ?? 0) + (isIdOnly ? 0 : 1);
  groups.putPending(group.name, { id, consumer: name, deliveredAt, deliveryCount });
  const existing = groups.consumer(group.name, name);
  const own: Consumer = { name, seenAt: items.wall, activeAt: items.wall, pending: 1 };
  groups.putConsumer(group.name, { ...own, pending: (existing?.pending ?? 0) + 1 });
  return isIdOnly ? idText(id) : entryReply(entry);
}

function minIdleOf(arg: Uint8Array | undefined, command: string): number {
  const failure = `ERR Invalid min-idle-time argument for ${command}`;
  return Math.max(0, Number(bigintOf(arg, failure)));
}

function claim(items: Items, args: Args): Reply {
  const [, key = none, name = none, consumer = none, idle] = args;
  const minIdle = minIdleOf(idle, "XCLAIM");
  const opened = openGroup(items, key, textOf(name));
  let at = 5;
  const ids: StreamId[] = [];
  for (; at < args.length && /^\d/.test(textOf(args[at] ?? none)); at++)
    ids.push(parseId(args[at]));
  let [deliveredAt, retryCount] = [items.wall, undefined as number | undefined];
  let [isForced, isIdOnly, lastId] = [false, false, lowestId];
  for (; at < args.length; at++) {
    const option = upper(args[at]);
    const given = args[at + 1];
    if (option === "FORCE") isForced = true;
    else if (option === "JUSTID") isIdOnly = true;
    else if (given === undefined) throw unknownOption(args[at]);
    else {
      if (option === "IDLE") deliveredAt = items.wall - integerOf(given);
      else if (option === "TIME") deliveredAt = integerOf(given);
      else if (option === "RETRYCOUNT") retryCount = integerOf(given);
      else if (option === "LASTID") lastId = parseId(given);
      else throw unknownOption(args[at]);
      at++;
    }
  }
  // Redis ignores a negative count.
  if (retryCount !== undefined && retryCount < 0) retryCount = undefined;
  if (deliveredAt < 0 || deliveredAt > items.wall) deliveredAt = items.wall;
  const { group, groups } = opened;
  if (lastId > group.lastId) groups.put({ ...group, lastId });
  const request = {
    consumer: textOf(consumer),
    minIdle,
    deliveredAt,
    retryCount,
    isForced,
    isIdOnly,
  };
  const claimed = ids.map((id) => claimOne(items, opened, id, request));
  storeStream(items, key, opened.stream);
  return claimed.filter((reply) => reply !== undefined);
}

function unknownOption(arg: Uint8Array | undefined): CommandError {
  return new CommandError(`ERR Unrecognized XCLAIM option '${textOf(arg ?? none)}'`);
}

/** The number of pending entries that XAUTOCLAIM scans per requested entry. */
const visitsPerClaim = 10;
/** The maximum number of entries to visit. The reply includes a cursor for the rest. */
const visitsMax = 1000;

function autoClaim(items: Items, args: Args): Reply {
  const [, key = none, name = none, consumer = none, idle, first] = args;
  const minIdle = minIdleOf(idle, "XAUTOCLAIM");
  const from = parseBound(first, true);
  let [count, isIdOnly] = [100, false];
  for (let at = 6; at < args.length; at++) {
    const option = upper(args[at]);
    if (option === "JUSTID") isIdOnly = true;
    else if (option === "COUNT" && args[at + 1] !== undefined) {
      count = Number(bigintOf(args[++at], "ERR COUNT must be > 0"));
      if (count < 1 || count >= 2 ** 59) throw new CommandError("ERR COUNT must be > 0");
    } else throw new CommandError(syntaxError);
  }
  const opened = openGroup(items, key, textOf(name));
  const { groups, group, stream } = opened;
  const options = { retryCount: undefined, isForced: false, isIdOnly };
  const request = { consumer: textOf(consumer), minIdle, deliveredAt: items.wall, ...options };
  const [claimed, deletedIds]: [Reply[], Reply[]] = [[], []];
  let [visits, next] = [Math.min(count * visitsPerClaim, visitsMax), lowestId];
  const ids: StreamId[] = [];
  for (const { id } of groups.pendingFrom(group.name, from)) if (ids.push(id) > visits) break;
  for (const id of ids) {
    if (claimed.length + deletedIds.length >= count || visits-- === 0) {
      next = id;
      break;
    }
    if (stream.has(id)) {
      const reply = claimOne(items, opened, id, request);
      if (reply !== undefined) claimed.push(reply);
    } else {
      groups.removePending(group.name, id);
      deletedIds.push(idText(id));
    }
  }
  if (claimed.length + deletedIds.length > 0) storeStream(items, key, stream);
  return [idText(next), claimed, deletedIds];
}

const noKeyError =
  "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use " +
  "the MKSTREAM option to create an empty stream automatically.";

function parseEntriesRead(args: Args, at: number): number | undefined {
  const count = Number(bigintOf(args[at]));
  if (count < -1) throw new CommandError("ERR value for ENTRIESREAD must be positive or -1");
  return count < 0 ? undefined : count;
}

function changeGroup(items: Items, args: Args): Reply {
  const [, action, key = none, groupName = none, given = none] = args;
  const [subcommand, name] = [upper(action), textOf(groupName)];
  let [mkStream, entriesRead] = [false, undefined as number | undefined];
  for (let at = 5; at < args.length && (subcommand === "CREATE" || subcommand === "SETID"); at++) {
    const option = upper(args[at]);
    if (option === "MKSTREAM" && subcommand === "CREATE") mkStream = true;
    else if (option === "ENTRIESREAD" && at + 1 < args.length)
      entriesRead = parseEntriesRead(args, ++at);
    else throw new CommandError(syntaxError);
  }
  const current = openStream(items, key);
  if (current === undefined && !mkStream) throw new CommandError(noKeyError);
  const stream = current ?? newStream(items);
  const groups = new Groups(stream);
  const group = groups.get(name);
  if (group === undefined && subcommand !== "CREATE" && subcommand !== "DESTROY") {
    throw new CommandError(
      `NOGROUP No such consumer group '${name}' for key name '${textOf(key)}'`,
    );
  }
  const metadata = stream.trees.at(treeIndex.metadata);
  const rows = metadata.size;
  const reply = runSubcommand(
    { stream, groups, name, group },
    { subcommand, given, entriesRead, wall: items.wall },
  );
  // Except for SETID, a subcommand that has any effect adds or removes a row.
  if (subcommand === "SETID" || metadata.size !== rows) storeStream(items, key, stream);
  return reply;
}

function runSubcommand(
  {
    stream,
    groups,
    name,
    group,
  }: Pick<OpenGroup, "stream" | "groups"> & {
    readonly name: string;
    readonly group: Group | undefined;
  },
  {
    subcommand,
    given,
    entriesRead,
    wall,
  }: {
    readonly subcommand: string;
    readonly given: Uint8Array;
    readonly entriesRead: number | undefined;
    readonly wall: number;
  },
): Reply {
  const consumer = textOf(given);
  switch (subcommand) {
    case "CREATE":
    case "SETID": {
      const lastId =
        consumer === "$" ? stream.lastId : consumer === "-" ? lowestId : parseId(given);
      if (subcommand === "CREATE" && group !== undefined) {
        throw new CommandError("BUSYGROUP Consumer Group name already exists");
      }
      groups.put({
        name,
        lastId,
        entriesRead: entriesRead && Math.min(entriesRead, stream.entriesAdded),
      });
      return ok;
    }
    case "DESTROY":
      return groups.remove(name) ? 1 : 0;
    case "CREATECONSUMER": {
      if (groups.consumer(name, consumer) !== undefined) return 0;
      groups.putConsumer(name, { name: consumer, seenAt: wall, activeAt: -1, pending: 0 });
      return 1;
    }
    // DELCONSUMER
    default:
      return groups.removeConsumer(name, consumer);
  }
}

const groupSubcommands = { create: -5, setid: -5, destroy: 4, createconsumer: 5, delconsumer: 5 };
const afterSubcommand = { keys: { first: 2, last: 2, step: 1 } } as const;

export const streamGroupCommands = itemCommands("stream", {
  xgroup: [
    -2,
    "Manages consumer groups and their consumers.",
    { ...afterSubcommand, writes: true, parts: groupSubcommands, run: changeGroup },
  ],
  xack: [-4, "Acknowledges entries for a consumer group.", { writes: true, run: acknowledge }],
  xpending: [-3, "Returns the pending entries of a consumer group.", { run: pending }],
  xclaim: [-6, "Transfers pending entries to another consumer.", { writes: true, run: claim }],
  xautoclaim: [
    -6,
    "Transfers idle pending entries to another consumer.",
    { writes: true, run: autoClaim },
  ],
});
