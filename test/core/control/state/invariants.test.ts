// Each invariant detects a state that violates it, and accepts valid states.
import { describe, expect, it } from "vitest";
import {
  findStateViolation,
  findViolation,
} from "../../../../jepsen-like/invariants/control-state.js";
import type {
  ControlState,
  NamespaceRecord,
} from "../../../../src/core/control/state/control-state.js";
import type { Shard } from "../../../../src/model/shard-map.js";
import { Machine, threeNodes } from "../machine.js";

const servingCluster = (): Machine => threeNodes(2).serve(0, "n1", "n2").serve(1, "n2", "n3");

/** Returns the violation reported if the next entry changed these fields. */
function violation(machine: Machine, change: Partial<ControlState>): string | undefined {
  const before = machine.state;
  const index = before.appliedIndex + 1;
  const after = { ...before, appliedIndex: index, mapVersion: index as never, ...change };
  return findViolation(before, after);
}

/** Returns the violation reported for a change to shard 0. */
function shardViolation(machine: Machine, change: Partial<Shard>): string | undefined {
  const configVersion = (machine.state.appliedIndex + 1) as never;
  const shard = { ...machine.shard(0), configVersion, ...change };
  return violation(machine, { shards: [shard, machine.shard(1)] });
}

describe("findViolation", () => {
  it("accepts unchanged states", () => {
    const { state } = servingCluster();
    expect(findViolation(state, state)).toBeUndefined();
    expect(findViolation(state, { ...state, appliedIndex: 99 })).toBeUndefined();
    expect(shardViolation(servingCluster(), {})).toBeUndefined();
  });

  it("detects decreasing counters", () => {
    const machine = servingCluster();
    const { appliedIndex, mapVersion } = machine.state;
    expect(violation(machine, { appliedIndex: appliedIndex - 1, mapVersion })).toContain("I5");
    expect(violation(machine, { mapVersion: 1 as never })).toContain("mapVersion fell");
    expect(violation(machine, { mapVersion: 999 as never })).toContain("ahead");
    expect(violation(machine, {})).toContain("mapVersion does not reflect");
    expect(violation(machine, { mapVersion, shards: [...machine.state.shards] })).toContain(
      "mapVersion",
    );
    expect(violation(machine, { mapVersion, clusterId: "x" as never })).toContain("clusterId");
    expect(violation(machine, { mapVersion, requestFloor: -1 })).toContain("requestFloor");
    expect(violation(machine, { mapVersion, operationsBegun: -1 })).toContain("operationsBegun");
  });

  it("detects an epoch that decreases, jumps, lacks an ordinal or has two primaries (I6)", () => {
    const machine = servingCluster();
    machine.must(machine.begin(0, "n2"));
    machine.must(machine.abort(0));
    machine.must({ kind: "flush-namespace", name: "default" });
    const { epoch, ordinal } = machine.shard(0);
    const primary = machine.member("n2");
    const backups = [machine.member("n1")];
    const next = (machine.state.appliedIndex + 1) as never;
    expect(shardViolation(machine, { epoch: (epoch - 1) as never })).toContain("I6");
    expect(shardViolation(machine, { epoch: (epoch + 1) as never, ordinal: 3 })).toContain("I6");
    expect(shardViolation(machine, { epoch: next, ordinal })).toContain("I6");
    expect(shardViolation(machine, { ordinal: ordinal + 1 })).toContain("I6");
    expect(shardViolation(machine, { primary, backups })).toContain("second primary");
    const kept = { epoch: next, ordinal: 3, beginning: "kept" } as const;
    expect(shardViolation(machine, { ...kept, primary, backups })).toBeUndefined();
    expect(shardViolation(machine, { ...kept, beginning: "cold" })).toContain("coldEpoch");
    expect(shardViolation(machine, { ...kept, coldEpoch: next })).toContain("coldEpoch");
    expect(shardViolation(machine, { ...kept, coldEpoch: 1 as never })).toContain(
      "coldEpoch decreased",
    );
  });

  it("detects a change without a new configVersion", () => {
    const machine = servingCluster();
    const { configVersion } = machine.shard(0);
    expect(shardViolation(machine, { configVersion })).toContain("configVersion");
  });

  it("detects ranges that do not partition the slots (I12)", () => {
    const machine = servingCluster();
    const { lo, hi } = machine.shard(0).slots;
    expect(shardViolation(machine, { slots: { lo, hi: (hi - 1) as never } })).toContain("I12");
    expect(shardViolation(machine, { slots: { lo, hi: (hi + 1) as never } })).toContain("I12");
    expect(shardViolation(machine, { slots: { lo: 1 as never, hi } })).toContain("I12");
    expect(violation(machine, { shards: [machine.shard(0)] })).toContain("vanished");
  });

  it("detects a stale or removed member anywhere in a shard (I15)", () => {
    const machine = servingCluster();
    const stale = { ...machine.member("n3"), incarnation: 1 as never };
    const { backups, inSync } = machine.shard(0);
    expect(shardViolation(machine, { backups: [...backups, stale] })).toContain("I15");
    expect(shardViolation(machine, { joining: [stale] })).toContain("I15");
    const node = machine.state.nodes.get("n2" as never);
    if (node === undefined) throw new Error("no node");
    const nodes = new Map([...machine.state.nodes, [node.id, { ...node, state: "GONE" as const }]]);
    expect(violation(machine, { nodes })).toContain("I15");
    expect(shardViolation(machine, { inSync: [...inSync, stale] })).toContain(
      "has no complete replica",
    );
  });

  it("detects member sets that are not nested", () => {
    const machine = servingCluster();
    const [n1, n2, n3] = ["n1", "n2", "n3"].map((name) => machine.member(name));
    if (!(n1 && n2 && n3)) throw new Error("no members");
    expect(shardViolation(machine, { inSync: [n2] })).toContain("primary is not in");
    expect(shardViolation(machine, { inSync: [n1, n3] })).toContain("complete replica");
    expect(shardViolation(machine, { inSync: [n1, n3], joining: [n3] })).toContain(
      "complete replica",
    );
    expect(shardViolation(machine, { inSync: [n1, n1] })).toContain("duplicate");
    expect(shardViolation(machine, { backups: [n2, n2] })).toContain("two replicas");
    expect(shardViolation(machine, { joining: [n2] })).toContain("two replicas");
  });

  it("detects operations and shards that do not reference each other", () => {
    const machine = servingCluster();
    machine.must(machine.begin(0, "n2"));
    expect(shardViolation(machine, { pendingOp: undefined })).toContain("no shard refers");
    expect(shardViolation(machine, { pendingOp: 7 })).toContain("not running");
    const pendingOp = 1;
    const configVersion = (machine.index + 1) as never;
    const other = { ...machine.shard(1), pendingOp, configVersion };
    expect(violation(machine, { shards: [machine.shard(0), other] })).toContain("another shard");
  });

  it("detects namespace versions that decrease or run ahead", () => {
    const machine = servingCluster();
    const record = machine.state.namespaces.get("default");
    if (record === undefined) throw new Error("no default");
    const { mapVersion } = machine.state;
    const namespaceViolation = (change: Partial<NamespaceRecord>) =>
      violation(machine, {
        mapVersion,
        namespaces: new Map([["default", { ...record, ...change }]]),
      });
    expect(namespaceViolation({ version: 0 })).toContain("decreased");
    expect(namespaceViolation({ generation: 0 })).toContain("decreased");
    expect(namespaceViolation({ effectiveVersion: 99 })).toContain("before it is committed");
    expect(namespaceViolation({ id: 0 as never })).toContain("older id");
    expect(namespaceViolation({ name: "other" })).toContain("is called");
    expect(namespaceViolation({ version: 9 })).toBeUndefined();
  });

  it("detects vanished nodes and decreasing incarnations", () => {
    const machine = new Machine().bootstrap(1);
    machine.register("n1");
    const node = machine.state.nodes.get("n1" as never);
    if (node === undefined) throw new Error("no node");
    expect(violation(machine, { nodes: new Map() })).toContain("vanished");
    const regressed = new Map([[node.id, { ...node, incarnation: 1 as never }]]);
    expect(violation(machine, { nodes: regressed })).toContain("incarnation decreased");
  });
});

describe("findStateViolation", () => {
  it("checks a single state", () => {
    const { state } = servingCluster();
    expect(findStateViolation(state)).toBeUndefined();
    expect(findStateViolation({ ...state, shards: state.shards.slice(1) })).toContain("I12");
    expect(findStateViolation({ ...state, requests: hugeMap() })).toContain("remembered requests");
  });
});

function hugeMap(): ControlState["requests"] {
  const row = { index: 1, result: { ok: true, index: 1, conflicts: [], value: 0 } } as const;
  return new Map(Array.from({ length: 10_001 }, (_, at) => [`r${at}`, row]));
}
