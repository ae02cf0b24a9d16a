// What blocks the next cluster version, and when the leader raises it.
import { expect, it } from "vitest";
import { instant } from "../../../../src/base/time.js";
import {
  AutoUpgrader,
  blockerText,
  nextVersion,
  type PeerVersions,
  upgradePauseMs,
} from "../../../../src/core/control/leader/upgrade.js";
import { type NodeId, nodeId } from "../../../../src/model/ids.js";
import { type Machine, threeNodes } from "../machine.js";

const current: PeerVersions = { versions: { oldest: 1, newest: 2 }, holdsVersion: false };
const first: PeerVersions = { versions: { oldest: 1, newest: 1 }, holdsVersion: false };

function upgradeInput(machine: Machine, seen: Partial<Record<string, PeerVersions>> = {}) {
  const versionsOf = (node: NodeId): PeerVersions => (node in seen ? seen[node] : current);
  return { state: machine.state, members: [nodeId("n1")], versionsOf };
}

it("lists nodes that are down, outdated or held, and unregistered voters", () => {
  const seen = { n1: undefined, n2: first, n3: { versions: current.versions, holdsVersion: true } };
  const voter = nodeId("n4");
  const all = { ...upgradeInput(threeNodes(1), { ...seen, n4: first }), members: [voter] };
  const blockers = nextVersion(all, 2)?.obstacles ?? [];
  expect(blockers.map(blockerText)).toEqual([
    "n1 cannot be reached",
    "n2 runs an older release",
    "n3 was started with --auto-upgrade off",
    "n4 runs an older release",
  ]);
});

it("does not wait for a node that was removed", () => {
  const machine = threeNodes(1);
  const node = machine.member("n3");
  machine.must({ kind: "set-node-state", node, state: "GONE", resting: false, reason: "" });
  expect(nextVersion(upgradeInput(machine, { n3: undefined }), 2)?.obstacles).toEqual([]);
});

it("never exceeds the release's highest supported version", () => {
  const machine = threeNodes(1);
  machine.must({ kind: "raise-version", to: 2, reason: "" });
  expect(nextVersion(upgradeInput(machine), 2)).toBeUndefined();
});

it("is raised once all nodes have supported the next version continuously for a while", () => {
  const machine = threeNodes(1);
  const upgrades = new AutoUpgrader(2, 0);
  const ready = upgradeInput(machine);
  expect(upgrades.check(ready, instant(0))).toBeUndefined();
  expect(upgrades.check(ready, instant(upgradePauseMs - 1))).toBeUndefined();
  expect(
    upgrades.check(upgradeInput(machine, { n2: first }), instant(upgradePauseMs)),
  ).toBeUndefined();
  expect(upgrades.check(ready, instant(upgradePauseMs + 1))).toBeUndefined();
  expect(upgrades.check(ready, instant(2 * upgradePauseMs + 1))).toMatchObject({ to: 2 });
});

it("is raised immediately in a newly bootstrapped cluster once all nodes have joined", () => {
  const machine = threeNodes(1);
  expect(new AutoUpgrader(2, 4).check(upgradeInput(machine), instant(0))).toBeUndefined();
  expect(new AutoUpgrader(2, 3).check(upgradeInput(machine), instant(0))).toMatchObject({ to: 2 });
});

const fifth = { versions: { oldest: 1, newest: 5 }, holdsVersion: false };

it.each([
  ["supports it too", fifth, { next: 5, atOnce: 5, later: 5 }],
  ["is not connected", undefined, { next: 5, atOnce: undefined, later: 5 }],
  ["runs an older release", current, { next: 2, atOnce: 1, later: 1 }],
  ["holds the version", { ...fifth, holdsVersion: true }, { next: 5, atOnce: 1, later: 1 }],
])("chooses versions when two nodes support version 5, and the third %s", (_, n3, wanted) => {
  const all = upgradeInput(threeNodes(1), { n1: fifth, n2: fifth, n3 });
  const upgrades = new AutoUpgrader(5, 3);
  expect({
    next: nextVersion(all, 5)?.version,
    atOnce: upgrades.firstVersion(all, instant(0)),
    later: upgrades.firstVersion(all, instant(upgradePauseMs)),
  }).toEqual(wanted);
});
