// Lua scripts. A script runs as one step on the slot of its keys.

import { emptyBytes, utf8 } from "../../../base/bytes.js";
import { limits } from "../../../model/limits.js";
import { type ErrorReply, errorReply, ok, type Reply } from "../../../resp/reply.js";
import { type Client, clientCommands, type Transaction } from "../client.js";
import type { Described } from "../command.js";
import { isForUpstash } from "../scripts/shebang.js";
import type { StepCall } from "../steps.js";
import {
  bytesOf,
  CommandError,
  crossSlot,
  integerOf,
  textOf,
  upper,
  type Words,
} from "../words.js";

const none = emptyBytes;
const get = utf8("GET");
const [minus, newline] = [0x2d, 0x0a];
/** Keys of other slots that a script may read. */
const borrowedMax = 4;
const noScript = "NOSCRIPT No matching script. Please use EVAL.";

/** A script that a client sends. @throws {CommandError} when it is too long */
function sourceIn(word: Uint8Array = none): Uint8Array {
  if (word.length <= limits.respScriptBytesMax) return word;
  throw new CommandError(`ERR a script has at most ${limits.respScriptBytesMax} bytes`);
}

/** The script that a request names; undefined = this node does not know it. */
function scriptIn({ services: { scripts } }: Client, [name = none, word = none]: Words) {
  const isHash = upper(name).startsWith("EVALSHA");
  const sha = isHash ? textOf(word).toLowerCase() : scripts.keep(sourceIn(word));
  const source = isHash ? scripts.get(sha) : word;
  return source && { source, sha };
}

async function run(client: Client, words: Words, isRead: boolean): Promise<Reply> {
  const named = scriptIn(client, words);
  if (named === undefined) return errorReply(noScript);
  const count = integerOf(words[2]);
  if (count < 0) return errorReply("ERR Number of keys can't be negative");
  if (count > words.length - 3) {
    return errorReply("ERR Number of keys can't be greater than number of args");
  }
  const keys = words.slice(3, 3 + count);
  const args = words.slice(3 + count);
  const { data } = client.services;
  const [key = none] = keys;
  const slotOfKey = data.options.slots.slotsOf(client.namespace);
  const others = keys.filter((one) => slotOfKey(one) !== slotOfKey(key));
  const borrowed = others.length === 0 ? [] : await borrow(client, named.source, others);
  if (borrowed === undefined) return errorReply(crossSlot);
  if (!Array.isArray(borrowed)) return borrowed;
  const work = { kind: "script", ...named, keys, args, isRead, home: key, borrowed } as const;
  const answer = await data.step(client, key, { work, isRead, keeps: data.keepsNext(client) });
  return "kind" in answer ? answer : (answer.replies[0] ?? null);
}

/**
 * Reads the keys of other slots for a script of Upstash: its sliding window counts under one key
 * and looks at that of the window before, which nobody changes any more. undefined = it may not.
 */
async function borrow(
  client: Client,
  source: Uint8Array,
  keys: Words,
): Promise<{ key: Uint8Array; value: Uint8Array | undefined }[] | ErrorReply | undefined> {
  if (client.kind === "cluster" || keys.length > borrowedMax || !isForUpstash(source)) {
    return undefined;
  }
  const { data } = client.services;
  const borrowed: { key: Uint8Array; value: Uint8Array | undefined }[] = [];
  for (const key of keys) {
    const work = { kind: "commands", commands: [[get, key]] } as const;
    const answer = await data.step(client, key, { work, isRead: true });
    if ("kind" in answer) return answer;
    const { bytes } = answer.replies[0] as { readonly bytes: Uint8Array };
    if (bytes[0] === minus) return undefined;
    // "$5\r\nhello\r\n"; a missing value has only the first line.
    const start = bytes.indexOf(newline) + 1;
    borrowed.push({ key, value: start < bytes.length ? bytes.subarray(start, -2) : undefined });
  }
  return borrowed;
}

const writing = (client: Client, words: Words) => run(client, words, false);
const reading = (client: Client, words: Words) => run(client, words, true);

/** Whether the command runs a script. */
export function isScript({ group, keys }: Described): boolean {
  return group === "scripting" && keys !== undefined;
}

/**
 * Commands on items and scripts as the work of one step; undefined = a request names a script that
 * this node does not know or take.
 */
export function mixedWork(
  client: Client,
  queued: Transaction["queued"],
): StepCall["work"] | undefined {
  const sources = new Map<string, Uint8Array>();
  const commands: Words[] = [];
  for (const { command, words } of queued) {
    if (!isScript(command)) {
      commands.push(words);
      continue;
    }
    const [, word = none, count = none] = words;
    const isTaken = word.length <= limits.respScriptBytesMax && /^[1-9]\d*$/.test(textOf(count));
    const named = isTaken ? scriptIn(client, words) : undefined;
    if (named === undefined) return undefined;
    sources.set(named.sha, named.source);
    const name = command.writes === true ? "evalsha" : "evalsha_ro";
    commands.push([bytesOf(name), bytesOf(named.sha), ...words.slice(2)]);
  }
  const scripts = [...sources].map(([sha, source]) => ({ sha, source }));
  return { kind: "mixed", commands, scripts };
}

async function script(client: Client, words: Words): Promise<Reply> {
  const { scripts } = client.services;
  const [, , ...rest] = words;
  switch (upper(words[1])) {
    case "LOAD":
      return scripts.load(sourceIn(rest[0]));
    case "EXISTS":
      return rest.map((sha) => (scripts.get(textOf(sha).toLowerCase()) === undefined ? 0 : 1));
    case "FLUSH":
      if (!["", "SYNC", "ASYNC"].includes(upper(rest[0])) || rest.length > 1) {
        return errorReply("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
      }
      await scripts.forgetEverywhere();
      return ok;
    // KILL
    default:
      return errorReply("NOTBUSY No scripts in execution right now.");
  }
}

const parts = { load: 3, exists: -3, flush: -2, kill: 2 };
const counted = { keys: { count: 2 } } as const;

export const scriptingCommands = clientCommands("scripting", {
  eval: [-3, "Runs a script.", { ...counted, writes: true, serve: writing }],
  evalsha: [-3, "Runs a script by its hash.", { ...counted, writes: true, serve: writing }],
  eval_ro: [-3, "Runs a script that only reads.", { ...counted, serve: reading }],
  evalsha_ro: [-3, "Runs a script that only reads, by its hash.", { ...counted, serve: reading }],
  script: [-2, "Keeps, finds and forgets scripts.", { parts, serve: script }],
});
