// Runs one Redis data command on the fast path, which handles only success. A command that fails
// is repeated as an atomic operation (step), which reports the error. Hot path: bench:mix.

import type { StepItems } from "../model/step.js";
import { isError, type Reply } from "../resp/reply.js";
import { malformed } from "./commands/command.js";
import { invoke } from "./commands/invoke.js";
import { itemCommand } from "./commands/item-commands.js";
import type { StepWorld } from "./executor.js";
import type { Args } from "./types/args.js";
import { Items } from "./types/items.js";

/** Elements that a command may process. A peer's batch runs many commands in one turn. */
export const batchSlice = 256;

/** The returned function gives undefined for a command that needs a step. */
export function createBatchProgram(
  clock: Pick<StepWorld["clock"], "wall">,
  random: StepWorld["random"],
): (words: Args, view: StepItems) => Reply | undefined {
  const options = { random, slice: batchSlice };
  return (words, view) => {
    const command = itemCommand(words[0]);
    if (command === undefined || malformed(command, words) !== undefined) return undefined;
    const items = new Items(view, clock.wall(), options);
    try {
      const reply = invoke(items, command, words);
      return isError(reply) ? undefined : reply;
    } catch {
      return undefined;
    }
  };
}
