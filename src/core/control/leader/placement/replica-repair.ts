// Keeps every shard at its replication factor (PROTOCOL §6.8). It replaces lost and unreachable
// replicas after a delay, and drops surplus ones once the primary has removed them from the in-sync
// set. It also asks primaries to remove the replicas of nodes that are shutting down.

import { appendTo } from "../../../../base/maps.js";
import { after, type Instant } from "../../../../base/time.js";
import type { NodeId, ShardId } from "../../../../model/ids.js";
import {
  expectationOf,
  hasMember,
  type Member,
  memberText,
  replicasOf,
  type Shard,
  sameMember,
} from "../../../../model/shard-map.js";
import type { ChangeReplicas } from "../../commands/command.js";
import type { DropRequest } from "../../lease/message.js";
import type { ControlState, NodeRecord } from "../../state/control-state.js";
import { drainOf, type MoveRecord, movesByShard } from "../../state/operation.js";
import { isQuorumEnding } from "../../state/planned-stops.js";
import { memberOf } from "../../state/registry.js";
import { countAtSite, isAtSite, type Site, sitesOf, totalReplicas } from "../../state/sites.js";
import type { AbsentNodes } from "../absences.js";
import { canWaitForRestart, writeRequirementsOf } from "../awaited-replicas.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";
import { isBlockedByDisk, needsJournal } from "./bad-disks.js";
import { planAroundFullNodes } from "./blocked-joins.js";
import { type CutBackups, cutBackupsOf } from "./cut-backups.js";
import { departureBatchSize } from "./departures.js";
import { affordablePlans, fitWithoutEviction } from "./rebuild-cost.js";
import { planReplicas, type ReplicaPlan } from "./replica-plans.js";

type ReplicaChange = ChangeReplicas["items"][number];
type DropItem = DropRequest["items"][number];

/** Repairs replica sets for one leader term. */
export class ReplicaRepair {
  /** Replicas that a primary was asked to drop, and when. */
  readonly #requested = new Map<ShardId, { readonly item: DropItem; readonly at: Instant }>();
  #moves: ReadonlyMap<ShardId, MoveRecord> = new Map();
  #sites: readonly Site[] = [];
  #isHandingOver: (node: NodeId) => boolean = () => false;
  #isQuorumEnding = false;
  /** Replica counts per node, cached when a shard has a surplus, since many others may too. */
  #cachedCounts: { shards: readonly Shard[]; counts: ReadonlyMap<NodeId, number> } | undefined;
  /** When the wait for each live spare replica's loss report began, by shard and member. */
  #awaitedSince: ReadonlyMap<string, Instant> = new Map();

  /**
   * Proposes any due changes, and returns the requests to send.
   * @param absent the nodes that are down or about to leave
   * @param isHandingOver whether a leaving node still hands shards over: its replicas are dropped
   * later
   */
  plan(
    cluster: LeaderView,
    proposals: ProposalTracker,
    absent: AbsentNodes,
    isHandingOver: (node: NodeId) => boolean,
  ): readonly { readonly to: NodeId; readonly message: DropRequest }[] {
    this.#isHandingOver = isHandingOver;
    const { state, voters, roster } = cluster;
    const isLeaving = (node: NodeRecord): boolean => roster.isLeaving(memberOf(node));
    this.#isQuorumEnding =
      roster.live.some(({ record }) => isLeaving(record)) &&
      isQuorumEnding(state.nodes, voters, isLeaving);
    this.#sites = sitesOf(cluster.state, absent.lost);
    this.#moves = movesByShard(cluster.state.inProgress);
    const changes = [
      ...this.#planJoins(cluster, proposals, absent),
      ...this.#planDrops(cluster, proposals, absent),
    ];
    if (changes.length > 0) {
      const shards = changes.map(({ expect }) => expect.shard);
      proposals.propose({ kind: "change-copies", items: changes }, { shards, nodes: [] });
    }
    return this.#dropRequests(cluster, proposals);
  }

