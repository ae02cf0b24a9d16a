// `npm run chaos -- --mutants`: mutation testing. It removes each protocol rule in turn, expects a
// test to fail, and prints the results as a table or JSON.

import { catalogue } from "../mutants/catalogue.js";
import { killTable, mutantsJson } from "../mutants/kill-table.js";
import { isClean, runMutants } from "../mutants/run-mutants.js";
import { killPage } from "../report/kill-page.js";
import { writeText } from "./files.js";
import { type Options, UsageError } from "./options.js";

/** The exit code is 1 if a mutant survived or the unchanged program fails. */
export async function mutantsCommand(options: Options): Promise<number> {
  const { json, report: page, scenario } = options;
  const mutants = catalogue.filter(
    (one) => scenario === undefined || ("scenarios" in one && one.scenarios.includes(scenario)),
  );
  if (mutants.length === 0) throw new UsageError(`no mutant is tried by "${scenario}"`);
  const report = await runMutants({ mutants }, (killed) => {
    const { name, seeds, by, milliseconds } = killed;
    const end = killed.killed ? `killed by ${by}` : "SURVIVED";
    const [why = ""] = killed.killed ? [] : killed.message.split("\n");
    const line = `${name}: ${end} after ${seeds} seeds, ${milliseconds} ms`;
    process.stderr.write(why === "" ? `${line}\n` : `${line} (${why})\n`);
  });
  if (page !== undefined) writeText(page, killPage(report));
  const text = json ? JSON.stringify(mutantsJson(report)) : killTable(report);
  process.stdout.write(`${text}\n`);
  return isClean(report) ? 0 : 1;
}
