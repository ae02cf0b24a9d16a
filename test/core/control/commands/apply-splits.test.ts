// Splits in the control state machine: request, commit after the shard's release, and cancellation.
import { describe, expect, it } from "vitest";
import type { Command } from "../../../../src/core/control/commands/command.js";
import { slotTableOf } from "../../../../src/core/control/state/shard-map-view.js";
import { shardId, slot } from "../../../../src/model/ids.js";
import { type Machine, threeNodes } from "../machine.js";

const beginSplit = (at: number, shard = 0): Command => ({
  kind: "begin-split",
  shard: shardId(shard),
  at: slot(at),
  reason: "asked",
});

const split = (machine: Machine): Command => ({
  kind: "split",
  expect: machine.expectation(0),
  lastSequence: 7,
});

/** Shard 0 on n1 and n2 has slots 0 to 8191, and will be split at 1000. */
function withPendingSplit(): Machine {
  const machine = threeNodes(2).serve(0, "n1", "n2").serve(1, "n2", "n3");
  machine.must(beginSplit(1000));
  return machine;
}

describe("a split", () => {
  it("creates two shards with the parent's replicas and new epochs in one entry", () => {
    const machine = withPendingSplit();
    const before = machine.shard(0);
    machine.must(machine.begin(0, "n1"));
    machine.must(split(machine));
    const [parent, child] = [machine.shard(0), machine.shard(2)];
    expect([parent.slots, child.slots]).toEqual([
      { lo: 0, hi: 999 },
      { lo: 1000, hi: 8191 },
    ]);
    for (const half of [parent, child]) {
      const { primary, backups, inSync } = before;
      const ordinal = before.ordinal + 1;
      const epoch = machine.index;
      expect(half).toMatchObject({ primary, backups, inSync, ordinal, epoch, takeover: "clean" });
      expect(half.pendingOp).toBeUndefined();
    }
    expect(machine.state.operations.get(1)).toMatchObject({
      kind: "split",
      phase: "done",
      into: 2,
    });
    const table = slotTableOf(machine.state.shards);
    expect([table[999], table[1000], table[8191], table[8192]]).toEqual([0, 2, 2, 1]);
  });

  it("is refused at an invalid slot or during another split", () => {
    const machine = withPendingSplit();
    expect(machine.conflicts(beginSplit(2000))).toContain("operation 1 splits shard 0 already");
    for (const at of [8192, 9000 + 8192]) {
      const refused = machine.apply(beginSplit(at, 1));
      expect(refused).toMatchObject({ ok: false, code: "INVALID_ARGUMENT" });
    }
  });

  it("needs the release of a primary that hands the shard over to itself", () => {
    const machine = withPendingSplit();
    expect(machine.conflicts(split(machine))).toContain("not released to be split");
    machine.must(machine.begin(0, "n2"));
    expect(machine.conflicts(split(machine))).toContain("not released to be split");
    const other = threeNodes(2).serve(0, "n1", "n2");
    expect(other.conflicts(other.begin(0, "n1"))).toContain("is the primary of shard 0 already");
  });

  it("is tried again after its primary died, and not after it was cancelled", () => {
    const machine = withPendingSplit();
    machine.must(machine.begin(0, "n1"));
    const dead = machine.member("n1");
    machine.must(machine.failover([machine.item(0, machine.member("n2"))], dead));
    expect(machine.state.operations.get(1)).toMatchObject({ phase: "queued", endedAt: undefined });
    machine.must(machine.begin(0, "n2"));
    const { epoch } = machine.shard(0);
    machine.must({ kind: "cancel-operation", id: 1, reason: "changed my mind" });
    expect(machine.shard(0).epoch).toBeGreaterThan(epoch);
    expect(machine.state.operations.get(1)).toMatchObject({ phase: "aborted" });
    expect(machine.conflicts(split(machine))).toContain("not released to be split");
  });
});
