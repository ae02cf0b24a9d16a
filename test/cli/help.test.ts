// The layout of `cachectl --help`, for every command.
import type { Command } from "commander";
import { expect, it } from "vitest";
import { makeProgram } from "../../cli/program.js";
import type { Terminal } from "../../cli/terminal.js";
import { clusterSettingHelp } from "../../src/model/cluster-settings.js";
import { shownSettingRows } from "../../src/model/namespace-config.js";
import { cachectl } from "./run-cachectl.js";

type Row = readonly [name: string, description: string];

const namespaceRows = shownSettingRows.map(([, { name, help }]): Row => [name, help]);
const settingsOf: Readonly<Record<string, readonly Row[]>> = {
  "namespace create": namespaceRows,
  "namespace set": namespaceRows,
  "cluster set": Object.entries(clusterSettingHelp),
};

/** Each command that `--help` lists, with the names and descriptions that it documents. */
function pagesOf(command: Command, path: readonly string[]): [string, readonly Row[]][] {
  const help = command.createHelp();
  const options = help.visibleOptions(command).map((one): Row => [one.flags, one.description]);
  const name = path.join(" ");
  const inner = help.visibleCommands(command).filter((one) => command.commands.includes(one));
  const commands = inner.map((one): Row => [help.subcommandTerm(one), one.description()]);
  const args = help
    .visibleArguments(command)
    .filter((one) => one.description !== "")
    .map((one): Row => [one.name(), one.description]);
  return [
    [name, [...args, ...options, ...commands, ...(settingsOf[name] ?? [])]],
    ...inner.flatMap((one) => pagesOf(one, [...path, one.name()])),
  ];
}

const pages = pagesOf(
  makeProgram({} as Terminal, () => undefined),
  [],
);

it("covers the commands that list settings", () => {
  expect(pages.map(([name]) => name)).toEqual(expect.arrayContaining(Object.keys(settingsOf)));
});

it("groups all commands, with the everyday ones first", async () => {
  const { out } = await cachectl(["--help"]);
  const [first, ...others] = out.slice(out.indexOf("Options:")).split("\n\n").slice(1);
  expect(first).toMatch(/^Everyday commands:\n {2}status .*\n {2}get .*\n {2}namespace/s);
  expect(others.at(-1)).toMatch(/^Other commands:.*\n {2}help /s);
});

it.each(pages)("`cachectl %s --help` separates names from descriptions", async (path, rows) => {
  const { code, out } = await cachectl([...path.split(" ").filter(Boolean), "--help"]);
  expect(code).toBe(0);
  // Join wrapped lines, and mark the gap between the two columns.
  const text = out.replace(/\n {3,}/g, " ").replace(/(?<=\S) {2,}/g, " | ");
  for (const [name, description] of rows) expect(text).toContain(`\n  ${name} | ${description}`);
});
