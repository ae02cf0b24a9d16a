// Scenarios for the first start on the disks of an older release. A quorum raises the cluster
// version before any node registers, which invariants/migration.ts checks after every step.

import { versionNeeded } from "../../../../src/core/control/codec.js";
import { decodeEntry } from "../../../../src/core/raft/record-codec.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { olderClusterId, olderNamespace } from "../../../world/sim/older-log.js";
import { startOlderPeer } from "../../../world/sim/older-peer.js";
import { previousRelease, thisRelease } from "../../../world/sim/sim-network.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { hasRaise } from "../../migration.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";

const target = previousRelease.versions.newest;
/** Longer than the leader waits for absent nodes, or before an automatic upgrade. */
const waitsMs = 8000;

function version(stage: Stage): number {
  return stage.cluster.control.newest.clusterVersion;
}

function awaitLeader(stage: Stage): SimNode {
  stage.until("a leader", () => stage.cluster.leader() !== undefined);
  return stage.leader();
}

function awaitRegistered(stage: Stage, nodes: readonly SimNode[]): void {
  const isRegistered = ({ running }: SimNode) => running?.driver.member !== undefined;
  stage.eventually("the migration, and the registrations", () => nodes.every(isRegistered));
}

/** Starts the remaining nodes, and checks that the cluster is the old one. */
function demandMigrated(stage: Stage): void {
  stage.cluster.bootAll();
  stage.setUp();
  const { clusterId, namespaces } = stage.cluster.control.newest;
  const isKept = clusterId === olderClusterId && namespaces.has(olderNamespace);
  stage.demand(isKept, "I3", "the migration has lost committed entries");
}

const missingNode: Directed = {
  name: "migration-without-a-node",
  rule: "§2 migration: a quorum suffices, and nothing is logged while it waits for the others",
  knobs: { olderLog: { version: 1 } },
  startsCluster: true,
  script(stage) {
    const present = stage.others(stage.node(3));
    for (const node of present) node.boot();
    awaitRegistered(stage, present);
    stage.runFor(waitsMs);
    stage.demand(version(stage) === target, "I4", "the next upgrade did not wait for n3");
    demandMigrated(stage);
    stage.eventually("the next upgrade", () => version(stage) === thisRelease.versions.newest);
  },
};

const withoutAutoUpgrade: Directed = {
  name: "migration-without-auto-upgrade",
  rule: "§2 migration: it ignores auto_upgrade, which still holds the next version",
  knobs: {
    olderLog: { version: 9, isCompacted: true },
    settings: { ...settingsForLease(1000), copies: 3, autoUpgrade: false },
  },
  startsCluster: true,
  script(stage) {
    demandMigrated(stage);
    stage.runFor(waitsMs);
    stage.demand(version(stage) === target, "I4", `the version is ${version(stage)}`);
  },
};

const heldByFlag: Directed = {
  ...withoutAutoUpgrade,
  name: "migration-with-held-version",
  rule: "§2 migration: it ignores --auto-upgrade off, which still holds the next version",
  knobs: { olderLog: { version: 1 }, release: { ...thisRelease, holdsVersion: true } },
};

/** The leader crashes at one point of the migration, and the others must complete it. */
function leaderCrash(when: string, reach: (stage: Stage, leader: SimNode) => void): Directed {
  return {
    name: `migration-crash-${when}`,
    rule: "§2 migration: the next leader completes it",
    knobs: { olderLog: { version: 4, tail: ["register", "namespace"] } },
    startsCluster: true,
    script(stage) {
      stage.cluster.bootAll();
      const leader = awaitLeader(stage);
      reach(stage, leader);
      stage.assume(version(stage) < target, "the raise is not applied yet");
      stage.kill(leader);
      awaitRegistered(stage, stage.others(leader));
      demandMigrated(stage);
    },
  };
}

const crashes = [
  leaderCrash("before-raise", (stage, leader) => stage.assume(!hasRaise(leader), "no raise yet")),
  leaderCrash("with-lone-raise", (stage, leader) => {
    const lost = stage.drop({ from: leader, raft: () => hasRaise(leader) });
    stage.until("the raise in the leader's log", () => hasRaise(leader));
    // It reaches the leader's disk, and must later be replaced there.
    stage.runFor(50);
    stage.cluster.scheduler.after(0, () => lost.stop());
  }),
  leaderCrash("with-replicated-raise", (stage, leader) => {
    stage.until("the raise on another node", () => stage.others(leader).some(hasRaise));
  }),
];

const racingRegistration: Directed = {
  name: "migration-races-replay",
  rule: "§2 migration: a leader that has not applied its log accepts no registration",
  // The other voters register as soon as they have applied their logs.
  knobs: { olderLog: { version: 6, unawareNodes: 1 } },
  startsCluster: true,
  script(stage) {
    const acks = stage.hold({ raft: ({ kind }) => kind === "appendAccepted" });
    const votes = stage.others(stage.node(1)).map((from) => {
      return stage.drop({ from, raft: ({ kind }) => kind === "vote" });
    });
    stage.cluster.bootAll();
    const leader = awaitLeader(stage);
    for (const rule of votes) rule.discard();
    const requests = stage.watch({ to: leader, kind: "call" });
    stage.until("a registration at the leader", () => requests.seen > 0);
    stage.runFor(100);
    stage.assume(stage.running(leader).driver.state.appliedIndex === 0, "nothing is applied yet");
    acks.release();
    demandMigrated(stage);
  },
};

/** An operator replaces the release on n1 while the other nodes still run the older one. */
function mistakenRollingUpgrade(name: string, voters: number): Directed {
  const older = 8;
  return {
    name,
    rule: "§2 migration: a node that meets an older member exits, and its log stays readable",
    knobs: { olderLog: { version: older }, voters },
    startsCluster: true,
    script(stage) {
      const node = stage.node(1);
      const peers = stage.others(node).map((one) => startOlderPeer(stage.cluster, one, older));
      node.expectedExit = /still runs below cluster version .* stop all nodes/;
      node.boot();
      stage.runFor(waitsMs);
      const entries = node.disk.read().entries.map(({ bytes }) => decodeEntry(bytes));
      const isReadable = entries.every(({ kind, data }) => {
        return kind !== "command" || versionNeeded(data) <= older;
      });
      stage.demand(isReadable, "I4", "n1 has migrated its log beside an older release");
      stage.demand(node.running === undefined, "I4", "n1 keeps running beside an older release");
      for (const peer of peers) peer.kill();
      node.expectedExit = undefined;
      demandMigrated(stage);
    },
  };
}

export const migrationScenarios: readonly Directed[] = [
  missingNode,
  withoutAutoUpgrade,
  heldByFlag,
  ...crashes,
  racingRegistration,
  mistakenRollingUpgrade("migration-beside-older-voters", 3),
  mistakenRollingUpgrade("migration-beside-older-learners", 1),
];
