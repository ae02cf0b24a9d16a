// Computes a shard's missing and surplus read replicas in one region (PROTOCOL §13).

import type { NodeId } from "../../../../model/ids.js";
import {
  allReplicasOf,
  followersOf,
  hasMember,
  type Member,
  replicasOf,
  type Shard,
} from "../../../../model/shard-map.js";
import type { ControlState, NodeRecord } from "../../state/control-state.js";
import { memberOf } from "../../state/registry.js";
import { NodeLoads, NodeTopology } from "../placement/placement.js";

export type RegionOptions = {
  readonly region: string;
  /** The nodes eligible to host read replicas. */
  readonly nodes: readonly NodeRecord[];
  readonly state: ControlState;
  /** Nodes whose replicas do not count any more. */
  readonly lost: ReadonlySet<NodeId>;
};

/** Read replicas that may be dropped, and those that must be complete first. */
export type SurplusFollowers = {
  readonly spare: readonly Member[];
  readonly successors: readonly Member[];
};

/** A region that can host read replicas, for one planning pass. */
export class ReadReplicaRegion {
  readonly nodes: readonly NodeRecord[];
  readonly #options: RegionOptions;
  readonly #targetCount: number;
  /** Computed lazily, when a shard has too few or too many read replicas. */
  #placement: { readonly topology: NodeTopology; readonly loads: NodeLoads } | undefined;

  constructor(options: RegionOptions) {
    this.#options = options;
    this.nodes = options.nodes;
    this.#targetCount = Math.min(options.state.settings.followers, options.nodes.length);
  }

  /** The read replicas to add in this region. */
  planJoins(shard: Shard): readonly Member[] {
    const join: Member[] = [];
    if (replicasOf(shard).some(this.#isInRegion)) return join;
    const retained = this.#retained(shard).length;
    if (retained >= this.#targetCount) return join;
    const { topology, loads } = this.#getPlacement();
    const taken = allReplicasOf(shard).map(({ node }) => node);
    while (retained + join.length < this.#targetCount) {
      const node = topology.chooseOwner(topology.candidatesFor(shard.id), taken, loads);
      const record = node === undefined ? undefined : this.#options.state.nodes.get(node);
      if (record === undefined) break;
      join.push(memberOf(record));
      taken.push(record.id);
      loads.add(record.id);
    }
    return join;
  }

  /** Returns the shard's surplus read replicas, preferring those on the fullest nodes. */
  surplusOf(shard: Shard): SurplusFollowers {
    const local = followersOf(shard).filter(this.#isInRegion);
    if (shard.inSync.some(this.#isInRegion)) return { spare: local, successors: [] };
    const retained = this.#retained(shard);
    const surplus = retained.length - this.#targetCount;
    if (surplus < 0) return { spare: [], successors: retained };
    const successors = surplus === 0 ? retained : this.#fullestFirst(retained).slice(surplus);
    return { spare: local.filter((member) => !hasMember(successors, member)), successors };
  }

  /** Ties go to the earliest member. */
  #fullestFirst(members: readonly Member[]): readonly Member[] {
    const { loads } = this.#getPlacement();
    return members.toSorted((a, b) => loads.weightedLoad(b.node) - loads.weightedLoad(a.node));
  }

  #getPlacement(): { readonly topology: NodeTopology; readonly loads: NodeLoads } {
    if (this.#placement !== undefined) return this.#placement;
    const { shards } = this.#options.state;
    const topology = new NodeTopology(this.nodes);
    const loads = new NodeLoads(topology, shards.length * this.#targetCount);
    for (const { node } of shards.flatMap(followersOf).filter(this.#isInRegion)) loads.add(node);
    this.#placement = { topology, loads };
    return this.#placement;
  }

  readonly #isInRegion = ({ node }: Member): boolean =>
    this.#options.state.nodes.get(node)?.region === this.#options.region;

  #retained(shard: Shard): readonly Member[] {
    const { state, lost } = this.#options;
    return followersOf(shard).filter((member) => {
      const status = state.nodes.get(member.node)?.state;
      const stays = status === "ACTIVE" || status === "FENCED";
      return stays && this.#isInRegion(member) && !lost.has(member.node);
    });
  }
}
