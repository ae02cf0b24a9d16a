// Scenarios for planned changes of primary (PROTOCOL §7): what the old primary guarantees when it
// stops serving, which Raft leader may rely on that, and that only a committed entry ends the
// pause.

import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitOldLeases,
  awaitSuccessor,
  getRequest,
  isInSync,
  pickRoles,
  recordsOf,
  type ShardRoles,
  send,
  setRequest,
  waitFor,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { displace, untilGranted } from "../leases/lease-steps.js";

/** Stops new commits from reaching the primary, but not the other nodes. */
function withholdCommits(stage: Stage, { leader, primary }: ShardRoles) {
  return stage.hold({ from: leader, to: primary, kind: "raft" });
}

/** Runs until the leader asks the primary to release the shard. */
function untilReleaseRequest(stage: Stage, { leader, primary }: ShardRoles): void {
  const requests = stage.watch({
    from: leader,
    to: primary,
    lease: ({ kind }) => kind === "release-request",
  });
  stage.until("a request to release", () => requests.seen > 0);
}

/** Whether the primary's current process has released the shard at its epoch. */
function hasReleased(stage: Stage, { shard, primary }: ShardRoles): boolean {
  return (
    stage
      .running(primary)
      .driver.shard(shard as never)
      ?.replica.released() !== undefined
  );
}

const withoutRelease: Directed = {
  name: "hand-over-without-release",
  rule: "§7 no Transfer before the leader itself received the Release",
  script(stage) {
    const cast = pickRoles(stage);
    const commits = withholdCommits(stage, cast);
    stage.handOver(cast.shard, cast.backups[0]);
    stage.runFor(400);
    commits.release();
  },
};

const behind: Directed = {
  name: "hand-over-behind",
  rule: "§7 a primary releases once every in-sync member has caught up",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    for (const to of backups) stage.drop({ from: primary, to, replication: recordsOf(shard) });
    stage.set(stage.keyIn(shard), { namespace: "loose", at: [primary] });
    stage.handOver(shard, backups[0]);
    stage.runFor(1000);
  },
};

const reads: Directed = {
  name: "hand-over-reads",
  rule: "§7 after its release a primary neither serves nor drops its data before the entry",
  script(stage) {
    const cast = pickRoles(stage);
    const { shard, primary, backups } = cast;
    const key = stage.keyIn(shard);
    stage.set(key);
    stage.handOver(shard, backups[0]);
    untilReleaseRequest(stage, cast);
    const commits = withholdCommits(stage, cast);
    for (let i = 0; i < 8; i++) {
      send(stage, primary, { kind: "data", request: getRequest(key), epoch: 0 });
      stage.runFor(20);
    }
    commits.release();
    stage.get(key);
  },
};

const commitWithheld: Directed = {
  name: "hand-over-not-heard",
  rule: "§7 only a committed entry ends the pause, never the source's own clock",
  script(stage) {
    const cast = pickRoles(stage);
    stage.handOver(cast.shard, cast.backups[0]);
    untilReleaseRequest(stage, cast);
    const commits = withholdCommits(stage, cast);
    stage.until("a release", () => hasReleased(stage, cast));
    // A confirmation would also bring the newer map.
    const { leader, primary } = cast;
    const grants = stage.hold({
      from: leader,
      to: primary,
      lease: ({ kind }) => kind === "confirmation",
    });
    // A primary that resumed on its own would serve these in the epoch that it released.
    for (let requests = 0; requests < 30; requests++) {
      stage.runFor(25);
      const request = setRequest(stage.keyIn(cast.shard), `late ${requests}`);
      send(stage, primary, { kind: "data", request, epoch: 0 });
    }
    grants.release();
    commits.release();
  },
};

const heldReplies: Directed = {
  name: "hand-over-held-replies",
  rule: "§7 replies still held at the release are never sent in that epoch (I13)",
  script(stage) {
    const cast = pickRoles(stage);
    const { shard, primary, leader, backups } = cast;
    const grants = stage.hold({
      from: leader,
      to: primary,
      lease: ({ kind }) => kind === "confirmation",
    });
    stage.runFor(620);
    const late = stage.hold({ from: primary, to: backups[0], replication: recordsOf(shard) });
    const request = setRequest(stage.keyIn(shard), "x");
    send(stage, primary, { kind: "data", request, epoch: 0 });
    stage.runFor(5);
    stage.handOver(shard, backups[0]);
    const { driver, process } = stage.running(primary);
    stage.until("the end of a lease", () => !process.observe(() => driver.holdsLease()));
    const commits = withholdCommits(stage, cast);
    late.release();
    stage.until("a release", () => hasReleased(stage, cast));
    grants.flush();
    stage.runFor(100);
    grants.release();
    commits.release();
  },
};

