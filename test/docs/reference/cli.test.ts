// Generates the tables of docs/reference/cli.md from the commander program in cli/program.ts.
import { type Command, Help } from "commander";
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

function optionRows(command: Command): Row[] {
  const options = help.visibleOptions(command).filter((one) => command.options.includes(one));
  return options.map((option) => [
    code(option.flags),
    markdown(`${help.optionDescription(option)}${option.mandatory ? " (required)" : ""}`),
  ]);
}

/** Options that mean the same in at least three commands, which are described once. */
function sharedOptions(): Row[] {
  const rowsBelow = (command: Command): Row[] =>
    subcommandsOf(command).flatMap((one) => [...optionRows(one), ...rowsBelow(one)]);
  const rows = rowsBelow(program);
  const texts = rows.map(String);
  const frequent = rows.filter((row) => texts.filter((text) => text === String(row)).length >= 3);
  return [...new Map(frequent)];
}

const shared = sharedOptions();
const isShared = (row: Row): boolean => shared.map(String).includes(String(row));

/** The rows of a command and its subcommands: each usage, then its arguments and options. */
function commandRows(command: Command, parents: readonly string[]): Row[] {
  const path = [...parents, command.name()];
  const subcommands = subcommandsOf(command);
  const args = command.registeredArguments.map((argument): Row => {
    const name = `${argument.name()}${argument.variadic ? "..." : ""}`;
    return [argument.required ? `<${name}>` : `[${name}]`, help.argumentDescription(argument)];
  });
  // The page says once that operations are awaited.
  const options = optionRows(command).filter(
    ([, text]) => text !== "wait for completion (the default)",
  );
  const details = [
    ...args
      .filter(([, text]) => !["", "node ID", "shard ID"].includes(text))
      .map(([name, text]) => [code(name), markdown(text)]),
    ...options.filter((row) => !isShared(row)),
  ].map(([name, text]): Row => [`&emsp;${name}`, text ?? ""]);
  const usage = [
    `**${code([...path, ...args.map(([name]) => name)].join(" "))}**`,
    ...options.filter(isShared).map(([flags]) => `[${flags.replace(/ <.*>/, "")}]`),
  ].join(" ");
  const isGroup = subcommands.length > 0 && !runnable.has(command);
  return [
    ...(isGroup ? [] : [[usage, markdown(command.description())] as const, ...details]),
    ...subcommands.flatMap((one) => commandRows(one, path)),
  ];
}

it("lists every global option", () => {
  expectSection(page, "options", table(["Option", "Description"], optionRows(program)));
});

it("lists every command with its arguments and options", () => {
  const section = (title: string, rows: readonly Row[]): string =>
    `### ${title}\n\n${table(["Usage", "Description"], rows)}`;
  const groups = subcommandsOf(program).filter((one) => subcommandsOf(one).length > 1);
  const others = subcommandsOf(program).filter((one) => !groups.includes(one));
  const sections = [
    section("Shared options, shown in brackets below", shared),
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
