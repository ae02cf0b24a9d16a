// A short run of the migration scenario, with real importers and nodes. The nightly job runs all
// its faults.
import { expect, it } from "vitest";
import { KeyHistory } from "../../../jepsen-like/workers/import/key-history.js";
import { importScenario } from "../../../jepsen-like/workers/import/scenarios.js";
import { runWorkerSeed } from "../../../jepsen-like/workers/run-seed.js";
import { hasRedis7 } from "../../support/redis-server.js";

/** Avoids the ports of other tests' clusters. */
const basePort = 26_000;

it.skipIf(!hasRedis7())(
  "passes the migration scenario (needs redis-server 7 or newer)",
  async () => {
    const lines: string[] = [];
    const faults = ["freeze-phase-change", "lose-shard"];
    const log = (line: string): number => lines.push(line);
    const report = await runWorkerSeed(importScenario, { seed: 1, faults, basePort, log });
    expect(report, lines.join("\n")).toMatchObject({ injected: faults, violation: undefined });
    expect(report.requests).toBeGreaterThan(20);
  },
);

it("has a model that allows a lagging source, but no damaged one", () => {
  const history = new KeyHistory();
  const observe = (state: Parameters<KeyHistory["observe"]>[0]) =>
    history.observe(state, history.floor);
  history.acknowledge(history.begin(false), false);
  expect([observe(0), observe(1)]).toEqual([undefined, undefined]);
  for (const state of [0, 2, null, "partial: 1"] as const) expect(observe(state)).toBeDefined();
  history.acknowledge(history.begin(true), true);
  expect([observe(1), observe(null)]).toEqual(["it is 1, although it had request 2", undefined]);
});
