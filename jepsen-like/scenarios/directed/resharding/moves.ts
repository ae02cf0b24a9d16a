// Scenarios for replica moves (PROTOCOL §7). In each phase a node crashes or pauses, or the
// operator cancels. The replica must end up on one of the nodes, with no acknowledged write lost.

import {
  isInProgress,
  type MoveRecord,
  movesByShard,
} from "../../../../src/core/control/state/operation.js";
import type { ReplicationMessage } from "../../../../src/core/replication/message.js";
import { replicasOf, type Shard } from "../../../../src/model/shard-map.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { aboutShard, isInSync, pickRoles, type ShardRoles } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import type { Rule } from "../fixture/wire.js";

/** The nodes in a move of the primary's replica. */
type MoveCast = ShardRoles & {
  readonly target: SimNode;
  readonly key: string;
  readonly value: string;
};

const knobs = { nodes: 5, voters: 3, shards: 4 } as const;

/** Writes a value, and picks a target node that has no replica of the shard. */
function setUp(stage: Stage): MoveCast {
  const cast = pickRoles(stage);
  const { shard, leader } = cast;
  const holders = replicasOf(stage.shard(shard)).map(({ node }) => node);
  const target = stage.others(leader).find(({ id }) => !holders.includes(id));
  if (target === undefined) throw new Error(`every node has a replica of shard ${shard}`);
  const key = stage.keyIn(shard);
  return { ...cast, target, key, value: stage.set(key) };
}

/** A phase of a move: how to keep it from ending, and how to recognize it. */
type Phase = {
  readonly name: string;
  readonly hold?: (stage: Stage, cast: MoveCast) => Rule;
  readonly isReached: (stage: Stage, cast: MoveCast) => boolean;
};

/** In order. */
const phases: readonly Phase[] = [
  { name: "queued", isReached: (stage, cast) => moveOf(stage, cast) !== undefined },
  {
    name: "copying",
    hold: (stage, { shard, primary: from, target: to }) =>
      stage.hold({ from, to, replication: aboutShard(shard, "chunk") }),
    isReached: (stage, cast) => moveOf(stage, cast)?.phase === "moving",
  },
  {
    name: "copied",
    hold: (stage, { leader: from, primary: to }) =>
      stage.hold({ from, to, lease: ({ kind }) => kind === "release-request" }),
    isReached: (stage, { shard }) => stage.shard(shard).pendingOp !== undefined,
  },
  {
    name: "pausing",
    isReached: (stage, { shard, primary }) =>
      stage
        .running(primary)
        .driver.shard(shard as never)
        ?.replica.releasing() === true,
  },
  {
    // The same entry ends the move: there is nothing left to cancel.
    name: "transferred",
    isReached: (stage, { shard, target }) => stage.cluster.primaryOf(shard) === target,
  },
];

function moveOf(stage: Stage, { shard }: MoveCast): MoveRecord | undefined {
  return movesByShard(stage.cluster.control.newest.inProgress).get(shard as never);
}

/** Asserts that the move completes and that earlier acknowledged values are still there. */
function requireSettled(stage: Stage, cast: MoveCast): void {
  const { key, value } = cast;
  stage.eventually("an end of the move", () => moveOf(stage, cast) === undefined);
  const actual = stage.get(key);
  stage.demand(actual === value, "I10", `${key} is ${actual} after a move, not ${value}`);
}

type Fault = { readonly name: string; readonly on: (stage: Stage, cast: MoveCast) => void };

const faults: readonly Fault[] = [
  { name: "leader-dies", on: (stage) => stage.kill(stage.leader()) },
  { name: "source-dies", on: (stage, { primary }) => stage.kill(primary) },
  { name: "target-dies", on: (stage, { target }) => stage.kill(target) },
  {
    name: "source-pauses",
    on(stage, { primary }) {
      stage.pause(primary);
      stage.runFor(1.5 * stage.settings.leaseMs);
      stage.resume(primary);
    },
  },
  { name: "cancelled", on: (stage, { shard }) => stage.cancelMove(shard) },
];

