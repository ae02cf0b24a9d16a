// Which entries name, end and promote a standby.

import { describe, expect, it } from "vitest";
import type { Command } from "../../../../src/core/control/commands/command.js";
import { introducedIn } from "../../../../src/model/feature-versions.js";
import { newNamespaceConfigAt } from "../../../../src/model/namespace-config.js";
import { Machine } from "../machine.js";

type Fields = Parameters<Machine["register"]>[1];

/** Shard 0 has the primary n1 and the backup n2. */
function served(others: Record<string, Fields> = { n3: {} }, version = 10): Machine {
  const machine = new Machine().bootstrap(1);
  for (const node of ["n1", "n2"]) machine.register(node, { zone: node, address: `${node}:1` });
  for (const [node, fields] of Object.entries(others)) machine.register(node, fields);
  machine.must({ kind: "raise-version", to: version, reason: "" });
  return machine.serve(0, "n1", "n2");
}

function stalled(machine = served()): Machine {
  machine.inSync(0, "n1");
  return machine;
}

function promotion(machine: Machine): Command {
  const items = [{ expect: machine.expectation(), keptThrough: 7, notedThrough: 9 as never }];
  return { kind: "promote-standby", by: machine.member("n2"), items };
}

describe("a standby", () => {
  it("is named by the entry that removes the last backup, and ended by its return", () => {
    const machine = stalled();
    const [member, keeper] = ["n2", "n3"].map((node) => machine.member(node));
    expect(machine.shard().standby).toEqual({ member, keeper, since: machine.index });
    machine.inSync(0, "n1", "n2");
    expect(machine.shard().standby).toBeUndefined();
  });

  it("needs a third node and the cluster version", () => {
    expect(stalled(served({})).shard().standby).toBeUndefined();
    expect(stalled(served(undefined, introducedIn.standbys - 1)).shard().standby).toBeUndefined();
  });

  it("is not named for a node that is shutting down", () => {
    const machine = served();
    machine.must({ ...machine.setState("n2", "DRAINING"), returns: true } as Command);
    expect(stalled(machine).shard().standby).toBeUndefined();
  });

  it.each([
    ["region", { region: "far", zone: "c" }, { zone: "n1", address: "n1:2" }],
    ["machine", { zone: "n1", address: "n1:2" }, { zone: "n1" }],
    ["zone", { zone: "n1" }, { zone: "n2" }],
    ["standby's zone", { zone: "n2" }, { zone: "c", memoryBytes: 0 }],
  ])("has its keeper chosen by %s", (_, worse, better) => {
    for (const [n3, n4, expected] of [
      [worse, better, "n4"],
      [better, worse, "n3"],
    ] as const) {
      expect(stalled(served({ n3, n4 })).shard().standby?.keeper.node).toBe(expected);
    }
  });

  it.each([
    [introducedIn.responsiveKeepers - 1, "n3"],
    [introducedIn.responsiveKeepers, "n4"],
  ])("at version %i has %s as its keeper after n3 has fallen out of sync", (version, keeper) => {
    const machine = served({ n3: {}, n4: {} }, version);
    const items = [{ expect: machine.expectation(), join: [machine.member("n3")], drop: [] }];
    machine.must({ kind: "change-copies", items });
    machine.inSync(0, "n1", "n2", "n3");
    machine.inSync(0, "n1", "n2");
    expect(stalled(machine).shard().standby?.keeper.node).toBe(keeper);
  });

  it.each(["n2", "n3"])("ends when %s restarts", (node) => {
    const machine = stalled();
    machine.register(node);
    expect(machine.shard().standby).toBeUndefined();
  });

  it("ends when a namespace begins to hold write-behind data", () => {
    const machine = stalled();
    const behind = { writePolicy: "write_behind", origin: "read_through" } as const;
    const config = { ...newNamespaceConfigAt(10), ...behind, ttlNegativeMs: 1000 };
    machine.must({ kind: "create-namespace", name: "rows", config });
    expect(machine.shard().standby).toBeUndefined();
  });

  it("is not ended by a primary that has been fenced", () => {
    const machine = stalled();
    const [since, by] = [machine.index, machine.member("n1")];
    machine.must(machine.failover([], by));
    machine.conflicts({ kind: "end-standby", shard: 0 as never, since, by });
  });

  it("replaces only a fenced primary, with a loss record that gets its counts later", () => {
    const machine = stalled();
    expect(machine.conflicts(promotion(machine))).toContain("is in sync");
    machine.must(machine.failover([], machine.member("n1")));
    machine.must(promotion(machine));
    const { epoch, inSync, takeover, standby } = machine.shard();
    expect([inSync, takeover, standby]).toEqual([[machine.member("n2")], "fenced", undefined]);
    const items = { kept: 90, dropped: 10 };
    machine.must({ kind: "report-promotion", shard: 0 as never, epoch, items });
    expect(machine.state.losses).toMatchObject([
      { clean: false, keptThrough: 7, standby: { items } },
    ]);
  });
});
