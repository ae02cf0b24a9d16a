// Scenarios for asynchronous writes that arrive faster than a backup receives them (PROTOCOL §5).

import { settingsForLease } from "../../../../src/model/settings.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  awaitSuccessor,
  handTo,
  type PendingCall,
  rolesOfShard,
  send,
  setRequest,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { stateOf } from "../leases/lease-steps.js";
import { isStored } from "../persistence/durable-parts.js";

const knobs = { shards: 1, settings: { ...settingsForLease(1000), copies: 2 } };
const twoShards = { shards: 2, settings: { ...knobs.settings, copies: 3 } };
const namespace = "default";
const valueBytes = 4000;
const stepMs = 50;
const timeoutMs = 5000;

function writeWithRetries(stage: Stage, to: SimNode): ReturnType<Stage["begin"]> {
  const key = stage.value();
  const action = { f: "set", value: key.padEnd(valueBytes, ".") } as const;
  return stage.begin({ namespace, key, action, at: [to] });
}

/** As Redis clients write: a rejection reaches the application. */
function writeOnce(
  stage: Stage,
  to: SimNode,
  writeConcern: "async" | "insync" = "async",
): PendingCall {
  const request = setRequest(stage.value(), ".".repeat(valueBytes), { namespace, writeConcern });
  return send(stage, to, { kind: "data", request, epoch: 0 }, timeoutMs);
}

/**
 * Throttles the primary's replication to one value per step. The returned function writes at a
 * fixed rate.
 */
function flood<Write>(
  stage: Stage,
  write: (stage: Stage, to: SimNode) => Write,
): (steps: number, perStep?: number) => Write[] {
  const primary = stage.primary(0);
  const link = stage.hold({ from: primary, kind: "replication" });
  let credit = 0;
  return (steps, perStep = 2) =>
    Array.from({ length: steps }).flatMap(() => {
      const writes = Array.from({ length: perStep }, () => write(stage, primary));
      stage.runFor(stepMs);
      for (credit += valueBytes; credit > 0 && link.held.length > 0; link.flush(1)) {
        credit -= link.held[0]?.message.payload.length ?? 0;
      }
      return writes;
    });
}

const slowBackup: Directed = {
  name: "writers-outrun-a-backup",
  rule: "§5 a slow backup slows asynchronous writers down, and a stalled one does not",
  knobs,
  script(stage) {
    const run = flood(stage, writeOnce);
    run(70);
    const urgent = stage.begin({ key: "urgent", action: { f: "set", value: stage.value() } });
    const held = run(20).slice(-2);
    stage.demand(urgent.operation.ending === "ok", "I22", "an in-sync write waits for a second");
    stage.demand(stage.shard(0).inSync.length === 2, "I22", "the slow backup is out of sync");
    const areDone = (): boolean => held.every(isStored);
    stage.eventually("the held writes, once the backup stalls", areDone, 1500);
  },
};

const throttledHandOver: Directed = {
  name: "throttled-primary-hands-over",
  rule: "§5 writes that wait for a slow backup go to the next primary",
  knobs,
  script(stage) {
    const run = flood(stage, writeWithRetries);
    const held = run(40);
    const isBackup = ({ id }: { readonly id: string }): boolean =>
      stage.shard(0).backups.some(({ node }) => node === id);
    stage.handOver(0, stage.others().find(isBackup) ?? stage.leader());
    run(30);
    stage.eventually("all writes", () => held.every(({ operation }) => operation.ending === "ok"));
  },
};

const outrunBackup: Directed = {
  name: "writers-do-not-slow-down",
  rule: "§5 no write fails for a slow backup: it leaves the in-sync set until it keeps up",
  knobs,
  script(stage) {
    const run = flood(stage, writeOnce);
    const writes = Array.from({ length: 10 }).flatMap(() => [
      ...run(20, 3),
      writeOnce(stage, stage.primary(0), "insync"),
    ]);
    run(20, 0);
    const failed = writes.filter((write) => !isStored(write)).length;
    stage.demand(failed === 0, "I22", `${failed} writes have failed or still wait`);
    stage.demand(stage.shard(0).inSync.length === 1, "I22", "the backup is in sync too early");
    run(500, 0);
    stage.demand(stage.shard(0).inSync.length === 2, "I22", "the backup does not return");
  },
};

const distantHandOver: Directed = {
  name: "hand-over-to-distant-backup",
  rule: "§5 a handover keeps a replica in sync whose round trip fits into the timeout",
  knobs: { shards: 1, settings: { ...settingsForLease(4000), copies: 2 } },
  script(stage) {
    const { primary, backups } = rolesOfShard(stage, 0);
    const [backup] = backups;
    // With jitter, a round trip takes at most 480 of the timeout's 500 ms.
    const slow = { delayMs: 160, dropChance: 0 };
    stage.cluster.network.degrade(primary.id, backup.id, slow);
    stage.cluster.network.degrade(backup.id, primary.id, slow);
    // A report of arriving data extends the timeout, and can hide the fault in any one handover.
    for (const target of [backup, primary, backup, primary]) {
      stage.handOver(0, target);
      for (const until = stage.now + 3000; stage.now < until; stage.runFor(stepMs)) {
        stage.demand(stage.shard(0).inSync.length === 2, "I22", "a healthy replica was removed");
      }
      stage.assume(stage.primary(0) === target, "the handover has ended");
    }
  },
};

