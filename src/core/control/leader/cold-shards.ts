// Starts shards empty (PROTOCOL §6.7): at the initial placement, after all processes lost their
// data, or when no in-sync replica returns in time.

import { after, type Duration, type Instant, later } from "../../../base/time.js";
import type { NodeId, ShardId } from "../../../model/ids.js";
import {
  expectationOf,
  followersOf,
  type RecoveryMember,
  type Shard,
} from "../../../model/shard-map.js";
import type { FailoverItem } from "../commands/command.js";
import type { ControlState } from "../state/control-state.js";
import { awaitedReplicas } from "../state/planned-stops.js";
import { isEligible } from "../state/registry.js";
import { mayHoldDirtyItems } from "../state/standby-rules.js";
import { unevictableWaitMs } from "../state/unevictable-wait.js";
import { orphanedShards } from "./failover.js";
import type { IndirectProbe } from "./indirect-probe.js";
import { chooseColdPrimary } from "./placement/replica-plans.js";
import type { ProposalTracker } from "./proposals.js";
import {
  isInUnreachableRegions,
  unreachableRegions,
  wasInUnreachableRegions,
} from "./regions/unreachable-regions.js";
import type { LeaderView } from "./roster.js";
import { type OutgoingTakeover, StandbyRequests } from "./standby-requests.js";

/** While no shard is served, how long to wait for more nodes after the latest registration. */
const settleMs: Duration = 1500;
/** The first placement waits longer, since many nodes take longer to start than few. */
const firstSettleMs = { perMissingNode: 5000 as Duration, max: 30_000 as Duration };

/** How long to try promoting read replicas before falling back to a cold start. */
const promotionMsMax: Duration = 5000;

/** The leader's information about nodes that it cannot reach. */
export type ReachabilityEvidence = {
  /** Whether the leader was elected less than one lease duration ago. */
  readonly isNewLeader: boolean;
  readonly probe: IndirectProbe;
};

/** Manages cold starts for one leader term. */
export class ColdStarts {
  /** When lost shards will start empty, for those that wait only for a timeout. */
  readonly deadlines = new Map<ShardId, Instant>();
  readonly #expectedNodes: number;
  #lastRegisteredAt: Instant;
  /** When each shard was left without a primary or a candidate. */
  readonly #orphanedSince = new Map<ShardId, Instant>();
  /** The subset whose replicas were at some point all in unresponsive regions. */
  readonly #inUnreachableRegions = new Set<ShardId>();
  /** When each shard became due for promotion of a read replica. */
  readonly #promotableSince = new Map<ShardId, Instant>();
  readonly #standbys = new StandbyRequests();

  constructor(expectedNodes: number, electedAt: Instant) {
    this.#expectedNodes = expectedNodes;
    this.#lastRegisteredAt = electedAt;
  }

  /** Records when nodes register. */
  onApplied(before: ControlState, state: ControlState, now: Instant): void {
    for (const node of state.nodes.values()) {
      if (before.nodes.get(node.id)?.incarnation !== node.incarnation) this.#lastRegisteredAt = now;
    }
  }

  /**
   * Proposes the cold starts that are due; before `isNewLeader` ends, only for shards that never
   * had an epoch. Returns the shards that should promote a read replica instead, and the requests
   * for standbys.
   */
  plan(
    cluster: LeaderView,
    proposals: ProposalTracker,
    evidence: ReachabilityEvidence,
  ): { readonly promotable: readonly Shard[]; readonly requests: readonly OutgoingTakeover[] } {
    const orphaned = orphanedShards(cluster, proposals);
    this.#trackOrphans(orphaned, cluster, evidence.isNewLeader);
    this.deadlines.clear();
    const lost = orphaned.length === 0 || this.#isSettling(cluster) ? [] : orphaned;
    const { due, requests } = this.#standbys.plan(
      evidence.isNewLeader ? [] : lost,
      lost.filter((shard) => this.#isDue(shard, cluster, evidence)),
      cluster,
    );
    const promotable = due.filter((shard) => this.#isPromotable(shard, cluster));
    this.#proposeColdStarts(
      due.filter((shard) => !promotable.includes(shard)),
      cluster,
      proposals,
    );
    return { promotable, requests };
  }

