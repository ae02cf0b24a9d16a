// Scenarios for nodes that start with an empty data directory (PROTOCOL §12).

import { awaitedNodes, deferredNodes } from "../../../../src/service/admin/awaited-nodes.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { call, getRequest, setRequest, statusText } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { startAll, stop, withCopies, writeSessions } from "../persistence/planned-stops.js";
import { stopAll } from "../persistence/restarts.js";

const returnWaitMs = 20_000;
const unreplicated = { nodes: 4, voters: 3, shards: 4, ...withCopies(1) };

function hasJoined({ running }: SimNode): boolean {
  return running?.driver.member !== undefined;
}

function isAnyPrimary({ cluster }: Stage, { id }: SimNode): boolean {
  return cluster.control.newest.shards.some(({ primary }) => primary?.node === id);
}

function requireReports(stage: Stage, node: SimNode): void {
  const report = stage.running(stage.leader()).admin.localReport();
  const { registrationProblem = "" } = stage.running(node).driver;
  const texts = [registrationProblem, deferredNodes(report).join()];
  stage.demand(
    texts.every((text) => text.includes("volume")),
    "I22",
    "the wait is not reported",
  );
  const [awaited] = awaitedNodes(stage.cluster.control.newest, [], report);
  const isShown = awaited?.node === node.id && awaited.inMs < returnWaitMs;
  stage.demand(isShown, "I22", "the deadline is not reported");
}

const unmounted: Directed = {
  name: "new-store-awaits-the-old-one",
  rule: "§12 a new store waits while shards need the old one, until the deadline or a removal",
  knobs: unreplicated,
  script(stage) {
    const node = stage.node(4);
    stage.changeSettings({ returnWaitMs });
    const count = writeSessions(stage);
    const startWithoutVolume = (): void => {
      stopAll(stage);
      node.startEmpty();
      stage.runFor(500);
      stage.cluster.bootAll();
      stage.runFor(0.6 * returnWaitMs);
      stage.demand(!hasJoined(node), "I57", "the empty node has registered");
      requireReports(stage, node);
    };
    startWithoutVolume();
    node.restore();
    startAll(stage);
    stage.demand(count() === 100, "I57", "sessions are lost");

    for (const isRemoved of [false, true]) {
      stage.until("a shard on the node", () => isAnyPrimary(stage, node));
      startWithoutVolume();
      if (isRemoved) stage.setNodeState(node, "GONE");
      stage.eventually(
        "its registration",
        () => hasJoined(node),
        isRemoved ? 2000 : 0.6 * returnWaitMs,
      );
      node.keepSpareDisk();
      startAll(stage);
      stage.move(0, node);
    }
  },
};

const lostJournal: Directed = {
  name: "new-store-awaits-the-old-journal",
  rule: "§12 a new store waits while a shard needs the old journal, also after a crash",
  knobs: unreplicated,
  script(stage) {
    const [node, namespace] = [stage.node(4), "jobs"];
    stage.changeSettings({ returnWaitMs });
    stage.admin(stage.leader(), "a namespace", (admin, options, done) => {
      const config = { durable: "true", eviction: "none", min_in_sync: "1", max_bytes: "8mb" };
      admin.createNamespace({ name: namespace, config }, options, done);
    });
    stage.runFor(1000);
    const key = stage.keyIn(stage.shardWhere(({ primary }) => primary?.node === node.id).id);
    const written = statusText(call(stage, node, setRequest(key, "v", { namespace })));
    stage.assume(written === "STORED", `the item is stored, not ${written}`);
    stage.kill(node);
    stage.runFor(stage.cluster.random.pick([0, 2 * returnWaitMs]));
    node.startEmpty();
    stage.runFor(0.6 * returnWaitMs);
    node.restore();
    startAll(stage);
    const status = statusText(call(stage, stage.leader(), getRequest(key, undefined, namespace)));
    stage.demand(status === "HIT", "I57", "the durable item is lost");
  },
};

const replacement: Directed = {
  name: "new-store-joins-at-once",
  rule: "§12 a new store does not wait for a crashed node's memory, or while its shards serve",
  knobs: unreplicated,
  script(stage) {
    const node = stage.node(4);
    writeSessions(stage);
    node.restartEmpty();
    stage.eventually("the crashed node's replacement", () => hasJoined(node), 3000);
    node.keepSpareDisk();
    stage.changeSettings({ copies: 2 });
    startAll(stage);
    stop(stage, node);
    node.startEmpty();
    stage.eventually("the stopped node's replacement", () => hasJoined(node), 1500);
    node.keepSpareDisk();
  },
};

const afterCrashes: Directed = {
  name: "new-store-after-an-unrecorded-stop",
  rule: "§12 a node that stopped without a quorum is awaited, even if all others crashed",
  knobs: unreplicated,
  script(stage) {
    const node = stage.node(4);
    const count = writeSessions(stage);
    for (const other of stage.others(node)) stage.kill(other);
    stop(stage, node);
    node.startEmpty();
    stage.cluster.bootAll();
    stage.runFor(10_000);
    node.restore();
    startAll(stage);
    stage.demand(count() > 0, "I57", "the stopped node's sessions are lost");
  },
};

const onlyDataNode: Directed = {
  name: "new-store-beside-witnesses",
  rule: "§12 the wait for the old store ends although no other node could serve",
  knobs: {
    nodes: 4,
    voters: 3,
    ...withCopies(1),
    regions: {
      of: ["w", "w", "w", "eu"],
      witness: "w",
      distanceMs: {},
      settings: { returnWaitMs },
    },
  },
  script(stage) {
    const node = stage.node(4);
    stop(stage, node);
    stage.runFor(1.2 * returnWaitMs);
    node.startEmpty();
    stage.runFor(0.8 * returnWaitMs);
    stage.demand(!hasJoined(node), "I57", "the wait was used up before the node started");
    stage.eventually("its registration", () => hasJoined(node), 0.4 * returnWaitMs);
    node.keepSpareDisk();
  },
};

export const newStoreScenarios: readonly Directed[] = [
  unmounted,
  lostJournal,
  replacement,
  afterCrashes,
  onlyDataNode,
];
