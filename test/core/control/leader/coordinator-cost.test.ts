// The leader's work, counted in shard visits, does not grow with the number of applied entries, and
// planning is not quadratic in the number of shards.
import { expect, it } from "vitest";
import { instant } from "../../../../src/base/time.js";
import { Coordinator } from "../../../../src/core/control/leader/coordinator.js";
import { planRebalance } from "../../../../src/core/control/leader/placement/rebalance.js";
import type { ControlState } from "../../../../src/core/control/state/control-state.js";
import type { Term } from "../../../../src/model/ids.js";
import type { Shard } from "../../../../src/model/shard-map.js";
import { Machine } from "../machine.js";

/** Wraps shards to count accesses to one field. */
function withReadCounter(
  shards: readonly Shard[],
  field: keyof Shard,
  onRead: () => void,
): Shard[] {
  return shards.map((shard) => {
    const value = shard[field];
    return Object.defineProperty({ ...shard }, field, {
      enumerable: true,
      get() {
        onRead();
        return value;
      },
    });
  });
}

/** Three nodes that hold all shards, and one that has none. */
function withEmptyNode(shardCount: number): ControlState {
  const machine = new Machine().bootstrap(shardCount);
  const members = ["n1", "n2", "n3", "n4"].map((node) => machine.register(node));
  const shards = machine.state.shards.map((shard, at) => {
    const [primary, backup] = [members[at % 3], members[(at + 1) % 3]];
    if (primary === undefined || backup === undefined) throw new Error("three nodes");
    const epoch = machine.index as Shard["epoch"];
    return { ...shard, epoch, ordinal: 1, primary, backups: [backup], inSync: [primary, backup] };
  });
  return { ...machine.state, shards };
}

it.each([4096, 16_384])(
  "visits a near-constant number of shards per tick with %i shards",
  (count) => {
    let visits = 0;
    const shards = withReadCounter(withEmptyNode(count).shards, "backups", () => visits++);
    let state: ControlState = { ...withEmptyNode(count), shards };
    const coordinator = new Coordinator({ expectedNodes: 4 });
    coordinator.onApplied(state, instant(0));
    coordinator.becomeLeader(1 as Term, instant(0));
    const ticks = 20;
    visits = 0;
    for (let tick = 1; tick <= ticks; tick++) {
      const now = instant(tick * 25);
      coordinator.tick(now);
      coordinator.ready();
      for (let entry = 0; entry < 10; entry++) {
        state = { ...state, appliedIndex: state.appliedIndex + 1 };
        coordinator.onApplied(state, now);
        coordinator.ready();
      }
    }
    const visitsPerShard = 10;
    expect(visits).toBeGreaterThan(0);
    expect(visits).toBeLessThan((ticks + 4) * 4096 * visitsPerShard);
  },
);

it("visits no shard while nothing changes and no deadline passes", () => {
  let visits = 0;
  const state = withEmptyNode(64);
  const shards = withReadCounter(state.shards, "primary", () => visits++);
  const coordinator = new Coordinator({ expectedNodes: 4 });
  coordinator.onApplied({ ...state, shards }, instant(0));
  coordinator.becomeLeader(1 as Term, instant(0));
  const visitsBetween = (from: number, to: number): number => {
    visits = 0;
    for (let now = from; now < to; now += 25) {
      coordinator.tick(instant(now));
      coordinator.ready();
    }
    return visits;
  };
  expect(visitsBetween(0, 5000)).toBeGreaterThan(0);
  expect(visitsBetween(5000, 25_000)).toBe(0);
});

it.each([300, 3000])("plans a rebalance of %i shards with a few visits to each", (count) => {
  let visits = 0;
  const state = withEmptyNode(count);
  const shards = withReadCounter(state.shards, "id", () => visits++);
  const plan = planRebalance({ ...state, shards });
  expect(plan.length).toBeGreaterThan(count / 4);
  expect(visits).toBeLessThan(50 * count);
});
