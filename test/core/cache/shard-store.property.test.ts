// Random operations against the reference model, on a primary and a backup that applies its
// records.
import fc from "fast-check";
import { describe, it } from "vitest";
import { ShardWorld } from "./shard-world.js";
import { anySteps } from "./steps.js";

describe("a shard's store", () => {
  it("matches the reference model, as does a backup that applies its records", () => {
    fc.assert(
      fc.property(anySteps, fc.boolean(), (steps, lagging) => {
        const world = new ShardWorld({ lagging });
        for (const step of steps) world.run(step);
      }),
      { numRuns: 60 },
    );
  });
});
