// Formats the results of mutation testing as a table or as JSON.

import Table from "cli-table3";
import { labelOf } from "../../src/drill/checkers/guarantees.js";
import { isClean, type MutantResult, type MutantsReport } from "./run-mutants.js";

export function mutantsJson({ mutants, baseline, remaining }: MutantsReport): Omit<
  MutantsReport,
  "mutants"
> & {
  readonly mutants: readonly Pick<MutantResult, "name" | "killed" | "seeds" | "by">[];
} {
  return {
    mutants: mutants.map(({ name, killed, seeds, by, ...rest }) => {
      const { rule, where } = rest;
      return { name, killed, seeds, by, rule, where };
    }),
    baseline,
    remaining,
  };
}

/** The table, with the problems below it. */
export function killTable(report: MutantsReport): string {
  const { mutants, baseline } = report;
  const table = new Table({
    head: ["mutant", "rule", "seeds", "killed by", "in", "ms"],
    style: { head: [], border: [] },
  });
  for (const { name, rule, killed, seeds, by, where, milliseconds } of mutants) {
    table.push([name, rule, seeds, killed ? labelOf(by) : "SURVIVED", where, milliseconds]);
  }
  const survivors = mutants.filter(({ killed }) => !killed);
  return [
    table.toString(),
    ...survivors.map(({ name, message }) => `${name} survived ${message}`.trim()),
    ...baseline.map((failure) => `the unmodified program fails: ${failure}`),
    mutantsVerdict(report),
  ].join("\n");
}

export function mutantsVerdict(report: MutantsReport): string {
  const { mutants, remaining } = report;
  const count = mutants.filter(({ killed }) => killed).length;
  const kills = `${count} of ${mutants.length} mutants killed`;
  const text = remaining === 0 ? kills : `${kills}, ${remaining} not run yet`;
  if (!isClean({ ...report, remaining: 0 })) return `Failed: ${text}`;
  return `${remaining === 0 ? "Passed" : "Incomplete"}: ${text}`;
}
