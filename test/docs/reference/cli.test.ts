// Generates the tables of docs/reference/cli.md from the commander program in cli/program.ts.
import { type Command, Help } from "commander";
import { it } from "vitest";
import { exitCodes } from "../../../cli/exit-code.js";
import { makeProgram } from "../../../cli/program.js";
import type { Terminal } from "../../../cli/terminal.js";
import { code, expectSection, table } from "../generated.js";

type Row = readonly [usage: string, description: string];

const page = "docs/reference/cli.md";
const program = makeProgram({} as Terminal, () => undefined);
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

/** The rows of a command and its subcommands: each usage, then its arguments and options. */
function commandRows(command: Command, parents: readonly string[]): Row[] {
  const path = [...parents, command.name()];
  const subcommands = subcommandsOf(command);
  const args = command.registeredArguments.map((argument): Row => {
    const name = `${argument.name()}${argument.variadic ? "..." : ""}`;
    return [argument.required ? `<${name}>` : `[${name}]`, help.argumentDescription(argument)];
  });
  const details = [
    ...args.filter(([, text]) => text !== "").map(([name, text]) => [code(name), markdown(text)]),
    ...optionRows(command),
  ].map(([name, text]): Row => [`&emsp;${name}`, text ?? ""]);
  const usage = `**${code([...path, ...args.map(([name]) => name)].join(" "))}**`;
  const isGroup = subcommands.length > 0 && details.length === 0;
  return [
    ...(isGroup ? [] : [[usage, markdown(command.description())] as const, ...details]),
    ...subcommands.flatMap((one) => commandRows(one, path)),
  ];
}

it("lists every global option", () => {
  expectSection(page, "options", table(["Option", "Description"], optionRows(program)));
});

it("lists every command with its arguments and options", () => {
  const sections = subcommandsOf(program).map((command) => {
    const rows = commandRows(command, []);
    return `### ${command.name()}\n\n${table(["Usage", "Description"], rows)}`;
  });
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
