// Scenarios for the proof that a backup's checkpoint lacks no write (PROTOCOL §12).

import type { ReplicationMessage } from "../../../../src/core/replication/message.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  awaitSuccessor,
  call,
  getRequest,
  recordsOf,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { startAll, withCopies } from "./planned-stops.js";

/** Three voters keep their quorum while the nodes of one shard stop. */
const knobs = { nodes: 7, voters: 3, shards: 14, ...withCopies(2) };
const isAck = ({ kind }: ReplicationMessage): boolean => kind === "ack";

type Roles = { readonly shard: number; readonly primary: SimNode; readonly backup: SimNode };

function pickShard(stage: Stage): Roles {
  const voters = [1, 2, 3].map((number) => stage.node(number).id);
  const { id, backups } = stage.shardWhere(({ inSync }) =>
    inSync.every(({ node }) => !voters.includes(node)),
  );
  const [backup] = stage.others().filter((node) => node.id === backups[0]?.node);
  if (backup === undefined) throw new Error(`shard ${id} has no backup`);
  return { shard: id, primary: stage.primary(id), backup };
}

function close(stage: Stage, ...nodes: readonly SimNode[]): void {
  for (const node of nodes) node.close();
  stage.until("the exits", () => nodes.every(({ running }) => running === undefined));
}

/** Stops the voters, so that nothing is handed over. Returns a function that starts them. */
function closeVoters(stage: Stage): () => void {
  const voters = [1, 2, 3].map((number) => stage.node(number));
  close(stage, ...voters);
  return () => {
    for (const node of voters) node.boot();
  };
}

/** Keeps the primary's proposals from the leader, so that its backup stays in sync. */
function blockProposals(stage: Stage, primary: SimNode): () => void {
  const rules = stage.others(primary).map((to) => stage.drop({ from: primary, to, kind: "call" }));
  return () => {
    for (const rule of rules) rule.discard();
  };
}

/** Returns whether an asynchronous write was acknowledged within half a second. */
function write(stage: Stage, node: SimNode, key: string): boolean {
  const request = setRequest(key, "v", { writeConcern: "async" });
  const pending = send(stage, node, { kind: "data", request, epoch: 0 }, 400);
  stage.runFor(500);
  return statusText(pending.response) === "STORED";
}

function has(stage: Stage, key: string): boolean {
  return statusText(call(stage, stage.leader(), getRequest(key))) === "HIT";
}

const missingPrimary: Directed = {
  name: "proof-replaces-the-primary",
  rule: "§12 a backup with its primary's last sequence serves at once, and no loss is recorded",
  knobs,
  script(stage) {
    for (const first of ["primary", "backup"] as const) {
      const roles = pickShard(stage);
      const { shard, primary, backup } = roles;
      const [early, late] = [stage.keyIn(shard, `${first}-early`), stage.keyIn(shard, first)];
      stage.assume(write(stage, primary, early), "the primary accepts writes");
      const startVoters = closeVoters(stage);
      close(stage, roles[first]);
      const isAcknowledged = first === "backup" && write(stage, primary, late);
      stage.demand(!isAcknowledged, "I57", "a write follows the last sequence");
      if (first === "backup") stage.kill(primary);
      else close(stage, backup);
      startVoters();
      backup.boot();
      stage.eventually("the backup's promotion", () => stage.serves(backup, shard), 6000);
      stage.demand(has(stage, early), "I57", "an asynchronous write is lost");
      const isReported = stage.cluster.control.newest.losses.some(
        (loss) => loss.shard === shard && loss.toEpoch === stage.shard(shard).epoch,
      );
      stage.demand(!isReported, "I20", "a loss is recorded");
      startAll(stage);
    }
  },
};

const missingRecords: Directed = {
  name: "proof-needs-the-records",
  rule: "§12 a backup that lacks records up to its primary's last sequence waits for the primary",
  knobs,
  script(stage) {
    const { shard, primary, backup } = pickShard(stage);
    const key = stage.keyIn(shard);
    const startVoters = closeVoters(stage);
    const lost = stage.drop({ from: primary, replication: recordsOf(shard) }, "strip");
    const noResume = stage.drop(
      { from: backup, replication: ({ kind }) => kind === "resume" },
      "strip",
    );
    call(stage, primary, setRequest(key, "v", { writeConcern: "async" }));
    close(stage, primary, backup);
    for (const rule of [lost, noResume]) rule.discard();
    startVoters();
    backup.boot();
    stage.runFor(6000);
    startAll(stage);
    stage.demand(has(stage, key), "I57", "the primary's last write is lost");
  },
};