  #proposeColdStarts(due: readonly Shard[], cluster: LeaderView, proposals: ProposalTracker): void {
    if (due.length === 0) return;
    const excluding = ineligibleNodes(cluster);
    const items: FailoverItem[] = [];
    for (const shard of due) {
      const to = chooseColdPrimary(cluster.state, shard, excluding);
      if (to === undefined) continue;
      items.push({ expect: expectationOf(shard), to, cold: true, keptThrough: 0 });
    }
    if (items.length === 0) return;
    const first = due.every((shard) => shard.epoch === 0);
    const reason = first
      ? "first placement"
      : "no in-sync replica is left, or none returned in time";
    const shards = items.map(({ expect }) => expect.shard);
    proposals.propose({ kind: "failover", fence: undefined, items, reason }, { shards, nodes: [] });
  }

  #trackOrphans(orphaned: readonly Shard[], cluster: LeaderView, isNewLeader: boolean): void {
    const { now } = cluster.time;
    const present = new Set(orphaned.map(({ id }) => id));
    for (const shard of this.#inUnreachableRegions)
      if (!present.has(shard)) this.#inUnreachableRegions.delete(shard);
    // A new leader has received no heartbeats yet, which does not make a region unreachable.
    if (!isNewLeader && orphaned.length > 0 && cluster.state.settings.home !== "") {
      const unreachable = unreachableRegions(cluster);
      for (const shard of orphaned) {
        if (isInUnreachableRegions(unreachable, shard, cluster))
          this.#inUnreachableRegions.add(shard.id);
      }
    }
    // An earlier leader may have fenced them with their whole region. The first voter to return
    // there becomes leader without having seen the outage.
    // ⚑ timeout-outlives-its-leader
    const isInherited = isNewLeader && cluster.state.settings.home !== "";
    for (const shard of isInherited ? orphaned : []) {
      if (wasInUnreachableRegions(shard, cluster.state)) this.#inUnreachableRegions.add(shard.id);
    }
    for (const shard of this.#orphanedSince.keys()) {
      if (!present.has(shard)) this.#orphanedSince.delete(shard);
    }
    for (const shard of present) {
      if (!this.#orphanedSince.has(shard)) this.#orphanedSince.set(shard, now);
    }
    for (const shard of this.#promotableSince.keys()) {
      if (!present.has(shard)) this.#promotableSince.delete(shard);
    }
  }

  /** While no shard is being served, waits for expected nodes that may still be starting. */
  #isSettling({ state, roster, time }: LeaderView): boolean {
    const present = roster.live.filter(({ record }) => record.state === "ACTIVE").length;
    const missing = this.#expectedNodes - present;
    if (missing <= 0) return false;
    const isFirst = state.shards.every((shard) => shard.epoch === 0);
    // ⚑ first-placement-awaits-missing-nodes
    const firstMs = Math.min(missing * firstSettleMs.perMissingNode, firstSettleMs.max);
    if (time.hasPassed(after(this.#lastRegisteredAt, isFirst ? firstMs : settleMs))) return false;
    return !state.shards.some((shard) => roster.isServed(shard));
  }

  #isDue(shard: Shard, cluster: LeaderView, { isNewLeader, probe }: ReachabilityEvidence): boolean {
    const { state, roster, time } = cluster;
    const { givenUp, coldAfterMs, regionPatienceMs } = state.settings;
    if (shard.epoch === 0) return true;
    if (isNewLeader || shard.inSync.some((member) => isEligible(state.nodes, member))) return false;
    const absent = shard.inSync.filter((member) => roster.mayReturn(member));
    if (absent.length === 0) return true;
    if (givenUp !== "" && isInUnreachableRegions(new Set([givenUp]), shard, cluster)) return true;
    // The shard may hold unflushed write-behind changes, which only an operator may discard ⚑.
    // ⚑ dirty-never-starts-cold
    if (mayHoldDirtyItems(state)) return false;
    const since = this.#orphanedSince.get(shard.id) ?? time.now;
    // The first node of a region that is reachable again does not end the wait for the others.
    // ⚑ region-is-awaited
    const isRegionLost = this.#inUnreachableRegions.has(shard.id);
    const timeoutMs = isRegionLost ? Math.max(regionPatienceMs, coldAfterMs) : coldAfterMs;
    const startsEmpty = !isRegionLost || state.settings.onHomeLost === "cold";
    const unevictableMs = unevictableWaitMs(state, shard);
    const returnDeadline = cluster.returns.latestOf(awaitedReplicas(state.nodes, shard), time.now);
    const deadline = later(returnDeadline, after(since, Math.max(timeoutMs, unevictableMs)));
    if (startsEmpty) this.deadlines.set(shard.id, deadline);
    // ⚑ stopped-replica-is-awaited
    if (!time.hasPassed(returnDeadline)) return false;
    // ⚑ cold-start-waits
    if (!time.hasPassed(after(since, timeoutMs))) return false;
    // ⚑ unevictable-is-awaited
    if (startsEmpty && !time.hasPassed(after(since, unevictableMs))) return false;
    // ⚑ reachable-replica-is-awaited
    return probe.areUnreachable(absent, cluster);
  }

  /** Whether a read replica may be promoted, and the wait for it has not timed out. */
  #isPromotable(shard: Shard, { state, roster, time }: LeaderView): boolean {
    const { givenUp, onHomeLost } = state.settings;
    if (givenUp === "" && onHomeLost !== "stale") return false;
    // A returned node's journal is more complete than any read replica.
    const hasReturned = ({ node, storeId }: RecoveryMember): boolean =>
      roster.live.some(({ record }) => record.id === node && record.storeId === storeId);
    if (shard.recoverySet?.some(hasReturned) && state.settings.journal !== "off") return false;
    if (!followersOf(shard).some((member) => roster.isLive(member))) return false;
    const since = this.#promotableSince.get(shard.id) ?? time.now;
    this.#promotableSince.set(shard.id, since);
    return !time.hasPassed(after(since, promotionMsMax));
  }
}

/** The nodes that can start an empty shard. One that is loading its checkpoint serves nothing. */
function targetNodes({ roster }: LeaderView): NodeId[] {
  return roster.active.flatMap(({ record }) => (record.checkpoint ? [] : record.id));
}

/** Nodes that are currently ineligible for shards. */
function ineligibleNodes(cluster: LeaderView): ReadonlySet<NodeId> {
  const targets = new Set(targetNodes(cluster));
  const all = cluster.roster.all.map(({ record }) => record.id);
  return new Set(all.filter((node) => !targets.has(node)));
}
