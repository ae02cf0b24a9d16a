// Which entries record that an importing namespace has lost data, and which forget it.

import { describe, expect, it } from "vitest";
import type { Command } from "../../../../src/core/control/commands/command.js";
import { lostSlotsOf } from "../../../../src/core/control/state/control-state.js";
import { introducedIn } from "../../../../src/model/feature-versions.js";
import {
  type ImportPhase,
  type NamespaceConfig,
  newNamespaceConfigAt,
} from "../../../../src/model/namespace-config.js";
import { namespaceSlotOf } from "../../../../src/model/one-slot.js";
import { allSlots } from "../../../../src/model/slot-ranges.js";
import { type Machine, threeNodes } from "../machine.js";

const name = "moved";
const lowerHalf = { lo: 0, hi: 8191 };
const durable = { durable: true, eviction: "none", writeConcern: "insync" } as const;

/** Shard 0 is on n1 and n2, and shard 1 on n3. */
function cutOver(settings: Partial<NamespaceConfig> = {}, version = 10): Machine {
  const machine = threeNodes(2);
  machine.must({ kind: "raise-version", to: version, reason: "" });
  machine.serve(0, "n1", "n2").serve(1, "n3");
  const size = { maxBytes: 2 ** 20, maxBytesPct: 0 };
  const config = { ...newNamespaceConfigAt(version), ...size, import: "switched", ...settings };
  machine.must({ kind: "create-namespace", name, config } as Command);
  return machine;
}

const namespace = ({ state }: Machine) => state.namespaces.get(name) ?? expect.unreachable();
const lost = (machine: Machine) => lostSlotsOf(namespace(machine));

function startEmpty(machine: Machine, shard = 0): Machine {
  for (const { node } of machine.shard(shard).inSync) machine.register(node);
  machine.must(machine.failover([machine.item(shard, machine.member("n1"), { cold: true })]));
  return machine;
}

function phaseChange(machine: Machine, phase: ImportPhase): Command {
  const { config, version: expectVersion } = namespace(machine);
  const change = { name, config: { ...config, import: phase }, expectVersion };
  return { kind: "set-namespace", setsReadMode: false, ...change };
}

describe("a namespace after its cutover", () => {
  it("records the slots of a shard that starts empty, from cluster version 10", () => {
    expect(lost(startEmpty(cutOver()))).toEqual([lowerHalf]);
    expect(lost(startEmpty(startEmpty(cutOver()), 1))).toEqual(allSlots);
    expect(lost(startEmpty(cutOver({}, introducedIn.importLosses - 1)))).toEqual([]);
    expect(namespace(startEmpty(cutOver({ import: "finished" }))).importLoss).toBeUndefined();
  });

  it("records the promotion of a standby, but not of an in-sync backup", () => {
    const [stalled, healthy] = [cutOver(), cutOver()];
    stalled.inSync(0, "n1");
    stalled.must(stalled.failover([], stalled.member("n1")));
    const items = [{ expect: stalled.expectation(), keptThrough: 7, notedThrough: 9 as never }];
    stalled.must({ kind: "promote-standby", by: stalled.member("n2"), items });
    healthy.must(healthy.failover([healthy.item(0, healthy.member("n2"))], healthy.member("n1")));
    expect([lost(stalled), lost(healthy)]).toEqual([[lowerHalf], []]);
  });

  it("loses a single-slot database only with the shard that stores it", () => {
    const home = namespaceSlotOf(namespace(cutOver({ oneSlot: true })).id) <= lowerHalf.hi ? 0 : 1;
    expect(lost(startEmpty(cutOver({ oneSlot: true }), home))).toEqual(allSlots);
    expect(lost(startEmpty(cutOver({ oneSlot: true }), 1 - home))).toEqual([]);
  });

  it.each([
    ["an intact journal", true, []],
    ["a journal that may lack writes", false, [lowerHalf]],
  ])("judges durable data after its recovery from %s", (_, isIntact, expected) => {
    const machine = startEmpty(cutOver(durable));
    expect(lost(machine)).toEqual([]);
    const [shard, since] = [machine.shard().id, machine.shard().epoch];
    const journal = { last: (2 ** 32 + 5) as never, isWhole: true, lacking: [], isFailed: false };
    const items = [{ shard, since, ...journal, isIntact, isOverdue: true }];
    for (const node of ["n1", "n2", "n3"]) {
      machine.must({ kind: "offer", by: machine.member(node), items });
    }
    machine.must({ kind: "restore", shard, since, by: machine.member("n1") });
    expect(lost(machine)).toEqual(expected);
  });

  it("keeps the record through a failed rollback, and drops it with a completed one", () => {
    const machine = startEmpty(cutOver());
    for (const phase of ["returning", "switched", "returning"] as const) {
      machine.must(phaseChange(machine, phase));
      expect(lost(machine)).toEqual([lowerHalf]);
    }
    for (const phase of ["following", "switched"] as const)
      machine.must(phaseChange(machine, phase));
    expect(lost(machine)).toEqual([]);
  });

  it.each([
    ["following", "switched"],
    ["returning", "following"],
  ] as const)("refuses a change from %s that was prepared before a loss", (from, to) => {
    const machine = cutOver({ import: from });
    const prepared = phaseChange(machine, to);
    expect(startEmpty(machine).conflicts(prepared)).toContain("is at version");
  });

  it("accepts only the loss that the operator has seen", () => {
    const machine = startEmpty(cutOver());
    const seen = { kind: "accept-import-loss", name, through: namespace(machine).version } as const;
    machine.must({ kind: "report-import-loss", name, slots: [{ lo: 9000, hi: 9000 } as never] });
    expect(machine.conflicts(seen)).toContain("has lost more data");
    expect(lost(machine)).toEqual([lowerHalf, { lo: 9000, hi: 9000 }]);
    machine.must({ ...seen, through: namespace(machine).version });
    expect(lost(machine)).toEqual([]);
  });
});
