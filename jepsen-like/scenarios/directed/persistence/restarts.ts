// Scenarios in which nodes restart from their shutdown checkpoints (PROTOCOL §12): singly, all at
// once, with outdated files, and after the database has changed.

import { settingsForLease } from "../../../../src/model/settings.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { displace, moveTo, pickShard, untilGranted, untilReplaced } from "../leases/lease-steps.js";

/** Stops all nodes at once, as in a cluster shutdown. */
export function stopAll(stage: Stage): void {
  for (const node of stage.others()) node.close();
  stage.until("the shutdown", () => stage.others().every(({ running }) => !running));
}

const wholeCluster: Directed = {
  name: "restart-of-all",
  rule: "§12 a graceful restart of the whole cluster loses no data",
  script(stage) {
    const { shards } = stage.cluster.control.newest;
    const values = shards.map(({ id }) => stage.set(stage.keyIn(id)));
    const lossesBefore = stage.cluster.control.newest.losses.length;
    stopAll(stage);
    stage.runFor(3000);
    stage.cluster.bootAll();
    stage.eventually("all shards", () => shards.every(({ id }) => isServed(stage, id)));
    for (const [id, value] of values.entries()) {
      const actual = stage.get(stage.keyIn(id));
      stage.demand(actual === value, "I10", `shard ${id} has ${actual} instead of ${value}`);
    }
    const { losses } = stage.cluster.control.newest;
    stage.demand(losses.length === lossesBefore, "I20", "a loss is recorded where nothing is lost");
  },
};

/** As with `docker compose stop`: each node starts to hand over before it learns of the others. */
const signalledTogether: Directed = {
  name: "restart-of-all-by-signal",
  rule: "§12 no shard fails over to a stopping node while the whole cluster stops",
  script(stage) {
    const { shards, losses } = stage.cluster.control.newest;
    const values = shards.map(({ id }) => stage.set(stage.keyIn(id)));
    for (const gapMs of [0, 2, 5, 10, 20, 40, 150]) {
      for (const node of stage.others()) {
        node.terminate();
        stage.runFor(gapMs);
      }
      stage.until("the shutdown", () => stage.others().every(({ running }) => !running));
      stage.cluster.bootAll();
      stage.eventually("all shards", () => shards.every(({ id }) => isServed(stage, id)));
      stage.eventually("a healthy cluster", () => stage.isHealthy());
      const added = stage.cluster.control.newest.losses.length - losses.length;
      stage.demand(added === 0, "I20", `${added} losses after signals ${gapMs} ms apart`);
    }
    for (const [id, value] of values.entries()) {
      stage.demand(stage.get(stage.keyIn(id)) === value, "I10", `shard ${id} has lost its value`);
    }
  },
};

/** The draining node may not receive a handover, and cannot serve once the quorum has stopped. */
const signalledDuringDrain: Directed = {
  name: "restart-of-two-during-a-drain",
  rule: "§12 no shard fails over to a draining node while the quorum stops",
  knobs: { shards: 6, settings: { ...settingsForLease(1000), copies: 2 } },
  script(stage) {
    const { control } = stage.cluster;
    const { shards, losses } = control.newest;
    const [draining, ...active] = stage.others();
    if (draining === undefined) return;
    const values = shards.map(({ id }) => stage.set(stage.keyIn(id)));
    stage.drain(draining);
    stage.until("the drain", () => control.newest.nodes.get(draining.id)?.drained === true);
    for (const node of active) node.terminate();
    stage.until("their exits", () => active.every(({ running }) => !running));
    stage.runFor(3000);
    for (const node of active) node.boot();
    stage.eventually("all shards", () => shards.every(({ id }) => isServed(stage, id)));
    const added = control.newest.losses.length - losses.length;
    stage.demand(added === 0, "I20", `${added} losses after graceful stops`);
    for (const [id, value] of values.entries()) {
      stage.demand(stage.get(stage.keyIn(id)) === value, "I10", `shard ${id} has lost its value`);
    }
    stage.setNodeState(draining, "ACTIVE");
    stage.eventually("a healthy cluster", () => stage.isHealthy());
  },
};

function isServed(stage: Stage, id: number): boolean {
  return stage.others().some((node) => stage.serves(node, id));
}

/** One node restarts while the others keep serving. It needs only the writes that it missed. */
const oneNode: Directed = {
  name: "restart-of-one",
  rule: "§12 a restarted replica catches up incrementally, without a full sync",
  script(stage) {
    const [node, ...others] = stage.others().reverse();
    if (node === undefined) return;
    const before = fullSyncs(stage);
    node.terminate();
    stage.until("its exit", () => node.running === undefined);
    for (const { id } of stage.cluster.control.newest.shards) stage.set(stage.keyIn(id));
    node.boot();
    stage.eventually("its replicas in sync", () => {
      const { shards } = stage.cluster.control.newest;
      return shards.every(({ inSync }) => inSync.length > others.length);
    });
    stage.demand(fullSyncs(stage) === before, "I22", "a replica was sent in full");
  },
};