const targetDies: Directed = {
  name: "hand-over-target-dies",
  rule: "§7 an Abort installs the old primary at a new epoch",
  script(stage) {
    const cast = pickRoles(stage);
    const { shard, primary, backups } = cast;
    const [target] = backups;
    stage.drop({ from: primary, to: target, replication: recordsOf(shard) });
    const set = { f: "set", value: stage.value() } as const;
    stage.begin({ key: stage.keyIn(shard), action: set, at: [primary] });
    stage.runFor(20);
    stage.handOver(shard, target);
    untilReleaseRequest(stage, cast);
    stage.kill(target);
    stage.eventually("an end of the handover", () => stage.serves(primary, shard));
    stage.set(stage.keyIn(shard, "after"));
  },
};

const twice: Directed = {
  name: "hand-over-twice",
  rule: "§7 a Release counts for its own epoch and operation, not for the next",
  script(stage) {
    const cast = pickRoles(stage);
    const { shard, primary, backups } = cast;
    const [lost, target = lost] = backups;
    const { epoch } = stage.shard(shard);
    stage.drop({ from: primary, to: lost, replication: aboutShard(shard) });
    send(stage, primary, { kind: "data", request: setRequest(stage.keyIn(shard), "x"), epoch: 0 });
    stage.runFor(20);
    const released = stage.watch({
      from: primary,
      lease: (message) => message.kind === "heartbeat" && message.released.length > 0,
    });
    stage.handOver(shard, lost);
    stage.until("an aborted handover", () => {
      const record = stage.running(primary).driver.shard(shard as never)?.record;
      return record !== undefined && record.epoch > epoch && stage.serves(primary, shard);
    });
    // If it learned of the shrink and the abort at once, it never released.
    if (released.seen === 0) return;
    // The leader still relies on the last heartbeat that it received.
    const heartbeats = stage.hold({ from: primary, lease: ({ kind }) => kind === "heartbeat" });
    const commits = stage.hold({ from: stage.leader(), to: primary, kind: "raft" });
    stage.handOver(shard, target);
    waitFor(stage, () => stage.serves(target, shard), 300);
    heartbeats.release();
    commits.release();
  },
};

const whileWaiting: Directed = {
  name: "hand-over-while-waiting",
  rule: "§6.4 a primary that waits for a deposed lease to end does not release",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    awaitOldLeases(stage);
    untilGranted(stage, primary);
    displace(stage, primary);
    stage.until("a new primary", () => {
      const next = stage.cluster.primaryOf(shard);
      return next !== undefined && next !== primary && next.running !== undefined;
    });
    const next = stage.primary(shard);
    const target = backups.find((node) => node !== next && isInSync(stage, shard, node));
    stage.assume(target !== undefined, "a third replica is in sync");
    // Retry on conflicts with concurrent changes to the shard.
    for (let attempt = 0; attempt < 10 && stage.primary(shard) === next; attempt++) {
      const isInProgress = stage.shard(shard).pendingOp !== undefined;
      if (target !== undefined && !isInProgress) stage.handOver(shard, target);
      stage.runFor(30);
    }
    stage.runFor(1200);
  },
};

const gracefulStop: Directed = {
  name: "hand-over-planned-end",
  rule: "§6 a graceful shutdown hands over all primaries without data loss",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const loose = { namespace: "loose", key: stage.keyIn(shard) };
    const value = stage.set(loose.key, loose);
    primary.terminate();
    awaitSuccessor(stage, shard, primary);
    stage.eventually("the end of a process", () => primary.running === undefined);
    const { history } = stage.cluster.control.newest;
    const isClean = !history.some(({ kind }) => kind === "failover");
    stage.demand(isClean, "I22", "a graceful shutdown caused a failover");
    const actual = stage.get(loose.key, loose);
    stage.demand(actual === value, "I20", `${loose.key} is ${actual} after a shutdown`);
  },
};

const dropsLate: Directed = {
  name: "hand-over-drops-late",
  rule: "§7 a replica that was removed is kept for two leases, and serves no reads meanwhile",
  knobs: { nodes: 4, voters: 3, shards: 8 },
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [removed] = backups;
    const key = stage.keyIn(shard);
    stage.set(key);
    stage.drop({ from: primary, to: removed, replication: aboutShard(shard) });
    stage.cut([removed], stage.others(removed));
    stage.until("a shrink", () => !isInSync(stage, shard, removed));
    stage.until("another replica", () => stage.shard(shard).inSync.length === 3);
    stage.reconnect([removed], stage.others(removed));
    const replica = () => stage.running(removed).driver.shard(shard as never);
    stage.until("the removal of a replica", () => replica()?.replica.role() === "none", 10_000);
    // The node may soon get the shard again: that would be another replica.
    const original = replica();
    const value = stage.set(key);
    const actual = stage.get(key, { linearizable: false, at: [removed] });
    stage.demand(actual === value, "I14", `a removed replica returned ${actual}, not ${value}`);
    stage.runFor(stage.settings.leaseMs);
    stage.demand(replica() === original, "I14", "a replica was dropped within two leases");
  },
};

export const handOverScenarios: readonly Directed[] = [
  withoutRelease,
  behind,
  reads,
  commitWithheld,
  heldReplies,
  targetDies,
  twice,
  whileWaiting,
  gracefulStop,
  dropsLate,
];
