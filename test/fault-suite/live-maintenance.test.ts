// Real processes under load are stopped in turn, started late, and stopped while they start.
import { expect, it } from "vitest";
import { runLive } from "../../jepsen-like/scenarios/live/run-live.js";

it("loses no shard in graceful stops and starts", async () => {
  const options = { seconds: 0, completesRound: true, seed: 1, log: console.info };
  const { failures, faults, operations } = await runLive({ scenario: "maintenance", ...options });
  expect(failures).toEqual([]);
  expect(Object.keys(faults).sort()).toEqual(["stop-all-in-turn", "stop-all-twice"]);
  expect(operations.ok).toBeGreaterThan(100);
});
