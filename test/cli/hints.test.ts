// Every `cachectl` command that a message suggests has existing verbs and flags.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { expect, it } from "vitest";
import { makeProgram } from "../../cli/program.js";
import { repoRoot } from "../tooling/scratch.js";

const program = makeProgram({} as never, () => undefined);
const subcommand = (of: Command, word = "") =>
  of.commands.find((one) => [one.name(), ...one.aliases()].includes(word));

/** The first word that cachectl would reject. A hint may end before its arguments. */
function unknownWord(words: readonly string[]): string | undefined {
  const path = [program];
  for (const word of words) {
    const current = path.at(-1) ?? program;
    const next = subcommand(current, word);
    if (next !== undefined) path.push(next);
    else if (/^--?[a-z]/.test(word)) {
      // Commander has no public accessor for the default subcommand.
      const implied = subcommand(current, Reflect.get(current, "_defaultCommandName")) ?? [];
      const flags = path
        .concat(implied)
        .flatMap(({ options }) => options.flatMap(({ long, short }) => [long, short]));
      if (![...flags, "--help"].includes(word.replace(/=.*/, ""))) return word;
    } else if (/^[a-z-]+$/.test(word) && current.registeredArguments.length === 0) {
      if (current.commands.length > 0) return word;
    }
  }
  return undefined;
}

/** Outside quotes, "cachectl" may also be the subject of a sentence. */
function hintsIn(text: string): string[][] {
  const code = text.replace(/^\s*(?:\/\/|\/?\*|#).*$/gm, "").replace(/\$\{[^}]*\}/g, "VALUE");
  return [...code.matchAll(/(.?)cachectl ((?:(?!\. | or )[^`"\\,;:(){\n])*)/g)].flatMap(
    ([, before, rest = ""]) => {
      const words = rest.trim().split(/ +/);
      return before === "`" || subcommand(program, words[0]) ? [words] : [];
    },
  );
}

it("accepts the commands that messages and deployment files suggest", () => {
  const files = ["src", "cli", "ops"].flatMap((folder) =>
    readdirSync(join(repoRoot, folder), { recursive: true, encoding: "utf8" })
      .filter((name) => /\.(?:tsx?|ya?ml|txt)$/.test(name) && !name.startsWith("gen"))
      .map((name) => join(repoRoot, folder, name)),
  );
  const hints = files.flatMap((file) => hintsIn(readFileSync(file, "utf8")));
  expect(hints.length).toBeGreaterThan(80);
  expect(hints.filter(unknownWord).map((words) => words.join(" "))).toEqual([]);
});

it("finds a wrong verb or flag", () => {
  const text = '"run `cachectl invalidate --key a`, `cachectl raft fix` or `cachectl repair`"';
  expect(hintsIn(text).map(unknownWord)).toEqual(["--key", "fix", "repair"]);
});
