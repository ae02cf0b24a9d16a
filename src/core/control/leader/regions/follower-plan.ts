// Places read replicas in every region that has no primary or backup of a shard, and removes
// surplus ones (PROTOCOL §13). Only clusters with a home region have read replicas.

import { appendTo } from "../../../../base/maps.js";
import { after, type Duration, type Instant } from "../../../../base/time.js";
import type { NodeId, ShardId, Term } from "../../../../model/ids.js";
import {
  expectationOf,
  followersOf,
  type Member,
  type Shard,
} from "../../../../model/shard-map.js";
import type { ChangeFollowers } from "../../commands/command.js";
import type { PositionQuery, PositionResponse } from "../../lease/message.js";
import type { NodeRecord } from "../../state/control-state.js";
import { TransferThrottle } from "../placement/move-pace.js";
import type { PositionRequest } from "../positions.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";
import { FollowerArrivals } from "./follower-arrivals.js";
import { type AddedFollower, spreadFollowers } from "./follower-spread.js";
import { NewRegions } from "./new-regions.js";
import { ReadReplicaRegion } from "./read-replica-region.js";

type Change = ChangeFollowers["items"][number];

/** How long a read replica is kept alongside a backup, which may fall out of sync again. */
const overlapMs: Duration = 10_000;
/** A read replica that takes longer than this to catch up may lack memory, so other moves pause. */
const slowMs: Duration = 30_000;
/** At most one entry that rebalances read replicas is in flight. */
const topic = "followers spread anew";

/** Plans each region's read replicas for one leader term. */
export class FollowerPlan {
  readonly #catchUp: FollowerArrivals;
  readonly #throttle = new TransferThrottle();
  readonly #newRegions = new NewRegions();
  /** When each shard began to have surplus read replicas. */
  readonly #surplusSince = new Map<ShardId, Instant>();

  constructor(term: Term) {
    this.#catchUp = new FollowerArrivals(term);
  }

  /** Returns false for a response from another round. */
  onResponse(from: NodeId, response: PositionResponse): boolean {
    return this.#catchUp.onResponse(from, response);
  }

  /**
   * Proposes any due changes, and returns the requests to send.
   * @param lost nodes whose replicas do not count any more
   */
  plan(
    cluster: LeaderView,
    proposals: ProposalTracker,
    lost: ReadonlySet<NodeId>,
  ): readonly { readonly to: NodeId; readonly message: PositionQuery }[] {
    const { state, roster, time } = cluster;
    const isEnabled = state.settings.home !== "";
    if (!isEnabled && state.shards.every(({ followers }) => followers === undefined)) return [];
    const regions = isEnabled ? regionsOf(cluster, lost, this.#newRegions) : [];
    this.#catchUp.check(time);
    const items: Change[] = [];
    const requests: PositionRequest[] = [];
    for (const shard of state.shards) {
      if (!isFree(shard, cluster, proposals)) continue;
      const join = regions.flatMap((region) => region.planJoins(shard));
      const { drop, awaited } = isEnabled
        ? this.#planDrops(shard, regions, cluster)
        : { drop: followersOf(shard), awaited: [] };
      if (join.length + drop.length > 0) items.push({ expect: expectationOf(shard), join, drop });
      const candidates = awaited.filter((member) => roster.isLive(member));
      if (candidates.length > 0) requests.push({ shard, candidates });
    }
    if (items.length > 0) propose(items, proposals);
    else this.#rebalance(regions, cluster, proposals);
    return this.#catchUp.beginRound(requests, time);
  }

  /**
   * Returns the read replicas to drop now, and those that must catch up first so that the region's
   * reads stay local.
   */
  #planDrops(
    shard: Shard,
    regions: readonly ReadReplicaRegion[],
    { time, roster }: LeaderView,
  ): { readonly drop: readonly Member[]; readonly awaited: readonly Member[] } {
    const drop: Member[] = [];
    const awaited: Member[] = [];
    const replaced = regions
      .map((region) => region.surplusOf(shard))
      .filter(({ spare }) => spare.length > 0);
    if (replaced.length === 0) {
      this.#surplusSince.delete(shard.id);
      return { drop, awaited };
    }
    const since = this.#surplusSince.get(shard.id) ?? time.now;
    this.#surplusSince.set(shard.id, since);
    for (const { spare, successors } of replaced) {
      const hasLocalBackup = successors.length === 0;
      // ⚑ follower-arrives-first
      const isCovered = hasLocalBackup
        ? time.hasPassed(after(since, overlapMs))
        : this.#catchUp.haveCaughtUp(shard, successors);
      drop.push(...spare.filter((member) => isCovered || !roster.isLive(member)));
      if (!isCovered) awaited.push(...successors);
    }
    return { drop, awaited };
  }

  /** Moves read replicas, a few shards at a time, off nodes that have far more than their share. */
  #rebalance(
    regions: readonly ReadReplicaRegion[],
    cluster: LeaderView,
    proposals: ProposalTracker,
  ): void {
    const { state, time } = cluster;
    const slow = [...this.#surplusSince].filter(([, at]) => time.hasPassed(after(at, slowMs)));
    const quota = this.#throttle.capacity([...this.#surplusSince.keys()], cluster);
    // Moves of replicas come first.
    if (state.inProgress.size > 0 || slow.length > 0 || proposals.isTopicBusy(topic)) return;
    const added: AddedFollower[] = [];
    for (const region of regions) {
      if (added.length >= quota) break;
      const shards = state.shards.map((shard) => {
        const { spare, successors } = region.surplusOf(shard);
        return {
          shard,
          followers: successors,
          isMovable: spare.length === 0 && isFree(shard, cluster, proposals),
        };
      });
      added.push(...spreadFollowers(region.nodes, shards, quota - added.length));
    }
    const items = added.map(({ shard, to }) => {
      return { expect: expectationOf(shard), join: [to], drop: [] };
    });
    if (items.length > 0) propose(items, proposals, topic);
  }
}

/** Whether the shard's read replicas may change now. */
function isFree(shard: Shard, { roster }: LeaderView, proposals: ProposalTracker): boolean {
  return (
    !proposals.isShardBusy(shard.id) && shard.pendingOp === undefined && roster.isServed(shard)
  );
}

/** Omits regions that are starting, and partitioned ones, which keep their read replicas. */
function regionsOf(
  cluster: LeaderView,
  lost: ReadonlySet<NodeId>,
  newRegions: NewRegions,
): readonly ReadReplicaRegion[] {
  const { state, roster } = cluster;
  const byRegion = new Map<string, NodeRecord[]>();
  for (const { record } of roster.active) {
    appendTo(byRegion, record.region, record);
  }
  return [...byRegion]
    .filter(([region, nodes]) => !newRegions.isStarting(region, nodes, cluster))
    .map(([region, nodes]) => new ReadReplicaRegion({ region, nodes, state, lost }));
}

function propose(items: readonly Change[], proposals: ProposalTracker, topicName?: string): void {
  const shards = items.map(({ expect }) => expect.shard);
  const scope = { shards, nodes: [] };
  proposals.propose(
    { kind: "change-followers", items },
    topicName === undefined ? scope : { ...scope, topic: topicName },
  );
}
