// Random stops, starts and resharding in the simulator lose no acknowledged write.
import { expect, it } from "vitest";
import { runRestarts } from "../../jepsen-like/scenarios/restarts/run.js";
import { repetitions } from "../support/repetitions.js";

const seeds = Array.from({ length: repetitions({ usual: 8, thorough: 60 }) }, (_, at) => at + 1);

it.each(seeds)("keeps the data of --scenario restarts --seed %i", (seed) => {
  const { failure, operations } = runRestarts(seed);
  expect(failure).toBeUndefined();
  expect(operations).toBeGreaterThan(30);
});
