// Runs the Lua scripts of an atomic operation (step) on the shard's primary, and decides how a
// script's failure affects the other commands of its transaction.

import { emptyBytes } from "../base/bytes.js";
import { CacheError } from "../model/cache-error.js";
import { errorFor } from "../model/error-reason.js";
import { errorReply, isError, type Reply } from "../protocol/resp/reply.js";
import { keysOf, syntaxProblem } from "./commands/command.js";
import { itemCommand } from "./commands/item-commands.js";
import { allKeys, scanKeys } from "./commands/key-scan.js";
import { type ScriptBudget, ScriptLimitError } from "./lua/budget.js";
import { largeScriptBytes, runScript } from "./lua/run-script.js";
import { parseShebang } from "./lua/shebang.js";
import { type ForeignValue, isKeyless, isListing, ScriptSlot } from "./script-rules.js";
import {
  type Args,
  CommandError,
  crossSlot,
  textOf,
  unsupported,
  withPrefix,
} from "./types/args.js";
import type { Items } from "./types/items.js";

/** The error for a script that calls anything other than a data command. */
export type RefusalText = (name: string) => string;

export type ScriptMessage = {
  readonly channel: Uint8Array;
  readonly message: Uint8Array;
  readonly isSharded: boolean;
  /** The position of its script in the step. */
  readonly at: number;
};

/** Redis returns this error too, so it is an ordinary script failure. */
export const unknownInScript = "ERR Unknown Redis command called from script";

const wrongArityInScript = "ERR Wrong number of args calling Redis command from script";

/** The interface between scripts and the step that runs them. */
export type ScriptHost = {
  readonly items: Items;
  /** Messages published by the scripts. They are sent once the step has succeeded. */
  readonly messages: ScriptMessage[];
  subscribers(channel: Uint8Array, isSharded: boolean): number;
  /** The reply of TIME. */
  time(): Reply;
  readonly refusal: RefusalText;
  /** Undefined means the step cannot move to the background thread. */
  readonly slice: number | undefined;
  /** Runs a command on items. */
  readonly run: (args: Args) => Reply;
  /** The limits of its scripts, which survive a restart; see {@link ScriptFailure}. */
  readonly budget: ScriptBudget;
  /** The errors of the scripts that have failed, by their position in the step. */
  readonly failures: Map<number, Reply>;
};

type ScriptWork = {
  readonly source: Uint8Array;
  readonly sha: string;
  readonly keys: Args;
  readonly args: Args;
  readonly isRead: boolean;
  /** A key in the script's slot; empty if it declares no keys. */
  readonly home: Uint8Array;
  readonly mayLeave?: boolean;
  readonly borrowed?: readonly ForeignValue[] | undefined;
};

/** A script without declared keys first accessed a key in another slot. */
export class WrongSlotError extends Error {
  readonly key: Uint8Array;
  /** The position of the script in its step. */
  readonly at: number;

  constructor(key: Uint8Array, at: number) {
    super("the script belongs to another slot");
    this.key = key;
    this.at = at;
  }
}

/**
 * A script has failed as it would in Redis. The step restarts without it, so that the script has no
 * effect and the other commands of its transaction still run atomically.
 */
export class ScriptFailure extends Error {}

/** Limited because each failure reruns the preceding commands, which blocks other clients. */
const scriptFailuresMax = 4;

/**
 * Runs the script at a position of the step.
 * @throws {CacheError} when it fails for a Holdfast-specific reason
 * @throws {ScriptFailure} when it fails for any other reason
 */
export function runScriptAt(step: ScriptHost, work: ScriptWork, at: number): Reply {
  const { failures, budget } = step;
  const failed = failures.get(at);
  if (failed !== undefined) return failed;
  const isLarge = work.source.length > largeScriptBytes;
  if (isLarge && step.slice !== undefined) throw errorFor("slice-exceeded");
  const calls = new ScriptCalls(step, work, at);
  try {
    budget.beginScript();
    const reply = runScript(work, {
      budget,
      random: step.items.random,
      call: (one) => calls.call(one),
      permits: (one) => calls.permits(one),
    });
    // The script caught the rejection with redis.pcall, only to return it.
    if (calls.isUnsupported && isError(reply)) throw unsupported(withPrefix(reply.text, "ERR"));
    return reply;
  } catch (error) {
    if (!(error instanceof CommandError || error instanceof ScriptLimitError)) throw error;
    if (budget.exceeded !== undefined && step.slice !== undefined) throw errorFor("slice-exceeded");
    const text = withPrefix(error.message, "ERR");
    // This code lets the transaction be split, so that each script gets its own limits.
    if (budget.isSharedLimitHit) throw new CacheError("ITEM_TOO_LARGE", text);
    if (budget.exceeded !== undefined || calls.isUnsupported) throw unsupported(text);
    if (failures.size === scriptFailuresMax) throw new CacheError("ITEM_TOO_LARGE", text);
    failures.set(at, errorReply(text));
    throw new ScriptFailure();
  }
}