const pauseEnds: Directed = {
  name: "proof-pauses-briefly",
  rule: "§12 only the backup's removal or its next process ends the primary's pause",
  knobs,
  script(stage) {
    const { shard, primary, backup } = pickShard(stage);
    const key = stage.keyIn(shard);
    stage.drop({ lease: ({ kind }) => kind === "drop-request" });
    // These acks arrive when the backup is gone, first while it is in sync and then afterwards.
    const lateAcks = () => stage.hold({ from: backup, to: primary, replication: isAck });
    for (const isRemoved of [false, true]) {
      const unblock = blockProposals(stage, primary);
      const held = lateAcks();
      stage
        .running(primary)
        .driver.shard(shard as never)
        ?.replica.requestAcks();
      stage.assume(write(stage, primary, key), "the primary accepts writes");
      close(stage, backup);
      if (isRemoved) {
        unblock();
        stage.eventually("the removal", () => stage.shard(shard).inSync.length === 1);
        stage.runFor(50);
      }
      held.release();
      stage.runFor(100);
      const hasRejoined = isRemoved && stage.shard(shard).inSync.length > 1;
      stage.demand(!hasRejoined, "I57", "the sealed backup is in sync again");
      stage.demand(write(stage, primary, key) === isRemoved, "I57", "the pause is wrong");
      backup.boot();
      stage.runFor(2500);
      stage.demand(write(stage, primary, key), "I22", "the pause outlasts the backup's restart");
      unblock();
      startAll(stage);
    }
  },
};

const runningPrimary: Directed = {
  name: "proof-ends-with-the-pause",
  rule: "§12 a restored backup discards its proof once it hears from its primary",
  knobs,
  script(stage) {
    const { shard, primary, backup } = pickShard(stage);
    const unblock = blockProposals(stage, primary);
    close(stage, backup);
    backup.boot();
    stage.runFor(2500);
    const lost = stage.drop({ from: primary, replication: recordsOf(shard) }, "strip");
    stage.assume(write(stage, primary, stage.keyIn(shard)), "the pause has ended");
    stage.kill(primary);
    lost.discard();
    unblock();
    stage.eventually("the backup's promotion", () => stage.serves(backup, shard));
    const isReported = stage.cluster.control.newest.losses.some((loss) => loss.shard === shard);
    stage.demand(isReported, "I20", "the lost write is not reported");
    startAll(stage);
  },
};

const laterEpoch: Directed = {
  name: "proof-is-of-one-epoch",
  rule: "§12 a proof does not cover the writes of a later primary",
  knobs: { ...knobs, nodes: 8, shards: 24, ...withCopies(3) },
  script(stage) {
    const { shard, primary, backup } = pickShard(stage);
    const key = stage.keyIn(shard);
    const unblock = stage
      .others(...[1, 2, 3].map((n) => stage.node(n)))
      .map((node) => blockProposals(stage, node));
    close(stage, backup);
    stage.kill(primary);
    const next = awaitSuccessor(stage, shard, primary);
    stage.assume(write(stage, next, key), "the next primary accepts writes");
    const startVoters = closeVoters(stage);
    close(stage, next);
    startVoters();
    for (const end of unblock) end();
    backup.boot();
    stage.runFor(6000);
    startAll(stage);
    stage.demand(has(stage, key), "I57", "the later primary's write is lost");
  },
};

/** The distant node's stop is recorded late, so the others begin handovers to it. */
const openHandOvers: Directed = {
  name: "proof-after-a-late-handover",
  rule: "§12 a cluster that stops during handovers resumes without their target",
  knobs: {
    nodes: 3,
    voters: 3,
    shards: 6,
    ...withCopies(2),
    regions: {
      of: ["eu", "eu", "us"],
      distanceMs: { "eu us": 20 },
      settings: { home: "eu", survive: "region" },
    },
  },
  script(stage) {
    const distant = stage.node(3);
    const others = stage.others(distant);
    for (const gapMs of [0, 5, 10, 20, 40]) {
      for (const node of others) node.terminate();
      stage.runFor(gapMs);
      distant.terminate();
      stage.until("the exits", () => stage.others().every(({ running }) => !running));
      const { shards } = stage.cluster.control.newest;
      const complete = shards.filter(({ inSync }) => inSync.some((one) => one.node !== distant.id));
      for (const node of others) node.boot();
      const isServed = ({ id }: { id: number }) => others.some((node) => stage.serves(node, id));
      stage.eventually(
        `service after a gap of ${gapMs} ms`,
        () => complete.every(isServed),
        14_000,
      );
      startAll(stage);
      stage.runFor(5000);
    }
  },
};

export const finalSequenceScenarios: readonly Directed[] = [
  openHandOvers,
  missingPrimary,
  missingRecords,
  pauseEnds,
  runningPrimary,
  laterEpoch,
];
