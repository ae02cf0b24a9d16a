// `cachectl completion SHELL`: prints a shell completion script, which calls `cachectl complete`
// for its suggestions.

import tab from "@bomb.sh/tab/commander";
import type { Command } from "commander";

/** Call this last, since it reads the program's registered commands. */
export function addCompletion(program: Command): void {
  tab(program, { completionCommandName: "completion" });
}