/** Runs the commands that one script calls. */
class ScriptCalls {
  /** Whether the last call was rejected although Redis might have accepted it. */
  isUnsupported = false;
  readonly #step: ScriptHost;
  readonly #work: ScriptWork;
  readonly #at: number;
  readonly #slot: ScriptSlot;
  #isRead: boolean | undefined;

  constructor(step: ScriptHost, work: ScriptWork, at: number) {
    this.#at = at;
    this.#step = step;
    this.#work = work;
    this.#slot = new ScriptSlot(work, step.items.isOneSlot);
  }

  call(args: Args): Reply {
    const step = this.#step;
    const work = this.#work;
    this.isUnsupported = false;
    const command = itemCommand(args[0]);
    if (command === undefined) {
      const other = textOf(args[0] ?? emptyBytes).toLowerCase();
      if (isListing(other)) return this.#list(other, args);
      const reply = isKeyless(other) ? runKeyless(other, args, step, this.#at) : undefined;
      return reply ?? this.#unsupported(step.refusal(other));
    }
    this.#isRead ??= work.isRead || parseShebang(work.source).isRead;
    if (this.#isRead && command.writes === true) {
      return errorReply("ERR Write commands are not allowed from read-only scripts.");
    }
    const problem = syntaxProblem(command, args);
    if (problem?.startsWith("ERR wrong number of arguments") === true) {
      return errorReply(wrongArityInScript);
    }
    if (problem !== undefined) return errorReply(unknownInScript);
    const foreign = this.#slot.foreignKey(keysOf(command, args));
    if (foreign === undefined) return step.run(args);
    const borrowed = this.#slot.foreignValue(command, foreign);
    if (borrowed !== undefined) return borrowed.value ?? null;
    if (this.#slot.hasSlot) return this.#unsupported(crossSlot);
    throw new WrongSlotError(foreign, this.#at);
  }

  /** Permissions cover whole namespaces, and were checked for EVAL or EVAL_RO. */
  permits(args: Args): Reply {
    const command = itemCommand(args[0]);
    if (command !== undefined) return Number(command.writes !== true || !this.#work.isRead);
    const name = textOf(args[0] ?? emptyBytes).toLowerCase();
    if (isListing(name) || isKeyless(name))
      return Number(!name.endsWith("publish") || !this.#work.isRead);
    if (this.#step.refusal(name) !== unknownInScript) return 0;
    return errorReply("ERR Invalid command passed to redis.acl_check_cmd()");
  }

  #list(name: "scan" | "keys", args: Args): Reply {
    const { items } = this.#step;
    if (!items.isOneSlot) {
      const text = `${name.toUpperCase()} in a script needs all keys in one slot`;
      return this.#unsupported(`ERR ${text}: use a namespace with one_slot=true`);
    }
    const hasWrongArity = name === "keys" ? args.length !== 2 : args.length < 2;
    if (hasWrongArity) return errorReply(wrongArityInScript);
    try {
      return name === "scan" ? scanKeys(items, args) : allKeys(items, args);
    } catch (error) {
      if (error instanceof CommandError) return errorReply(error.message);
      throw error;
    } finally {
      items.work.endCommand();
    }
  }

  #unsupported(text: string): Reply {
    this.isUnsupported = text !== unknownInScript;
    return errorReply(text);
  }
}

/** Runs a keyless command, such as TIME or PUBLISH; undefined for any other command. */
function runKeyless(name: string, args: Args, step: ScriptHost, at: number): Reply | undefined {
  const [, first, second] = args;
  if (name === "time" && args.length === 1) return step.time();
  if (name === "ping" && args.length < 3) return first ?? { kind: "status", text: "PONG" };
  if (name === "echo" && args.length === 2) return first ?? null;
  const isSharded = name === "spublish";
  if (name !== "publish" && !isSharded) return undefined;
  if (first === undefined || second === undefined || args.length > 3) {
    return errorReply(wrongArityInScript);
  }
  step.messages.push({ channel: first, message: second, isSharded, at });
  // The message is sent only after the script succeeds, so count its current subscribers.
  return step.subscribers(first, isSharded);
}