function withFault({ name: phase, hold, isReached }: Phase, { name, on }: Fault): Directed {
  return {
    name: `move-${phase}-${name}`,
    rule: `§7 a move that is ${phase} completes or rolls back by itself: ${name}`,
    knobs,
    script(stage) {
      const cast = setUp(stage);
      const held = hold?.(stage, cast);
      stage.move(cast.shard, cast.target);
      stage.until(`a move that is ${phase}`, () => isReached(stage, cast));
      on(stage, cast);
      stage.runFor(20);
      held?.release();
      requireSettled(stage, cast);
    },
  };
}

/** Writes some items and returns a function that asserts that they all still exist. */
function writeItems(stage: Stage, { shard }: MoveCast): () => void {
  const values = Array.from({ length: 20 }, (_, at) => {
    const key = stage.keyIn(shard, `item-${at}`);
    return { key, value: stage.set(key, { namespace: "loose" }) };
  });
  return () => {
    for (const { key, value } of values) {
      const actual = stage.get(key, { namespace: "loose" });
      stage.demand(actual === value, "I20", `${key} is ${actual} after a move, not ${value}`);
    }
  };
}

const carriesAll: Directed = {
  name: "move-carries-all",
  rule: "§7 a moved shard has every item, and the old replica is removed",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, primary, target } = cast;
    const demandItems = writeItems(stage, cast);
    stage.move(shard, target);
    stage.until("a move", () => moveOf(stage, cast) !== undefined);
    requireSettled(stage, cast);
    stage.demand(stage.serves(target, shard), "I22", "the target of a move does not serve");
    const isGone = !replicasOf(stage.shard(shard)).some(({ node }) => node === primary.id);
    stage.demand(isGone, "I22", "the source of a move still has its replica");
    stage.demand(isInSync(stage, shard, target), "I22", "the target of a move is not in sync");
    demandItems();
  },
};

const chunkIsLost: Directed = {
  name: "move-chunk-is-lost",
  rule: "§7 a lost chunk of the scan is sent again",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, primary: from, target: to } = cast;
    const demandItems = writeItems(stage, cast);
    // The rest of the scan arrives.
    const replication = (message: ReplicationMessage): boolean =>
      message.kind === "chunk" && message.shard === shard && message.items.length > 0;
    const lost = stage.drop({ from, to, replication }, "strip");
    stage.move(shard, to);
    stage.until("a lost chunk", () => lost.seen > 0);
    lost.stop();
    requireSettled(stage, cast);
    stage.demand(stage.serves(to, shard), "I22", "the target of a move does not serve");
    demandItems();
  },
};

const replicaReportsTwice: Directed = {
  name: "move-copy-reports-twice",
  rule: "§7 a replica that gets two responses to its report still gets every item",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, primary: from, target: to } = cast;
    const keys = Array.from({ length: 16 }, (_, at) => stage.keyIn(shard, `large-${at}`));
    const write = (key: string, length: number): void => {
      const action = { f: "set", value: stage.value().padEnd(length, ".") } as const;
      stage.assume(stage.perform({ key, action }).ending === "ok", "a write succeeds");
    };
    for (const key of keys) write(key, 100_000);
    const isOfShard = (message: ReplicationMessage): boolean => message.shard === shard;
    const responses = stage.hold({ from, to, replication: isOfShard });
    const reports = stage.watch({ from: to, to: from, replication: aboutShard(shard, "resume") });
    stage.move(shard, to);
    stage.until("a report", () => reports.seen > 0);
    stage.runFor(50);
    // A second scan would then fit more items into its first chunks.
    for (const key of keys.filter((_, at) => at % 2 === 0)) write(key, 0);
    const before = reports.seen;
    stage.until("a repeated report", () => reports.seen > before);
    stage.runFor(50);
    responses.release();
    requireSettled(stage, cast);
    stage.demand(stage.serves(to, shard), "I22", "the target of a move does not serve");
    for (const key of keys) {
      stage.demand(stage.get(key) !== undefined, "I20", `${key} is missing after a move`);
    }
  },
};

