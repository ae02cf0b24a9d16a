// The fault suite's documentation: the table of guarantees, and the examples in its README.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it } from "vitest";
import { runDirected } from "../../jepsen-like/scenarios/directed/directed.js";
import { Recording } from "../../jepsen-like/world/sim/recording.js";
import { guarantees, labelOf } from "../../src/drill/checkers/guarantees.js";
import { History } from "../../src/drill/history/history.js";
import { makeScratch } from "../tooling/scratch.js";
import { codeBlocks } from "./code-blocks.js";
import { expectSection, table } from "./generated.js";

const page = "docs/reference/invariants.md";
const isNumbered = (id: string): boolean => /^I\d/.test(id);

it("states every invariant of the protocol under the name that the suite prints", () => {
  const [, section = ""] = readFileSync(page, "utf8").split("\n## ");
  const labels = section.match(/(?<=^\| )I\d+ .*?(?=( \(N\))? \|)/gm);
  expect(labels).toEqual([...guarantees.keys()].filter(isNumbered).map(labelOf));
});

it("lists every other guarantee on the reference page", () => {
  const rows = [...guarantees].filter(([id]) => !isNumbered(id));
  expectSection(page, "guarantees", table(["Name", "Guarantee"], rows));
});

/** An example whose imports resolve as if it were in this folder of the suite. */
function example(index: number, folder: string): string {
  const blocks = codeBlocks(readFileSync("jepsen-like/README.md", "utf8"));
  const code = blocks.filter(({ language }) => language === "ts")[index]?.code ?? "";
  return code.replace(/"(\..*)\.js"/g, (_, path: string) => {
    if (path.endsWith("monotonic-epochs")) return '"./checker.js"';
    return JSON.stringify(pathToFileURL(join("jepsen-like", folder, `${path}.ts`)));
  });
}

it("has an example scenario that passes, and an example checker that can fail", async () => {
  using tree = makeScratch();
  tree.write({
    "checker.ts": example(0, "invariants"),
    "scenario.ts": example(1, "scenarios/directed/failover"),
  });
  const load = (name: string) => import(pathToFileURL(join(tree.root, name)).href);
  const { readAfterCrash } = await load("scenario.ts");
  const recording = new Recording();
  const { failure, faults, traceHash } = runDirected(readAfterCrash, 1, { recording });
  expect([failure, faults]).toEqual([undefined, { kill: 1 }]);
  expect(recording.events.filter(({ kind }) => kind === "fault")).toMatchObject([
    { name: "kill", until: expect.any(Number) },
  ]);
  expect(recording.events.filter(({ kind }) => kind === "serving").length).toBeGreaterThan(3);
  expect(runDirected(readAfterCrash, 1).traceHash).toBe(traceHash);

  const { checkMonotonicEpochs } = await load("checker.ts");
  const reversed = new History();
  for (const one of recording.history.operations) {
    reversed.begin({ ...one, invokedAt: -one.endedAt }).endedAt = -one.invokedAt;
  }
  expect(() => checkMonotonicEpochs(reversed)).toThrow(/^I6: #0 .* has an older epoch than #1/);
});
