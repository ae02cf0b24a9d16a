// Random operations against the reference model, on a primary and a backup that applies its
// records.
import fc from "fast-check";
import { describe, it } from "vitest";
import { supportedVersions } from "../../../src/model/cluster-version.js";
import { ShardWorld } from "./shard-world.js";
import { anySteps } from "./steps.js";

const versions = fc.constantFrom(1, 2, supportedVersions.newest);

describe("a shard's store", () => {
  it("matches the reference model, as does a backup that applies its records", () => {
    fc.assert(
      fc.property(anySteps, fc.boolean(), versions, (steps, lagging, version) => {
        const world = new ShardWorld({ lagging, clusterVersion: version });
        for (const step of steps) world.run(step);
      }),
      { numRuns: 60 },
    );
  });
});
