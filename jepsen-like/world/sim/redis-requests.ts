// Redis commands as the requests that a node sends to a shard's primary, and their replies.

import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import type { StepRequest } from "../../../src/model/data-request.js";
import {
  type ParsedReply,
  parseReply,
  ServerError,
} from "../../../src/protocol/resp/reply-parser.js";
import { itemCommand } from "../../../src/redis/commands/item-commands.js";
import { decodeResult, PreparedCall } from "../../../src/redis/steps.js";

/**
 * A transaction on one slot.
 * @param lines its commands, with spaces between their arguments; the first command's first
 * argument is a key
 * @param scripts the scripts that its EVALSHA commands refer to
 */
export function redisRequest(
  namespace: string,
  lines: readonly string[],
  overrides: Partial<StepRequest> = {},
  scripts: readonly { readonly sha: string; readonly source: Uint8Array }[] = [],
): StepRequest {
  const commands = lines.map((line) => line.split(" "));
  const isRead = commands.every(([name = ""]) => {
    return name !== "EVALSHA" && !itemCommand(utf8(name.toLowerCase()))?.writes;
  });
  const encoded = commands.map((args) => args.map(utf8));
  const work = commands.some(([name]) => name === "EVALSHA")
    ? ({ kind: "mixed", commands: encoded, scripts } as const)
    : ({ kind: "commands", commands: encoded } as const);
  const call = new PreparedCall({ version: 2, watched: [], isKept: false, work });
  const key = utf8(commands[0]?.[1] ?? "");
  const rest = { writeConcern: undefined, identity: undefined, ...overrides };
  return { kind: "step", namespace, key, call, isRead, ...rest };
}

/** All replies of a step in one line, with "-" for null. */
export function repliesText(result: Uint8Array): string {
  return textOf(decodeResult(result).replies.map(parseReply));
}

function textOf(reply: ParsedReply): string {
  if (reply instanceof ServerError) return reply.message;
  if (reply instanceof Uint8Array) return fromUtf8(reply);
  return typeof reply === "number" || reply === null
    ? `${reply ?? "-"}`
    : reply.map(textOf).join(" ");
}
