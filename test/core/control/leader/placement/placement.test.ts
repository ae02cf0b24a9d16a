// Placement is balanced, spread across zones, and stable when a node joins.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { utf8 } from "../../../../../src/base/bytes.js";
import { hash32 } from "../../../../../src/base/hash.js";
import {
  loadTolerance,
  type PlacementNode,
  placeShards,
} from "../../../../../src/core/control/leader/placement/placement.js";
import {
  chooseColdPrimary,
  planPlacement,
  planReplicas,
} from "../../../../../src/core/control/leader/placement/replica-plans.js";
import { Ring } from "../../../../../src/core/control/leader/placement/ring.js";
import type { NodeId } from "../../../../../src/model/ids.js";
import { repetitions } from "../../../../support/repetitions.js";
import { gib, type Machine, threeNodes } from "../../machine.js";

const parameters = { seed: 20_250_103, numRuns: repetitions({ usual: 60, thorough: 200 }) };

const node = (id: string, zone = "", region = "", memoryBytes = gib): PlacementNode => ({
  id: id as NodeId,
  zone,
  region,
  memoryBytes,
});

const numbered = (count: number, prefix = "n") =>
  Array.from({ length: count }, (_, at) => node(`${prefix}${at + 1}`));

/** Nodes of distinct random names, in a few zones and regions, of unequal memory. */
const nodesArbitrary = fc.uniqueArray(
  fc.record({
    id: fc.stringMatching(/^[a-z0-9]{1,8}$/) as unknown as fc.Arbitrary<NodeId>,
    zone: fc.constantFrom("a", "b", "c"),
    region: fc.constantFrom("", "", "eu", "us"),
    memoryBytes: fc.integer({ min: 1, max: 4 }).map((gibs) => gibs * gib),
  }),
  { minLength: 1, maxLength: 9, selector: (one) => one.id },
);

/** N equal nodes with random names, plus one more. */
const nodeNames = fc.uniqueArray(fc.stringMatching(/^[a-z0-9]{1,8}$/), {
  minLength: 2,
  maxLength: 12,
  size: "max",
});

function count<T>(values: Iterable<T>): Map<T, number> {
  const counts = new Map<T, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return counts;
}

