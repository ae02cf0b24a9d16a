// The fault suite can fail: with a protocol rule removed or the clock assumption violated, the
// right checker catches one of a few seeds.
import { afterEach, expect, it, vi } from "vitest";
import { runDirected } from "../../jepsen-like/scenarios/directed/directed.js";
import { splitBrainBeyondBound } from "../../jepsen-like/scenarios/directed/limits.js";
import { runScenario } from "../../jepsen-like/scenarios/run-scenario.js";
import { DedupeTable } from "../../src/core/cache/dedupe.js";
import { TakeoverWaits } from "../../src/core/control/lease/takeover.js";
import { InSyncSet } from "../../src/core/replication/in-sync.js";
import { LeaseDriver } from "../../src/driver/lease-driver.js";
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
