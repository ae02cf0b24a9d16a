// The Raft leader's automatic changes of node state: a node that returned is unfenced and resumes
// the shards of which it is still primary; one that is leaving, or relinquished its lease
// repeatedly, is drained.

import { after, type Duration, type Instant } from "../../../base/time.js";
import type { Epoch, ShardId } from "../../../model/ids.js";
import { expectationOf, type Member, memberText, sameMember } from "../../../model/shard-map.js";
import type { SetNodeState } from "../commands/command.js";
import type { Heartbeat } from "../lease/message.js";
import type { ControlState } from "../state/control-state.js";
import { isEligible, memberOf } from "../state/registry.js";
import type { PlanTime } from "./plan-time.js";
import type { ProposalTracker } from "./proposals.js";
import type { LeaderView, RosterEntry } from "./roster.js";

/**
 * A node that relinquishes its lease twice within this time is drained, so that it does not flap.
 */
const flapWindowMs: Duration = 60_000;

/**
 * The last heartbeat whose lease was relinquished, and the times of relinquishments in the window.
 */
type Relinquished = { through: number; times: Instant[] };

/** Manages node states for one leader term. */
export class NodeStates {
  readonly #relinquished = new Map<string, Relinquished>();
  /** When this leader first saw a process drained for relinquishing its lease too often. */
  readonly #drainedSince = new Map<string, Instant>();
  /** Shards whose primary was unfenced at this epoch: they resume at a new one. */
  readonly #shardsToResume = new Map<ShardId, Epoch>();

  /** Counts how often a process relinquishes its lease. */
  onHeartbeat(heartbeat: Heartbeat, now: Instant): void {
    if (heartbeat.gaveUpThrough === 0) return;
    const name = memberText(heartbeat);
    const entry = this.#relinquished.get(name) ?? { through: 0, times: [] };
    if (heartbeat.gaveUpThrough > entry.through) {
      entry.through = heartbeat.gaveUpThrough;
      entry.times.push(now);
    }
    this.#relinquished.set(name, entry);
  }

  /** Records the nodes that the applied batch unfenced. */
  onApplied(before: ControlState, after: ControlState): void {
    for (const node of after.nodes.values()) {
      const previous = before.nodes.get(node.id);
      const unfenced = previous?.state === "FENCED" && isEligible(after.nodes, memberOf(node));
      if (!unfenced || previous.incarnation !== node.incarnation) continue;
      const member: Member = { node: node.id, incarnation: node.incarnation };
      for (const shard of after.shards) {
        if (sameMember(shard.primary, member)) this.#shardsToResume.set(shard.id, shard.epoch);
      }
    }
  }

  plan(cluster: LeaderView, proposals: ProposalTracker): void {
    for (const view of cluster.roster.all) {
      if (proposals.isNodeBusy(view.record.id)) continue;
      if (view.returned) this.#unfence(view, cluster, proposals);
      else if (view.live) this.#setState(view, cluster, proposals);
    }
    this.#resumeShards(cluster, proposals);
  }

  /** Unfences a node, unless a failover of its shards is pending. */
  #unfence(view: RosterEntry, { state }: LeaderView, proposals: ProposalTracker): void {
    const pending = state.shards.some(
      (shard) => sameMember(shard.primary, view.member) && proposals.isShardBusy(shard.id),
    );
    if (pending) return;
    const nodes = [view.record.id];
    proposals.propose({ kind: "unfence", node: view.member }, { shards: [], nodes });
  }

  #setState(view: RosterEntry, cluster: LeaderView, proposals: ProposalTracker): void {
    const { member, record, heartbeat } = view;
    const propose = (to: Omit<SetNodeState, "kind" | "node">): void => {
      const nodes = [record.id];
      proposals.propose({ kind: "set-node-state", node: member, ...to }, { shards: [], nodes });
    };
    if (heartbeat?.leaving && (record.state === "ACTIVE" || record.isAwaited !== true)) {
      this.#drainedSince.delete(memberText(member));
      const reason = "the node is shutting down";
      propose({ state: "DRAINING", resting: false, reason, returns: true });
      return;
    }
    const flapping = this.#relinquishedTwice(member, cluster.time);
    if (record.state === "DRAINING") {
      const isOver = record.resting && this.#isDrainOver(member, cluster.time);
      if (!isOver || flapping || heartbeat?.leaving !== false) return;
      propose({ state: "ACTIVE", resting: false, reason: "the node held its lease for a minute" });
      return;
    }
    this.#drainedSince.delete(memberText(member));
    if (flapping && this.#canDrain(view, cluster, proposals)) {
      const reason = "the node relinquished its lease twice within a minute";
      propose({ state: "DRAINING", resting: true, reason });
    }
  }

  /** Whether its temporary drain has lasted long enough under this leader. */
  #isDrainOver(member: Member, time: PlanTime): boolean {
    const name = memberText(member);
    const since = this.#drainedSince.get(name) ?? time.now;
    this.#drainedSince.set(name, since);
    return time.hasPassed(after(since, flapWindowMs));
  }

  #relinquishedTwice(member: Member, time: PlanTime): boolean {
    const entry = this.#relinquished.get(memberText(member));
    if (entry === undefined) return false;
    entry.times = entry.times.filter((at) => !time.hasPassed(after(at, flapWindowMs)));
    return entry.times.length >= 2;
  }

  /**
   * Whether the other nodes can hold all replicas, so that overload cannot drain the whole cluster.
   */
  #canDrain(view: RosterEntry, { roster, state }: LeaderView, proposals: ProposalTracker): boolean {
    const others = roster.active.filter(({ member, record }) => {
      // A node that is about to be drained does not count.
      return !proposals.isNodeBusy(record.id) && !sameMember(member, view.member);
    });
    return others.length >= state.settings.copies;
  }

  #resumeShards({ state, roster }: LeaderView, proposals: ProposalTracker): void {
    const items = [];
    for (const [id, epoch] of this.#shardsToResume) {
      const shard = state.shards[id];
      if (shard?.epoch !== epoch || shard.primary === undefined) {
        this.#shardsToResume.delete(id);
        continue;
      }
      if (proposals.isShardBusy(id) || !roster.isLive(shard.primary)) continue;
      const to = shard.primary;
      items.push({ expect: expectationOf(shard), to, cold: false, keptThrough: 0 });
    }
    if (items.length === 0) return;
    const reason = "its primary came back";
    const shards = items.map(({ expect }) => expect.shard);
    proposals.propose({ kind: "failover", fence: undefined, items, reason }, { shards, nodes: [] });
  }
}
