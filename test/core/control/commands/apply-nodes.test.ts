// Node lifecycle commands: registration, unfencing, draining and removal.
import { describe, expect, it } from "vitest";
import { type Incarnation, sequence, shardId } from "../../../../src/model/ids.js";
import { limits } from "../../../../src/model/limits.js";
import { gib, Machine, registerOf, shards, threeNodes } from "../machine.js";

describe("Bootstrap", () => {
  it("creates unassigned shards, the default namespace and a history row", () => {
    const machine = new Machine().bootstrap(64, { copies: 3 });
    expect(machine.state.shards).toHaveLength(64);
    expect(machine.state.settings.copies).toBe(3);
    expect(machine.shard(63)).toMatchObject({ epoch: 0, ordinal: 0, configVersion: 1, inSync: [] });
    expect(machine.state.namespaces.get("default")).toMatchObject({
      id: 1,
      version: 1,
      effectiveVersion: 0,
      generation: 1,
    });
    expect(machine.state.mapVersion).toBe(1);
    expect(machine.rows("bootstrap")).toHaveLength(1);
  });

  it("happens once", () => {
    const machine = new Machine().bootstrap();
    const { clusterId, settings } = machine.state;
    if (clusterId === undefined) throw new Error("not bootstrapped");
    machine.conflicts({ kind: "bootstrap", clusterId, settings, shardCount: 8 });
  });

  it.each([0, 16_385])("refuses %d shards", (shardCount) => {
    const machine = new Machine();
    const { settings } = machine.state;
    const result = machine.apply({
      kind: "bootstrap",
      clusterId: "c" as never,
      settings,
      shardCount,
    });
    expect(result).toMatchObject({ ok: false, code: "INVALID_ARGUMENT" });
  });

  it.each([
    { leaseMs: 0 },
    { leaseMs: Number.NaN },
    { heartbeatMs: -1 },
    { driftPct: 100 },
    { leaseMs: 2000, leaseWaitMs: 1000 },
    { copies: 0 },
  ])("refuses settings %o", (wrong) => {
    const machine = new Machine();
    const settings = { ...machine.state.settings, ...wrong };
    const clusterId = "c" as never;
    const result = machine.apply({ kind: "bootstrap", clusterId, settings, shardCount: 4 });
    expect(result).toMatchObject({ ok: false, code: "INVALID_ARGUMENT" });
    expect(result.ok ? "" : result.message).toContain(
      Object.keys(wrong)[0] === "leaseMs" ? "lease" : "",
    );
  });

  it("must precede all other commands", () => {
    const message = new Machine().conflicts(registerOf("n1"));
    expect(message).toContain("not bootstrapped");
  });
});

