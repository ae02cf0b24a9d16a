// The end of a disk replacement must not take a voter's disk away. That could cost the quorum, and
// the checker would blame the product for it.
import { expect, it } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";

it.each(["running", "stopped"])("keeps a new disk that votes while all nodes are %s", (state) => {
  const stage = new Stage({ seed: 1, knobs: { ...directedKnobs(1), autoVoters: true } });
  stage.boot();
  stage.runFor(2 * stage.fullLeaseMs);
  const node = stage.primary(stage.shardOffLeader().id);
  const firstStore = node.disk.storeId;
  node.restartEmpty();
  const votingStore = () => node.membership?.voters.find(({ id }) => id === node.id)?.storeId;
  stage.until(
    "a vote for the new disk",
    () => (votingStore() ?? firstStore) !== firstStore,
    60_000,
  );
  const newStore = votingStore();

  if (state === "stopped") for (const one of stage.others()) one.kill();
  node.restore();

  expect(node.disk.storeId).toBe(newStore);
});
