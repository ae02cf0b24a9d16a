// A short live fault suite run: real processes are killed, paused and partitioned under load.
// It checks correctness, not speed.
import { expect, it } from "vitest";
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