describe("placeShards", () => {
  it("gives every shard the requested number of distinct nodes", () => {
    fc.assert(
      fc.property(nodesArbitrary, fc.integer({ min: 1, max: 4 }), (nodes, copies) => {
        const plan = placeShards({ nodes, shardCount: 64, replicationFactor: copies });
        expect(plan).toHaveLength(64);
        for (const owners of plan) {
          expect(owners).toHaveLength(Math.min(copies, nodes.length));
          expect(new Set(owners).size).toBe(owners.length);
        }
      }),
      parameters,
    );
  });

  it("is the same for the same nodes in any order", () => {
    fc.assert(
      fc.property(nodesArbitrary, (nodes) => {
        const plan = placeShards({ nodes, shardCount: 64, replicationFactor: 2 });
        expect(
          placeShards({ nodes: nodes.toReversed(), shardCount: 64, replicationFactor: 2 }),
        ).toEqual(plan);
      }),
      parameters,
    );
  });

  it("uses distinct zones and regions while there are enough", () => {
    fc.assert(
      fc.property(nodesArbitrary, fc.integer({ min: 1, max: 4 }), (nodes, copies) => {
        const byId = new Map(nodes.map((one) => [one.id, one]));
        const zoneOf = (id: NodeId) => `${byId.get(id)?.region}/${byId.get(id)?.zone}`;
        const regionOf = (id: NodeId) => byId.get(id)?.region;
        const zones = new Set(nodes.map((one) => zoneOf(one.id))).size;
        const regions = new Set(nodes.map((one) => one.region)).size;
        for (const owners of placeShards({ nodes, shardCount: 64, replicationFactor: copies })) {
          expect(new Set(owners.map(regionOf)).size).toBe(Math.min(owners.length, regions));
          if (regions > 1) continue;
          expect(new Set(owners.map(zoneOf)).size).toBe(Math.min(owners.length, zones));
        }
      }),
      parameters,
    );
  });

  it("prefers another zone within a region when all regions have a replica", () => {
    const nodes = [node("a", "z1", "eu"), node("b", "z1", "eu"), node("c", "z2", "eu")];
    for (const owners of placeShards({ nodes, shardCount: 64, replicationFactor: 2 })) {
      expect(owners.includes("c" as NodeId)).toBe(true);
    }
  });

  it("keeps primaries and replicas of equal nodes within their bounds", () => {
    fc.assert(
      fc.property(nodeNames, fc.constantFrom(64, 128, 1024), (names, shardCount) => {
        const nodes = names.map((name) => node(name));
        const plan = placeShards({ nodes, shardCount, replicationFactor: 2 });
        const check = (counts: ReadonlyMap<unknown, number>, share: number) => {
          expect(counts.size).toBe(nodes.length);
          const [min, max] = [share * (1 - loadTolerance), share * (1 + loadTolerance)];
          expect(Math.min(...counts.values())).toBeGreaterThanOrEqual(Math.floor(min));
          expect(Math.max(...counts.values())).toBeLessThanOrEqual(Math.ceil(max));
        };
        check(count(plan.map((owners) => owners[0])), shardCount / nodes.length);
        check(count(plan.flat()), (2 * shardCount) / nodes.length);
      }),
      parameters,
    );
  });

  it("gives three equal nodes nearly as many primaries of 64 shards each", () => {
    const plan = placeShards({ nodes: numbered(3), shardCount: 64, replicationFactor: 2 });
    const primaries = [...count(plan.map((owners) => owners[0])).values()];
    expect(primaries).toHaveLength(3);
    expect(Math.min(...primaries)).toBeGreaterThanOrEqual(16);
    expect(Math.max(...primaries)).toBeLessThanOrEqual(24);
  });

  it("gives a node of twice the memory about twice the shards", () => {
    const nodes = [node("a", "", "", 2 * gib), node("b"), node("c")];
    const plan = placeShards({ nodes, shardCount: 1024, replicationFactor: 1 });
    const primaries = count(plan.flat());
    expect(primaries.get("a" as NodeId)).toBeGreaterThan(450);
    expect(primaries.get("a" as NodeId)).toBeLessThanOrEqual(Math.ceil(512 * (1 + loadTolerance)));
  });

  it("assigns replicas in proportion to memory", () => {
    const sizes = [2, 1, 1, 3, 1];
    const nodes = sizes.map((size, at) => node(`n${at}`, "", "", size * gib));
    const replicas = count(placeShards({ nodes, shardCount: 64, replicationFactor: 2 }).flat());
    for (const [at, size] of sizes.entries()) {
      const share = (128 * size) / 8;
      const actual = replicas.get(`n${at}` as NodeId);
      expect(actual).toBeGreaterThanOrEqual(Math.floor(share * (1 - loadTolerance)));
      expect(actual).toBeLessThanOrEqual(Math.ceil(share * (1 + loadTolerance)));
    }
  });

  it("has empty lists without nodes and survives nodes without memory", () => {
    expect(placeShards({ nodes: [], shardCount: 2, replicationFactor: 2 })).toEqual([[], []]);
    const nodes = [node("a", "", "", 0), node("b", "", "", 0)];
    const plan = placeShards({ nodes, shardCount: 4, replicationFactor: 2 });
    expect(plan.every((owners) => owners.length === 2)).toBe(true);
  });
});

