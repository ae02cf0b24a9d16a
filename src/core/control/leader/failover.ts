// Plans failovers (PROTOCOL §6). It stops renewing the leases of suspected nodes, queries the
// candidates' positions, and proposes one entry per fenced node.
//
// A silent primary may only be slow, so the leader never has to prove that it is dead. A primary
// serves only while it holds a lease, and the leader lets that lease run out. It then promotes the
// in-sync replica that has the most records, under a new epoch that fences the old primary. Without
// such a replica, a standby takes over (replication/standby/notes.ts), and an empty shard is the
// last resort.

import type { NodeId, Term } from "../../../model/ids.js";
import {
  expectationOf,
  type Member,
  memberText,
  type Shard,
  sameMember,
} from "../../../model/shard-map.js";
import type { FailoverItem } from "../commands/command.js";
import type { LeaseGrantor } from "../lease/grantor.js";
import type { PositionQuery, PositionResponse } from "../lease/message.js";
import { chooseSuccessor, primaryCounts } from "./candidates.js";
import { FailoverDelay, withTail } from "./failover-delay.js";
import { type PositionRequest, PositionRounds } from "./positions.js";
import type { ProposalTracker } from "./proposals.js";
import type { LeaderView, RosterEntry } from "./roster.js";

/** Unanswered rounds after which a suspected node is fenced even without a successor. */
const unansweredRoundsMax = 10;

/** A node suspected of failure, and the reason. */
type Suspect = { readonly view: RosterEntry; readonly reason: string };

/** Manages failovers for one leader term. */
export class Failovers {
  readonly tails = new FailoverDelay();
  readonly #positions: PositionRounds;
  readonly #grantor: LeaseGrantor;
  /** For each suspect, the number of position queries without any response. */
  readonly #unansweredRounds = new Map<string, number>();

  constructor(term: Term, grantor: LeaseGrantor) {
    this.#positions = new PositionRounds(term);
    this.#grantor = grantor;
  }

  /** Returns false for a response from an older round. */
  onResponse(from: NodeId, response: PositionResponse): boolean {
    return this.#positions.onResponse(from, response);
  }

