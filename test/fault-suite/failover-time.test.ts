// How long a shard is unavailable after its primary dies, in simulated time, so that the result
// does not depend on the machine.
import { expect, it } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import type { SimNode } from "../../jepsen-like/world/sim/sim-node.js";

/** Milliseconds from the death of the picked node until every shard is served again. */
function downtimeMs(seed: number, pick: (stage: Stage) => SimNode): number {
  const stage = new Stage({ seed, knobs: directedKnobs(seed), print: undefined });
  stage.boot();
  stage.runFor(2 * stage.fullLeaseMs);
  const victim = pick(stage);
  stage.kill(victim);
  const since = stage.now;
  stage.eventually("a cluster that serves", () =>
    stage.cluster.control.newest.shards.every(({ id, primary }) => {
      return primary?.node !== victim.id && stage.serves(stage.primary(id), id);
    }),
  );
  return stage.now - since;
}

const seeds = Array.from({ length: 10 }, (_, at) => at + 1);

it("takes less than two seconds when a primary dies", () => {
  for (const seed of seeds) {
    const ms = downtimeMs(seed, (stage) => stage.primary(stage.shardOffLeader().id));
    expect(ms, `seed ${seed}`).toBeLessThan(2000);
  }
});

it("takes less than three seconds when the leader dies, too", () => {
  for (const seed of seeds) {
    const ms = downtimeMs(seed, (stage) => stage.leader());
    expect(ms, `seed ${seed}`).toBeLessThan(3000);
  }
});
