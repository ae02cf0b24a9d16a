// Computes a shard's missing and surplus read replicas in one region (PROTOCOL §13).

import type { NodeId } from "../../../model/ids.js";
import {
  followersOf,
  hasMember,
  holdersOf,
  type Member,
  replicasOf,
  type Shard,
} from "../../../model/shard-map.js";
import type { ControlState, NodeRecord } from "../../state/control-state.js";
import { memberOf } from "../../state/registry.js";
import { Loads, NodeTopology } from "../placement/placement.js";

export type RegionOptions = {
  readonly region: string;
  /** The nodes eligible to host read replicas. */
  readonly nodes: readonly NodeRecord[];
  readonly state: ControlState;
  /** Nodes whose replicas do not count any more. */
  readonly lost: ReadonlySet<NodeId>;
};

/** Read replicas that may be dropped, and those that must be complete first. */
export type Replaced = {
  readonly spare: readonly Member[];
  readonly successors: readonly Member[];
};

/** A region that can host read replicas, for one planning pass. */
export class ReadReplicaRegion {
  readonly nodes: readonly NodeRecord[];
  readonly #options: RegionOptions;
  readonly #wanted: number;
  /** Computed lazily, when a shard has too few or too many read replicas. */
  #placement: { readonly topology: NodeTopology; readonly loads: Loads } | undefined;

  constructor(options: RegionOptions) {
    this.#options = options;
    this.nodes = options.nodes;
    this.#wanted = Math.min(options.state.settings.followers, options.nodes.length);
  }

  /** The read replicas to add in this region. */
  joins(shard: Shard): readonly Member[] {
    const join: Member[] = [];
    if (replicasOf(shard).some(this.#isHere)) return join;
    const staying = this.#staying(shard).length;
    if (staying >= this.#wanted) return join;
    const { topology, loads } = this.#counted();
    const taken = holdersOf(shard).map(({ node }) => node);
    while (staying + join.length < this.#wanted) {
      const node = topology.next(topology.from(shard.id), taken, loads);
      const record = node === undefined ? undefined : this.#options.state.nodes.get(node);
      if (record === undefined) break;
      join.push(memberOf(record));
      taken.push(record.id);
      loads.add(record.id);
    }
    return join;
  }

  /** Returns the shard's surplus read replicas, preferring those on the fullest nodes. */
  replaced(shard: Shard): Replaced {
    const here = followersOf(shard).filter(this.#isHere);
    if (shard.inSync.some(this.#isHere)) return { spare: here, successors: [] };
    const staying = this.#staying(shard);
    const surplus = staying.length - this.#wanted;
    if (surplus < 0) return { spare: [], successors: staying };
    const successors = surplus === 0 ? staying : this.#fullestFirst(staying).slice(surplus);
    return { spare: here.filter((member) => !hasMember(successors, member)), successors };
  }

  /** Ties go to the earliest member. */
  #fullestFirst(members: readonly Member[]): readonly Member[] {
    const { loads } = this.#counted();
    return members.toSorted((a, b) => loads.relative(b.node) - loads.relative(a.node));
  }

  #counted(): { readonly topology: NodeTopology; readonly loads: Loads } {
    if (this.#placement !== undefined) return this.#placement;
    const { shards } = this.#options.state;
    const topology = new NodeTopology(this.nodes);
    const loads = new Loads(topology, shards.length * this.#wanted);
    for (const { node } of shards.flatMap(followersOf).filter(this.#isHere)) loads.add(node);
    this.#placement = { topology, loads };
    return this.#placement;
  }

  readonly #isHere = ({ node }: Member): boolean =>
    this.#options.state.nodes.get(node)?.region === this.#options.region;

  #staying(shard: Shard): readonly Member[] {
    const { state, lost } = this.#options;
    return followersOf(shard).filter((member) => {
      const status = state.nodes.get(member.node)?.state;
      const stays = status === "ACTIVE" || status === "FENCED";
      return stays && this.#isHere(member) && !lost.has(member.node);
    });
  }
}
