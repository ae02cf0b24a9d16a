// The fast path for short Lua scripts, which runs one inside a batch of commands. It handles only
// success: anything else makes it throw, and the general path repeats the script with all its
// rules. Hot path: `npm run bench -- mix`.

import { performance } from "node:perf_hooks";
import { isError, type Reply } from "../../../protocol/resp/reply.js";
import { syntaxProblem } from "../../../redis/commands/command.js";
import { invoke } from "../../../redis/commands/invoke.js";
import { itemCommand } from "../../../redis/commands/item-commands.js";
import { ScriptBudget, type ScriptClock } from "../../../redis/lua/budget.js";
import { runScript } from "../../../redis/lua/run-script.js";
import { parseShebang } from "../../../redis/lua/shebang.js";
import type { Args } from "../../../redis/types/args.js";
import type { Items } from "../../../redis/types/items.js";
import { decline } from "../../../service/batch/batch-view.js";
import type { Client } from "../client.js";
import { parseScriptCall } from "../commands/scripting.js";

/** Elapsed time is cheaper to read than CPU time, and ending a script too early is harmless. */
const clock: ScriptClock = { now: () => performance.now(), cpuMs: () => performance.now() };
/** Instructions that take as long as processing one element. */
const instructionsPerElement = 16;

export function runBatchedScript(client: Client, items: Items, request: Args): Reply {
  const script = parseScriptCall(client, request) ?? decline();
  items.work.charge(request.length / 2);
  const isRead = script.isRead || parseShebang(script.source).isRead;
  const call = (args: Args): Reply => {
    const command = itemCommand(args[0]) ?? decline();
    if (syntaxProblem(command, args) !== undefined || (isRead && command.writes)) decline();
    const reply = invoke(items, command, args);
    return isError(reply) ? decline() : reply;
  };
  const budget = new ScriptBudget(clock, "batch");
  const reply = runScript(script, { budget, call, permits: decline, random: items.random });
  items.work.charge(budget.instructions / instructionsPerElement);
  return reply;
}
