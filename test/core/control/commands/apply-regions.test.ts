// Region placement commands: valid settings, read replicas and promotion.
import { describe, expect, it } from "vitest";
import type { ChangeSettings } from "../../../../src/core/control/commands/command.js";
import { quorumCriticalRegion, sortBySpread } from "../../../../src/core/control/leader/voters.js";
import { sitesOf } from "../../../../src/core/control/state/sites.js";
import type { NodeId } from "../../../../src/model/ids.js";
import { followersOf, type Member } from "../../../../src/model/shard-map.js";
import { gib, Machine, mib } from "../machine.js";

const regions = { n1: "eu", n2: "eu", n3: "us", n4: "us", n5: "ap" } as const;

function threeRegions(memoryBytes = gib): Machine {
  const machine = new Machine().bootstrap(2);
  for (const [node, region] of Object.entries(regions)) {
    machine.register(node, { region, memoryBytes });
  }
  machine.must({ kind: "raise-version", to: 2, reason: "" });
  return machine;
}

const change = (fields: Partial<ChangeSettings["change"]>): ChangeSettings => ({
  kind: "change-settings",
  change: { leaseMs: undefined, copies: undefined, autoUpgrade: undefined, ...fields },
});

function addReadReplicas(machine: Machine, ...join: Member[]): void {
  const items = [{ expect: machine.expectation(0), join, drop: [] }];
  machine.must({ kind: "change-followers", items });
}

describe("a home region", () => {
  it("lengthens leases through the normal staged change", () => {
    const machine = threeRegions();
    machine.must(change({ home: "eu" }));
    expect(machine.state.settings).toMatchObject({ leaseMs: 1000, leaseWaitMs: 3000 });
  });

  it("must exist and have a node for each replica, and the memory for all of them", () => {
    const machine = threeRegions();
    expect(machine.conflicts(change({ home: "mars" }))).toContain("ap, eu, us");
    expect(machine.conflicts(change({ home: "ap" }))).toContain("ap has 1 node for 2 copies");
    machine.must(change({ home: "ap", survive: "region" }));
    expect(machine.conflicts(change({ survive: "zone" }))).toContain("ap has 1 node");
    const small = threeRegions(128 * mib);
    small.must({
      kind: "create-namespace",
      name: "large",
      config: { ...machineConfig(small), maxBytes: 120 * mib },
    });
    const refused = small.apply(change({ home: "eu" }));
    expect(refused).toMatchObject({ ok: false, code: "BUDGET_EXCEEDED" });
  });

  it("lengthens leases, and restores the default when it is unset", () => {
    const machine = threeRegions();
    const goal = () => machine.state.settings.leaseGoalMs ?? machine.state.settings.leaseMs;
    machine.must(change({ home: "eu" }));
    expect(goal()).toBe(3000);
    machine.must(change({ home: "us", survive: "region" }));
    expect(goal()).toBe(3000);
    machine.must(change({ home: "", survive: "zone" }));
    expect(goal()).toBe(1000);
    machine.must(change({ home: "eu", leaseMs: 5000 }));
    machine.must(change({ home: "" }));
    expect(goal()).toBe(5000);
  });

  it("places its remote replica in the configured region", () => {
    const machine = threeRegions();
    machine.must(change({ home: "eu", survive: "region" }));
    expect(sitesOf(machine.state).map(({ region }) => region)).toEqual(["eu", "us"]);
    machine.must(change({ nextRegion: "ap" }));
    expect(sitesOf(machine.state).map(({ region }) => region)).toEqual(["eu", "ap"]);
    expect(machine.conflicts(change({ nextRegion: "mars" }))).toContain("mars");
  });

  it("prevents moving replicas out of it and draining nodes that it needs", () => {
    const machine = threeRegions().serve(0, "n1", "n2");
    machine.must(change({ home: "eu" }));
    const move = {
      shard: machine.shard(0).id,
      from: machine.member("n2"),
      to: machine.member("n3"),
    };
    const moves = { items: [move], together: false, parent: 0, reason: "" };
    expect(machine.conflicts({ kind: "begin-moves", ...moves })).toContain("copies belong in eu");
    const drain = { kind: "begin-drain", node: machine.member("n2"), reason: "" } as const;
    expect(machine.conflicts(drain)).toContain("1 active nodes remain in eu for 2 copies");
  });
});

describe("a read replica", () => {
  it("becomes a full replica by joining, and replaces a region's last full replica", () => {
    const machine = threeRegions().serve(0, "n1", "n2");
    machine.must(change({ home: "eu" }));
    const n3 = machine.member("n3");
    addReadReplicas(machine, n3);
    const set = { by: machine.member("n1"), inSync: [machine.member("n1"), n3] };
    const shard0Expectation = () => machine.expectation(0);
    expect(
      machine.conflicts({ kind: "change-in-sync", expect: shard0Expectation(), ...set }),
    ).toContain("has no copy");
    machine.must({
      kind: "change-copies",
      items: [{ expect: shard0Expectation(), join: [n3], drop: [] }],
    });
    expect(followersOf(machine.shard(0))).toEqual([]);
    machine.must({
      kind: "change-copies",
      items: [{ expect: shard0Expectation(), join: [], drop: [n3] }],
    });
    expect(machine.shard(0)).toMatchObject({ joining: [], followers: [n3] });
  });

  it("is promoted only when no in-sync replica is eligible", () => {
    const machine = threeRegions().serve(0, "n1", "n2");
    machine.must(change({ home: "eu" }));
    const to = machine.member("n3");
    addReadReplicas(machine, to);
    const promote = () => {
      const items = [{ expect: machine.expectation(0), to, keptThrough: 9 }];
      return { kind: "promote-followers", items, reason: "lost" } as const;
    };
    machine.must(machine.failover([], machine.member("n1")));
    expect(machine.conflicts(promote())).toContain("n2@3 is in sync");
    machine.must(machine.failover([], machine.member("n2")));
    machine.must(promote());
    const { index } = machine;
    expect(machine.shard(0)).toMatchObject({ primary: to, inSync: [to], staleEpoch: index });
    // The other replicas may return and report the missing writes.
    expect(
      machine
        .shard(0)
        .backups.map(({ node }) => node)
        .sort(),
    ).toEqual(["n1", "n2"]);
    expect(machine.state.losses.at(-1)).toMatchObject({ keptThrough: 9, lostCount: "unknown" });
  });
});

describe("voter locations", () => {
  const ids = (...names: string[]) => names as NodeId[];

  it("show the region whose loss would stop the control plane", () => {
    const { state } = threeRegions();
    expect(quorumCriticalRegion(state, ids("n1", "n2", "n3"))).toBe("eu");
    expect(quorumCriticalRegion(state, ids("n1", "n3", "n5"))).toBeUndefined();
    expect(quorumCriticalRegion(state, ids("n1", "n2", "n3", "n4", "n5"))).toBeUndefined();
  });

  it("keep their spread when one is replaced", () => {
    const { state } = threeRegions();
    expect(sortBySpread(state, ids("n1", "n3"), ids("n2", "n4", "n5"))[0]).toBe("n5");
  });
});

function machineConfig({ state }: Machine) {
  const record = state.namespaces.get("default");
  if (record === undefined) throw new Error("no namespace");
  return record.config;
}
