// The parts of the worker scenarios that need no processes: fault plans, and the progress check.
import { expect, it } from "vitest";
import { awaitProgress } from "../../jepsen-like/workers/checks.js";
import type { WorkerScenario } from "../../jepsen-like/workers/model.js";
import { faultNamesOf, faultsOfSeed } from "../../jepsen-like/workers/plan.js";
import { Violation } from "../../src/drill/checkers/violation.js";

const checkSafety = async (): Promise<void> => undefined;

it.each([1, -4, 2 ** 31])("covers every fault with the seeds from %i", (first) => {
  const scenario = { ownFaults: ["own"] } as unknown as WorkerScenario;
  const names = faultNamesOf(scenario);
  const seeds = Array.from({ length: 2 * names.length }, (_, at) => first + at);
  expect(names).toContain("own");
  expect(new Set(seeds.map((seed) => faultsOfSeed(scenario, seed).at(-1)))).toEqual(new Set(names));
});

it("accepts a backlog that drains", async () => {
  const states = [["a", "b"], []];
  const backlog = async () => states.shift() ?? [];
  const progressMs = { fixed: 0, each: 100_000 };
  expect(await awaitProgress({ checkSafety, backlog, progressMs }, "after kill")).toBe(2);
});

it("fails a backlog that stays beyond the time for its size", async () => {
  const model = { checkSafety, backlog: async () => ["a", "b"], progressMs: { fixed: 1, each: 2 } };
  await expect(awaitProgress(model, "after kill")).rejects.toThrow(
    "worker-progress: after kill, 2 of a backlog of 2 remain after 5 ms\n  a\n  b",
  );
});

it("checks safety even if there is no backlog", async () => {
  const model = {
    checkSafety: () => Promise.reject(new Violation("worker-safety", "a row has changed")),
    backlog: async () => [],
    progressMs: { fixed: 0, each: 0 },
  };
  await expect(awaitProgress(model, "after kill")).rejects.toThrow("a row has changed");
});
