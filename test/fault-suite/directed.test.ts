// Runs every directed scenario once: the unmodified code satisfies the rule that each one targets.
import { expect, it } from "vitest";
import { simulator } from "../../jepsen-like/pool/bundled-simulator.js";

const { directedScenarios, runDirected } = simulator;

it.each(directedScenarios.map((directed) => [directed.name, directed] as const))(
  "passes %s",
  (_name, directed) => {
    expect(runDirected(directed, 1).failure).toBeUndefined();
  },
);

it("has a unique name for every directed scenario", () => {
  const names = directedScenarios.map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
});

it("runs a scenario deterministically", () => {
  const [first] = directedScenarios;
  if (first === undefined) expect.unreachable("there are directed scenarios");
  else expect(runDirected(first, 2).traceHash).toBe(runDirected(first, 2).traceHash);
});