export function fullSyncs(stage: Stage): number {
  return stage.cluster.metrics.value("holdfast_replication_events_total{snapshot-begun}");
}

/**
 * A backup of a data directory is restored, and no other node has data: what it holds is older than
 * what was acknowledged since.
 */
const oldFiles: Directed = {
  name: "restart-with-old-files",
  rule: "§12 a checkpoint counts only if the shard still lists the process that wrote it",
  script(stage) {
    stage.set(stage.keyIn(0));
    stopAll(stage);
    const putBack = stage.others().map(({ disk }) => disk.copyCheckpoint());
    stage.cluster.bootAll();
    stage.eventually("all shards", () => isServed(stage, 0));
    stage.set(stage.keyIn(0));
    for (const node of stage.others()) stage.kill(node);
    for (const put of putBack) put();
    stage.cluster.bootAll();
    stage.eventually("all shards", () => isServed(stage, 0));
    stage.demand(stage.get(stage.keyIn(0)) === undefined, "I10", "an old value is back");
  },
};

/** The only node with the last write is slow to load its checkpoint, so the others must wait. */
const longestTail: Directed = {
  name: "restart-awaits-the-tail",
  rule: "§12 promotion waits while the last primary's final records may still arrive",
  script(stage) {
    // A load that progresses is awaited even if stopped nodes are not.
    stage.changeSettings({ returnWaitMs: 0 });
    const { id } = stage.shardOffLeader();
    const primary = stage.primary(id);
    const others = stage.others(primary);
    const backups = stage.drop({ from: primary, replication: () => true });
    const value = stage.value();
    const key = stage.keyIn(id);
    stage.perform({ key, namespace: "loose", action: { f: "set", value }, at: [primary] });
    stopAll(stage);
    backups.discard();
    primary.disk.partMsMax = 500;
    stage.cluster.bootAll();
    stage.eventually("the shard", () => isServed(stage, id));
    stage.assume(others.length > 0, "there are others");
    const actual = stage.get(key, { namespace: "loose" });
    stage.demand(actual === value, "I10", `${actual} instead of the last write`);
  },
};

/** While the cluster was down the database has changed, and no invalidation could be sent. */
const longOutage: Directed = {
  name: "restart-after-an-outage",
  rule: "§12 after a long outage, items are stale until they are reloaded",
  script(stage) {
    const key = stage.keyIn(0);
    const namespace = "tagged";
    stage.set(key, { namespace });
    stopAll(stage);
    stage.runFor(61_000);
    stage.cluster.bootAll();
    stage.eventually("the shard", () => isServed(stage, 0));
    const actual = stage.get(key, { namespace });
    stage.demand(actual === undefined, "I23", "a value is trusted after an outage");
  },
};

/** An unreadable file is discarded, and the other nodes' data is used. */
const damagedFiles: Directed = {
  name: "restart-with-damage",
  rule: "§12 a node with a damaged checkpoint starts empty and syncs from the others",
  script(stage) {
    const [node] = stage.others();
    const values = stage.cluster.control.newest.shards.map(({ id }) => stage.set(stage.keyIn(id)));
    stopAll(stage);
    stage.assume(node?.disk.damageCheckpoint() === true, "it has a checkpoint");
    stage.cluster.bootAll();
    stage.eventually("all shards", () => values.every((_, id) => isServed(stage, id)));
    for (const [id, value] of values.entries()) {
      stage.demand(stage.get(stage.keyIn(id)) === value, "I10", `shard ${id} has lost its value`);
    }
  },
};

/** The disks hang. */
const hungDisks: Directed = {
  name: "restart-with-silent-disks",
  rule: "§12 the wait for loading checkpoints is bounded",
  script(stage) {
    stage.changeSettings({ returnWaitMs: 35_000 });
    stage.set(stage.keyIn(0));
    stopAll(stage);
    for (const { disk } of stage.others()) disk.partMsMax = 10 ** 9;
    stage.cluster.bootAll();
    stage.eventually("the shard", () => isServed(stage, 0), 45_000);
    for (const { disk } of stage.others()) disk.partMsMax = 3;
  },
};

/** The last primary dies before it has read its replica, which alone has the last write. */
const lostTail: Directed = {
  name: "restart-without-the-tail",
  rule: "§12 promoting a replica without the last primary's final records is recorded as loss",
  script(stage) {
    stage.changeSettings({ returnWaitMs: 3000 });
    const { id } = stage.shardOffLeader();
    const primary = stage.primary(id);
    const dropped = stage.drop({ from: primary, replication: () => true });
    const write = { f: "set", value: stage.value() } as const;
    stage.perform({ key: stage.keyIn(id), namespace: "loose", action: write, at: [primary] });
    stopAll(stage);
    dropped.discard();
    primary.disk.partMsMax = 500;
    stage.cluster.bootAll();
    stage.until("the last primary", () => stage.shard(id).sealedAt !== undefined);
    stage.kill(primary);
    stage.eventually("the shard", () => isServed(stage, id));
  },
};

