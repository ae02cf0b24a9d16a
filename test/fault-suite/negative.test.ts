// The fault suite can fail: with a protocol rule removed or the clock assumption violated, the
// right checker catches one of a few seeds.

import { afterEach, expect, it, vi } from "vitest";
import { ExplainedLosses } from "../../jepsen-like/invariants/explained-losses.js";
import { splitBrainBeyondBound } from "../../jepsen-like/scenarios/directed/cluster/limits.js";
import { runDirected } from "../../jepsen-like/scenarios/directed/directed.js";
import type { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import { runScenario } from "../../jepsen-like/scenarios/run-scenario.js";
import { DedupeTable } from "../../src/core/cache/dedupe.js";
import { TakeoverWaits } from "../../src/core/control/lease/takeover.js";
import { InSyncSet } from "../../src/core/replication/in-sync.js";
import { Comparison } from "../../src/core/replication/verify/comparison.js";
import { LeaseDriver } from "../../src/driver/lease-driver.js";
import { WarmRestart } from "../../src/driver/restart.js";
import { ShardDriver } from "../../src/driver/shard/shard-driver.js";
import { families, firstFailure } from "./seeds.js";

afterEach(() => {
  vi.restoreAllMocks();
});

it("finds two primaries when clock rates differ by more than the bound", () => {
  const only = ["isolate-primary", "cut-from-leader", "pause-primary"] as const;
  const failure = firstFailure(1, 20, { only, clockSpreadPct: 45 });
  expect(failure?.by).toBe("I7");
});

it("finds two primaries beyond the clock drift bound, and none within it", async () => {
  const beyond = [1, 2, 3].map((seed) => runDirected(splitBrainBeyondBound, seed).failure?.by);
  expect(beyond).toContain("I7");
  for (const seed of [1, 2, 3])
    expect((await runScenario("split-brain", seed)).failure).toBeUndefined();
});

it("permits the loss of asynchronous writes, and of all in-sync replicas at once", async () => {
  for (const name of ["async-loss", "all-copies-lost", "last-in-sync-lost"]) {
    for (const seed of [1, 2])
      expect((await runScenario(name, seed)).failure, name).toBeUndefined();
  }
});

it.each([
  ["finds a cold start after graceful stops", "close", "I57"],
  ["permits a cold start after crashes", "kill", undefined],
] as const)("%s", (_, how, by) => {
  vi.spyOn(WarmRestart.prototype, "replicasOf").mockReturnValue(undefined);
  const script = (stage: Stage) => {
    stage.runFor(3000);
    new ExplainedLosses(stage.cluster, []).start();
    for (const node of stage.others()) {
      if (how === "close") node.close();
      else stage.kill(node);
    }
    stage.until("all exits", () => stage.others().every(({ running }) => !running));
  };
  expect(runDirected({ name: how, rule: "I57", script }, 1).failure?.by).toBe(by);
});

it("finds a verification that raises a false alarm", async () => {
  const receive = Comparison.prototype.receive;
  vi.spyOn(Comparison.prototype, "receive").mockImplementation(function (
    this: Comparison,
    result,
    now,
  ) {
    return receive.call(this, { ...result, digests: [] }, now);
  });
  expect((await runScenario("async-loss", 1)).failure?.by).toBe("I58");
});

it("finds a reply under an older config than the effective one", async () => {
  expect((await runScenario("effective-too-soon", 1)).failure).toBeUndefined();
  vi.spyOn(ShardDriver.prototype, "configsLoggedTo", "get").mockReturnValue(10 ** 9);
  expect((await runScenario("effective-too-soon", 1)).failure?.by).toBe("I17");
});

it("finds a primary that serves without a lease", () => {
  vi.spyOn(LeaseDriver.prototype, "hasLease").mockReturnValue(true);
  expect(firstFailure(1, 20, { only: families.partition })?.by).toBe("I7");
});

it("finds a new primary that does not wait for the lease of one that was replaced", async () => {
  expect((await runScenario("lease-copied-machine", 1)).failure).toBeUndefined();
  vi.spyOn(TakeoverWaits.prototype, "isOver").mockReturnValue(true);
  expect((await runScenario("lease-copied-machine", 1)).failure?.by).toBe("I7");
});

it("finds an acknowledgement that did not wait for the in-sync replicas", () => {
  vi.spyOn(InSyncSet.prototype, "ackedByAll").mockImplementation((last) => last);
  expect(firstFailure(1, 20, { only: families.kill })?.by).toMatch(/^I1[01]$/);
});

it("finds a retry that was applied again", () => {
  vi.spyOn(DedupeTable.prototype, "lookup").mockReturnValue({ kind: "new" });
  const failure = firstFailure(1, 40, { only: families.partition });
  expect(failure?.by).toMatch(/^(?:I16|AssertionError|linearizability|counter)$/);
});
