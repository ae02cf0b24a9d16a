// Plans the promotion of read replicas when the region with all in-sync replicas is declared lost
// (PROTOCOL §13). Their positions are queried first, since an incomplete one cannot be promoted.

import type { NodeId, ShardId, Term } from "../../../../model/ids.js";
import { expectationOf, followersOf, type Shard } from "../../../../model/shard-map.js";
import type { PromoteFollowers } from "../../commands/command.js";
import type { PositionQuery, PositionResponse } from "../../lease/message.js";
import { primaryCounts } from "../candidates.js";
import { type CandidatePosition, PositionRounds } from "../positions.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";

/** Keeps round numbers distinct from those of failovers. */
const roundOffset = 2 ** 32;

/** Manages read replica promotions for one leader term. */
export class Promotions {
  readonly #positions: PositionRounds;

  constructor(term: Term) {
    this.#positions = new PositionRounds(term, roundOffset);
  }

  /** Returns false for a response from another round. */
  onResponse(from: NodeId, response: PositionResponse): boolean {
    return this.#positions.onResponse(from, response);
  }

  /** Proposes the last round's promotions, and begins the next one if needed. */
  plan(
    shards: readonly Shard[],
    cluster: LeaderView,
    proposals: ProposalTracker,
  ): readonly { readonly to: NodeId; readonly message: PositionQuery }[] {
    const { time, roster } = cluster;
    if (this.#positions.shards !== undefined) {
      if (!this.#positions.isRoundOver(time, true)) return [];
      this.#promote(this.#positions.finish(), shards, cluster, proposals);
    }
    const requests = shards
      .filter(({ id }) => !proposals.isShardBusy(id))
      .map((shard) => {
        return { shard, candidates: followersOf(shard).filter((member) => roster.isLive(member)) };
      })
      .filter(({ candidates }) => candidates.length > 0);
    return requests.length === 0 ? [] : this.#positions.begin(requests, time.now);
  }

  #promote(
    reports: ReadonlyMap<ShardId, readonly CandidatePosition[]>,
    shards: readonly Shard[],
    { state }: LeaderView,
    proposals: ProposalTracker,
  ): void {
    const primaries = primaryCounts(state.shards);
    const load = (node: NodeId): number => primaries.get(node) ?? 0;
    const items: PromoteFollowers["items"][number][] = [];
    for (const shard of shards) {
      // A read replica's items from before the last cold start are invalid.
      const [best] = (reports.get(shard.id) ?? [])
        .filter(({ tailEpoch }) => tailEpoch >= shard.coldEpoch)
        .sort((a, b) => b.position - a.position || load(a.member.node) - load(b.member.node));
      if (best === undefined || proposals.isShardBusy(shard.id)) continue;
      const { member: to, position: keptThrough } = best;
      primaries.set(to.node, load(to.node) + 1);
      items.push({ expect: expectationOf(shard), to, keptThrough });
    }
    if (items.length === 0) return;
    const reason = "the region with its replicas is lost";
    const ids = items.map(({ expect }) => expect.shard);
    proposals.propose({ kind: "promote-followers", items, reason }, { shards: ids, nodes: [] });
  }
}
