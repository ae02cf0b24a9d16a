// Runs a client's pipelined commands for one slot as one atomic operation (step). It stops where a
// batch would weaken replication or overtake a blocked client; the sender resubmits the rest.

import { emptyBytes } from "../base/bytes.js";
import { limits } from "../model/limits.js";
import type { Reply } from "../protocol/resp/reply.js";
import { encodeReplies, type RespVersion } from "../protocol/resp/reply-writer.js";
import { type ItemCommand, keysOf } from "./commands/command.js";
import { itemCommand } from "./commands/item-commands.js";
import { type Args, textOf, upper } from "./types/args.js";
import type { Items } from "./types/items.js";

const expiryCommands = new Set(["expire", "pexpire", "expireat", "pexpireat", "persist"]);

/**
 * Writes whose replies are short. Unlike a read, a write whose reply is too long cannot be rerun.
 */
const shortWrites = new Set([
  ...expiryCommands,
  ...["set", "holdfast.set", "setex", "psetex", "setnx", "mset", "append", "setbit", "pfadd"],
  ...["incr", "decr", "incrby", "decrby", "del", "unlink"],
  ...["hset", "hmset", "hsetnx", "hincrby", "hdel", "sadd", "srem"],
  ...["lpush", "rpush", "lset", "lrem", "ltrim", "xadd", "xack", "xdel", "xtrim"],
  ...["zadd", "zincrby", "zrem", "zremrangebyrank", "zremrangebyscore", "geoadd"],
]);

/**
 * The reply size after which no further command runs. One more short reply still fits in the stored
 * result, so a step retried after a failover returns all its replies.
 */
const replyBytesMax = limits.stepResultBytesMax - 512;
/** The size of a reply's length prefix in the result. */
const lengthBytes = 2;

/** The limit for a read-only step, whose result is not logged. */
const readBytesMax = 1024 * 1024;
/** A collection with more elements is read alone, in parts. */
const readElementsMax = 1000;

type PipelineStep = { readonly items: Items; readonly version: RespVersion };

/** Whether a command may be one of several in a step that writes. */
export function mayShareStep(command: ItemCommand, args: Args): boolean {
  if (command.writes !== true) return command.isLong !== true && command.waitMs === undefined;
  if (!shortWrites.has(command.name)) return false;
  const isSet = command.name === "set" || command.name === "holdfast.set";
  return !isSet || !args.slice(3).some((arg) => upper(arg) === "GET");
}

/**
 * Returns the replies of the commands that have run. If there are none, the first must run alone.
 */
export function runPipeline(
  step: PipelineStep,
  commands: readonly Args[],
  run: (args: Args) => Reply,
): Reply[] {
  const isRead = commands.every(([name]) => itemCommand(name)?.writes !== true);
  return (isRead ? runReads : runWrites)(step, commands, run);
}

function runReads(
  { items, version }: PipelineStep,
  commands: readonly Args[],
  run: (args: Args) => Reply,
): Reply[] {
  const replies: Reply[] = [];
  const sliceLeftMin = items.work.sliceLeft / 2;
  let length = 0;
  for (const args of commands) {
    const window = { from: 0, most: readElementsMax, total: 0, count: 0 };
    items.window = itemCommand(args[0])?.isLong === true ? window : undefined;
    const reply = run(args);
    if (window.count < window.total) {
      items.uncountCommand();
      break;
    }
    const bytes = encodeReplies([reply], version)[0] ?? emptyBytes;
    replies.push({ kind: "encoded", bytes });
    length += bytes.length;
    items.work.charge(window.count);
    if (length > readBytesMax || items.work.sliceLeft < sliceLeftMin) break;
  }
  return replies;
}

function runWrites(
  { items, version }: PipelineStep,
  commands: readonly Args[],
  run: (args: Args) => Reply,
): Reply[] {
  const replies: Reply[] = [];
  // A record has only the last change of a key, and waits for replicas as that change requires. So
  // a delete must stay the last, and an overwrite must not be mistaken for the first write.
  const sealedKeys = new Set<string>();
  // A client blocked on a list or sorted set is served before the next command sees its first
  // element.
  const readyKeys = new Set<string>();
  // Commands that are short alone must not add up to a long operation.
  const sliceLeftMin = items.work.sliceLeft / 2;
  let bytes = 0;
  for (const args of commands) {
    const command = itemCommand(args[0]);
    const keys = command === undefined ? [] : keysOf(command, args);
    const isWrite = command?.writes === true;
    const replaces = isWrite && !expiryCommands.has(command.name);
    const names = keys.map(textOf);
    if (names.some((name) => readyKeys.has(name) || (replaces && sealedKeys.has(name)))) break;
    const before = isWrite ? keys.map((key) => items.kind(key)) : [];
    const reply = encodeReplies([run(args)], version)[0] ?? emptyBytes;
    bytes += reply.length + lengthBytes;
    // A read has changed nothing, so it can run again.
    if (bytes > replyBytesMax && !isWrite && replies.length > 0) {
      items.uncountCommand();
      break;
    }
    replies.push({ kind: "encoded", bytes: reply });
    if (bytes > replyBytesMax || items.work.sliceLeft < sliceLeftMin) break;
    for (const [at, oldKind] of before.entries()) {
      const [name = "", kind] = [names[at], items.kind(keys[at] ?? emptyBytes)];
      if (oldKind === "none" || kind === "none") sealedKeys.add(name);
      if (oldKind !== kind && (kind === "list" || kind === "zset")) readyKeys.add(name);
    }
  }
  return replies;
}
