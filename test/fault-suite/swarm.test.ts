// Simulation seeds under all faults at once, on all cores, with a check that the faults had an
// effect.
import { expect, it } from "vitest";
import { runJobs } from "../../jepsen-like/pool/seed-pool.js";
import { addCoverage, noCoverage } from "../../jepsen-like/scenarios/coverage.js";
import { withGrayFaults } from "../../jepsen-like/scenarios/gray-plan.js";
import { type Plan, planOf, withData } from "../../jepsen-like/scenarios/plan.js";
import { runPlan } from "../../jepsen-like/scenarios/run-seed.js";
import { repetitions } from "../support/repetitions.js";
import { firstFailure } from "./seeds.js";

/** This many consecutive seeds cover everything that the suite is meant to provoke. */
const seeds = 150;
/** Shorter than the command-line default. */
const faultsMs = 12_000;

/** These reach rare events. If they no longer do, the test only takes longer. */
const rareSeeds = [47, 48, 105];
const batchSize = 10;

/** Separates a few plans that have every kind of fault from those that only repeat them. */
function dividePlans(): { readonly essential: Plan[]; readonly further: Plan[] } {
  const essential: Plan[] = [];
  const further: Plan[] = [];
  const planned = new Set<string>();
  for (let seed = 1; seed <= seeds; seed++) {
    const drawn = withGrayFaults(planOf(seed, { faultsMs }));
    // Data makes a run slower, so only some of these plans have it.
    const plan = seed % 4 === 2 ? withData(drawn) : drawn;
    const hasNewFault = plan.faults.some(({ name }) => !planned.has(name));
    for (const { name } of plan.faults) planned.add(name);
    (hasNewFault || rareSeeds.includes(seed) ? essential : further).push(plan);
  }
  return { essential, further };
}

it("keeps every invariant under all faults, which take effect", async () => {
  let reached = noCoverage;
  const failures: string[] = [];
  const missing = () => Object.entries(reached).filter(([, count]) => count === 0);
  const run = (plans: readonly Plan[]): Promise<void> => {
    const jobs = plans.map((plan) => ({ plan }));
    return runJobs(jobs, {}, ({ seed, failure, coverage, lastEvents }) => {
      reached = addCoverage(reached, coverage);
      if (failure === undefined) return;
      failures.push([`seed ${seed}: ${failure.message}`, ...lastEvents.slice(-40)].join("\n"));
    });
  };
  const { essential, further } = dividePlans();
  await run([...essential, ...further.splice(0, repetitions({ usual: 0, thorough: seeds }))]);
  while (missing().length > 0 && further.length > 0) {
    console.info(`running more seeds to reach ${missing().map(([name]) => name)}`);
    await run(further.splice(0, batchSize));
  }
  expect(failures.join("\n\n")).toBe("");
  expect(missing()).toEqual([]);
});

it("drops a checkpoint being loaded when a merge reassigns its shard id", () => {
  expect(firstFailure(2_612_271_547, 1)).toBeUndefined();
});

it("does not let two attempts of a blocking pop replace each other without end", () => {
  expect(runPlan(planOf(208_182_054)).failure).toBeUndefined();
});
