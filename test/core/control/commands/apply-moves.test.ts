// Moves, drains and rebalances in the control state machine: how they start and when they complete.
import { describe, expect, it } from "vitest";
import type { Command } from "../../../../src/core/control/commands/command.js";
import type { OperationRecord } from "../../../../src/core/control/state/operation.js";
import { replicasOf } from "../../../../src/model/shard-map.js";
import { Machine, threeNodes } from "../machine.js";

/** Shard 0 is on n1 (primary) and n2. Neither n3 nor n4 has a replica of it. */
function servingCluster(): Machine {
  const machine = threeNodes(2).serve(0, "n1", "n2").serve(1, "n2", "n3");
  machine.register("n4");
  return machine;
}

function move(machine: Machine, from: string, to: string, shard = 0): Command {
  const item = { shard: shard as never, from: machine.member(from), to: machine.member(to) };
  return { kind: "begin-moves", items: [item], together: false, parent: 0, reason: "asked" };
}

function cancel(id: number): Command {
  return { kind: "cancel-operation", id, reason: "changed my mind" };
}

function join(machine: Machine, node: string, shard = 0): void {
  const join = [machine.member(node)];
  machine.must({
    kind: "change-copies",
    items: [{ expect: machine.expectation(shard), join, drop: [] }],
  });
}

function drop(machine: Machine, node: string): void {
  const drop = [machine.member(node)];
  machine.must({
    kind: "change-copies",
    items: [{ expect: machine.expectation(0), join: [], drop }],
  });
}

function operation(machine: Machine, id: number): OperationRecord {
  const record = machine.state.operations.get(id);
  if (record === undefined) throw new Error(`no operation ${id}`);
  return record;
}

const holders = (machine: Machine) => replicasOf(machine.shard(0)).map(({ node }) => node);

