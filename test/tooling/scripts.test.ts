// The dispatcher of benchmarks, acceptance tests and fuzzers, and the npm commands that the manual,
// CI and comments name.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { makeScratch, repoRoot } from "./scratch.js";

type Programs = Record<string, Record<string, { file: string; before?: string }>>;

const read = (path: string): string => readFileSync(join(repoRoot, path), "utf8");
const scripts = Object.keys(JSON.parse(read("package.json")).scripts);
const { programs }: { programs: Programs } = await import(
  new URL("../../scripts/programs.js", import.meta.url).href
);
const namesOf = (group: string): string[] => Object.keys(programs[group] ?? {});

function filesBelow(folder: string): string[] {
  return readdirSync(join(repoRoot, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.name === "node_modules" || path === "docs/api") return [];
    if (entry.isDirectory()) return filesBelow(path);
    return /\.(?:md|ts|mjs|sh|ya?ml)$/.test(path) ? [path] : [];
  });
}

/** Matches a script and its first argument. Placeholders, such as NAME or demo:*, do not match. */
const npmRun = /npm run (?:-s |--silent )?([a-z][\w:-]*\w)(?![\w-]|:[\w*])(?: -- ([a-z][\w-]*))?/g;
/** The same for calls of the function `nightly` in .ci/run. */
const nightly = /(?:^ +|\{ |=1 )nightly \S+ ([\w:-]+)(?: ([a-z][\w-]*))?/gm;

function unknownCommands(text: string, pattern: RegExp = npmRun): string[] {
  const exists = (script: string, name: string | undefined): boolean =>
    script in programs && name !== undefined
      ? namesOf(script).includes(name)
      : scripts.includes(script);
  return [...text.matchAll(pattern)]
    .filter(([, script = "", name]) => !exists(script, name))
    .map(([command]) => command);
}

it("names only scripts and programs that exist", () => {
  const wrong = ["bench:sdk", "bench -- absent", "-s absent"].map((rest) => `npm run ${rest}`);
  expect(unknownCommands(wrong.join("\n"))).toEqual(wrong);

  const folders = [".github", "cli", "docs", "jepsen-like", "ops", "scripts", "src", "test"];
  const unknown = ["README.md", ".ci/run", ...folders.flatMap(filesBelow)].flatMap((path) =>
    unknownCommands(read(path)).map((command) => `${path}: ${command}`),
  );
  expect(unknown).toEqual([]);
  expect(unknownCommands(read(".ci/run"), nightly)).toEqual([]);
});

it("has a script for each group, and the files of each program", () => {
  expect(Object.keys(programs).filter((group) => !scripts.includes(group))).toEqual([]);
  const files = Object.values(programs)
    .flatMap((group) => Object.values(group))
    .flatMap(({ file, before }) => (before === undefined ? [file] : [file, before]));
  expect(files.filter((file) => !existsSync(join(repoRoot, file)))).toEqual([]);
});

it.each(["acceptance", "fuzz"])("runs every %s program at night", (group) => {
  const calls = [...read(".ci/run").matchAll(nightly)].filter(([, script]) => script === group);
  expect(calls.map(([, , name]) => name).sort()).toEqual(namesOf(group).sort());
});

it("lists the programs without a name, and rejects an unknown one", () => {
  using tree = makeScratch();
  const listing = tree.node("scripts/dispatch.mjs", "fuzz");
  expect(listing.status).toBe(0);
  expect(listing.stdout.match(/(?<=^ {2})\S+/gm)).toEqual(namesOf("fuzz"));
  const { status, stderr } = tree.node("scripts/dispatch.mjs", "fuzz", "absent");
  expect([status, stderr]).toEqual([2, `fuzz: unknown program "absent"\n${listing.stdout}`]);
});

it.each([
  ["bench", "mix", "built\n--x|a b\n"],
  ["acceptance", "demos", "installed\nbuilt\n--x|a b\n"],
  ["fuzz", "engine", "--x|a b\n"],
])("prepares %s %s, and passes on arguments and the exit code", (group, name, output) => {
  using tree = makeScratch();
  const echo = 'console.log(process.argv.slice(2).join("|")); process.exitCode = 3;';
  tree.write({
    "scripts/prepare.mjs": 'console.log("built");',
    "scripts/install-frameworks.mjs": 'console.log("installed");',
    [programs[group]?.[name]?.file ?? ""]: echo,
  });
  const { status, stdout } = tree.node("scripts/dispatch.mjs", group, name, "--x", "a b");
  expect([status, stdout]).toEqual([3, output]);
});
