// EVAL, EVALSHA and SCRIPT. A Lua script runs as one atomic operation (step) on the slot of its
// keys.

import { emptyBytes, utf8 } from "../../../base/bytes.js";
import { limits } from "../../../model/limits.js";
import { type ErrorReply, errorReply, ok, type Reply } from "../../../protocol/resp/reply.js";
import type { CommandInfo, SlotOf } from "../../../redis/commands/command.js";
import { isForUpstash } from "../../../redis/lua/shebang.js";
import {
  type Args,
  CommandError,
  crossSlot,
  integerOf,
  textOf,
  unsupported,
  upper,
} from "../../../redis/types/args.js";
import { type Client, clientCommands } from "../client.js";
import { cachesReads, onlyReply } from "../command-dispatch.js";
import { andThen, type MaybeAsync } from "../maybe-async.js";

const none = emptyBytes;
const get = utf8("GET");
const [minus, newline] = [0x2d, 0x0a];
/** The maximum number of keys in other slots that a script may read. */
const prefetchedMax = 4;
export const noScript = "NOSCRIPT No matching script. Please use EVAL.";

/** A request to run a script. */
export type ScriptCall = {
  readonly source: Uint8Array;
  readonly sha: string;
  readonly keys: Args;
  readonly args: Args;
  readonly isRead: boolean;
};

/** Validates a script's size. @throws {CacheError} if it is too long */
function checkSource(arg: Uint8Array = none): Uint8Array {
  if (arg.length <= limits.respScriptBytesMax) return arg;
  throw unsupported(`ERR the script exceeds the limit of ${limits.respScriptBytesMax} bytes`);
}

/**
 * Parses EVAL or one of its variants; undefined if the script is not cached here.
 * @throws {CommandError} when the number of keys is wrong
 */
export function parseScriptCall(client: Client, argv: Args): ScriptCall | undefined {
  const { scripts } = client.services;
  const [first, arg = none] = argv;
  const name = upper(first);
  const isHash = name.startsWith("EVALSHA");
  const sha = isHash ? textOf(arg).toLowerCase() : scripts.add(checkSource(arg));
  const source = isHash ? scripts.get(sha) : arg;
  if (source === undefined) return undefined;
  const count = integerOf(argv[2]);
  if (count < 0) throw new CommandError("ERR Number of keys can't be negative");
  if (count > argv.length - 3) {
    throw new CommandError("ERR Number of keys can't be greater than number of args");
  }
  const [keys, args] = [argv.slice(3, 3 + count), argv.slice(3 + count)];
  return { source, sha, keys, args, isRead: name.endsWith("_RO") };
}

function crossSlotKeys(keys: Args, slotOf: SlotOf): Args {
  const home = slotOf(keys[0] ?? none);
  return keys.filter((key) => slotOf(key) !== home);
}

function mayPrefetch({ kind }: Client, source: Uint8Array, keys: Args): boolean {
  return kind === "proxy" && keys.length <= prefetchedMax && isForUpstash(source);
}

/** Whether a script call may have keys in several slots. */
export function mayUseSeveralSlots(client: Client, args: Args, slotOf: SlotOf): boolean {
  const [name, arg = none, count] = args;
  const isHash = upper(name).startsWith("EVALSHA");
  const source = isHash ? client.services.scripts.get(textOf(arg).toLowerCase()) : arg;
  if (source === undefined) return false;
  const keys = args.slice(3, 3 + Number(textOf(count ?? none)));
  return mayPrefetch(client, source, crossSlotKeys(keys, slotOf));
}

function run(client: Client, argv: Args): MaybeAsync<Reply> {
  const call = parseScriptCall(client, argv);
  if (call === undefined) return errorReply(noScript);
  const { dispatcher } = client.services;
  const [key = none] = call.keys;
  const others = crossSlotKeys(call.keys, dispatcher.options.slots.slotsOf(client.namespace));
  const { source, sha, keys, args, isRead } = call;
  return andThen(others.length === 0 ? [] : prefetch(client, source, others), (prefetched) => {
    if (prefetched === undefined) throw unsupported(crossSlot);
    if (!Array.isArray(prefetched)) return prefetched;
    const work = {
      kind: "script",
      source,
      sha,
      keys,
      args,
      isRead,
      home: key,
      borrowed: prefetched,
    } as const;
    const options = { work, isRead, isCached: cachesReads(client) };
    return andThen(dispatcher.step(client, key, options), onlyReply);
  });
}

/**
 * Prefetches keys of other slots for an Upstash script, whose sliding window counts under one key
 * and reads the previous window's key, which no longer changes. Returns undefined if that is not
 * allowed.
 */
async function prefetch(
  client: Client,
  source: Uint8Array,
  keys: Args,
): Promise<{ key: Uint8Array; value: Uint8Array | undefined }[] | ErrorReply | undefined> {
  if (!mayPrefetch(client, source, keys)) return undefined;
  const { dispatcher } = client.services;
  const prefetched: { key: Uint8Array; value: Uint8Array | undefined }[] = [];
  for (const key of keys) {
    const work = { kind: "commands", commands: [[get, key]] } as const;
    const response = await dispatcher.step(client, key, { work, isRead: true });
    if ("kind" in response) return response;
    const { bytes } = response.replies[0] as { readonly bytes: Uint8Array };
    if (bytes[0] === minus) return undefined;
    // "$5\r\nhello\r\n"; a missing value has only the first line.
    const start = bytes.indexOf(newline) + 1;
    prefetched.push({ key, value: start < bytes.length ? bytes.subarray(start, -2) : undefined });
  }
  return prefetched;
}

/** Whether the command runs a script. */
export function isScript({ group, keys }: CommandInfo): boolean {
  return group === "scripting" && keys !== undefined;
}

async function script(client: Client, args: Args): Promise<Reply> {
  const { scripts } = client.services;
  const [, , ...rest] = args;
  switch (upper(args[1])) {
    case "LOAD":
      return scripts.load(checkSource(rest[0]));
    case "EXISTS":
      return rest.map((sha) => (scripts.get(textOf(sha).toLowerCase()) === undefined ? 0 : 1));
    case "FLUSH":
      if (!["", "SYNC", "ASYNC"].includes(upper(rest[0])) || rest.length > 1) {
        return errorReply("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
      }
      await scripts.flushCluster();
      return ok;
    // KILL
    default:
      return errorReply("NOTBUSY No scripts in execution right now.");
  }
}

const parts = { load: 3, exists: -3, flush: -2, kill: 2 };
const byHash = { keys: { count: 2 }, operation: "step", serve: run } as const;
const bySource = { ...byHash, precheck: ([, source]: Args) => void checkSource(source) };

export const scriptingCommands = clientCommands("scripting", {
  eval: [-3, "Runs a Lua script.", { ...bySource, writes: true }],
  evalsha: [-3, "Runs a cached Lua script by its SHA-1 digest.", { ...byHash, writes: true }],
  eval_ro: [-3, "Runs a read-only Lua script.", bySource],
  evalsha_ro: [-3, "Runs a cached read-only Lua script by its SHA-1 digest.", byHash],
  script: [-2, "Manages the script cache.", { parts, serve: script }],
});