describe("adding one node to N", () => {
  // 1/(N+1) of the shards must move to the new node, and bounded loads displace a few more. The
  // mean over all name sets stays near that share, and no set exceeds it by more than this.
  const surplusPrimaries = 0.17;
  const surplusReplicas = 0.12;

  const movedFractions = (names: readonly string[], shardCount: number) => {
    const nodes = names.map((name) => node(name));
    const before = placeShards({ nodes: nodes.slice(1), shardCount, replicationFactor: 2 });
    const after = placeShards({ nodes, shardCount, replicationFactor: 2 });
    let primaries = 0;
    let fresh = 0;
    for (const [shard, owners] of after.entries()) {
      if (owners[0] !== before[shard]?.[0]) primaries += 1;
      fresh += owners.filter((id) => !before[shard]?.includes(id)).length;
    }
    return { primaries: primaries / shardCount, copies: fresh / after.flat().length };
  };

  it("moves at most its share of the shards plus a margin", () => {
    fc.assert(
      fc.property(nodeNames, fc.constantFrom(64, 256), (names, shardCount) => {
        const share = 1 / names.length;
        const { primaries, copies } = movedFractions(names, shardCount);
        expect(primaries).toBeLessThanOrEqual(share + surplusPrimaries);
        if (names.length > 2) expect(copies).toBeLessThanOrEqual(share + surplusReplicas);
      }),
      parameters,
    );
  });

  it("moves about its share on average, where hash % N would move nearly all", () => {
    const shardCount = 1024;
    for (const size of [3, 4, 8, 16]) {
      const runs = Array.from({ length: 20 }, (_, run) => {
        const names = Array.from({ length: size }, (_, at) => `run${run}-${at}`);
        return movedFractions(names, shardCount).primaries;
      });
      const mean = runs.reduce((sum, one) => sum + one, 0) / runs.length;
      expect(mean).toBeGreaterThan(0.8 / size);
      expect(mean).toBeLessThan(1.25 / size + 0.01);

      // hash % (N-1) against hash % N: only about 1/N of the shards stay.
      const hashes = Array.from({ length: shardCount }, (_, shard) => hash32(utf8(`s${shard}`)));
      const modulo = hashes.filter((hash) => hash % (size - 1) !== hash % size).length / shardCount;
      expect(modulo).toBeGreaterThan(1 - 1.25 / size);
      expect(modulo).toBeGreaterThan(1.9 * mean);
    }
  });
});

describe("Ring", () => {
  it("lists every node once, however small its weight", () => {
    const weights = [1, 5, 1000, 1_000_000];
    const ring = new Ring(weights.map((weight) => ({ id: `w${weight}` as NodeId, weight })));
    for (let key = 0; key < 50; key++)
      expect(new Set(ring.nodesFrom(key)).size).toBe(weights.length);
    expect([...new Ring([]).nodesFrom(1)]).toEqual([]);
  });

  it("keeps the order of the others when a node leaves", () => {
    const nodes = numbered(6).map(({ id }) => ({ id, weight: gib }));
    const whole = new Ring(nodes);
    const smaller = new Ring(nodes.slice(1));
    for (let key = 0; key < 200; key++) {
      expect([...smaller.nodesFrom(key)]).toEqual(
        [...whole.nodesFrom(key)].filter((id) => id !== "n1"),
      );
    }
  });
});

