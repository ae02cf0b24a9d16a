// The first phase of a graceful stop. The node waits until its primaries are handed over and its
// replicas have left the in-sync sets, then transfers Raft leadership if it is the leader. It waits
// only while that makes progress.

import { after, type Duration, type Instant } from "../base/time.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { isQuorumEnding } from "../core/control/state/planned-stops.js";
import { holdsItems } from "../core/control/state/registry.js";
import { majority } from "../core/raft/quorum.js";
import type { Raft } from "../core/raft/raft.js";
import type { ReplicaProgressStatus } from "../core/replication/ready.js";
import type { NodeId, ShardId } from "../model/ids.js";
import { hasMember, type Member, type Shard, sameMember } from "../model/shard-map.js";

export type DepartureOptions = {
  readonly self: NodeId;
  /** Undefined until the process is registered. */
  readonly member: () => Member | undefined;
  readonly raft: Raft;
  readonly state: () => ControlState;
  /** The other replicas of a shard whose primary is this process. */
  readonly replicas: (shard: ShardId) => readonly ReplicaProgressStatus[];
  readonly wake: () => void;
};

/** The time without progress after which a stopping node waits no longer. */
export const stallMs: Duration = 3000;
/** How long the last nodes wait for a change of primary: a few round trips between continents. */
const primaryChangeMsMax: Duration = 500;

export class Departure {
  readonly #options: DepartureOptions;
  /** The best value of each measure of progress, so that repeated attempts do not count. */
  readonly #best = new Map<string, number>();
  #progressAt: Instant;
  /** When this node first found that no other node stays. */
  #onlyNodeSince: Instant | undefined;

  constructor(options: DepartureOptions, now: Instant) {
    this.#options = options;
    this.#progressAt = now;
  }

  /** Call this regularly, while the heartbeats report that the node is leaving. */
  step(now: Instant): "waiting" | "over" {
    const options = this.#options;
    const { self, raft, state } = options;
    const { role, leader } = raft.status();
    const { nodes } = state();
    const endsQuorum = this.#endsQuorum();
    const { primaries, orphans, backups } = dependentShards(options);
    const remaining = primaries.length + orphans.length + (endsQuorum ? 0 : backups.length);
    this.#measure("primaries", -primaries.length, now);
    this.#measure("shards", -remaining, now);
    // ⚑ last-replica-stays
    for (const shard of primaries) this.#measureReplicas(shard, now);
    // ⚑ stalled-departure-ends
    if (now >= after(this.#progressAt, stallMs)) return "over";
    const isVoter = leader !== undefined && isVoteNeeded(options);
    const isOnlyNode = ![...nodes.values()].some(
      (node) => node.id !== self && node.state === "ACTIVE" && holdsItems(node),
    );
    if (isOnlyNode && this.#awaitsPrimaryChange(now)) return "waiting";
    const canExit = (remaining === 0 && !isVoter && role !== "leader") || isOnlyNode;
    // ⚑ leave-after-hand-over
    if (canExit && !isShutdownUnrecorded(options, leader)) return "over";
    if (remaining === 0) transferLeadership(options, now);
    return "waiting";
  }

  /** Whether remaining primaries list this node as in sync, and its exit ends the quorum. */
  leavesBackupsInSync(): boolean {
    return this.#endsQuorum() && dependentShards(this.#options).backups.length > 0;
  }

  /**
   * A handover begins an epoch. If either side sealed before both are in it, the backup would lack
   * the proof of the last write, and could not take over if the primary's machine stayed down.
   */
  #awaitsPrimaryChange(now: Instant): boolean {
    const { state, member, replicas } = this.#options;
    const self = member();
    this.#onlyNodeSince ??= now;
    if (self === undefined || now >= after(this.#onlyNodeSince, primaryChangeMsMax)) return false;
    const held = state().shards.filter(({ inSync }) => hasMember(inSync, self));
    // ⚑ last-nodes-end-their-handovers
    if (held.some(({ pendingOp }) => pendingOp !== undefined)) return true;
    const backups = held.flatMap(({ id }) => replicas(id));
    // ⚑ last-primary-awaits-its-backups
    return backups.some((one) => one.inSync && one.state === "probing");
  }

  #endsQuorum(): boolean {
    const { self, raft, state } = this.#options;
    const voters = raft.membership().voters.map(({ id }) => id);
    return isQuorumEnding(state().nodes, voters, ({ id }) => id === self);
  }

  #measureReplicas({ id }: Shard, now: Instant): void {
    for (const { member, bytesScanned, inSync, awaitsJournal } of this.#options.replicas(id)) {
      const progress = inSync ? Number.POSITIVE_INFINITY : bytesScanned;
      this.#measure(`${id}/${member.node}`, progress, now);
      // A durable replica acknowledges nothing while it writes received items to its journal.
      if (awaitsJournal && this.#options.state().nodes.get(member.node)?.state === "ACTIVE")
        this.#progressAt = now;
    }
  }

  #measure(name: string, value: number, now: Instant): void {
    if (value <= (this.#best.get(name) ?? Number.NEGATIVE_INFINITY)) return;
    this.#best.set(name, value);
    this.#progressAt = now;
  }
}

/**
 * Whether the Raft log does not yet record this graceful shutdown, but may soon. When a whole
 * cluster is stopped, no node would otherwise know of it afterwards.
 */
function isShutdownUnrecorded(
  { self, state }: DepartureOptions,
  leader: NodeId | undefined,
): boolean {
  const { nodes } = state();
  const own = nodes.get(self);
  if (own === undefined || own.state === "GONE") return false;
  const hasOthers = [...nodes.values()].some(({ id, state }) => id !== self && state !== "GONE");
  // ⚑ announced-before-the-end
  return (hasOthers || own.checkpoint !== undefined) && leader !== undefined && !own.isAwaited;
}

/**
 * The shards that this process leads, those that it may be about to take over, and those whose
 * primary stays and would wait for its acknowledgements.
 */
function dependentShards(
  options: DepartureOptions,
): Record<"primaries" | "orphans" | "backups", readonly Shard[]> {
  const { shards, nodes } = options.state();
  const self = options.member();
  const isActivated = self !== undefined && nodes.get(self.node)?.checkpoint === undefined;
  const held = isActivated ? shards.filter(({ inSync }) => hasMember(inSync, self)) : [];
  const isStaying = ({ node }: Member) =>
    node !== self?.node && nodes.get(node)?.state === "ACTIVE";
  return {
    primaries: held.filter(({ primary }) => sameMember(primary, self)),
    orphans: held.filter(({ primary }) => primary === undefined),
    backups: held.filter(({ primary }) => primary !== undefined && isStaying(primary)),
  };
}

/**
 * Whether the control plane would lose its quorum without this voter, and another node can replace
 * it.
 */
function isVoteNeeded({ raft, self, state }: DepartureOptions): boolean {
  const { nodes, settings } = state();
  const { voters, votersOutgoing } = raft.membership();
  const isVoter = (id: NodeId): boolean => voters.some((one) => one.id === id);
  // ⚑ leaves-after-the-change
  if (votersOutgoing !== undefined) return true;
  if (settings.autoVoters !== true || !isVoter(self)) return false;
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