describe("Register", () => {
  it("uses the log index as the incarnation and marks the node ACTIVE", () => {
    const machine = new Machine().bootstrap();
    const result = machine.must(registerOf("n1", { zone: "a", memoryBytes: 2 * gib }));
    expect(result.value).toBe(2);
    expect(machine.state.nodes.get("n1" as never)).toMatchObject({
      incarnation: 2,
      state: "ACTIVE",
      zone: "a",
      memoryBytes: 2 * gib,
      provesPredecessorDead: false,
    });
    expect(machine.state.mapVersion).toBe(2);
  });

  it("is idempotent for the same boot, and changes nothing then", () => {
    const machine = new Machine().bootstrap();
    machine.must(registerOf("n1", { bootId: "b" }));
    machine.must(registerOf("n2"));
    const before = machine.state;
    expect(machine.must(registerOf("n1", { bootId: "b" })).value).toBe(2);
    expect(machine.state).toEqual({ ...before, appliedIndex: 4 });
  });

  it("takes the earlier incarnation out of every shard and leaves its shards without primary", () => {
    const machine = threeNodes().serve(0, "n1", "n2").serve(1, "n2", "n1").serve(2, "n2", "n3");
    const { items } = replicaOn(machine, 2, "n1");
    machine.must({ kind: "change-copies", items });
    const [asPrimary, asBackup, joined, other] = machine.state.shards;

    machine.register("n1");
    const at = machine.index;
    expect(machine.shard(0)).toMatchObject({
      primary: undefined,
      epoch: asPrimary?.epoch,
      ordinal: asPrimary?.ordinal,
      configVersion: at,
      backups: [machine.member("n2")],
      inSync: [machine.member("n2")],
    });
    expect(machine.shard(1)).toMatchObject({
      primary: asBackup?.primary,
      epoch: asBackup?.epoch,
      configVersion: at,
      backups: [],
      inSync: [machine.member("n2")],
    });
    expect(machine.shard(2)).toEqual({ ...joined, joining: [], configVersion: at });
    expect(machine.shard(3)).toBe(other);
    expect(machine.rows("register").at(-1)).toMatchObject({ shards: shards(0), to: "n1" });
  });

  it("ends a handover whose primary restarted, and keeps one whose target restarted", () => {
    const machine = threeNodes().serve(0, "n1", "n2").serve(1, "n2", "n1");
    machine.must(machine.begin(0, "n2"));
    machine.must(machine.begin(1, "n1"));
    machine.register("n1");
    expect(machine.shard(0).pendingOp).toBeUndefined();
    expect(machine.state.operations.get(1)).toMatchObject({ phase: "superseded" });
    expect(machine.shard(1).pendingOp).toBe(2);
    expect(machine.state.operations.get(2)).toMatchObject({ phase: "releasing" });
    machine.must(machine.abort(1));
  });

  it("brings a fenced, drained or gone node back as ACTIVE", () => {
    const machine = threeNodes();
    machine.must(machine.setState("n3", "GONE"));
    machine.must(machine.failover([], machine.member("n1")));
    machine.must(machine.setState("n2", "DRAINING"));
    for (const node of ["n1", "n2", "n3"]) {
      machine.register(node, { storeId: `new disk of ${node}` });
      expect(machine.state.nodes.get(node as never)?.state).toBe("ACTIVE");
    }
  });

  it("rejects a removed node that still has its old store", () => {
    const machine = threeNodes();
    machine.must(machine.setState("n3", "GONE"));
    const again = machine.apply(registerOf("n3", { bootId: "again" }));
    expect(again).toMatchObject({ ok: false, code: "INVALID_ARGUMENT" });
    expect(machine.state.nodes.get("n3" as never)?.state).toBe("GONE");
  });

  it("records whether the node kept its data directory, as earlier releases do", () => {
    const machine = threeNodes();
    machine.register("n1", { storeId: "disk-n1" });
    expect(machine.state.nodes.get("n1" as never)?.provesPredecessorDead).toBe(true);
    machine.register("n1", { storeId: "another" });
    expect(machine.state.nodes.get("n1" as never)?.provesPredecessorDead).toBe(false);
  });

  it("records no proof if the sender did not know the predecessor, as earlier releases do", () => {
    const machine = threeNodes();
    const successor = machine.register("n1");
    machine.register("n1", { bootId: "late" }, successor.incarnation - 1);
    expect(machine.state.nodes.get("n1" as never)?.provesPredecessorDead).toBe(false);
  });

  it("enforces the node limit, except for known nodes", () => {
    const machine = new Machine().bootstrap(1);
    for (let n = 1; n <= limits.nodesMax; n++) machine.must(registerOf(`n${n}`));
    expect(machine.apply(registerOf("more"))).toMatchObject({ code: "INVALID_ARGUMENT" });
    machine.register("n1");
  });

  it.each([6, 7])("counts removed nodes only below version 7, at version %i", (version) => {
    const machine = new Machine().bootstrap(1);
    machine.state = { ...machine.state, clusterVersion: version };
    for (let n = 1; n <= limits.nodesMax; n++) machine.must(registerOf(`n${n}`));
    machine.must(machine.setState("n3", "GONE"));
    expect(machine.apply(registerOf("more")).ok).toBe(version === 7);
    // By now, the new node has taken the place that the removed one would need.
    const returning = registerOf("n3", { bootId: "again", storeId: "empty" as never });
    expect(machine.apply(returning).ok).toBe(version === 6);
  });

  it.each([
    ["a malformed id", { node: "N 1" }],
    ["an empty boot id", { bootId: "" }],
    ["an empty store id", { storeId: "" }],
    ["half a byte of memory", { memoryBytes: 0.5 }],
  ])("refuses %s", (_, wrong) => {
    const machine = new Machine().bootstrap();
    const result = machine.apply({ ...registerOf("n1"), ...wrong } as never);
    expect(result).toMatchObject({ ok: false, code: "INVALID_ARGUMENT" });
    expect(machine.state.nodes.size).toBe(0);
  });
});