describe("a move", () => {
  it("is queued, runs while its target joins, and completes with the transfer", () => {
    const machine = servingCluster();
    const { value: id } = machine.must(move(machine, "n1", "n4"));
    expect(operation(machine, id)).toMatchObject({ kind: "move", phase: "queued", what: "copy" });
    join(machine, "n4");
    expect(operation(machine, id).phase).toBe("moving");
    machine.inSync(0, "n1", "n2", "n4");
    machine.must(machine.begin(0, "n4"));
    machine.must(machine.transfer(0, "n4"));
    expect(operation(machine, id)).toMatchObject({ phase: "done", endedAt: machine.index });
    expect(holders(machine)).toEqual(["n4", "n2"]);
    expect(machine.shard(0).inSync.map(({ node }) => node)).not.toContain("n1");
  });

  /** The shards that n1 hands over after each was moved to n4 and has caught up there. */
  function handedOverShards(version: 1 | 2, copies = 2): readonly number[] {
    const machine = new Machine().bootstrap(3, { copies });
    for (const node of ["n1", "n2", "n4"]) machine.register(node);
    if (version === 2) machine.must({ kind: "raise-version", to: 2, reason: "" });
    for (const id of [0, 1, 2]) {
      machine.serve(id, "n1", "n2");
      machine.must(move(machine, "n1", "n4", id));
      join(machine, "n4", id);
      machine.inSync(id, "n1", "n2", "n4");
    }
    return [0, 1, 2].filter((id) => machine.shard(id).pendingOp !== undefined);
  }

  it("hands over in the entry that marks its target in sync, a few shards at a time", () => {
    expect(handedOverShards(2)).toEqual([0, 1]);
  });

  it("leaves the handover to the leader in cluster version 1", () => {
    expect(handedOverShards(1)).toEqual([]);
  });

  it("starts no handover if the same entry ends the move", () => {
    expect(handedOverShards(2, 3)).toEqual([]);
  });

  it("of a backup is done once its target is in sync", () => {
    const machine = servingCluster();
    const { value: id } = machine.must(move(machine, "n2", "n4"));
    join(machine, "n4");
    machine.inSync(0, "n1", "n2", "n4");
    expect(operation(machine, id)).toMatchObject({ phase: "done", endedAt: machine.index });
    expect(holders(machine)).toEqual(["n1", "n4"]);
  });

  it("keeps the old replica while too few others are in sync", () => {
    const machine = servingCluster();
    const { value: id } = machine.must(move(machine, "n1", "n4"));
    join(machine, "n4");
    machine.inSync(0, "n1", "n4");
    machine.must(machine.begin(0, "n4"));
    machine.must(machine.transfer(0, "n4"));
    expect(operation(machine, id).phase).toBe("moving");
    machine.inSync(0, "n4", "n1", "n2");
    expect(operation(machine, id).phase).toBe("done");
    expect(holders(machine)).toEqual(["n4", "n2"]);
  });

  it("conflicts with a running move or a replica joining on the target", () => {
    const machine = servingCluster();
    machine.must(move(machine, "n1", "n4"));
    expect(machine.conflicts(move(machine, "n2", "n3"))).toContain("moved already");
    const other = servingCluster();
    join(other, "n3");
    expect(other.conflicts(move(other, "n1", "n3"))).toContain("has a copy of shard 0 already");
    expect(other.conflicts(move(other, "n4", "n4"))).toContain("has no copy of shard 0");
  });

  it("to an in-sync backup moves only the primary role and keeps the old replica", () => {
    const machine = servingCluster();
    const { value: id } = machine.must(move(machine, "n1", "n2"));
    expect(operation(machine, id)).toMatchObject({ what: "role", phase: "moving" });
    machine.must(machine.begin(0, "n2"));
    machine.must(machine.transfer(0, "n2"));
    expect(operation(machine, id).phase).toBe("done");
    expect(holders(machine)).toEqual(["n2", "n1"]);
  });

  it("ends without a drop if a replica was missing and every node now has one", () => {
    const machine = new Machine().bootstrap(1, { copies: 3 });
    for (const node of ["n1", "n2", "n3"]) machine.register(node);
    machine.serve(0, "n1", "n2");
    const { value: id } = machine.must(move(machine, "n2", "n3"));
    join(machine, "n3");
    expect(operation(machine, id).phase).toBe("moving");
    machine.inSync(0, "n1", "n2", "n3");
    expect(operation(machine, id)).toMatchObject({
      phase: "aborted",
      outcome: "no copy can be spared: every node has one",
    });
    expect(holders(machine)).toEqual(["n1", "n2", "n3"]);
  });

  it.each([
    { spare: "a data node", fields: {}, home: "", phase: "moving" },
    { spare: "a witness", fields: { memoryBytes: 0 }, home: "", phase: "aborted" },
    { spare: "in its region", fields: {}, home: "eu", phase: "moving" },
    { spare: "a witness in its region", fields: { memoryBytes: 0 }, home: "eu", phase: "aborted" },
    { spare: "in the other region", fields: { region: "us" }, home: "eu", phase: "aborted" },
  ])("that fills a gap is $phase if the only free node is $spare", ({ fields, home, phase }) => {
    const phaseAt = (version: 8 | 9) => {
      const machine = new Machine().bootstrap(1, { copies: 3, home, survive: "region" });
      machine.must({ kind: "raise-version", to: version, reason: "asked" });
      machine.register("n1", { region: "eu" });
      machine.register("n2", { region: "us" });
      machine.register("n3", { region: "eu" });
      machine.register("n4", { region: "eu", ...fields });
      machine.serve(0, "n1", "n2");
      const { value: id } = machine.must(move(machine, "n1", "n3"));
      join(machine, "n3");
      machine.inSync(0, "n1", "n2", "n3");
      expect(holders(machine)).toEqual(["n1", "n2", "n3"]);
      return operation(machine, id).phase;
    };
    expect(phaseAt(9)).toBe(phase);
    // Older peers apply the same entries, and must reach the same state.
    expect(phaseAt(8)).toBe("moving");
  });

  it("ends when its target restarts, but survives a restart of its source", () => {
    const machine = servingCluster();
    const first = machine.must(move(machine, "n2", "n4")).value;
    join(machine, "n4");
    machine.register("n4");
    expect(operation(machine, first)).toMatchObject({
      phase: "aborted",
      outcome: "n4 was restarted or has left",
    });
    const second = machine.must(move(machine, "n2", "n4")).value;
    join(machine, "n4");
    machine.register("n2");
    expect(operation(machine, second).phase).toBe("moving");
    machine.inSync(0, "n1", "n4");
    expect(operation(machine, second).phase).toBe("done");
  });
});

describe("cancelling a move", () => {
  it("drops a joining replica in the same entry, without a new epoch", () => {
    const machine = servingCluster();
    const { epoch } = machine.shard(0);
    const { value: id } = machine.must(move(machine, "n1", "n4"));
    join(machine, "n4");
    machine.must(cancel(id));
    expect(operation(machine, id)).toMatchObject({ phase: "aborted", outcome: "changed my mind" });
    expect(holders(machine)).toEqual(["n1", "n2"]);
    expect(machine.shard(0).epoch).toBe(epoch);
  });

  it("during the handover pause reinstalls the old primary at a new epoch", () => {
    const machine = servingCluster();
    const { value: id } = machine.must(move(machine, "n1", "n4"));
    join(machine, "n4");
    machine.inSync(0, "n1", "n2", "n4");
    machine.must(machine.begin(0, "n4"));
    machine.must(cancel(id));
    const { primary, epoch, pendingOp } = machine.shard(0);
    expect([primary?.node, epoch, pendingOp]).toEqual(["n1", machine.index, undefined]);
  });

  it("is refused once the target serves", () => {
    const machine = servingCluster();
    const { value: id } = machine.must(move(machine, "n1", "n4"));
    join(machine, "n4");
    machine.inSync(0, "n1", "n4");
    machine.must(machine.begin(0, "n4"));
    machine.must(machine.transfer(0, "n4"));
    expect(machine.conflicts(cancel(id))).toContain("serves shard 0 already");
  });
});

