// Scenarios for cumulative acknowledgements, which cover several replication messages and shards.
// One must never count for a record that the replica lacks (PROTOCOL §5).

import { after } from "../../../../src/base/time.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { aboutShard, pickRoles, recordsOf, setRequest } from "../fixture/parts.js";
import type { PendingOperation, Stage } from "../fixture/stage.js";

/** Every node is primary for two shards. */
const knobs = { shards: 6 };

type Pair = {
  readonly primary: SimNode;
  readonly backup: SimNode;
  readonly shard: number;
  /** Another shard of the same primary. */
  readonly beside: number;
};

function pairOf(stage: Stage): Pair {
  const { shard, primary, backups } = pickRoles(stage);
  const { id } = stage.shardWhere((one) => one.id !== shard && one.primary?.node === primary.id);
  return { primary, backup: backups[0], shard, beside: id };
}

function beginSet(
  stage: Stage,
  { primary }: Pair,
  shard: number,
  namespace = "strict",
): PendingOperation {
  const action = { f: "set", value: stage.value() } as const;
  return stage.begin({ namespace, key: stage.keyIn(shard), action, at: [primary] });
}

const lastAt = (stage: Stage, node: SimNode, shard: number): number =>
  stage.running(node).driver.lastSequenceOf(shard as never);

/** Runs a while in which the backup lacks the shard's last record. */
function requireUnacked(stage: Stage, { primary, backup, shard }: Pair): void {
  stage.runFor(60);
  const has = lastAt(stage, backup, shard);
  stage.assume(has < lastAt(stage, primary, shard), "the backup lacks a record");
  const acked =
    stage
      .running(primary)
      .driver.shard(shard as never)
      ?.replica.acked() ?? 0;
  stage.demand(acked <= has, "I10", `${acked} counts as acked, but ${backup.id} is at ${has}`);
}

const lostFrame: Directed = {
  name: "stream-lost-frame",
  rule: "§5 stream: no ack covers a frame that was lost between two others",
  knobs,
  script(stage) {
    const pair = pairOf(stage);
    const { primary: from, backup: to, shard, beside } = pair;
    const lost = stage.drop({ from, to, replication: aboutShard(shard) });
    const arriving = stage.watch({ from, to, replication: recordsOf(beside) });
    // The response to the first frame may wait for the next tick, so try several times.
    for (let round = 1; round <= 3; round++) {
      beginSet(stage, pair, beside, "loose");
      stage.until("an asynchronous frame", () => arriving.seen === 2 * round - 1);
      const { seen } = lost;
      beginSet(stage, pair, shard);
      stage.until("a lost frame", () => lost.seen > seen);
      beginSet(stage, pair, beside);
      requireUnacked(stage, pair);
    }
  },
};

const lateAck: Directed = {
  name: "stream-late-answer",
  rule: "§5 stream: an ack covers only its own frames, not later ones",
  knobs,
  script(stage) {
    const pair = pairOf(stage);
    const { primary, backup, shard } = pair;
    const late = stage.hold({ from: backup, to: primary, replication: aboutShard(shard, "ack") });
    const before = lastAt(stage, backup, shard);
    beginSet(stage, pair, shard);
    stage.until("its ack", () => lastAt(stage, backup, shard) > before && late.seen > 0);
    const lost = stage.drop({ from: primary, to: backup, replication: recordsOf(shard) });
    beginSet(stage, pair, shard);
    stage.until("a lost frame", () => lost.seen > 0);
    late.release();
    requireUnacked(stage, pair);
  },
};

const exception: Directed = {
  name: "stream-exception",
  rule: "§5 stream: an ack lists the appends of its frame that were not applied",
  knobs,
  script(stage) {
    const pair = pairOf(stage);
    const { primary: from, backup: to, shard, beside } = pair;
    const lost = stage.drop({ from, to, replication: recordsOf(shard) });
    beginSet(stage, pair, shard);
    stage.until("a lost frame", () => lost.seen > 0);
    lost.stop();
    // Both sets happen in one event loop turn, so they share a frame. The first follows the gap.
    const shared = stage.hold({ from, to, replication: recordsOf(shard) });
    const { process, driver, clock } = stage.running(from);
    process.run("client", () => {
      for (const id of [shard, beside]) {
        const now = clock.now();
        const call = { now, deadline: after(now, 1000), respond: () => undefined };
        driver.shard(id as never)?.execute(setRequest(stage.keyIn(id, "bare"), "x"), call);
      }
    });
    stage.until("their frame", () => shared.seen > 0);
    shared.flush(1);
    requireUnacked(stage, pair);
  },
};

export const streamScenarios: readonly Directed[] = [lostFrame, lateAck, exception];
