// Regression tests that replay fault plans that once failed. They are stored as plans, not as
// seeds, because the plan that a seed generates changes with the suite.
import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { defaultSettings } from "../../src/model/settings.js";
import { simulator } from "../pool/bundled-simulator.js";
import type { Plan } from "../scenarios/plan.js";

type Golden = {
  /** The bug that the plan exposed, in a sentence or two. */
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
    // A stored plan lacks the settings that were added later.
    const knobs = { ...plan.knobs, settings: { ...defaultSettings, ...plan.knobs.settings } };
    const { failure, lastEvents } = simulator.runPlan({ ...plan, knobs });
    const trace = [`once by ${by}: ${fault}`, failure?.message, ...lastEvents.slice(-40)];
    expect(failure, trace.join("\n")).toBeUndefined();
  });
});
