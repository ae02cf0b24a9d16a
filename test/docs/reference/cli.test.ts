// Generates the tables of docs/reference/cli.md from the commander program in cli/program.ts.
import { type Command, Help, type Option } from "commander";
import { it } from "vitest";
import { exitCodes } from "../../../cli/exit-code.js";
import { makeProgram } from "../../../cli/program.js";
import type { Terminal } from "../../../cli/terminal.js";
import { code, expectSection, table } from "../generated.js";

type Row = readonly [usage: string, description: string];

const page = "docs/reference/cli.md";
const runnable = new Set<Command>();
const program = makeProgram({} as Terminal, (command) => void runnable.add(command));
const help = new Help();

/** Escapes what Markdown would read as HTML or emphasis, outside code spans. */
function markdown(text: string): string {
  return text.replace(/`[^`]*`|[<*]/g, (match) => (match.length === 1 ? `\\${match}` : match));
}

/** The subcommands that `--help` lists, without commander's own `help`. */
function subcommandsOf(command: Command): Command[] {
  return help.visibleCommands(command).filter((one) => command.commands.includes(one));
}

function optionsOf(command: Command): Option[] {
  return help.visibleOptions(command).filter((one) => command.options.includes(one));
}

function optionRows(command: Command): Row[] {
  return optionsOf(command).map((option) => [
    code(option.flags),
    markdown(`${help.optionDescription(option)}${option.mandatory ? " (required)" : ""}`),
  ]);
}

/** A command's arguments and options, such as `<id> --to <node> [--dry-run]`. */
function synopsisOf(command: Command): string[] {
  const args = command.registeredArguments.map((argument) => {
    const name = `${argument.name()}${argument.variadic ? "..." : ""}`;
    return argument.required ? `<${name}>` : `[${name}]`;
  });
  const options = optionsOf(command)
    // The page says once that operations are awaited.
    .filter(({ description }) => description !== "wait for completion (the default)")
    .map(({ flags, long, mandatory }) => (mandatory ? flags.replace(/^-\w, /, "") : `[${long}]`));
  return [...args, ...options];
}

/** The rows of a command and its subcommands. */
function commandRows(command: Command, parents: readonly string[]): Row[] {
  const path = [...parents, command.name()];
  const subcommands = subcommandsOf(command);
  const usage = [`**${code(path.join(" "))}**`, ...synopsisOf(command).map(code)].join(" ");
  const isGroup = subcommands.length > 0 && !runnable.has(command);
  return [
    ...(isGroup ? [] : [[usage, markdown(command.description())] as const]),
    ...subcommands.flatMap((one) => commandRows(one, path)),
  ];
}

it("lists every global option", () => {
  expectSection(page, "options", table(["Option", "Description"], optionRows(program)));
});

it("lists every command with its arguments and options", () => {
  const section = (title: string, rows: readonly Row[]): string =>
    `### ${title}\n\n${rows.map(([usage, text]) => `- ${usage}: ${text}\n`).join("")}`;
  const groups = subcommandsOf(program).filter((one) => subcommandsOf(one).length > 1);
  const others = subcommandsOf(program).filter((one) => !groups.includes(one));
  const sections = [
    section(
      "General commands",
      others.flatMap((one) => commandRows(one, [])),
    ),
    ...groups.map((group) => section(group.name(), commandRows(group, []))),
  ];
  expectSection(page, "commands", sections.join("\n"));
});

it("lists every exit code", () => {
  const meanings: Readonly<Record<keyof typeof exitCodes, string>> = {
    ok: "Success",
    failed: "The request was rejected or failed, or a check did not pass",
    usage: "Invalid command line, or a declined prompt; nothing was changed",
    notFound: "The key, namespace, node, shard or operation does not exist",
    indeterminate: "The change may or may not have been applied",
    interrupted: "Interrupted by Ctrl-C (SIGINT)",
    terminated: "Terminated by SIGTERM",
  };
  const names = Object.keys(exitCodes) as (keyof typeof exitCodes)[];
  const rows = names.map((name) => [String(exitCodes[name]), meanings[name]]);
  expectSection(page, "exit codes", table(["Code", "Meaning"], rows));
});