  /** Adds replicas to shards that lack some, on nodes that have none of that shard. */
  #planJoins(
    cluster: LeaderView,
    proposals: ProposalTracker,
    absent: AbsentNodes,
  ): readonly ReplicaChange[] {
    const { state, roster } = cluster;
    const { lost, mayReturn, awaited } = absent;
    const all = new Set([...lost, ...awaited]);
    const gone = new Set([...lost].filter((node) => !mayReturn.has(node)));
    const needs = awaited.size + mayReturn.size === 0 ? undefined : writeRequirementsOf(state);
    const hasEnough = (shard: Shard): boolean =>
      needs !== undefined && canWaitForRestart(shard, { needs, absent }, state);
    const lacking = { short: [] as Shard[], urgent: [] as Shard[], stranded: [] as Shard[] };
    const badDisks = roster.badDisks();
    const unusable = new Set([...lost, ...badDisks]);
    const blocked: Shard[] = [];
    const joining: Shard[] = [];
    const cut = new Map<Shard, CutBackups>();
    for (const shard of state.shards) {
      if (proposals.isShardBusy(shard.id) || !roster.isServed(shard)) continue;
      const cutBackups = cutBackupsOf(shard, absent, cluster);
      // ⚑ silent-backup-is-replaced
      if (cutBackups !== undefined) {
        cut.set(shard, cutBackups);
        continue;
      }
      // ⚑ bad-disk-is-replaced
      if (badDisks.length > 0 && this.#canReplaceBlocked(shard, unusable, cluster)) {
        blocked.push(shard);
        continue;
      }
      const isUrgent = awaited.size > 0 && !hasEnough(shard);
      const excluded = isUrgent ? all : lost;
      const sites = this.#sitesLacking(shard, excluded, state);
      const isShort = sites.length > 0;
      if (!isShort && !lacksSuccessor(shard, cluster)) {
        if (shard.joining.length === 1 && !this.#moves.has(shard.id)) joining.push(shard);
        continue;
      }
      if (!hasTarget(shard, sites, cluster)) continue;
      lacking[isShort ? (isUrgent ? "urgent" : "short") : "stranded"].push(shard);
    }
    const plan = (shards: readonly Shard[], excluded: ReadonlySet<NodeId>) =>
      shards.length === 0
        ? []
        : planReplicas(state, shards, excluded, (shard) => this.#moveSource(shard));
    const draining = [...state.nodes.values()].filter((node) => node.state === "DRAINING");
    const canWait = (shard: Shard): boolean =>
      hasEnough(shard) && this.#sitesLacking(shard, gone, state).length === 0;
    const areMoreDue = areMoreRebuildsDue(mayReturn, state, proposals);
    // ⚑ full-node-is-bypassed
    const redirected = planAroundFullNodes(joining, lost, cluster);
    const plans = [
      ...affordablePlans(plan(lacking.short, lost), canWait, areMoreDue, cluster),
      ...plan(lacking.urgent, all),
      ...plan(blocked, unusable),
      ...redirected,
      ...this.#planAroundCuts(cut, absent, cluster),
      ...plan(lacking.stranded, new Set([...all, ...draining.map(({ id }) => id)])),
    ];
    // A cluster that is about to stop gains nothing for which it should evict items.
    if (this.#isQuorumEnding && !fitWithoutEviction(plans, cluster)) return [];
    return plans.flatMap(({ shard, join }) => {
      const ready = join.filter((member) => roster.isLive(member));
      return ready.length === 0 ? [] : [{ expect: expectationOf(shard), join: ready, drop: [] }];
    });
  }

  /** Replaces unreachable backups. They stay listed until a replacement is in sync. */
  #planAroundCuts(
    cut: ReadonlyMap<Shard, CutBackups>,
    absent: AbsentNodes,
    cluster: LeaderView,
  ): readonly ReplicaPlan[] {
    if (cut.size === 0) return [];
    const { state, roster } = cluster;
    const badDisks = roster.badDisks();
    const plans = planReplicas(
      state,
      [...cut.keys()],
      new Set([...absent.lost, ...absent.awaited]),
      (shard) => this.#moveSource(shard),
      (shard) => [
        ...(cut.get(shard)?.unreachable ?? []),
        ...(badDisks.length > 0 && needsJournal(shard, state) ? badDisks : []),
      ],
    );
    const needs = writeRequirementsOf(state);
    // A link gets as long to return as a node does.
    const canWait = (shard: Shard): boolean =>
      (cut.get(shard)?.forMs ?? 0) < state.settings.returnWaitMs &&
      canWaitForRestart(shard, { needs, absent }, state);
    // ⚑ cut-evicts-nothing
    return affordablePlans(plans, canWait, false, cluster);
  }

  /** Whether a bad disk leaves the shard short of a replica that another node could hold. */
  #canReplaceBlocked(shard: Shard, unusable: ReadonlySet<NodeId>, cluster: LeaderView): boolean {
    const holders = replicasOf(shard);
    // A move to a bad disk is cancelled instead.
    const target = this.#moves.get(shard.id)?.to;
    if (!holders.some((one) => !sameMember(one, target) && isBlockedByDisk(shard, one, cluster))) {
      return false;
    }
    const sites = this.#sitesLacking(shard, unusable, cluster.state);
    return cluster.roster.active.some(
      ({ record }) =>
        !unusable.has(record.id) &&
        holders.every(({ node }) => node !== record.id) &&
        sites.some((site) => isAtSite(site, record)),
    );
  }

  /** The sites that have too few replicas of a shard, apart from those on these nodes. */
  #sitesLacking(
    shard: Shard,
    excluded: ReadonlySet<NodeId>,
    { nodes }: ControlState,
  ): readonly Site[] {
    const leaving = this.#moveSource(shard);
    const counted = replicasOf(shard)
      .map(({ node }) => node)
      .filter((node) => !excluded.has(node) && node !== leaving);
    return this.#sites.filter((site) => countAtSite(site, counted, nodes) < site.replicaCount);
  }

  /** The node whose replica is moving away: it no longer counts. */
  #moveSource(shard: Shard): NodeId | undefined {
    const move = this.#moves.get(shard.id);
    // ⚑ leaving-replica-is-not-counted
    return move?.what === "copy" && move.phase === "moving" ? move.from.node : undefined;
  }

  /** Drops replicas that are not in sync and no longer needed. */
  #planDrops(
    cluster: LeaderView,
    proposals: ProposalTracker,
    absent: AbsentNodes,
  ): readonly ReplicaChange[] {
    const changes: ReplicaChange[] = [];
    const awaited = new Map<string, Instant>();
    for (const shard of cluster.state.shards) {
      const leaving = this.#moveSource(shard);
      if (!hasSpareReplicas(shard, leaving, this.#sites, cluster)) continue;
      if (proposals.isShardBusy(shard.id)) continue;
      const target = this.#moves.get(shard.id)?.to;
      const drop = [...shard.backups, ...shard.joining].filter(
        (member) =>
          !hasMember(shard.inSync, member) &&
          // ⚑ target-is-wanted
          !sameMember(member, target) &&
          !absent.awaited.has(member.node) &&
          (this.#wasRequested(shard, member) ||
            !this.#awaitsReport(shard, member, cluster, awaited)),
      );
      if (drop.length > 0) changes.push({ expect: expectationOf(shard), join: [], drop });
    }
    this.#awaitedSince = awaited;
    return changes;
  }

  /**
   * Whether to keep a spare replica because it may still report lost writes. The wait is limited: a
   * replica that has long been live without reporting either cannot report, or reported to an
   * earlier leader.
   */
  #awaitsReport(
    shard: Shard,
    member: Member,
    { state, roster, time }: LeaderView,
    awaited: Map<string, Instant>,
  ): boolean {
    if (!mayReportLoss(shard, member, state)) return false;
    if (!roster.isLive(member)) return true;
    const name = `${shard.id}/${memberText(member)}`;
    const since = this.#awaitedSince.get(name) ?? time.now;
    awaited.set(name, since);
    return !time.hasPassed(after(since, state.settings.coldAfterMs));
  }

  #wasRequested(shard: Shard, member: Member): boolean {
    const item = this.#requested.get(shard.id)?.item;
    return item?.epoch === shard.epoch && sameMember(item.member, member);
  }

  /** Asks primaries with too many in-sync replicas to drop one, and repeats the request. */
  #dropRequests(
    cluster: LeaderView,
    proposals: ProposalTracker,
  ): readonly { readonly to: NodeId; readonly message: DropRequest }[] {
    const { state, roster, time } = cluster;
    const { heartbeatMs } = state.settings;
    const requests = new Map<NodeId, DropItem[]>();
    let quota = this.#dropQuota(cluster);
    for (const shard of state.shards) {
      const requested = this.#requested.get(shard.id);
      if (requested !== undefined) {
        if (!hasMember(replicasOf(shard), requested.item.member)) this.#requested.delete(shard.id);
        else if (
          requested.item.epoch === shard.epoch &&
          !time.hasPassed(after(requested.at, heartbeatMs))
        ) {
          continue;
        }
      }
      if (!hasStablePrimary(shard, state) || proposals.isShardBusy(shard.id)) continue;
      if (shard.primary === undefined || !roster.isLive(shard.primary)) continue;
      const member = this.#chooseSurplus(shard, cluster);
      if (member === undefined) continue;
      if (roster.isLeaving(member) && quota-- <= 0) continue;
      const { id, epoch, configVersion } = shard;
      const item = { shard: id, epoch, configVersion, member };
      this.#requested.set(shard.id, { item, at: time.now });
      appendTo(requests, shard.primary.node, item);
    }
    return [...requests].map(([to, items]) => ({ to, message: { kind: "drop-request", items } }));
  }

  /** How many more replicas of leaving nodes may be dropped now. */
  #dropQuota({ state, roster, time }: LeaderView): number {
    let [left, inProgress] = [0, 0];
    for (const shard of state.shards) {
      const leaving = shard.inSync.find(
        (member) => !sameMember(member, shard.primary) && roster.isLeaving(member),
      );
      if (leaving === undefined) continue;
      left++;
      const requested = this.#requested.get(shard.id);
      const isPending =
        requested?.item.epoch === shard.epoch && sameMember(requested.item.member, leaving);
      if (isPending && !time.hasPassed(after(requested.at, state.settings.heartbeatMs)))
        inProgress++;
    }
    return departureBatchSize(left) - inProgress;
  }

  /**
   * The in-sync replica to drop. First one whose process is about to exit, since writes would wait
   * for it afterwards. Otherwise, if there are too many, the one already requested, or one on a
   * draining node, or else on the node with the most replicas.
   */
  #chooseSurplus(shard: Shard, { state, roster }: LeaderView): Member | undefined {
    const spare = shard.inSync.filter(
      (member) => !sameMember(member, shard.primary) && roster.isLive(member),
    );
    const leaving = spare.find((member) => roster.isLeaving(member));
    // Without a quorum no delete or `insync` write follows, so its checkpoint remains usable.
    // ⚑ last-voter-stays-in-sync
    if (leaving !== undefined && this.#isQuorumEnding) return undefined;
    if (leaving !== undefined) return this.#isHandingOver(leaving.node) ? undefined : leaving;
    if (spare.length + 1 <= totalReplicas(this.#sites)) return undefined;
    const move = this.#moves.get(shard.id);
    // A move temporarily adds a surplus replica; the one to drop is its source.
    if (move?.what === "copy") {
      const isPresent = hasMember(shard.inSync, move.to);
      return isPresent ? spare.find((member) => sameMember(member, move.from)) : undefined;
    }
    const excess = this.#excessReplicas(shard, spare, state);
    const requested = excess.find((member) => this.#wasRequested(shard, member));
    if (requested !== undefined) return requested;
    const draining = excess.find(({ node }) => state.nodes.get(node)?.state === "DRAINING");
    return draining ?? this.#mostLoaded(excess, state);
  }

  /** Returns replicas that are surplus at their site, or that belong to no site. */
  #excessReplicas(
    { primary }: Shard,
    spare: readonly Member[],
    { nodes }: ControlState,
  ): readonly Member[] {
    const held = [primary, ...spare].flatMap((member) => member?.node ?? []);
    return spare.filter(({ node }) => {
      const site = this.#sites.find((one) => isAtSite(one, nodes.get(node)));
      return site === undefined || countAtSite(site, held, nodes) > site.replicaCount;
    });
  }

  /** Returns the member whose node has the most replicas. */
  #mostLoaded(members: readonly Member[], { shards }: ControlState): Member | undefined {
    if (this.#cachedCounts?.shards !== shards)
      this.#cachedCounts = { shards, counts: replicaCounts(shards) };
    const { counts } = this.#cachedCounts;
    return members.toSorted((a, b) => (counts.get(b.node) ?? 0) - (counts.get(a.node) ?? 0))[0];
  }
}

/** Whether an active node could take a new replica: at one of these sites, if there are any. */
function hasTarget(shard: Shard, sites: readonly Site[], { roster }: LeaderView): boolean {
  const holders = replicasOf(shard);
  return roster.active.some(
    ({ member, record }) =>
      holders.every((one) => one.node !== member.node) &&
      (sites.length === 0 || sites.some((site) => isAtSite(site, record))),
  );
}

/** The shards of a node that is yet to be fenced, and those that are changing, come later. */
function areMoreRebuildsDue(
  mayReturn: ReadonlySet<NodeId>,
  { nodes, shards }: ControlState,
  proposals: ProposalTracker,
): boolean {
  const isChangingOn = (id: NodeId, shard: Shard): boolean =>
    proposals.isShardBusy(shard.id) && replicasOf(shard).some(({ node }) => node === id);
  return [...mayReturn].some(
    (id) => nodes.get(id)?.state !== "FENCED" || shards.some((shard) => isChangingOn(id, shard)),
  );
}

/** Whether the primary's node is being drained and no other replica can take over. */
function lacksSuccessor(shard: Shard, { state, roster }: LeaderView): boolean {
  if (shard.primary === undefined) return false;
  if (state.nodes.get(shard.primary.node)?.state !== "DRAINING") return false;
  // A drain moves its replicas one by one; only a node that is about to exit cannot wait for that.
  const isDrained = drainOf(state.inProgress, shard.primary.node) !== undefined;
  if (isDrained && !roster.isLeaving(shard.primary)) return false;
  const successors = new Set(roster.active.map(({ record }) => record.id));
  return !replicasOf(shard).some(({ node }) => successors.has(node));
}

/** Whether enough live replicas that stay are in sync, so that others may be dropped. */
function hasSpareReplicas(
  shard: Shard,
  leaving: NodeId | undefined,
  sites: readonly Site[],
  { state, roster }: LeaderView,
): boolean {
  if (!hasStablePrimary(shard, state)) return false;
  if (shard.backups.length + shard.joining.length < totalReplicas(sites)) return false;
  const live = shard.inSync
    .filter((member) => roster.isLive(member) && !roster.isLeaving(member))
    .filter(({ node }) => node !== leaving)
    .map(({ node }) => node);
  // ⚑ place-outlasts-the-wait
  return sites.every((site) => countAtSite(site, live, state.nodes) >= site.replicaCount);
}

/** Whether the shard's primary is staying. A departing primary needs replicas to hand over to. */
function hasStablePrimary(shard: Shard, state: ControlState): boolean {
  if (shard.primary === undefined || shard.pendingOp !== undefined) return false;
  return state.nodes.get(shard.primary.node)?.state === "ACTIVE";
}

/** Whether this replica may still report a loss: a deposed primary that has not caught up. */
function mayReportLoss(shard: Shard, member: Member, state: ControlState): boolean {
  return state.losses.some(
    (loss) =>
      loss.shard === shard.id && loss.lostCount === "unknown" && sameMember(loss.from, member),
  );
}

function replicaCounts(shards: readonly Shard[]): ReadonlyMap<NodeId, number> {
  const counts = new Map<NodeId, number>();
  for (const shard of shards) {
    for (const { node } of replicasOf(shard)) counts.set(node, (counts.get(node) ?? 0) + 1);
  }
  return counts;
}
