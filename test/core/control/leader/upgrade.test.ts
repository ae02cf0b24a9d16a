// What blocks the next cluster version, and when the leader raises it.
import { expect, it } from "vitest";
import { instant } from "../../../../src/base/time.js";
import {
  AutoUpgrader,
  blockerText,
  migrationWaitMs,
  nextVersion,
  type PeerVersions,
  upgradePauseMs,
} from "../../../../src/core/control/leader/upgrade.js";
import { supportedVersions } from "../../../../src/model/cluster-version.js";
import { type NodeId, nodeId } from "../../../../src/model/ids.js";
import { type Machine, threeNodes } from "../machine.js";

const { oldest, newest } = supportedVersions;
const current = { versions: supportedVersions, holdsVersion: false };
const holding = { ...current, holdsVersion: true };
const previous: PeerVersions = { versions: { oldest: 1, newest: oldest }, holdsVersion: false };

function clusterAt(version: number): Machine {
  const machine = threeNodes(1);
  machine.must({ kind: "raise-version", to: version, reason: "" });
  return machine;
}

function upgradeInput(machine: Machine, seen: Partial<Record<string, PeerVersions>> = {}) {
  const versionsOf = (node: NodeId): PeerVersions => (node in seen ? seen[node] : current);
  return { state: machine.state, members: [nodeId("n1")], versionsOf };
}

it("lists nodes that are down, outdated or held, and unregistered voters", () => {
  const seen = { n1: undefined, n2: previous, n3: holding };
  const voter = nodeId("n4");
  const all = { ...upgradeInput(threeNodes(1), { ...seen, n4: previous }), members: [voter] };
  const blockers = nextVersion(all, newest)?.obstacles ?? [];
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
  expect(nextVersion(upgradeInput(machine, { n3: undefined }), newest)?.obstacles).toEqual([]);
});

it("never exceeds the release's highest supported version", () => {
  expect(nextVersion(upgradeInput(clusterAt(newest)), newest)).toBeUndefined();
});

it("is raised once all nodes have supported the next version continuously for a while", () => {
  const machine = clusterAt(oldest);
  const upgrades = new AutoUpgrader(newest);
  const ready = upgradeInput(machine);
  expect(upgrades.check(ready, instant(0))).toBeUndefined();
  expect(upgrades.check(ready, instant(upgradePauseMs - 1))).toBeUndefined();
  expect(
    upgrades.check(upgradeInput(machine, { n2: previous }), instant(upgradePauseMs)),
  ).toBeUndefined();
  expect(upgrades.check(ready, instant(upgradePauseMs + 1))).toBeUndefined();
  expect(upgrades.check(ready, instant(2 * upgradePauseMs + 1))).toMatchObject({ to: newest });
});

it.each([
  ["supports it too", current, { atOnce: newest, later: newest }],
  ["is not connected", undefined, { atOnce: undefined, later: newest }],
  ["runs the previous release", previous, { atOnce: oldest, later: oldest }],
  ["holds the version", holding, { atOnce: oldest, later: oldest }],
])(
  "chooses the first version when two nodes support the newest, and the third %s",
  (_, n3, wanted) => {
    const all = upgradeInput(threeNodes(1), { n3 });
    const upgrades = new AutoUpgrader(newest);
    expect({
      atOnce: upgrades.firstVersion(all, instant(0)),
      later: upgrades.firstVersion(all, instant(upgradePauseMs)),
    }).toEqual(wanted);
  },
);

it.each([
  ["is connected", current, [oldest, oldest, oldest]],
  ["holds the version", holding, [oldest, oldest, oldest]],
  ["is absent", undefined, [undefined, undefined, oldest]],
])("migrates an old cluster despite auto_upgrade=off when a node %s", (_, n3, wanted) => {
  const inputs = upgradeInput(clusterAt(oldest - 1), { n3 });
  const state = { ...inputs.state, settings: { ...inputs.state.settings, autoUpgrade: false } };
  const upgrades = new AutoUpgrader(newest);
  const versionAt = (ms: number) => upgrades.migration({ ...inputs, state }, instant(ms))?.to;
  expect([0, migrationWaitMs - 1, migrationWaitMs].map(versionAt)).toEqual(wanted);
});
