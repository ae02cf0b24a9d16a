// `npm run chaos -- --mutants`: mutation testing. It removes each protocol rule in turn, expects a
// test to fail, and prints the results as a table or JSON.

import { appendFileSync, readFileSync } from "node:fs";
import { labelOf } from "../../src/drill/checkers/guarantees.js";
import { counted } from "../../src/drill/report/verdict.js";
import { catalogue } from "../mutants/catalogue.js";
import { killPage } from "../mutants/kill-page.js";
import { killTable, mutantsJson } from "../mutants/kill-table.js";
import type { Mutant } from "../mutants/mutant.js";
import { isClean, type MutantResult, runMutants } from "../mutants/run-mutants.js";
import { makeParentDir, writeText } from "./files.js";
import { type Options, UsageError } from "./options.js";

/** The exit code is 1 if a mutant survived or the unmodified program fails, 3 if time ran out. */
export async function mutantsCommand(options: Options): Promise<number> {
  const { json, report: page, results: path, minutes = Number.POSITIVE_INFINITY } = options;
  const selected = selectMutants(options);
  const results = new Map(
    path === undefined ? [] : openResults(path).map((one) => [one.name, one]),
  );
  // Earlier survivors come last, so that each resumed run makes progress.
  const pending = [
    ...selected.filter(({ name }) => !results.has(name)),
    ...selected.filter(({ name }) => results.get(name)?.killed === false),
  ];
  let done = selected.length - pending.length;
  process.stderr.write(`Mutants: ${pending.length} to run, ${done} killed earlier\n`);
  const { baseline } = await runMutants({
    mutants: pending,
    deadline: performance.now() + minutes * 60_000,
    onResult: (result) => {
      results.set(result.name, result);
      process.stderr.write(`[${++done}/${selected.length}] ${resultText(result)}\n`);
    },
    onConfirmed: (confirmed) => {
      const lines = confirmed.map((result) => `${JSON.stringify(result)}\n`);
      if (path !== undefined) appendFileSync(path, lines.join(""));
    },
  });
  const mutants = selected.flatMap(({ name }) => results.get(name) ?? []);
  const report = { mutants, baseline, remaining: selected.length - mutants.length };
  if (page !== undefined) writeText(page, killPage(report));
  const text = json ? JSON.stringify(mutantsJson(report)) : killTable(report);
  process.stdout.write(`${text}\n`);
  if (isClean(report)) return 0;
  return isClean({ ...report, remaining: 0 }) ? 3 : 1;
}

/** Parts are contiguous, because neighboring mutants share their runs of the unmodified program. */
export function selectMutants({ scenario, part }: Options): readonly Mutant[] {
  const mutants = catalogue.filter(
    (one) => scenario === undefined || ("scenarios" in one && one.scenarios.includes(scenario)),
  );
  if (mutants.length === 0) throw new UsageError(`no mutant uses the scenario "${scenario}"`);
  if (part.count > mutants.length) {
    throw new UsageError(
      `--part: cannot divide ${mutants.length} mutants into ${part.count} parts`,
    );
  }
  const endOf = (index: number): number => Math.floor((index * mutants.length) / part.count);
  return mutants.slice(endOf(part.index - 1), endOf(part.index));
}

/** Creates the file if necessary, so that an unwritable path fails before any mutant runs. */
function openResults(path: string): MutantResult[] {
  try {
    makeParentDir(path);
    const lines = readFileSync(path, { encoding: "utf8", flag: "a+" }).split("\n");
    return lines.flatMap((line, index) => {
      if (line === "") return [];
      const result = JSON.parse(line) as MutantResult | null;
      if (typeof result?.name === "string" && typeof result.killed === "boolean") return result;
      throw new Error(`line ${index + 1} is not the result of a mutant`);
    });
  } catch (error) {
    throw new UsageError(`--results ${path}: ${error instanceof Error ? error.message : error}`);
  }
}

function resultText({ name, killed, by, seeds, milliseconds, message }: MutantResult): string {
  const end = killed ? `killed by ${labelOf(by)}` : "SURVIVED";
  const line = `${name}: ${end} after ${counted(seeds, "run")}, ${milliseconds} ms`;
  return killed || message === "" ? line : `${line} (${message.split("\n")[0]})`;
}