/** A backup first asks its primaries for their last sequences. */
function closeUntilSealed(stage: Stage, node: SimNode): void {
  const replicas = [...stage.running(node).driver.shardDrivers()];
  node.close();
  stage.until("the seal", () => replicas.every(({ replica }) => replica.role() === "none"));
}

/** A replica is checkpointed slowly, while a new primary starts that would rely on it. */
const slowSeal: Directed = {
  name: "restart-sealed-for-good",
  rule: "§12 a sealed replica applies and acknowledges nothing any more",
  script(stage) {
    const { id } = stage.shardOffLeader();
    const primary = stage.primary(id);
    const [sealing, ...rest] = stage.others(primary);
    if (sealing === undefined) return;
    sealing.disk.partMsMax = 60;
    const sealed = stage.running(sealing).driver.shard(id)?.replica;
    closeUntilSealed(stage, sealing);
    moveTo(stage, id, rest[0] ?? primary);
    stage.demand(sealed?.role() === "none", "I10", "a sealed replica follows the new primary");
    const key = stage.keyIn(id);
    stage.perform({ key, action: { f: "set", value: stage.value() } });
    stage.until("its exit", () => sealing.running === undefined);
    sealing.boot();
    stage.eventually("the shard", () => isServed(stage, id));
    for (const node of stage.others(sealing)) stage.kill(node);
    for (const node of stage.others(sealing)) node.boot();
    stage.eventually("the shard", () => isServed(stage, id));
    stage.get(key);
  },
};

/** The registration of a process that has ended arrives while the next one reads its replicas. */
const lateRegistration: Directed = {
  name: "restart-registered-late",
  rule: "§12 a replaced process stops loading its checkpoints",
  script(stage) {
    const [node] = stage.others(stage.leader());
    if (node === undefined) return;
    for (const { id } of stage.cluster.control.newest.shards) stage.set(stage.keyIn(id));
    node.terminate();
    stage.until("its exit", () => node.running === undefined);
    const late = stage.hold({ from: node, kind: "call" });
    node.boot();
    stage.until("a registration", () => late.held.length > 0);
    // Its first call may be another one, or go to a node that is not the leader.
    stage.runFor(300);
    stage.kill(node);
    late.stop();
    const slowPartMs = 3000;
    node.disk.partMsMax = slowPartMs;
    node.boot();
    const incarnation = () => stage.cluster.control.newest.nodes.get(node.id)?.incarnation;
    const before = incarnation();
    stage.until("its registration", () => incarnation() !== before);
    const own = incarnation();
    // The leader does not register a replacement for a process that was in contact within a lease.
    stage.cut([node], stage.others(node));
    stage.runFor(1.4 * stage.fullLeaseMs);
    // Until it is registered again, the disk has time for all remaining parts.
    const again = stage.hold({ from: node, kind: "call" });
    late.flush();
    stage.until("the late registration", () => incarnation() !== own);
    stage.reconnect([node], stage.others(node));
    node.disk.partMsMax = 3;
    stage.runFor(slowPartMs + 500);
    again.release();
    stage.eventually("all replicas in sync", () => stage.isHealthy());
  },
};

/** A successor exits while it waits for the lease of the former primary, which is still running. */
const waitingSuccessor: Directed = {
  name: "restart-while-waiting",
  rule: "§6.4 a restarted successor does not shorten the wait for its predecessors' leases",
  script(stage) {
    const { shard, primary } = pickShard(stage);
    untilGranted(stage, primary);
    displace(stage, primary);
    const successor = untilReplaced(stage, shard, primary);
    successor.disk.partMsMax = 0;
    successor.close();
    stage.until("its exit", () => successor.running === undefined);
    successor.boot();
    untilReplaced(stage, shard, successor);
    stage.runFor(1500);
  },
};

const stoppedWhileSealing: Directed = {
  name: "restart-stopped-while-writing",
  rule: "§12 a replica discarded before its checkpoint is not restored as complete",
  script(stage) {
    const { shards } = stage.cluster.control.newest;
    for (const { id } of shards) stage.set(stage.keyIn(id));
    const [node] = stage.others(stage.leader());
    if (node === undefined) return;
    node.disk.partMsMax = 0.01;
    const { driver, process } = stage.running(node);
    closeUntilSealed(stage, node);
    // As after a fatal error.
    process.run("signal", () => driver.stop());
    stage.until("its exit", () => node.running === undefined);
    node.boot();
    stage.runFor(2 * stage.fullLeaseMs);
    stage.eventually("all replicas in sync", () => stage.isHealthy());
  },
};

export const restartScenarios: readonly Directed[] = [
  wholeCluster,
  signalledTogether,
  { ...signalledTogether, name: "restart-of-five-by-signal", knobs: { nodes: 5, shards: 10 } },
  signalledDuringDrain,
  oneNode,
  oldFiles,
  longestTail,
  longOutage,
  damagedFiles,
  lostTail,
  hungDisks,
  slowSeal,
  lateRegistration,
  waitingSuccessor,
  stoppedWhileSealing,
];
