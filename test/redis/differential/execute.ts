// Runs a step on one server, and returns one reply for each of its commands.
import { utf8 } from "../../../src/base/bytes.js";
import { keyIndexesOf } from "../../../src/redis/commands/command.js";
import { itemCommand } from "../../../src/redis/commands/item-commands.js";
import { bytesOf } from "../../../src/redis/types/args.js";
import type { Connection } from "./connection.js";
import type { Step } from "./episodes.js";
import { type Command, isError, itemsOf, nameOf, type Reply } from "./messages.js";

function keysOf(command: Command): string[] {
  const spec = itemCommand(utf8(nameOf(command).toLowerCase()));
  if (spec === undefined) return [];
  return keyIndexesOf(spec, command.map(bytesOf)).flatMap((at) => command[at] ?? []);
}

/** The requests that carry the commands of a step. */
export function requestsOf({ mode, commands }: Step, protocol: number): readonly Command[] {
  if (mode === "direct") return commands;
  if (mode === "transaction") return [["MULTI"], ...commands, ["EXEC"]];
  const script = `redis.setresp(${protocol}) return redis.pcall(unpack(ARGV))`;
  return commands.map((command) => {
    const keys = keysOf(command);
    return ["EVAL", script, String(keys.length), ...keys, ...command];
  });
}

export async function execute(server: Connection, step: Step, protocol: number): Promise<Reply[]> {
  const replies = await server.send(requestsOf(step, protocol));
  if (step.mode !== "transaction") return replies;
  const result = replies.at(-1) ?? "";
  if (!isError(result)) return [...itemsOf(result)];
  return replies.slice(1, -1).map((queued) => (isError(queued) ? queued : result));
}
