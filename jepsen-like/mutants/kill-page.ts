// The HTML report of mutation testing: which check detected each mutant, and after how many seeds.

import { labelOf } from "../../src/drill/checkers/guarantees.js";
import { escapeHtml, pageText, tableHtml, verdictHtml } from "../../src/drill/report/page.js";
import { mutantsVerdict } from "./kill-table.js";
import { isClean, type MutantsReport } from "./run-mutants.js";

export function killPage(report: MutantsReport): string {
  const { mutants, baseline } = report;
  const survivors = mutants.filter(({ killed }) => !killed);
  const rows = mutants.map(({ name, rule, killed, seeds, by, where, milliseconds }) => [
    name,
    rule,
    killed ? labelOf(by) : "survived",
    where,
    seeds,
    milliseconds,
  ]);
  const main = [
    verdictHtml(isClean(report), mutantsVerdict(report)),
    ...survivors.map(({ name, message }) => {
      return `<p class="survived">${escapeHtml(`${name} survived. ${message}`)}</p>`;
    }),
    ...baseline.map((failure) => {
      return `<p class="survived">${escapeHtml(`The unmodified program fails: ${failure}`)}</p>`;
    }),
    tableHtml(["mutant", "rule", "killed by", "in", "seeds", "ms"], rows),
  ].join("\n");
  return pageText({ title: "Mutants", main });
}