/** The log often reaches the new replica before it reaches the primary. */
const replicaIsEarly: Directed = {
  name: "move-copy-reports-early",
  rule: "§7 a replica that reports before its primary knows it need not report again",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, primary, target } = cast;
    const report = { from: target, to: primary, replication: aboutShard(shard, "resume") };
    const update = stage.hold({ to: primary, kind: "raft" });
    const reports = stage.watch(report);
    stage.move(shard, target);
    stage.until("a report", () => reports.seen > 0);
    stage.runFor(20);
    stage.assume(reports.seen === 1, "the report is not repeated yet");
    const repeated = stage.drop(report, "strip");
    update.release();
    stage.eventually("the replica in sync", () => isInSync(stage, shard, target));
    repeated.stop();
    requireSettled(stage, cast);
  },
};

const handsOverAtOnce: Directed = {
  name: "move-hands-over-at-once",
  rule: "§7 the entry that makes a move's target in sync begins the handover to it",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, target } = cast;
    stage.move(shard, target);
    stage.until("the replica in sync", () => isInSync(stage, shard, target));
    const isBegun = stage.shard(shard).pendingOp !== undefined;
    stage.demand(isBegun, "I22", "the handover of a move takes an entry of its own");
    requireSettled(stage, cast);
    stage.demand(stage.serves(target, shard), "I22", "the target of a move does not serve");
  },
};

/**
 * Moves the primary's replica while the shard has no other: the target serves, the source stays.
 */
function moveTheOnlyReplica(stage: Stage): MoveCast {
  const cast = setUp(stage);
  const { shard, primary: from, target: to, backups } = cast;
  const held = stage.hold({ from, to, replication: aboutShard(shard, "chunk") });
  stage.move(shard, to);
  stage.until("a replica on its way", () => moveOf(stage, cast)?.phase === "moving");
  const appends = backups.map((backup) =>
    stage.hold({ from, to: backup, replication: aboutShard(shard, "append") }),
  );
  stage.until("a lone replica", () => stage.shard(shard).inSync.length === 1);
  held.release();
  stage.until("a new primary", () => stage.cluster.primaryOf(shard) === to);
  for (const rule of appends) rule.release();
  return cast;
}

const targetDiesAlone: Directed = {
  name: "move-of-the-only-copy",
  rule: "§7 the old replica stays until enough others are in sync",
  knobs,
  script(stage) {
    const cast = moveTheOnlyReplica(stage);
    stage.kill(cast.target);
    requireSettled(stage, cast);
  },
};

const sourceGoesLater: Directed = {
  name: "move-waits-for-a-copy",
  rule: "§7 the old replica is removed once enough others are in sync",
  knobs,
  script(stage) {
    const cast = moveTheOnlyReplica(stage);
    requireSettled(stage, cast);
    const isGone = !replicasOf(stage.shard(cast.shard)).some(
      ({ node }) => node === cast.primary.id,
    );
    stage.demand(isGone, "I22", "the source of a move still has its replica");
  },
};

const joinsAgain: Directed = {
  name: "move-to-a-former-copy",
  rule: "§7 late reports of a dropped replica do not silence the next replica in the same process",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, primary, target } = cast;
    const reports = stage.hold({ from: target, replication: aboutShard(shard, "resume") });
    const hasReplica = () => stage.running(target).driver.shard(shard as never) !== undefined;
    stage.move(shard, target);
    stage.until("a joining replica", hasReplica);
    // In another epoch its reports have the next number.
    const successor = stage.others(primary).find((node) => isInSync(stage, shard, node));
    if (successor === undefined) throw new Error("unreachable: the shard has a backup");
    stage.handOver(shard, successor);
    stage.until("the next epoch", () => stage.serves(successor, shard));
    stage.runFor(300);
    stage.cancelMove(shard);
    stage.until("the end of that replica", () => !hasReplica());
    stage.move(shard, target);
    stage.until("another joining replica", hasReplica);
    stage.runFor(50);
    stage.assume(stage.serves(successor, shard), "the epoch is still the same");
    reports.release();
    stage.eventually("a replica in sync", () => isInSync(stage, shard, target));
    requireSettled(stage, cast);
  },
};

