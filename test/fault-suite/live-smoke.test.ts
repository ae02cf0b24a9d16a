// A short live fault suite run: real processes are killed, paused and partitioned under load.
// It checks correctness, not speed.
import { expect, it } from "vitest";
import { liveScenarioNamed } from "../../jepsen-like/scenarios/live/live-scenarios.js";
import { runLive } from "../../jepsen-like/scenarios/live/run-live.js";
import { repetitions } from "../support/repetitions.js";

/** The duration of the fault phase. Each nemesis runs at least once. */
const seconds = repetitions({ usual: 20, thorough: 50 });
const seed = 3;

it("survives a kill, a pause and a partition of real processes", async () => {
  const lines: string[] = [];
  const receive = (line: string): number => lines.push(line);
  const report = await runLive({
    scenario: "smoke",
    seconds,
    completesRound: true,
    seed,
    log: receive,
  });
  const { failures, faults, operations, availability, coverage } = report;
  console.info(
    `seed ${seed}\n${lines.join("\n")}\n${JSON.stringify({ operations, availability })}`,
  );
  expect(failures).toEqual([]);
  // Every fault took effect, regardless of machine load.
  expect(Object.keys(faults).sort()).toEqual([
    "isolate-primary",
    "kill-primary",
    "pause-1.5-leases",
  ]);
  expect(coverage["failover"]).toBeGreaterThan(0);
  expect(operations.ok).toBeGreaterThan(100);
});

it("reshards real processes while operators change policies", async () => {
  const nemeses = [
    "split-shard",
    "merge-shards",
    "move-shard-under-fault",
    "flip-policies",
  ] as const;
  const scenario = { ...liveScenarioNamed("reshard-storm"), nodes: 3, shards: 3 };
  const { failures, changes, coverage } = await runLive(
    { scenario: "reshard-storm", seconds: 0, completesRound: true, seed, log: console.info },
    { ...scenario, nemeses, defining: nemeses },
  );
  expect(failures).toEqual([]);
  // On a busy machine, a change may also be aborted.
  const kinds = Object.keys(changes).map((result) => result.split(" ")[0]);
  expect(kinds).toEqual(expect.arrayContaining(["split", "merge"]));
  expect(changes["policy change done"]).toBeGreaterThan(0);
  expect(coverage["policyReads"]).toBeGreaterThan(0);
});