/** Gives shards 0 and 1 the same primary, of whose links `count` carry one value per step. */
function shareSlowLinks(stage: Stage, count = 2): SimNode {
  // Another node's proposals would wait in the same queue.
  const primary = stage.leader();
  for (const shard of [0, 1]) handTo(stage, shard, primary);
  stage.until("all replicas in sync", () => stage.isHealthy());
  for (const { id } of stage.others(primary).slice(0, count)) {
    stage.cluster.network.throttle(primary.id, id, (valueBytes * 1000) / stepMs);
  }
  return primary;
}

/** Queues about `ms` of shard 1's records on the primary's links. */
function congest(stage: Stage, primary: SimNode, ms: number): void {
  for (let step = 0; step < ms / stepMs; step++) {
    const options = { namespace, writeConcern: "async" } as const;
    const request = setRequest(stage.keyIn(1, stage.value()), ".".repeat(valueBytes), options);
    send(stage, primary, { kind: "data", request, epoch: 0 }, timeoutMs);
    stage.runFor(1);
  }
}

function writeToQuietShard(stage: Stage, primary: SimNode): PendingCall {
  const options = { namespace, writeConcern: "insync" } as const;
  const request = setRequest(stage.keyIn(0, stage.value()), "small", options);
  return send(stage, primary, { kind: "data", request, epoch: 0 }, timeoutMs);
}

const congestedLink: Directed = {
  name: "kill-behind-congested-link",
  rule: "§5 a backup stays in sync while its records wait behind those of another shard",
  knobs: twoShards,
  script(stage) {
    const key = stage.keyIn(0);
    const value = stage.set(key);
    const primary = shareSlowLinks(stage);
    congest(stage, primary, 1800);
    stage.begin({ key: stage.keyIn(0, "later"), action: { f: "set", value: stage.value() } });
    stage.runFor(1200);
    stage.demand(stage.shard(0).inSync.length === 3, "I22", "a healthy replica was removed");
    stage.kill(primary);
    awaitSuccessor(stage, 0, primary);
    stage.demand(stage.get(key) === value, "I22", "one crash lost an in-sync write");
  },
};

const lastingCongestion: Directed = {
  name: "lasting-congestion",
  rule: "§5 a congested link delays an in-sync write only for a limited time",
  knobs: twoShards,
  script(stage) {
    const primary = shareSlowLinks(stage);
    // Shard 0 gets one ack a second, for ever older writes.
    const writes = Array.from({ length: 8 }, () => {
      congest(stage, primary, 1000);
      return writeToQuietShard(stage, primary);
    });
    stage.eventually("the in-sync writes", () => writes.every(isStored), 3500);
  },
};

const oneCongestedLink: Directed = {
  name: "one-congested-link",
  rule: "§5 a congested link does not extend the timeout while another backup keeps up",
  knobs: twoShards,
  script(stage) {
    const primary = shareSlowLinks(stage, 1);
    congest(stage, primary, 4000);
    const write = writeToQuietShard(stage, primary);
    stage.eventually("the in-sync write", () => isStored(write), 1000);
  },
};

const congestionWithLongTimeout: Directed = {
  name: "congestion-with-long-timeout",
  rule: "§5 a congested link does not extend a timeout that is already long",
  knobs: { ...twoShards, settings: { ...twoShards.settings, inSyncTimeoutMs: 3000 } },
  script(stage) {
    const primary = shareSlowLinks(stage);
    congest(stage, primary, 8000);
    const write = writeToQuietShard(stage, primary);
    stage.eventually("the in-sync write", () => isStored(write), 3500);
  },
};

/** Queues `ms` of records for a backup, and the leader's other messages behind them. */
function delayHeartbeats(stage: Stage, ms: number): SimNode {
  const leader = shareSlowLinks(stage, 1);
  const backup = stage.others(leader)[0] as SimNode;
  // A new leader fences no node anyway.
  stage.runFor(2000);
  congest(stage, leader, ms);
  stage.cluster.network.queueBehindBulk(leader.id, backup.id);
  return backup;
}

const heartbeatsBehindData: Directed = {
  name: "heartbeats-behind-data",
  rule: "§4 a node is not fenced while the leader's messages wait briefly behind data",
  knobs: twoShards,
  script(stage) {
    const backup = delayHeartbeats(stage, 1800);
    for (let ms = 0; ms < 3000; ms += stepMs) {
      stage.runFor(stepMs);
      stage.demand(stateOf(stage, backup) === "ACTIVE", "I22", "a healthy node was fenced");
    }
  },
};

const heartbeatsStayBehindData: Directed = {
  name: "heartbeats-stay-behind-data",
  rule: "§4 a congested link delays a fence only for a limited time",
  knobs: twoShards,
  script(stage) {
    const backup = delayHeartbeats(stage, 8000);
    stage.eventually("the fence", () => stateOf(stage, backup) === "FENCED", 4000);
  },
};

export const slowBackupScenarios: readonly Directed[] = [
  slowBackup,
  outrunBackup,
  throttledHandOver,
  distantHandOver,
  congestedLink,
  lastingCongestion,
  oneCongestedLink,
  congestionWithLongTimeout,
  heartbeatsBehindData,
  heartbeatsStayBehindData,
];
