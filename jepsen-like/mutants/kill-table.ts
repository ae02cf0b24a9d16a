// Formats the results of mutation testing as a table or as JSON.

import Table from "cli-table3";
import type { MutantResult, MutantsReport } from "./run-mutants.js";

export function mutantsJson({ mutants }: MutantsReport): {
  readonly mutants: readonly Pick<MutantResult, "name" | "killed" | "seeds" | "by">[];
} {
  return {
    mutants: mutants.map(({ name, killed, seeds, by, ...rest }) => {
      const { rule, where } = rest;
      return { name, killed, seeds, by, rule, where };
    }),
  };
}

/** The table, with the problems below it. */
export function killTable({ mutants, baseline }: MutantsReport): string {
  const table = new Table({
    head: ["mutant", "rule", "seeds", "killed by", "in", "ms"],
    style: { head: [], border: [] },
  });
  for (const { name, rule, killed, seeds, by, where, milliseconds } of mutants) {
    table.push([name, rule, seeds, killed ? by : "SURVIVED", where, milliseconds]);
  }
  const survivors = mutants.filter(({ killed }) => !killed);
  return [
    table.toString(),
    `${mutants.length - survivors.length} of ${mutants.length} mutants killed`,
    ...survivors.map(({ name, message }) => `${name} survived ${message}`.trim()),
    ...baseline.map((failure) => `the program as it is fails: ${failure}`),
  ].join("\n");
}
