// Each cell of the table "What fails" in docs/operations/stretched-cluster.md has a simulation
// that quotes it, so neither can change without the other.
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { tableCases } from "../../jepsen-like/scenarios/directed/regions/what-fails.js";

const columns = ["fails", "serves", "reads", "outage", "lost", "cure"] as const;

it("has a scenario for each table cell, and a cell for each scenario", () => {
  const page = readFileSync("docs/operations/stretched-cluster.md", "utf8");
  const [, section = ""] = page.split("## What fails\n");
  const [block = ""] = section.split("\n\n").filter((part) => part.startsWith("|"));
  const documented = block
    .split("\n")
    .slice(2)
    .flatMap((row) => {
      const [fails = "", ...cells] = row.split("|").slice(1, -1);
      return cells.map((cell, at) => `${fails.trim()} | ${columns[at + 1]}: ${cell.trim()}`);
    });
  const checked = tableCases.flatMap(({ cells }) =>
    columns.slice(1).flatMap((column) => {
      const cell = cells[column];
      return cell === undefined ? [] : [`${cells.fails} | ${column}: ${cell}`];
    }),
  );
  expect([...new Set(checked)].sort()).toEqual(documented.sort());
});