const afterCancelled: Directed = {
  name: "move-after-cancelled",
  rule: "§7 a joining replica of a move stays although there are enough replicas",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, leader, primary, target } = cast;
    const releases = stage.hold({
      from: leader,
      to: primary,
      lease: ({ kind }) => kind === "release-request",
    });
    stage.move(shard, target);
    stage.until("a replica that is there", () => stage.shard(shard).pendingOp !== undefined);
    const drops = stage.hold({
      from: leader,
      to: primary,
      lease: ({ kind }) => kind === "drop-request",
    });
    stage.cancelMove(shard);
    stage.until("an end of the move", () => moveOf(stage, cast) === undefined);
    releases.release();
    // For a while one replica too many is in sync. That must not affect the next move.
    const holders = replicasOf(stage.shard(shard)).map(({ node }) => node);
    const next = stage.others().find(({ id }) => !holders.includes(id));
    stage.assume(next !== undefined, "a node is left without a replica");
    if (next === undefined) return;
    stage.move(shard, next);
    stage.until("the next move", () => moveOf(stage, cast) !== undefined);
    const id = moveOf(stage, cast)?.id ?? 0;
    stage.until("its replica", () => {
      return replicasOf(stage.shard(shard)).some(({ node }) => node === next.id);
    });
    stage.runFor(100);
    drops.release();
    requireSettled(stage, cast);
    const phase = stage.cluster.control.newest.operations.get(id)?.phase;
    stage.demand(phase === "done", "I22", `the next move was ${phase}`);
  },
};

/** The target of a move is drained itself: the two must not wait for each other. */
const targetDrained: Directed = {
  name: "move-target-is-drained",
  rule: "§7 nothing is moved to a draining node",
  knobs,
  script(stage) {
    const cast = setUp(stage);
    const { shard, primary: from, target: to } = cast;
    const held = stage.hold({ from, to, replication: aboutShard(shard, "chunk") });
    stage.move(shard, to);
    stage.until("a replica on its way", () => moveOf(stage, cast)?.phase === "moving");
    stage.drain(to);
    const record = () => stage.cluster.control.newest.nodes.get(to.id);
    stage.until("a drain", () => record()?.drained === true);
    held.release();
    requireSettled(stage, cast);
    const operations = () => [...stage.cluster.control.newest.operations.values()];
    stage.eventually("an end of the drain", () => !operations().some(isInProgress));
    stage.setNodeState(to, "ACTIVE");
    stage.until("the node back in service", () => record()?.state === "ACTIVE");
  },
};

/** Its shards were rebuilt elsewhere while it was down, and no rebalance is requested. */
const returnedEmpty: Directed = {
  name: "move-to-returned-node",
  rule: "§7 a node that comes back empty gets its share again",
  knobs,
  script(stage) {
    const { key, value, primary } = setUp(stage);
    const inSyncHere = ({ inSync }: Shard): boolean =>
      inSync.some(({ node }) => node === primary.id);
    const shards = (): readonly Shard[] => stage.cluster.control.newest.shards;
    const { copies } = stage.cluster.control.newest.settings;
    stage.kill(primary);
    stage.until("replicas elsewhere", () =>
      shards().every((one) => one.inSync.length >= copies && !inSyncHere(one)),
    );
    primary.boot();
    stage.eventually("shards on the node that came back", () => shards().some(inSyncHere));
    const actual = stage.get(key);
    stage.demand(actual === value, "I10", `${key} is ${actual} after its node came back`);
  },
};

export const moveScenarios: readonly Directed[] = [
  carriesAll,
  chunkIsLost,
  replicaReportsTwice,
  replicaIsEarly,
  handsOverAtOnce,
  targetDiesAlone,
  sourceGoesLater,
  afterCancelled,
  joinsAgain,
  returnedEmpty,
  targetDrained,
  ...phases.flatMap((phase) =>
    faults
      .filter(({ name }) => phase.name !== "transferred" || name !== "cancelled")
      .map((fault) => withFault(phase, fault)),
  ),
];