  /**
   * Suspends and resumes the lease renewals of nodes, before the other planners of this turn run.
   * No node is suspected while `isNewLeader` holds (a full lease after the election). Returns true
   * if any node's status changed.
   */
  evaluateNodes(cluster: LeaderView, proposals: ProposalTracker, isNewLeader: boolean): boolean {
    let hasChanged = false;
    for (const view of cluster.roster.all) {
      const suspect = isNewLeader ? undefined : suspicionReason(view, cluster);
      if (suspect !== undefined) {
        if (this.#grantor.freeze(view.member)) hasChanged = true;
      } else if (!proposals.isNodeBusy(view.record.id)) {
        if (this.#grantor.unfreeze(view.member)) hasChanged = true;
      }
    }
    return hasChanged;
  }

  /** Proposes the last round's failovers, and begins the next one if needed. */
  plan(
    cluster: LeaderView,
    proposals: ProposalTracker,
  ): readonly { readonly to: NodeId; readonly message: PositionQuery }[] {
    const suspects = this.#suspects(cluster, proposals);
    const leaderless = cluster.state.shards.filter(
      (shard) => !proposals.isShardBusy(shard.id) && needsPrimary(shard, cluster, suspects),
    );
    const all = requestsOf(leaderless, cluster);
    this.tails.retain(all.map(({ shard }) => shard));
    const isDue = ({ shard }: PositionRequest): boolean => !this.tails.isPaused(shard, cluster);
    const requests = all.filter(isDue);
    if (this.#positions.shards !== undefined) {
      const isMultiRegion = cluster.state.settings.home !== "";
      if (!this.#positions.isRoundOver(cluster.time, isMultiRegion)) return [];
      this.#decide({ suspects, requests }, cluster, proposals);
    } else {
      this.#fenceWithoutSuccessor({ suspects, requests }, proposals);
    }
    const open = requests.filter(isDue).filter(({ shard }) => !proposals.isShardBusy(shard.id));
    return open.length === 0 ? [] : this.#positions.begin(open, cluster.time.now);
  }

  #suspects(cluster: LeaderView, proposals: ProposalTracker): readonly Suspect[] {
    const suspects: Suspect[] = [];
    for (const view of cluster.roster.all) {
      const reason = suspicionReason(view, cluster);
      const trusted = reason === undefined || !this.#grantor.isFrozen(view.member);
      if (!trusted && !proposals.isNodeBusy(view.record.id)) suspects.push({ view, reason });
    }
    return suspects;
  }

  /**
   * Proposes one entry for each suspect, and one for shards whose primary is already fenced or
   * removed.
   */
  #decide(plan: FailoverPlan, cluster: LeaderView, proposals: ProposalTracker): void {
    const reports = this.#positions.finish();
    const { nodes, shards } = cluster.state;
    const primaries = primaryCounts(shards);
    const items = new Map<string, FailoverItem[]>();
    for (const { shard, candidates } of plan.requests) {
      const positions = (reports.get(shard.id) ?? []).filter(
        ({ member, epoch }) =>
          epoch === shard.epoch && candidates.some((candidate) => sameMember(candidate, member)),
      );
      const chosen = chooseSuccessor({
        nodes,
        shard,
        positions: withTail(shard, positions),
        primaries,
      });
      if (chosen === undefined) continue;
      // ⚑ stopped-tail-is-awaited
      if (this.tails.tryWait(shard, positions, cluster)) continue;
      // A replica that is still loading its checkpoint may have more records.
      // ⚑ sealed-tail-is-awaited
      const isBehind = chosen.position < (shard.sealedAt ?? 0);
      if (isBehind && positions.length < candidates.length) {
        this.#positions.waitLonger();
        continue;
      }
      primaries.set(chosen.member.node, (primaries.get(chosen.member.node) ?? 0) + 1);
      const name = memberText(shard.primary);
      const list = items.get(name) ?? [];
      list.push({
        expect: expectationOf(shard),
        to: chosen.member,
        cold: false,
        // ⚑ loss-from-where
        keptThrough: chosen.position,
        ...(chosen.isFinal && { isFinal: true }),
      });
      items.set(name, list);
    }
    const requests = plan.requests.filter(({ shard }) => !this.tails.isPaused(shard, cluster));
    for (const suspect of plan.suspects) {
      const name = memberText(suspect.view.member);
      this.#fence(suspect, items.get(name) ?? [], { ...plan, requests }, proposals);
      items.delete(name);
    }
    const rest = [...items.values()].flat();
    if (rest.length > 0) proposeFailover(undefined, rest, "its primary is gone", proposals);
  }

  /** Fences suspected nodes whose shards have no candidate whose position could be queried. */
  #fenceWithoutSuccessor(plan: FailoverPlan, proposals: ProposalTracker): void {
    for (const suspect of plan.suspects) {
      if (!hasSuccessor(suspect, plan)) this.#fence(suspect, [], plan, proposals);
    }
  }

  #fence(
    suspect: Suspect,
    items: readonly FailoverItem[],
    plan: FailoverPlan,
    proposals: ProposalTracker,
  ): void {
    const { member } = suspect.view;
    const name = memberText(member);
    if (items.length === 0 && hasSuccessor(suspect, plan)) {
      // Unresponsive candidates may still be alive, so query them again.
      const rounds = (this.#unansweredRounds.get(name) ?? 0) + 1;
      this.#unansweredRounds.set(name, rounds);
      if (rounds < unansweredRoundsMax) return;
    }
    this.#unansweredRounds.delete(name);
    proposeFailover(member, items, suspect.reason, proposals);
  }
}

