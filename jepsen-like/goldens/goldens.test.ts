// Regression tests that replay fault plans that once failed. They are stored as plans, not as
// seeds, because the plan that a seed generates changes with the suite.
import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { simulator } from "../pool/bundled-simulator.js";
import type { Plan } from "../scenarios/plan.js";

type Golden = {
  /** The fault that it showed, in a sentence or two. */
  readonly fault: string;
  /** The checker that found it. */
  readonly by: string;
  readonly plan: Plan;
};

const here = new URL(".", import.meta.url);
const files = readdirSync(here)
  .filter((name) => name.endsWith(".json"))
  .sort();

describe("plans that once failed", () => {
  it.each(files)("%s passes", (file) => {
    const { fault, by, plan } = JSON.parse(readFileSync(new URL(file, here), "utf8")) as Golden;
    const { failure, lastEvents } = simulator.runPlan(plan);
    const story = [`once by ${by}: ${fault}`, failure?.message, ...lastEvents.slice(-40)];
    expect(failure, story.join("\n")).toBeUndefined();
  });
});
