// Seeds in which a stall precedes a crash, with a check that standbys were promoted.
import { expect, it } from "vitest";
import { runScenario } from "../../jepsen-like/scenarios/run-scenario.js";
import { repetitions } from "../support/repetitions.js";

it("loses only changed items when a backup stalls and its primary fails", async () => {
  const seeds = repetitions({ usual: 8, thorough: 60 });
  let promotions = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const { failure, coverage } = await runScenario("standby", seed);
    expect(failure, `seed ${seed}`).toBeUndefined();
    promotions += coverage.standbyPromotion;
  }
  expect(promotions).toBeGreaterThan(seeds / 2);
});
