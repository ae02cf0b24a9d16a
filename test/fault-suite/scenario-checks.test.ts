// The checks that make a scenario do what its name says, and those of live resharding and soak
// runs, on forged input.
import { describe, expect, it } from "vitest";
import { type AdminAction, AdminHistory } from "../../jepsen-like/admin-history.js";
import { checkAdminHistory } from "../../jepsen-like/invariants/admin-model.js";
import { checkExitCode } from "../../jepsen-like/scenarios/live/change-nemeses.js";
import { changes, refillsDrainedNode } from "../../jepsen-like/scenarios/live/changes.js";
import {
  liveScenarioNamed,
  liveScenarioOf,
} from "../../jepsen-like/scenarios/live/live-scenarios.js";
import { planOfScenario } from "../../jepsen-like/scenarios/registry.js";
import { faultGaps, isDefining, isLive, scenarios } from "../../jepsen-like/scenarios/scenarios.js";
import { SlotHistory } from "../../jepsen-like/world/live/slot-history.js";
import { checkGrowth, type ResourceSample } from "../../src/drill/checkers/growth.js";
import { resourcesSvg } from "../../src/drill/report/charts.js";

it.each(scenarios)("$name has its defining faults in each world that offers it", (scenario) => {
  for (const seed of [1, 2, 3]) {
    const { faults } = planOfScenario(scenario, seed);
    expect(faults.some(({ name }) => isDefining(scenario, name))).toBe(true);
  }
  if (isLive(scenario)) expect(liveScenarioOf(scenario).defining).not.toEqual([]);
  else expect(() => liveScenarioNamed(scenario.name)).toThrow(/no live scenario/);
});

it("does not pass a resharding run that only killed nodes", () => {
  expect(faultGaps("reshard-storm", { "kill-primary": 9, "move-shard": 0 })).toHaveLength(1);
  expect(faultGaps("reshard-storm", { "move-shard": 1 })).toEqual([]);
});

it("follows shard IDs through a split and a merge", () => {
  const history = new SlotHistory(
    [
      { lo: 0, hi: 9 },
      { lo: 10, hi: 19 },
    ] as never,
    5,
  );
  const operations = [
    { kind: "merge", phase: "done", endedAt: 30, shard: 0, other: 1 },
    { kind: "split", phase: "aborted", endedAt: 10, shard: 0, at: 3 },
    { kind: "split", phase: "done", endedAt: 20, shard: 1, at: 15 },
  ];
  history.apply(operations);
  history.apply(operations);
  const ranges = [19, 20, 30].map((index) => Object.values(history.slotsAt(1, index)).join("-"));
  expect(ranges).toEqual(["10-19", "10-14", "15-19"]);
  expect(history.slotsAt(0, 30)).toEqual({ lo: 0, hi: 14 });
});

it("rejects an exit code that contradicts the change", () => {
  expect(() => checkExitCode(0, "aborted", "")).toThrow(/^admin/);
  expect(() => checkExitCode(1, "done", "")).toThrow(/^admin/);
  expect(() => checkExitCode(-1, "aborted", "")).toThrow(/^admin/);
  expect(() => checkExitCode(4, "done", "")).not.toThrow();
});

it("recognizes the leader's rebalance onto a drained node by its moves, whatever its reason", () => {
  const rebalance = (id: number, node: string) => [
    { id, kind: "rebalance", reason: "any text" },
    { id: id + 1, kind: "move", parent: id, to: { node } },
  ];
  const drain = { id: 3, kind: "drain", node: "n2" };
  const all = [...rebalance(1, "n2"), drain, ...rebalance(4, "n1"), ...rebalance(6, "n2")];
  expect(all.filter((one) => refillsDrainedNode(one, all, "n2")).map(({ id }) => id)).toEqual([6]);
});

it("splits no shard whose halves would get too little of a namespace's limit", async () => {
  const shardOf = (id: number, lo: number, hi: number) => {
    return { id, slots: { lo, hi }, primary: { node: "n1" }, backups: [] };
  };
  const all = [shardOf(0, 0, 254), shardOf(1, 255, 16_383)];
  const cluster = { primaries: async () => new Map([["n1", all]]), leader: async () => undefined };
  const random = { pick: (among: unknown[]) => among[0] };
  const split = (slot?: number) => changes["split-shard"]({ cluster, random, slot } as never);
  expect((await split())?.args).toEqual(["shard", "split", "1"]);
  expect(await split(7)).toBeUndefined();
});

it("accepts a stale policy read only if no leader confirmed it", () => {
  const history = new AdminHistory();
  const add = (at: number, action: AdminAction, result: object) => {
    const operation = history.begin({ operator: 0, action, requestId: "", invokedAt: at });
    return Object.assign(operation, { ending: "ok", endedAt: at + 1 }, result);
  };
  add(0, { f: "create", name: "a", mark: 1 }, { replies: [{ index: 10, value: 0 }] });
  add(2, { f: "flush", name: "a" }, { replies: [{ index: 11, value: 0 }] });
  const read = add(4, { f: "read", name: "a" }, { seen: { version: 10, generation: 1, mark: 1 } });
  const end = { namespace: () => ({ version: 11, generation: 2, mark: 1 }), handOvers: new Map() };
  checkAdminHistory(history, end);
  read.isConfirmed = true;
  expect(() => checkAdminHistory(history, end)).toThrow(/^admin/);
});

describe.each(["memory", "descriptors", "disk"])("a soak test's %s", (resource) => {
  const seriesOf = (valueAt: (at: number) => number) => {
    const samples = Array.from({ length: 200 }, (_, at): ResourceSample => {
      return { at, pid: 1, memory: 0, descriptors: 0, disk: 0, [resource]: valueAt(at) };
    });
    return new Map([["n1", samples]]);
  };
  const garbage = (at: number) => 20 * (at % 7);

  it("fails on a leak that is smaller than its fluctuation, and plots it", () => {
    const series = seriesOf((at) => garbage(at) + at / 2);
    expect(() => checkGrowth(series)).toThrow(/^growth: n1/);
    expect(resourcesSvg(series).match(/class="rate"/g)).toHaveLength(3);
  });

  it("passes if it levels off", () => {
    expect(() => checkGrowth(seriesOf((at) => garbage(at) + Math.min(at, 110)))).not.toThrow();
  });
});
