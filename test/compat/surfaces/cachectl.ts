// The command line as scripts see it: one line for each verb, argument and flag, and what exit
// codes mean.
import type { Command } from "commander";
import { exitCodes, toFailure } from "../../../cli/exit-code.js";
import { makeProgram } from "../../../cli/program.js";
import type { Terminal } from "../../../cli/terminal.js";
import { CacheError, errorTable } from "../../../src/model/cache-error.js";

const terminal: Terminal = {
  out: () => undefined,
  err: () => undefined,
  outIsTerminal: false,
  errIsTerminal: false,
  env: {},
  input: () => Promise.resolve(Buffer.alloc(0)),
  onInterrupt: () => () => undefined,
};

export function linesOfCachectl(): string[] {
  const lines = linesOf(
    makeProgram(terminal, () => undefined),
    "cachectl",
  );
  for (const [name, code] of Object.entries(exitCodes)) lines.push(`exit code ${name} = ${code}`);
  for (const code of Object.keys(errorTable) as (keyof typeof errorTable)[]) {
    const { exitCode } = toFailure(new CacheError(code, ""));
    lines.push(`exit code at ${code} = ${exitCode}`);
  }
  return lines;
}

function linesOf(command: Command, path: string): string[] {
  const lines = [path];
  command.registeredArguments.forEach((argument, at) => {
    const name = `${argument.name()}${argument.variadic ? "..." : ""}`;
    lines.push(`${path} (${at + 1}) ${argument.required ? `<${name}>` : `[${name}]`}`);
  });
  for (const { flags, mandatory } of command.options) {
    lines.push(`${path} ${flags}${mandatory ? " (required)" : ""}`);
  }
  for (const inner of command.commands) lines.push(...linesOf(inner, `${path} ${inner.name()}`));
  return lines;
}
