// Slow background syncs and torn tails are normal, and require neither failover nor operator
// action.
import { expect, it } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import {
  awaitHealthy,
  crashAll,
  knobsWith,
  prepare,
} from "../../jepsen-like/scenarios/directed/persistence/durable-parts.js";

it.each([1, 2, 3, 4])("keeps the primary during a slow background sync, seed %i", (seed) => {
  const stage = new Stage({ seed, knobs: { ...directedKnobs(seed), ...knobsWith(2) } });
  stage.boot();
  const written = prepare(stage, { journal: "written" });
  const { epoch } = stage.shard(0);
  const { journal } = stage.primary(0).disk;
  journal.hangsUntil = stage.now + 8000;
  while (stage.now < journal.hangsUntil) {
    written.put("key");
    stage.runFor(stage.cluster.random.between(1, 400));
  }
  expect(stage.shard(0).epoch).toBe(epoch);
});

it("sets nothing aside after a power cut on the only replica", () => {
  const stage = new Stage({ seed: 1, knobs: { ...directedKnobs(1), ...knobsWith(1) } });
  stage.boot();
  prepare(stage).fill(5);
  expect(crashAll(stage, { power: "random" })).toBe("lossy");
  awaitHealthy(stage);
  stage.runFor(3000);
  expect(stage.others().flatMap(({ disk }) => [...disk.journal.setAside.keys()])).toEqual([]);
});
