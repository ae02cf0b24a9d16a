// Graceful shutdown. The node waits until its primaries are handed over and its replicas have left
// the in-sync sets, then transfers Raft leadership if it is the leader.

import { after, earlier, type Instant, later } from "../base/time.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { holdsItems } from "../core/control/state/registry.js";
import { majority } from "../core/raft/quorum.js";
import type { Raft } from "../core/raft/raft.js";
import { introducedIn } from "../model/feature-versions.js";
import type { NodeId } from "../model/ids.js";
import type { Shard } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";
import type { Timers } from "../ports/timers.js";

export type DepartureOptions = {
  readonly self: NodeId;
  readonly raft: Raft;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly state: () => ControlState;
  readonly wake: () => void;
};

/** Milliseconds between checks. */
const pollMs = 25;
/** A shard whose last replica has just been copied still needs a handover, or it fails over. */
const handOverAfterCopyMs = 3000;

/** How long a departing node waits for the others to take over its work. */
export type DepartureDeadlines = {
  readonly until: Instant;
  /** The deadline while this node has a shard's only live replica and another node can take it. */
  readonly untilReplicated: Instant;
};

/**
 * Calls `done` when the node is no longer needed, or the timeout passes. Meanwhile, the heartbeats
 * must report that the node is leaving.
 * @param extended the deadline, including the time that was needed to copy last replicas
 */
export function depart(
  options: DepartureOptions,
  timeouts: DepartureDeadlines,
  done: () => void,
  extended: Instant = timeouts.until,
): void {
  const { self, raft, clock, timers, state } = options;
  const now = clock.now();
  const isNeeded = state().shards.some((shard) => dependsOnNode(shard, self, state()));
  const { role, leader } = raft.status();
  const nodes = [...state().nodes.values()];
  const isVoter = leader !== undefined && isVoteNeeded(options);
  const isOnlyNode = !nodes.some(
    (node) => node.id !== self && node.state === "ACTIVE" && holdsItems(node),
  );
  const isLast =
    leader !== undefined && state().shards.some((shard) => isLastReplica(shard, self, state()));
  // ⚑ last-replica-stays
  const until = isLast ? later(extended, after(now, handOverAfterCopyMs)) : extended;
  const deadline = leader === undefined ? timeouts.until : earlier(until, timeouts.untilReplicated);
  const canExit = (!isNeeded && !isVoter && role !== "leader") || isOnlyNode;
  // ⚑ leave-after-hand-over
  if ((canExit && !isShutdownUnrecorded(options, leader)) || now >= deadline) {
    done();
    return;
  }
  if (!isNeeded) transferLeadership(options, now);
  timers.after(pollMs, () => depart(options, timeouts, done, until));
}

/**
 * Whether the Raft log does not yet record this graceful shutdown, but may soon. When a whole
 * cluster is stopped, no node would otherwise know of it afterwards.
 */
function isShutdownUnrecorded(
  { self, state }: DepartureOptions,
  leader: NodeId | undefined,
): boolean {
  const { nodes, clusterVersion } = state();
  const hasOthers = [...nodes.values()].some(({ id, state }) => id !== self && state !== "GONE");
  // ⚑ announced-before-the-end
  return (
    hasOthers &&
    clusterVersion >= introducedIn.restartNotices &&
    leader !== undefined &&
    isActive(nodes.get(self))
  );
}

function isActive(node: { readonly state: string } | undefined): boolean {
  return node?.state === "ACTIVE";
}

/**
 * Whether the node is the shard's primary, or another primary would wait for its acknowledgements.
 */
function dependsOnNode({ primary, inSync }: Shard, self: NodeId, state: ControlState): boolean {
  // A replica is about to take over, perhaps this node.
  if (primary === undefined) return inSync.some((member) => member.node === self);
  if (primary.node === self) return true;
  const isStaying = state.nodes.get(primary.node)?.state === "ACTIVE";
  return isStaying && inSync.some((member) => member.node === self);
}

/** Whether the shard would be lost with this node, although another node could take it. */
function isLastReplica({ inSync }: Shard, self: NodeId, { nodes }: ControlState): boolean {
  const isStaying = (node: NodeId): boolean => node !== self && nodes.get(node)?.state === "ACTIVE";
  return inSync.some(({ node }) => node === self) && !inSync.some(({ node }) => isStaying(node));
}

/**
 * Whether the control plane would lose its quorum without this voter, and another node can replace
 * it.
 */
function isVoteNeeded({ raft, self, state }: DepartureOptions): boolean {
  const { nodes, settings, clusterVersion } = state();
  const { voters, votersOutgoing } = raft.membership();
  const isVoter = (id: NodeId): boolean => voters.some((one) => one.id === id);
  // ⚑ leaves-after-the-change
  if (votersOutgoing !== undefined) return true;
  if (
    clusterVersion < introducedIn.restartNotices ||
    settings.autoVoters !== true ||
    !isVoter(self)
  )
    return false;
  const staying = [...nodes.values()].filter(({ id, state }) => id !== self && state === "ACTIVE");
  const remainingVoters = staying.filter(({ id }) => isVoter(id)).length;
  // ⚑ vote-is-passed-on-first
  return remainingVoters < majority(voters.length) && remainingVoters < staying.length;
}

/** Transfers leadership to the voter with the longest log. */
function transferLeadership({ raft, wake }: DepartureOptions, now: Instant): void {
  const status = raft.status();
  if (status.transferee !== undefined) return;
  // ⚑ successor-can-lead
  const successors = status.peers
    .filter((peer) => peer.voter && peer.storeMatches)
    .sort((a, b) => b.matchIndex - a.matchIndex);
  const successor = successors[0];
  if (successor !== undefined) raft.transferLeadership(successor.id, now);
  wake();
}
