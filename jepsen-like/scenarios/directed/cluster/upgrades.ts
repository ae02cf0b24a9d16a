// Scenarios for rolling upgrades and rollbacks between two releases. The cluster version may rise
// only once every node runs the newer release.

import { instant } from "../../../../src/base/time.js";
import { decodeLoggedCommand } from "../../../../src/core/control/codec.js";
import type { RaftMessage } from "../../../../src/core/raft/message.js";
import type { PeerInfo } from "../../../../src/ports/peer-transport.js";
import { previousRelease, thisRelease } from "../../../world/sim/sim-network.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";

const holding: PeerInfo = { ...thisRelease, holdsVersion: true };
const previous = previousRelease.versions.newest;
const next = thisRelease.versions.newest;
/** Longer than the leader waits once every node supports the next version. */
const raisedMsMax = 8000;

function version(stage: Stage): number {
  return stage.cluster.control.newest.clusterVersion;
}

/** Installs another release as an operator does: ends the process and starts another. */
function install(stage: Stage, node: SimNode, release: PeerInfo): void {
  node.terminate();
  stage.eventually(`the end of ${node.id}'s process`, () => node.running === undefined);
  node.release = release;
  node.boot();
  stage.eventually(`${node.id} back in service`, () => stage.isHealthy());
}

/** Asks for the next version, and does not wait for it. */
function raise(stage: Stage): void {
  const { process, clock, admin } = stage.running(stage.leader());
  process.run("client", () => {
    const options = { requestId: "", basisIndex: 0, deadline: instant(clock.now() + 5000) };
    const command = { kind: "raise-version", to: next, reason: "asked" } as const;
    admin.change(command, options, () => undefined);
  });
}

/** Whether a message contains the entry that raises the version. */
function raises(message: RaftMessage): boolean {
  if (message.kind !== "append") return false;
  return message.entries.some(
    ({ kind, data }) =>
      kind === "command" && decodeLoggedCommand(data).command.kind === "raise-version",
  );
}

/** Upgrades one node after the other under load; after the last one the version rises. */
const oneByOne: Directed = {
  name: "upgrade-one-by-one",
  rule: "§2 cluster version: every node must support it",
  knobs: { release: previousRelease },
  script(stage) {
    const nodes = [1, 2, 3].map((number) => stage.node(number));
    for (const node of nodes) {
      stage.runFor(raisedMsMax);
      stage.demand(
        version(stage) === previous,
        "I4",
        `version ${next} before ${node.id} supports it`,
      );
      const key = stage.keyIn(0, `at-${node.id}`);
      const value = stage.set(key);
      install(stage, node, thisRelease);
      stage.demand(stage.get(key) === value, "linearizability", `${key} survives the upgrade`);
    }
    stage.eventually("the newest version", () => version(stage) === next);
  },
};

/** A node that is down may come back with its old release, so the cluster waits for it. */
const missing: Directed = {
  name: "upgrade-waits-for-who-is-down",
  rule: "§2 cluster version: a missing node blocks the upgrade",
  knobs: { release: previousRelease },
  script(stage) {
    const [first, second, third] = [stage.node(1), stage.node(2), stage.node(3)];
    install(stage, first, thisRelease);
    install(stage, second, thisRelease);
    stage.kill(third);
    stage.runFor(2 * raisedMsMax);
    third.boot();
    stage.eventually("the old release among them", () => stage.isHealthy());
    stage.demand(version(stage) === previous, "I4", "the version rose without a node");
  },
};

/**
 * While the entry that raises the version is in flight, a node downgrades to the previous release.
 * It must not get the entry, which it would skip; the others continue without it.
 */
const downgrade: Directed = {
  name: "upgrade-meets-who-goes-back",
  rule: "§2 cluster version: no node receives entries that it cannot decode ⚑",
  knobs: { release: holding },
  script(stage) {
    const leader = stage.leader();
    const [stays, back] = stage.others(leader);
    if (stays === undefined || back === undefined) throw new Error("unreachable: three nodes");
    const held = stage.hold({ from: leader, raft: raises });
    raise(stage);
    stage.until("the entry in flight", () => held.held.length >= 2);
    back.release = previousRelease;
    stage.kill(back);
    back.boot();
    stage.runFor(200);
    held.release();
    stage.eventually("the next version", () => version(stage) === next);
    stage.runFor(1000);
    back.release = thisRelease;
    stage.kill(back);
    back.boot();
  },
};

/** Both others downgrade at that moment: the entry cannot be committed, and nothing gets stuck. */
const withdrawn: Directed = {
  name: "upgrade-withdrawn",
  rule: "§2 cluster version: a downgrade is possible until it is raised",
  knobs: { release: holding },
  script(stage) {
    const leader = stage.leader();
    const others = stage.others(leader);
    const held = stage.drop({ from: leader, raft: raises });
    raise(stage);
    stage.until("the entry in flight", () => held.seen >= 2);
    for (const node of others) {
      node.release = previousRelease;
      stage.kill(node);
    }
    held.stop();
    for (const node of others) node.boot();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    stage.demand(version(stage) === previous, "I4", "the version rose without a majority");
  },
};

export const upgradeScenarios: readonly Directed[] = [oneByOne, missing, downgrade, withdrawn];
