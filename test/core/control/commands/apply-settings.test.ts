// Cluster settings: valid changes, and the stages of a change of the lease duration.
import { describe, expect, it } from "vitest";
import { instant } from "../../../../src/base/time.js";
import { decodeControlState, encodeControlState } from "../../../../src/core/control/codec.js";
import type { ChangeSettings } from "../../../../src/core/control/commands/command.js";
import { LeaseChange } from "../../../../src/core/control/lease/length.js";
import { stateHash } from "../../../../src/core/control/state/state-hash.js";
import { maxLeaseDuration } from "../../../../src/model/settings.js";
import { type Machine, threeNodes } from "../machine.js";

const change = (wanted: Partial<ChangeSettings["change"]>): ChangeSettings => ({
  kind: "change-settings",
  change: { leaseMs: undefined, copies: undefined, autoUpgrade: undefined, ...wanted },
});

const lengths = ({ state: { settings } }: Machine) => [settings.leaseMs, settings.leaseWaitMs];

function step(machine: Machine): void {
  machine.must({ kind: "step-lease", expect: machine.state.settings });
}

describe("a longer lease", () => {
  it("raises the failover wait first, then the grant and heartbeat interval", () => {
    const machine = threeNodes(1);
    machine.must(change({ leaseMs: 3000 }));
    expect(lengths(machine)).toEqual([1000, 3000]);
    step(machine);
    expect(lengths(machine)).toEqual([3000, 3000]);
    expect(machine.state.settings.heartbeatMs).toBe(600);
    step(machine);
    expect(machine.state.settings.leaseGoalMs).toBeUndefined();
  });
});

describe("a shorter lease", () => {
  it("is granted immediately, and lowers the failover wait one lease later", () => {
    const machine = threeNodes(1);
    machine.must(change({ leaseMs: 400 }));
    expect(lengths(machine)).toEqual([400, 1000]);
    const leader = new LeaseChange();
    const { settings } = machine.state;
    const end = maxLeaseDuration(settings);
    expect(leader.dueAt(settings, instant(100))).toBe(100 + end);
    expect(leader.dueAt(settings, instant(150))).toBe(100 + end);
    step(machine);
    expect(lengths(machine)).toEqual([400, 400]);
  });

  it("can be changed again midway, which voids the pending stage", () => {
    const machine = threeNodes(1);
    machine.must(change({ leaseMs: 400 }));
    const expected = machine.state.settings;
    machine.must(change({ leaseMs: 2000 }));
    expect(lengths(machine)).toEqual([400, 2000]);
    expect(machine.conflicts({ kind: "step-lease", expect: expected })).toContain("changed again");
    step(machine);
    expect(lengths(machine)).toEqual([2000, 2000]);
  });
});

it("rejects unusable settings and changes nothing", () => {
  const machine = threeNodes(1);
  const before = machine.state.settings;
  const config = { ...machine.state.namespaces.get("default")?.config, minInSync: 2 } as never;
  machine.must({ kind: "set-namespace", name: "default", config, expectVersion: undefined });
  const refusals = [{ leaseMs: 10 }, { copies: 0 }, { copies: 900 }, { leaseMs: 2000, copies: 1 }];
  const codes = refusals.map((wanted) => {
    const result = machine.apply(change(wanted));
    return result.ok ? "ok" : result.code;
  });
  expect(codes).toEqual(["INVALID_ARGUMENT", "INVALID_ARGUMENT", "BUDGET_EXCEEDED", "CONFLICT"]);
  expect(machine.state.settings).toBe(before);
});

it("writes a readable history row", () => {
  const machine = threeNodes(1);
  machine.must(change({ leaseMs: 2000, copies: 1, autoUpgrade: false }));
  expect(machine.rows("settings")).toMatchObject([
    { reason: "lease 1000 → 2000 ms, copies 2 → 1, auto_upgrade off" },
  ]);
});

it("hashes records identically before and after a reload at a raised version", () => {
  const machine = threeNodes(1);
  stateHash(machine.state);
  machine.must({ kind: "raise-version", to: 2, reason: "" });
  machine.must(change({ autoUpgrade: false }));
  const restored = decodeControlState(encodeControlState(machine.state));
  expect(restored.settings.autoUpgrade).toBe(false);
  expect(stateHash(restored)).toBe(stateHash(machine.state));
  const other = { ...machine.state.settings, autoUpgrade: true };
  expect(stateHash({ ...machine.state, settings: other })).not.toBe(stateHash(restored));
});