describe("a drain", () => {
  const drain = (machine: Machine, node: string): Command => {
    return { kind: "begin-drain", node: machine.member(node), reason: "asked" };
  };

  it("is idempotent and completes when the node is empty", () => {
    const machine = servingCluster();
    const { value: id } = machine.must(drain(machine, "n1"));
    expect(machine.must(drain(machine, "n1")).value).toBe(id);
    expect(machine.state.nodes.get(machine.member("n1").node)?.state).toBe("DRAINING");
    machine.must(machine.begin(0, "n2"));
    machine.must(machine.transfer(0, "n2"));
    machine.inSync(0, "n2");
    drop(machine, "n1");
    expect(operation(machine, id).phase).toBe("done");
  });

  it("survives restarts and fencing, and the node serves again once undrained", () => {
    const machine = servingCluster();
    const state = () => machine.state.nodes.get(machine.member("n3").node)?.state;
    const { value: id } = machine.must(drain(machine, "n3"));
    machine.register("n3");
    expect([state(), operation(machine, id).phase]).toEqual(["DRAINING", "done"]);
    machine.register("n3");
    expect(state()).toBe("DRAINING");
    machine.must(machine.failover([], machine.member("n3")));
    expect(state()).toBe("FENCED");
    machine.must({ kind: "unfence", node: machine.member("n3") });
    expect(state()).toBe("DRAINING");
    machine.must(machine.setState("n3", "ACTIVE"));
    machine.register("n3");
    expect(state()).toBe("ACTIVE");
  });

  it("cancels moves to the node", () => {
    const machine = servingCluster();
    const item = { shard: 0 as never, from: machine.member("n1"), to: machine.member("n4") };
    const begin = { kind: "begin-moves", items: [item], together: true, reason: "" } as const;
    const { value: id } = machine.must({ ...begin, parent: 0 });
    machine.must(drain(machine, "n4"));
    expect(operation(machine, id + 1)).toMatchObject({
      phase: "aborted",
      outcome: "n4 is being emptied",
    });
    expect(operation(machine, id)).toMatchObject({
      phase: "aborted",
      outcome: "1 of 1 moves were given up",
    });
  });

  it("ends with all its moves when the node is undrained", () => {
    const machine = servingCluster();
    const { value: id } = machine.must(drain(machine, "n1"));
    const item = { shard: 0 as never, from: machine.member("n1"), to: machine.member("n4") };
    const begin = { kind: "begin-moves", items: [item], together: false, reason: "" } as const;
    const { value: part } = machine.must({ ...begin, parent: id });
    machine.must(machine.setState("n1", "ACTIVE"));
    expect([operation(machine, id).phase, operation(machine, part).phase]).toEqual([
      "aborted",
      "aborted",
    ]);
  });

  it("is refused when too few nodes remain for all replicas", () => {
    const machine = threeNodes(1, { copies: 3 }).serve(0, "n1", "n2", "n3");
    expect(machine.conflicts(drain(machine, "n1"))).toContain("2 active nodes remain for 3 copies");
  });
});

describe("a rebalance", () => {
  it("groups its moves in one operation, which is exclusive and ends with the last move", () => {
    const machine = servingCluster();
    const items = [
      { shard: 0 as never, from: machine.member("n2"), to: machine.member("n4") },
      { shard: 1 as never, from: machine.member("n3"), to: machine.member("n4") },
    ];
    const begin = { kind: "begin-moves", items, together: true, parent: 0, reason: "" } as const;
    const { value: id } = machine.must(begin);
    expect(operation(machine, id)).toMatchObject({ kind: "rebalance", moves: 2 });
    expect(machine.conflicts(begin)).toContain(`operation ${id} rebalances already`);
    machine.must(cancel(id + 1));
    expect(operation(machine, id).phase).toBe("moving");
    machine.must(cancel(id + 2));
    expect(operation(machine, id)).toMatchObject({
      phase: "aborted",
      outcome: "2 of 2 moves were given up",
    });
  });
});