describe("Unfence", () => {
  it("reactivates the fenced process, which keeps its remaining primaries", () => {
    const machine = threeNodes().serve(0, "n1", "n2");
    machine.must(machine.failover([], machine.member("n1")));
    machine.must({ kind: "unfence", node: machine.member("n1") });
    expect(machine.state.nodes.get("n1" as never)?.state).toBe("ACTIVE");
    expect(machine.shard(0).primary).toEqual(machine.member("n1"));
    expect(machine.rows("unfence")).toMatchObject([{ to: "n1" }]);
  });

  it("does nothing for a node that is not fenced, or for an earlier process", () => {
    const machine = threeNodes();
    machine.conflicts({ kind: "unfence", node: machine.member("n1") });
    const earlier = machine.member("n2");
    machine.register("n2");
    machine.must(machine.failover([], machine.member("n2")));
    machine.conflicts({ kind: "unfence", node: earlier });
  });
});

describe("SetNodeState", () => {
  it("drains and undrains, with a history row for each", () => {
    const machine = threeNodes();
    machine.must(machine.setState("n1", "DRAINING"));
    machine.must(machine.setState("n1", "ACTIVE"));
    expect(machine.rows("drain")).toMatchObject([{ from: "n1", reason: "asked" }]);
    expect(machine.rows("undrain")).toHaveLength(1);
  });

  it("accepts a no-op without a history row", () => {
    const machine = threeNodes();
    machine.must(machine.setState("n1", "ACTIVE"));
    expect(machine.rows("undrain")).toEqual([]);
  });

  it("does not unfence a node", () => {
    const machine = threeNodes();
    machine.must(machine.failover([], machine.member("n1")));
    machine.conflicts(machine.setState("n1", "ACTIVE"));
    machine.conflicts(machine.setState("n1", "DRAINING"));
  });

  it("does not remove an unfenced primary, which may hold a lease", () => {
    const machine = threeNodes().serve(0, "n1", "n2");
    machine.must(machine.setState("n1", "DRAINING"));
    expect(machine.conflicts(machine.setState("n1", "GONE"))).toContain("primary of 1");
    machine.must(machine.failover([], machine.member("n1")));
    machine.must(machine.setState("n1", "GONE"));
    expect(machine.shard(0)).toMatchObject({ primary: undefined, inSync: [machine.member("n2")] });
    machine.conflicts(machine.setState("n1", "ACTIVE"));
  });

  it("removes a departing node's replicas from all shards", () => {
    const machine = threeNodes().serve(0, "n1", "n2");
    machine.must(machine.setState("n2", "GONE"));
    expect(machine.shard(0)).toMatchObject({ backups: [], inSync: [machine.member("n1")] });
    expect(machine.rows("leave")).toMatchObject([{ from: "n2" }]);
  });

  it("refuses a removal after which the budgets would not fit", () => {
    const machine = threeNodes();
    const namespace = machine.state.namespaces.get("default");
    if (namespace === undefined) throw new Error("no default");
    const config = { ...namespace.config, maxBytes: gib };
    machine.must({ kind: "set-namespace", name: "default", config, expectVersion: undefined });
    const result = machine.apply(machine.setState("n3", "GONE"));
    expect(result).toMatchObject({ ok: false, code: "BUDGET_EXCEEDED" });
    machine.must(machine.setState("n3", "DRAINING"));
    expect(machine.apply(machine.setState("n3", "GONE"))).toMatchObject({
      code: "BUDGET_EXCEEDED",
    });
  });

  it("ignores a previous incarnation", () => {
    const machine = threeNodes();
    const command = machine.setState("n1", "DRAINING");
    machine.register("n1");
    machine.conflicts(command);
  });
});

