// Rebalancing gives every node its share in few moves, keeps zones apart and is deterministic. The
// baseline is `hash % N`.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decodeControlState, encodeControlState } from "../../../../../src/core/control/codec.js";
import { loadTolerance } from "../../../../../src/core/control/leader/placement/placement.js";
import {
  loadsOf,
  type PlannedMove,
  planMovesOnto,
  planRebalance,
} from "../../../../../src/core/control/leader/placement/rebalance.js";
import type { ControlState } from "../../../../../src/core/control/state/control-state.js";
import { type Member, replicasOf, type Shard } from "../../../../../src/model/shard-map.js";
import { gib, Machine } from "../../machine.js";

const parameters = { seed: 20_250_104, numRuns: 60 };

/** A cluster with its initial shard placement. */
function placedCluster(options: {
  nodes: readonly string[];
  shards: number;
  copies: number;
  zones?: number;
}): Machine {
  const { nodes, shards, copies, zones } = options;
  const machine = new Machine().bootstrap(shards, { copies });
  for (const [at, name] of nodes.entries()) {
    machine.register(name, { zone: zones === undefined ? "" : `z${at % zones}`, memoryBytes: gib });
  }
  for (let id = 0; id < shards; id++) {
    // Round-robin placement, so that the cluster starts balanced.
    const holders = Array.from(
      { length: copies },
      (_, replica) =>
        nodes[(id + replica * (1 + (Math.floor(id / nodes.length) % 2))) % nodes.length],
    );
    const [primary = "", ...backups] = new Set(holders.map((name) => name ?? ""));
    machine.serve(id, primary, ...backups);
  }
  return machine;
}

const names = (count: number) => Array.from({ length: count }, (_, at) => `n${at + 1}`);

const growth = fc.record({
  nodes: fc.integer({ min: 3, max: 9 }),
  shards: fc.integer({ min: 8, max: 64 }),
  copies: fc.integer({ min: 1, max: 3 }),
});

describe("adding a node", () => {
  it("moves no more than 1/(N+1) of all replicas, rounded up, and gives the node its share", () => {
    fc.assert(
      fc.property(growth, ({ nodes, shards, copies }) => {
        const machine = placedCluster({ nodes: names(nodes), shards, copies });
        machine.register("new");
        const moves = planRebalance(machine.state).filter(({ what }) => what === "copy");
        const total = machine.state.shards.flatMap(replicasOf).length;
        const share = total / (nodes + 1);
        expect(moves.length).toBeLessThanOrEqual(Math.ceil(share) + 1);
        expect(moves.length).toBeGreaterThanOrEqual(Math.floor(share * (1 - loadTolerance)));
        expect(new Set(moves.map(({ to }) => to.node))).toEqual(
          new Set(moves.length === 0 ? [] : ["new"]),
        );
      }),
      parameters,
    );
  });

  it("would move most shards under hash % N", () => {
    const machine = placedCluster({ nodes: names(5), shards: 64, copies: 1 });
    machine.register("new");
    const moved = planRebalance(machine.state).length / 64;
    const modulo = machine.state.shards.filter(({ id }) => id % 5 !== id % 6).length / 64;
    expect(moved).toBeLessThan(0.18);
    expect(modulo).toBeGreaterThan(0.75);
  });
});

/** The state after all planned moves. */
function applyPlan(state: ControlState, plan: readonly PlannedMove[]): ControlState {
  const moves = new Map(plan.map((move) => [move.shard, move]));
  const shards = state.shards.map((shard): Shard => {
    const move = moves.get(shard.id);
    if (move === undefined) return shard;
    const { from, to, what } = move;
    const swapped = (one: Member) => (one.node === from.node ? to : one);
    const [primary, inSync] = [shard.primary && swapped(shard.primary), shard.inSync];
    if (what === "copy") {
      return {
        ...shard,
        primary,
        backups: shard.backups.map(swapped),
        inSync: inSync.map(swapped),
      };
    }
    return {
      ...shard,
      primary,
      backups: shard.backups.map((one) => (one.node === to.node ? from : one)),
    };
  });
  return { ...state, shards };
}

it("takes primaries only from nodes that have many", () => {
  const machine = new Machine().bootstrap(24, { copies: 2 });
  for (const name of names(3)) machine.register(name, { zone: "", memoryBytes: gib });
  for (let id = 0; id < 24; id++) {
    const primary = id < 3 ? "n1" : id < 15 ? "n2" : "n3";
    machine.serve(id, primary, primary === "n1" ? "n2" : "n1");
  }
  machine.register("n4", { zone: "", memoryBytes: gib });
  const moves = planRebalance(machine.state, machine.member("n4").node);
  const after = loadsOf(machine.state, moves);
  expect(after.get(machine.member("n4").node)?.copies).toBeGreaterThanOrEqual(10);
  expect(after.get(machine.member("n1").node)?.primaries).toBe(3);
});

