// Scenarios for failovers (PROTOCOL §6): which replica succeeds a primary and when it may serve,
// how long a shard waits before restarting empty, and how data loss is recorded.

import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitOldLeases,
  awaitSuccessor,
  pickRoles,
  recordsOf,
  rolesOffLeader,
  send,
  setRequest,
} from "../fixture/parts.js";
import { displace } from "../leases/lease-steps.js";

/** The leader survives every fault and has no replica of some shard. */
const quietLeader = { nodes: 4, voters: 1, shards: 8 };

const replaced: Directed = {
  name: "failover-replaced-primary",
  rule: "§6.4 a fenced takeover serves nothing until the old primary's lease expires",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    awaitOldLeases(stage);
    displace(stage, primary);
    awaitSuccessor(stage, shard, primary);
    stage.runFor(300);
  },
};

const ackAfterLease: Directed = {
  name: "failover-ack-after-lease",
  rule: "§4 a write whose acknowledgements come after the lease is not acked",
  script(stage) {
    const { shard, primary, leader } = pickRoles(stage);
    stage.drop({ from: primary, to: leader, kind: "lease" });
    stage.drop({ from: leader, to: primary, kind: "lease" });
    stage.drop({ from: leader, to: primary, kind: "raft" });
    stage.drop({ from: primary, to: leader, kind: "call" });
    const acks = stage.hold({ to: primary, replication: aboutShard(shard, "ack") });
    const request = setRequest(stage.keyIn(shard), "x");
    send(stage, primary, { kind: "data", request, epoch: 0 }, 4000);
    const { driver, process } = stage.running(primary);
    stage.until("the end of a lease", () => !process.observe(() => driver.holdsLease()));
    acks.release();
    stage.runFor(50);
  },
};

const duringHandOver: Directed = {
  name: "failover-during-hand-over",
  rule: "§6 a failover ends the operation that was in progress on the shard",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [target] = backups;
    stage.drop({ from: primary, to: target, replication: recordsOf(shard) });
    const set = { f: "set", value: stage.value() } as const;
    stage.begin({ key: stage.keyIn(shard), action: set, at: [primary] });
    stage.runFor(20);
    stage.handOver(shard, target);
    stage.until("a handover", () => stage.shard(shard).pendingOp !== undefined);
    stage.cut([primary], stage.others(primary));
    awaitSuccessor(stage, shard, primary);
  },
};

const losesAsync: Directed = {
  name: "failover-loses-async",
  rule: "§6.6 a failover records its data loss and never overstates what survived",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    for (const to of stage.others(primary)) {
      stage.drop({ from: primary, to, replication: recordsOf(shard) });
    }
    stage.set(stage.keyIn(shard), { namespace: "loose", at: [primary] });
    stage.runFor(50);
    stage.kill(primary);
    awaitSuccessor(stage, shard, primary);
  },
};

const cold: Directed = {
  name: "failover-cold",
  rule: "§6.7 a shard that is started empty is recorded as a loss",
  knobs: quietLeader,
  script(stage) {
    const { shard, primary, backups } = rolesOffLeader(stage);
    stage.set(stage.keyIn(shard));
    awaitOldLeases(stage);
    for (const node of [primary, ...backups]) stage.kill(node);
    stage.runFor(100);
    for (const node of [primary, ...backups]) node.boot();
    const isCold = () => stage.shard(shard).beginning === "cold" && stage.shard(shard).ordinal > 1;
    stage.eventually("a cold start", isCold);
  },
};

const awaitsReplicas: Directed = {
  name: "failover-awaits-copies",
  rule: "§6.7 a replica that may come back is awaited before a shard is started empty",
  knobs: quietLeader,
  script(stage) {
    const { shard, primary, backups } = rolesOffLeader(stage);
    const key = stage.keyIn(shard);
    const value = stage.set(key);
    awaitOldLeases(stage);
    for (const node of [primary, ...backups]) stage.pause(node);
    stage.runFor(stage.settings.coldAfterMs - 1500);
    for (const node of [primary, ...backups]) stage.resume(node);
    stage.eventually("a primary", () => stage.serves(stage.primary(shard), shard));
    const actual = stage.get(key);
    stage.demand(actual === value, "I10", `${key} is ${actual} although its replicas came back`);
  },
};

const longestLog: Directed = {
  name: "failover-longest-copy",
  rule: "§6.2 the in-sync replica with the highest sequence is promoted",
  knobs: quietLeader,
  script(stage) {
    const { shard, primary, backups } = rolesOffLeader(stage);
    const loose = { namespace: "loose", key: stage.keyIn(shard) };
    awaitOldLeases(stage);
    // The choice is random, so that no tie-breaking rule can find the longer replica by chance.
    const longer = stage.cluster.random.pick(backups);
    for (const to of backups.filter((node) => node !== longer)) {
      stage.drop({ from: primary, to, replication: recordsOf(shard) });
    }
    const value = stage.set(loose.key, { ...loose, at: [primary] });
    stage.runFor(50);
    stage.kill(primary);
    awaitSuccessor(stage, shard, primary);
    const actual = stage.get(loose.key, loose);
    stage.demand(actual === value, "I20", `a lagging replica won: ${actual}, not ${value}`);
  },
};

export const failoverScenarios: readonly Directed[] = [
  replaced,
  ackAfterLease,
  duringHandOver,
  losesAsync,
  cold,
  awaitsReplicas,
  longestLog,
];
