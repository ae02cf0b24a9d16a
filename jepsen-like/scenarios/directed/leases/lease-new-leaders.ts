// Scenarios for a new leader that has not yet applied its predecessor's commits: it must not renew
// leases based on its outdated state.

import { decodeLoggedCommand } from "../../../../src/core/control/codec.js";
import type { RaftMessage } from "../../../../src/core/raft/message.js";
import type { ShardId } from "../../../../src/model/ids.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { NotReached, type Stage } from "../fixture/stage.js";
import { hasEntries, isVote, logEnd } from "../raft/raft-steps.js";
import { isHeartbeat, pickTwoReplicas, servedByOther } from "./lease-steps.js";

/** The index of the failover entry in an append, or 0 if there is none. */
function failoverIn(message: RaftMessage): number {
  if (message.kind !== "append") return 0;
  const entry = message.entries.find(
    ({ kind, data }) => kind === "command" && decodeLoggedCommand(data).command.kind === "failover",
  );
  return entry?.index ?? 0;
}

type Cast = { readonly shard: ShardId; readonly primary: SimNode; readonly next: SimNode };

/**
 * The leader fails over the shard of an unresponsive primary to its backup, and dies. `next` has
 * that entry, but does not know that it is committed. The old primary can talk to `next`, but gets
 * no entries.
 */
function failoverUnknownToNext(stage: Stage): Cast {
  const leader = stage.leader();
  const { shard, primary, backup } = pickTwoReplicas(stage);
  const [next] = stage.others(leader, primary, backup);
  if (next === undefined) throw new NotReached("there are too few nodes");
  let failover = Number.POSITIVE_INFINITY;
  stage.watch({
    to: next,
    raft: (message) => {
      failover = failoverIn(message) || failover;
      return false;
    },
  });
  stage.drop({ to: primary, raft: ({ kind }) => kind === "append" || kind === "snapshotChunk" });
  for (const from of stage.others(next)) stage.drop({ from, raft: isVote });
  stage.drop({
    from: leader,
    to: next,
    raft: (message) => "commitIndex" in message && message.commitIndex >= failover,
  });
  stage.drop({ from: primary, to: leader, lease: isHeartbeat });
  const learned = (): boolean => {
    const record = stage.running(backup).driver.state.shards[shard];
    return record?.primary?.node === backup.id;
  };
  stage.eventually("the backup is primary", () => learned() && logEnd(stage, next) >= failover);
  stage.kill(leader);
  return { shard, primary, next };
}

/** A new leader does not know the commit index until its first entry is committed. */
function firstEntry(stage: Stage): void {
  const { shard, primary, next } = failoverUnknownToNext(stage);
  const first = stage.drop({ from: next, raft: hasEntries });
  stage.until("it leads", () => stage.cluster.leader() === next);
  stage.runFor(1500);
  first.discard();
  stage.eventually("another serves", () => servedByOther(stage, shard, primary));
}

const settings = { ...settingsForLease(1000), copies: 2 };
const five = { nodes: 5, voters: 5, settings } as const;

export const newLeaderScenarios: readonly Directed[] = [
  { name: "lease-first-entry", rule: "§3 R4 no-op", knobs: five, script: firstEntry },
];