type FailoverPlan = {
  readonly suspects: readonly Suspect[];
  readonly requests: readonly PositionRequest[];
};

/** Whether some shard of the suspect has a candidate that could be queried. */
function hasSuccessor({ view }: Suspect, { requests }: FailoverPlan): boolean {
  return requests.some(({ shard }) => sameMember(shard.primary, view.member));
}

function proposeFailover(
  fence: Member | undefined,
  items: readonly FailoverItem[],
  reason: string,
  proposals: ProposalTracker,
): void {
  const shards = items.map(({ expect }) => expect.shard);
  const nodes = fence === undefined ? [] : [fence.node];
  proposals.propose({ kind: "failover", fence, items, reason }, { shards, nodes });
}

/**
 * Why a node must be replaced: it is missing, or it gave up its lease while another node could
 * serve its shards (if none could, its lease is simply confirmed again).
 */
function suspicionReason(view: RosterEntry, cluster: LeaderView): string | undefined {
  const { id } = view.record;
  if (view.missing) {
    return view.heartbeat?.leaving
      ? `${id} shut down gracefully`
      : `no heartbeat from ${id} for a lease`;
  }
  const inService = view.record.state === "ACTIVE" || view.record.state === "DRAINING";
  if (!view.gaveUp || !inService) return undefined;
  const replaceable = cluster.state.shards.some(
    (shard) => sameMember(shard.primary, view.member) && successorsOf(shard, cluster).length > 0,
  );
  return replaceable ? `${id} relinquished its lease` : undefined;
}

/** Whether the shard's primary cannot serve and will not recover without a failover. */
function needsPrimary(shard: Shard, cluster: LeaderView, suspects: readonly Suspect[]): boolean {
  if (shard.epoch === 0) return false;
  const primary = cluster.roster.current(shard.primary);
  if (primary === undefined || primary.record.state === "GONE") return true;
  // A returning node resumes with its own replica once it is unfenced.
  if (primary.record.state === "FENCED") return !primary.returned;
  return suspects.some(({ view }) => view === primary);
}

function requestsOf(shards: readonly Shard[], cluster: LeaderView): readonly PositionRequest[] {
  return shards
    .map((shard) => ({ shard, candidates: successorsOf(shard, cluster) }))
    .filter(({ candidates }) => candidates.length > 0);
}

/**
 * While the whole cluster stops, promoting a node that is about to exit or lose its quorum would
 * only lose writes. Instead, the shard resumes from its primary's checkpoint (PROTOCOL §12).
 */
function successorsOf(shard: Shard, cluster: LeaderView): readonly Member[] {
  const { roster, voters } = cluster;
  const candidates = candidatesOf(shard, cluster);
  if (roster.active.length > 0) return candidates;
  const leaving = roster.all.filter(
    (one) => one.heartbeat?.leaving && voters.includes(one.record.id),
  );
  const losesQuorum = leaving.length > 0 && 2 * leaving.length >= voters.length;
  // ⚑ stopping-cluster-keeps-primaries
  const isStopping = losesQuorum || candidates.every((one) => roster.isLeaving(one));
  return isStopping ? [] : candidates;
}

/** Live in-sync members of a current incarnation, without the current primary. */
function candidatesOf(shard: Shard, { roster }: LeaderView): readonly Member[] {
  return shard.inSync.filter(
    (member) => !sameMember(member, shard.primary) && roster.isLive(member),
  );
}

/** Shards without a usable primary and without any live candidate. */
export function orphanedShards(cluster: LeaderView, proposals: ProposalTracker): readonly Shard[] {
  return cluster.state.shards.filter((shard) => {
    if (proposals.isShardBusy(shard.id)) return false;
    if (shard.epoch === 0) return true;
    const primary = cluster.roster.current(shard.primary);
    const isDown = primary === undefined || primary.record.state === "FENCED";
    return isDown && primary?.returned !== true && candidatesOf(shard, cluster).length === 0;
  });
}