describe("a node that restarts with a checkpoint", () => {
  const checkpointOf = (
    machine: Machine,
    fields: { incarnation?: Incarnation; alone?: boolean } = {},
  ) => {
    const { slots } = machine.shard(0);
    const last = sequence(2 ** 32 + 7);
    const replica = { shard: shardId(0), ...slots, last, alone: fields.alone ?? true };
    return {
      incarnation: fields.incarnation ?? machine.member("n1").incarnation,
      copies: [replica],
    };
  };

  it("regains only the replicas that it checkpointed", () => {
    const machine = threeNodes().serve(0, "n2", "n1").serve(1, "n2", "n1");
    const next = machine.register("n1", { sealed: checkpointOf(machine) });
    const primary = machine.member("n2");
    expect(machine.shard(0)).toMatchObject({ primary, backups: [next], inSync: [primary, next] });
    expect(machine.shard(1)).toMatchObject({ primary, backups: [], inSync: [primary] });
  });

  it("fails over without loss to a replica that has all its writes", () => {
    const machine = threeNodes().serve(0, "n1", "n2");
    const losses = machine.state.losses.length;
    const { last } = checkpointOf(machine).copies[0] ?? { last: 0 };
    machine.register("n1", { sealed: checkpointOf(machine) });
    expect(machine.shard(0)).toMatchObject({ primary: undefined, sealedAt: last });
    machine.must(machine.failover([machine.item(0, machine.member("n2"), { keptThrough: last })]));
    expect(machine.shard(0)).toMatchObject({ takeover: "clean", sealedAt: undefined });
    expect(machine.state.losses).toHaveLength(losses);
  });

  it("fails over with a loss if the successor lags or others may still serve", () => {
    for (const [alone, missing] of [
      [true, 1],
      [false, 0],
    ] as const) {
      const machine = threeNodes().serve(0, "n1", "n2");
      const { last } = checkpointOf(machine).copies[0] ?? { last: 0 };
      machine.register("n1", { sealed: checkpointOf(machine, { alone }) });
      const item = machine.item(0, machine.member("n2"), { keptThrough: last - missing });
      machine.must(machine.failover([item]));
      expect(machine.shard(0).takeover).toBe("fenced");
      expect(machine.state.losses.at(-1)).toMatchObject({ shard: 0, clean: false });
    }
  });

  it.each([
    { version: 8, takeover: "clean", isSealed: true },
    { version: 8, takeover: "fenced", isSealed: false },
    { version: 7, takeover: "clean", isSealed: false },
  ])("was promoted after its seal: %j", ({ version, takeover, isSealed }) => {
    const machine = threeNodes().serve(0, "n2", "n1");
    for (let to = 2; to <= version; to++) machine.must({ kind: "raise-version", to, reason: "" });
    const sealed = checkpointOf(machine, { alone: false });
    const to = machine.member("n1");
    if (takeover === "clean") {
      const item = () => ({ expect: machine.expectation(0), to });
      machine.must({ kind: "begin-hand-over", items: [item()], reason: "" });
      machine.must({ kind: "transfer", items: [{ ...item(), lastSequence: sequence(2 ** 32) }] });
    } else {
      machine.register("n2");
      machine.must(machine.failover([machine.item(0, to)]));
    }
    machine.register("n1", { sealed });
    expect(machine.shard(0).sealedAt !== undefined).toBe(isSealed);
  });

  it("restores nothing from before its shard's cold start", () => {
    const machine = threeNodes().serve(0, "n1");
    machine.register("n1");
    machine.must(machine.failover([machine.item(0, machine.member("n1"), { cold: true })]));
    machine.register("n1", { sealed: checkpointOf(machine) });
    expect(machine.shard(0)).toMatchObject({ primary: undefined, backups: [], inSync: [] });
  });

  it("restores nothing from an older incarnation's checkpoint", () => {
    const machine = threeNodes().serve(0, "n2", "n1");
    const old = checkpointOf(machine);
    machine.register("n1", { sealed: old });
    machine.register("n1", { sealed: old });
    expect(machine.shard(0)).toMatchObject({ backups: [], inSync: [machine.member("n2")] });
  });
});

function replicaOn(machine: Machine, id: number, node: string) {
  return {
    items: [{ expect: machine.expectation(id), join: [machine.member(node)], drop: [] }],
  };
}
