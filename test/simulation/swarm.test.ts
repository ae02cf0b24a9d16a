// Simulation seeds under all faults at once, on all cores, with a check that the faults had an
// effect.
import { expect, it } from "vitest";
import { runJobs } from "../../jepsen-like/pool/seed-pool.js";
import { addCoverage, noCoverage } from "../../jepsen-like/scenarios/coverage.js";
import { planOf } from "../../jepsen-like/scenarios/plan.js";
import { firstFailure } from "./seeds.js";

/** This many consecutive seeds cover everything that the suite is meant to provoke. */
const seeds = 150;
/** Shorter than the command-line default. */
const faultsMs = 12_000;

it(`keeps every invariant over ${seeds} seeds of all faults, which take effect`, async () => {
  let reached = noCoverage;
  const failures: string[] = [];
  const jobs = Array.from({ length: seeds }, (_, i) => ({ plan: planOf(1 + i, { faultsMs }) }));
  await runJobs(jobs, {}, ({ seed, failure, coverage, lastEvents }) => {
    reached = addCoverage(reached, coverage);
    if (failure === undefined) return;
    failures.push([`seed ${seed}: ${failure.message}`, ...lastEvents.slice(-40)].join("\n"));
  });
  expect(failures.join("\n\n")).toBe("");
  expect(Object.entries(reached).filter(([, count]) => count === 0)).toEqual([]);
});

it("drops a checkpoint being loaded when a merge reassigns its shard id", () => {
  expect(firstFailure(2_612_271_547, 1)).toBeUndefined();
});
