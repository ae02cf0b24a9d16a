// A large cache turns over in hours, so that almost none of its working set counts as hot.
import { expect, it } from "vitest";
import { runDirected } from "../../jepsen-like/scenarios/directed/directed.js";
import { workingSet } from "../../jepsen-like/scenarios/directed/memory/working-sets.js";

it("keeps a working set in a cache that turns over every two hours", () => {
  const scenario = workingSet("working-set-turnover-in-hours", 24 * 60_000);
  expect(runDirected(scenario, 1).failure).toBeUndefined();
});