it("plans deterministically and converges", () => {
  fc.assert(
    fc.property(growth, (options) => {
      const machine = placedCluster({ ...options, nodes: names(options.nodes) });
      machine.register("new");
      let { state } = machine;
      // Each plan moves a shard at most once, so several plans may be needed.
      for (let round = 0; round < 3; round++) {
        const plan = planRebalance(state);
        expect(planRebalance(decodeControlState(encodeControlState(state)))).toEqual(plan);
        const after = applyPlan(state, plan);
        expect(loadsOf(state, plan)).toEqual(loadsOf(after));
        state = after;
      }
      expect(planRebalance(state)).toEqual([]);
    }),
    parameters,
  );
});

it.each(["zone", "machine"])("spreads a cluster that began in one %s", (level) => {
  const counts = [fc.integer({ min: 2, max: 3 }), fc.integer({ min: 0, max: 2 })] as const;
  fc.assert(
    fc.property(fc.integer({ min: 4, max: 64 }), ...counts, (shards, copies, spare) => {
      const machine = new Machine().bootstrap(shards, { copies });
      const join = (domain: string) =>
        names(copies).map((name, at) => {
          const place = level === "zone" ? { zone: domain } : { address: `${domain}:${at + 1}` };
          machine.register(domain + name, { zone: "", memoryBytes: gib, ...place });
          return machine.member(domain + name).node;
        });
      const [primary = "", ...backups] = join("a");
      for (let id = 0; id < shards; id++) machine.serve(id, primary, ...backups);
      const added = [..."bcde"].slice(0, copies - 1 + spare).flatMap(join);
      let { state } = machine;
      for (let round = 0; round < 4; round++) state = applyPlan(state, planMovesOnto(state, added));
      expect(planMovesOnto(state, added)).toEqual([]);
      const spreads = state.shards.map(
        (one) => new Set(replicasOf(one).map(({ node }) => node[0])),
      );
      expect(spreads.filter(({ size }) => size < copies)).toEqual([]);
    }),
    parameters,
  );
});

it.each([6, 48])("spreads %i shards of a balanced cluster by repeated rebalancing", (shards) => {
  const machine = new Machine().bootstrap(shards, { copies: 2 });
  for (const name of ["a1", "a2"]) machine.register(name, { zone: "a", memoryBytes: gib / 2 });
  for (const zone of "bc") machine.register(zone, { zone, memoryBytes: gib });
  for (let id = 0; id < shards; id++) {
    if (id % 3 === 0) machine.serve(id, "a1", "a2");
    else machine.serve(id, "b", "c");
  }
  let { state } = machine;
  for (let round = 0; round < 6; round++) state = applyPlan(state, planRebalance(state));
  expect(planRebalance(state)).toEqual([]);
  const isCrowded = (shard: Shard) => replicasOf(shard).every(({ node }) => node[0] === "a");
  expect(state.shards.filter(isCrowded)).toEqual([]);
});

it("does not overload the only node of a new zone", () => {
  const machine = placedCluster({ nodes: names(7), shards: 64, copies: 2, zones: 1 });
  machine.register("new", { zone: "other", memoryBytes: gib });
  const moves = planMovesOnto(machine.state, [machine.member("new").node]);
  expect(moves).toHaveLength(Math.ceil(16 * (1 + loadTolerance)));
});

it("keeps replicas of a shard in different zones", () => {
  const machine = placedCluster({ nodes: names(6), shards: 48, copies: 2, zones: 3 });
  machine.register("new", { zone: "z0", memoryBytes: gib });
  const zoneOf = (node: string) => machine.state.nodes.get(node as never)?.zone;
  const zoneCount = (holders: readonly string[]) => new Set(holders.map(zoneOf)).size;
  const moves = planRebalance(machine.state);
  expect(moves.length).toBeGreaterThan(0);
  for (const { shard, from, to } of moves) {
    const before = replicasOf(machine.shard(shard)).map(({ node }) => node);
    const after = before.map((node) => (node === from.node ? to.node : node));
    expect(zoneCount(after)).toBeGreaterThanOrEqual(zoneCount(before));
  }
});

it("balances primaries by handovers alone if replicas are balanced", () => {
  const machine = new Machine().bootstrap(12, { copies: 3 });
  for (const name of names(3)) machine.register(name);
  for (let id = 0; id < 12; id++) machine.serve(id, "n1", "n2", "n3");
  const moves = planRebalance(machine.state);
  expect(new Set(moves.map(({ what }) => what))).toEqual(new Set(["role"]));
  const primaries = [...loadsOf(machine.state, moves).values()].map((load) => load.primaries);
  expect(Math.max(...primaries) - Math.min(...primaries)).toBeLessThanOrEqual(2);
});