describe("planReplicas", () => {
  const joins = (machine: Machine, excluding: string[] = []) =>
    planReplicas(machine.state, machine.state.shards, new Set(excluding as NodeId[]));

  it("finds nothing to do when every shard has its replicas, in sync or not", () => {
    const machine = threeNodes(2).serve(0, "n1", "n2").serve(1, "n2", "n3");
    machine.inSync(0, "n1");
    expect(joins(machine)).toEqual([]);
  });

  it("replaces replicas on excluded nodes by others, never by excluded or former holders", () => {
    const machine = threeNodes(2).serve(0, "n1", "n2").serve(1, "n2", "n3");
    const [plan, ...others] = joins(machine, ["n1"]);
    expect(others).toEqual([]);
    expect(plan).toEqual({ shard: machine.shard(0), join: [machine.member("n3")] });
    expect(planReplicas(machine.state, [machine.shard(1)], new Set(["n1" as NodeId]))).toEqual([]);
    const excluded = new Set(["n3" as NodeId]);
    expect(planReplicas(machine.state, [machine.shard(1)], excluded)[0]?.join).toEqual([
      machine.member("n1"),
    ]);
  });

  it("finds no target if every node holds the shard", () => {
    const machine = threeNodes(2).serve(0, "n1", "n2", "n3").serve(1, "n1", "n2");
    const excluded = new Set(["n1", "n2"] as NodeId[]);
    expect(planReplicas(machine.state, [machine.shard(0)], excluded)).toEqual([]);
  });

  it("chooses only ACTIVE nodes", () => {
    const machine = threeNodes(1).serve(0, "n1");
    machine.must(machine.setState("n2", "DRAINING"));
    expect(joins(machine)).toMatchObject([{ join: [machine.member("n3")] }]);
  });

  it("chooses a zone without a remaining replica", () => {
    const machine = threeNodes(16);
    for (const name of ["n1", "n2", "n3"]) machine.register(name, { zone: "a" });
    machine.register("n4", { zone: "b" });
    for (let id = 0; id < 16; id++) machine.serve(id, "n1");
    for (const { join } of joins(machine)) expect(join).toEqual([machine.member("n4")]);
  });

  it("spreads many shards over the least loaded nodes", () => {
    const machine = threeNodes(64);
    for (const name of ["n4", "n5", "n6"]) machine.register(name);
    for (let id = 0; id < 64; id++) machine.serve(id, id % 2 === 0 ? "n1" : "n2");
    const plans = joins(machine);
    expect(plans).toHaveLength(64);
    const counts = count(plans.flatMap(({ join }) => join.map((member) => member.node)));
    // Two nodes have more than their bounded share already.
    expect(counts.get("n1" as NodeId) ?? counts.get("n2" as NodeId)).toBeUndefined();
    const bound = Math.ceil((64 * 2 * (1 + loadTolerance)) / 6);
    for (const name of ["n3", "n4", "n5", "n6"]) {
      expect(counts.get(name as NodeId)).toBeGreaterThan(0);
      expect(counts.get(name as NodeId)).toBeLessThanOrEqual(bound);
    }
  });
});

it("counts the plan's earlier assignments, regardless of node names", () => {
  for (let run = 0; run < 20; run++) {
    const machine = threeNodes(12);
    for (let n = 4; n <= 12; n++) machine.register(`run${run}-n${n}`);
    for (let id = 0; id < 12; id++) machine.serve(id, "n1");
    const plans = planReplicas(machine.state, machine.state.shards);
    const counts = count(plans.flatMap(({ join }) => join.map((member) => member.node)));
    expect(Math.max(...counts.values())).toBeLessThanOrEqual(
      Math.ceil((24 * (1 + loadTolerance)) / 12),
    );
  }
});

describe("chooseColdPrimary", () => {
  it("spreads shards that start at once over the ACTIVE nodes that are not excluded", () => {
    const machine = threeNodes(64);
    const plan = planPlacement(machine.state);
    const chosen = machine.state.shards.map((shard) => chooseColdPrimary(machine.state, shard));
    expect(chosen).toEqual(plan.map((owners) => owners[0]));
    expect(count(chosen.map((member) => member?.node)).size).toBe(3);

    const excluding = new Set(["n2" as NodeId]);
    const without = machine.state.shards.map((shard) =>
      chooseColdPrimary(machine.state, shard, excluding),
    );
    expect([...count(without.map((member) => member?.node)).values()]).toHaveLength(2);
    expect(without.some((member) => member?.node === "n2")).toBe(false);
  });

  it("adapts to membership changes", () => {
    const machine = threeNodes(4);
    const first = chooseColdPrimary(machine.state, machine.shard(0));
    if (first === undefined) throw new Error("no choice");
    machine.must(machine.setState(first.node, "DRAINING"));
    expect(chooseColdPrimary(machine.state, machine.shard(0))?.node).not.toBe(first.node);
    for (const name of ["n1", "n2", "n3"]) machine.apply(machine.setState(name, "DRAINING"));
    expect(chooseColdPrimary(machine.state, machine.shard(0))).toBeUndefined();
  });
});
