// Instruments Lua scripts that are forwarded to the source Redis during a live migration, to record
// the commands that they call. The cluster must deliver the messages that they publish, and must
// know before the cutover whether it could run them itself.

import { createHash } from "node:crypto";
import { concatBytes, emptyBytes, utf8 } from "../../base/bytes.js";
import { parseReply, splitArrayReply } from "../../protocol/resp/reply-parser.js";
import type { RespVersion } from "../../protocol/resp/reply-writer.js";
import { keysOf, syntaxProblem } from "../../redis/commands/command.js";
import { itemCommand } from "../../redis/commands/item-commands.js";
import { isKeyless, isListing, ScriptSlot } from "../../redis/script-rules.js";
import type { ScriptMessage } from "../../redis/step-scripts.js";
import type { StepCall } from "../../redis/steps.js";
import { type Args, bytesOf, textOf } from "../../redis/types/args.js";

type Script = Extract<StepCall["work"], { kind: "script" }>;

export type ScriptTrace = {
  /** The reply of the original script. */
  readonly reply: Uint8Array;
  readonly messages: readonly ScriptMessage[];
  /** The script's successful calls. An argument that was too long to record is empty. */
  readonly calls: readonly Args[];
  /** For each call, an encoded 0 if it returned null, zero or an empty list, and otherwise 1. */
  readonly results: Args;
  /** False if calls may be missing, because the script has failed or made too many. */
  readonly isComplete: boolean;
};

/** These bound the cost of the trace. Messages and deletes are always recorded in full. */
const argumentsMax = 4096;
const argumentBytesMax = 1024;

/** One line, so that the script keeps its line numbers. */
const prologue = utf8(
  `local __calls = {}
  local redis = (function(real)
    local left = ${argumentsMax}
    local function traced(call)
      return function(...)
        local reply = call(...)
        if type(reply) == 'table' and reply.err then return reply end
        local args = {...}
        local name = string.lower(args[1])
        local isNeeded = name == 'del' or name == 'unlink' or string.match(name, '^s?publish$')
        if left <= 0 and not isNeeded then return reply end
        left = left - #args
        for i, one in ipairs(args) do
          if type(one) == 'number' then args[i] = string.format('%.17g', one)
          elseif #one > ${argumentBytesMax} and not isNeeded then args[i] = '' end
        end
        local isEmpty = not reply or reply == 0 or (type(reply) == 'table' and not next(reply))
        args[#args + 1] = isEmpty and 0 or 1
        __calls[#__calls + 1] = args
        return reply
      end
    end
    return setmetatable({call = traced(real.call), pcall = traced(real.pcall)}, {__index = real})
  end)(redis)
  local server = redis
  local function __script(...) `.replace(/\s+/g, " "),
);
const epilogue = utf8("\nend return {__calls, (__script())}");

/** Returns a script with the same effects, whose reply {@link parseTrace} reads. */
export function instrumentScript(source: Uint8Array): Uint8Array {
  const hasShebang = source[0] === 0x23 && source[1] === 0x21;
  const start = hasShebang ? source.indexOf(0x0a) + 1 : 0;
  return concatBytes([source.subarray(0, start), prologue, source.subarray(start), epilogue]);
}

/** Splits the source server's reply to an instrumented script. */
export function parseTrace(
  script: Script,
  response: Uint8Array,
  version: RespVersion,
): ScriptTrace {
  const [trace, reply = utf8(version === 3 ? "_\r\n" : "$-1\r\n")] =
    splitArrayReply(response) ?? [];
  if (trace === undefined) {
    const sha = createHash("sha1").update(instrumentScript(script.source)).digest("hex");
    const error = bytesOf(textOf(response).replaceAll(sha, script.sha));
    return { reply: error, messages: [], calls: [], results: [], isComplete: false };
  }
  // The script can modify the trace, so its shape is checked.
  const rows = (splitArrayReply(trace) ?? []).map((call) => splitArrayReply(call) ?? []);
  const calls = rows.map((row) => row.map(parseReply).filter((one) => one instanceof Uint8Array));
  const messages = calls
    .filter((call) => /^s?publish$/.test(nameOf(call)))
    .map((call) => {
      const [, channel = emptyBytes, message = emptyBytes] = call;
      return { channel, message, isSharded: nameOf(call) === "spublish", at: 0 };
    });
  const results = rows.map((row) => row.at(-1) ?? emptyBytes);
  const isComplete = calls.reduce((sum, { length }) => sum + length, 0) < argumentsMax;
  return { reply, messages, calls, results, isComplete };
}

/** Explains why the cluster would reject these calls of a script, if it would. */
export function incompatibilityOf(
  script: Script,
  calls: readonly Args[],
  isOneSlot: boolean,
): string | undefined {
  const slot = new ScriptSlot(script, isOneSlot);
  for (const call of calls) {
    const name = nameOf(call);
    if (isKeyless(name) || (isOneSlot && isListing(name))) continue;
    const command = itemCommand(bytesOf(name));
    const prefix = `script ${script.sha} calls ${name.replace(/[^\w.]/g, "?").toUpperCase()}`;
    if (command === undefined) return `${prefix}, which Holdfast does not support in scripts`;
    if (syntaxProblem(command, call) !== undefined) continue;
    // An empty key stands for one that was too long to record.
    const keys = keysOf(command, call).filter(({ length }) => length > 0);
    const [first] = keys;
    if (first === undefined || slot.foreignValue(command, first) !== undefined) continue;
    if (!slot.hasSlot) slot.moveTo(first);
    if (slot.foreignKey(keys) === undefined) continue;
    return `${prefix} on a key in another slot, which needs a common {tag} or one_slot=true`;
  }
  return undefined;
}

function nameOf([name = emptyBytes]: Args): string {
  return textOf(name).toLowerCase();
}
