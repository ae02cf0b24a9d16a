// Places shards on nodes by consistent hashing with bounded loads, spreading replicas across
// regions, zones and machines.

import { type Location, machineOf, zoneOf } from "../../../../model/failure-domains.js";
import type { NodeId } from "../../../../model/ids.js";
import { type Ring, ringOf } from "./ring.js";

export type PlacementNode = Location & {
  readonly id: NodeId;
  readonly memoryBytes: number;
};

/**
 * How far a node's load may differ from its fair share by weight, as a fraction, rounded outwards;
 * for primaries and for replicas of any role. Spreading replicas over regions and zones has
 * priority.
 */
export const loadTolerance = 0.1;

export type PlacementInput = {
  readonly nodes: readonly PlacementNode[];
  readonly shardCount: number;
  /** Replicas of each shard, the primary included; fewer where there are fewer nodes. */
  readonly replicationFactor: number;
};

/**
 * The owners of each shard, the primary first, planned without regard to existing replicas. The
 * same input gives the same plan, whatever the order of the nodes. Without nodes every list is
 * empty.
 */
export function placeShards(input: PlacementInput): readonly (readonly NodeId[])[] {
  const topology = new NodeTopology(input.nodes);
  const ids = Array.from({ length: input.shardCount }, (_, id) => id);
  const owners = ids.map((): NodeId[] => []);
  const replicaCount = Math.min(input.replicationFactor, input.nodes.length);
  const primaries = new NodeLoads(topology, input.shardCount);
  const loads = new NodeLoads(topology, input.shardCount * replicaCount);
  for (let replica = 0; replica < replicaCount; replica++) {
    for (const id of ids) {
      const taken = owners[id] ?? [];
      const node = topology.chooseOwner(
        topology.candidatesFor(id),
        taken,
        replica === 0 ? primaries : loads,
      );
      if (node === undefined) continue;
      taken.push(node);
      loads.add(node);
      if (replica === 0) primaries.add(node);
    }
  }
  for (const id of ids) rebalanceBackups(id, owners[id] ?? [], topology, loads);
  return owners;
}

/**
 * Moves backups of a shard from overloaded nodes to nodes with spare capacity. The last shards of a
 * plan may find capacity only on nodes that have a replica already; earlier shards can use it.
 */
function rebalanceBackups(
  shard: number,
  owners: NodeId[],
  topology: NodeTopology,
  loads: NodeLoads,
): void {
  for (let replica = 1; replica < owners.length; replica++) {
    const node = owners[replica];
    if (node === undefined || !loads.canSpare(node)) continue;
    loads.remove(node);
    const others = owners.filter((one) => one !== node);
    const other = topology.chooseOwner(topology.candidatesFor(shard), others, loads);
    const chosen = other !== undefined && loads.isBelowBound(other) ? other : node;
    owners[replica] = chosen;
    loads.add(chosen);
  }
}

/** The hash ring of eligible nodes, and the locations of all nodes. */
export class NodeTopology {
  readonly nodes: readonly PlacementNode[];
  readonly #ring: Ring;
  readonly #byId: ReadonlyMap<NodeId, PlacementNode>;
  readonly #regions: number;
  readonly #zones: number;
  readonly #machines: number;

  /** @param holders all nodes that may hold replicas, including those that may not own new ones */
  constructor(nodes: readonly PlacementNode[], holders: readonly PlacementNode[] = nodes) {
    this.nodes = nodes;
    this.#ring = ringOf(this.nodes.map((node) => ({ id: node.id, weight: weightOf(node) })));
    this.#byId = new Map(holders.map((node) => [node.id, node]));
    this.#regions = new Set(nodes.map((node) => node.region)).size;
    this.#zones = new Set(nodes.map(zoneOf)).size;
    this.#machines = new Set(nodes.map(machineOf)).size;
  }

  /** The nodes that may own a shard: first those in `first`, then all in ring order. */
  *candidatesFor(shard: number, first: readonly NodeId[] = []): Generator<NodeId> {
    yield* first;
    yield* this.#ring.nodesFrom(shard);
  }

  /**
   * The next owner of a shard, apart from `taken` and `excluded`: in a new region, else a new zone,
   * else on a new machine. Among equals the first of `candidates` below its bound, or the one least
   * above it.
   */
  chooseOwner(
    candidates: Iterable<NodeId>,
    taken: readonly NodeId[],
    loads: NodeLoads,
    excluded?: NodeId,
  ): NodeId | undefined {
    const owners = taken.flatMap((id) => this.#byId.get(id) ?? []);
    const regions = new Set(owners.map((node) => node.region));
    const zones = new Set(owners.map(zoneOf));
    const machines = new Set(owners.map(machineOf));
    // The best rank that can exist; a node that has it ends the search.
    const spread =
      (regions.size < this.#regions ? 0 : 4) +
      (zones.size < this.#zones ? 0 : 2) +
      (machines.size < this.#machines ? 0 : 1);
    let best: { node: NodeId; rank: number; load: number } | undefined;
    for (const id of candidates) {
      const node = this.#byId.get(id);
      if (node === undefined || taken.includes(id) || id === excluded) continue;
      const rank =
        (regions.has(node.region) ? 4 : 0) +
        (zones.has(zoneOf(node)) ? 2 : 0) +
        (machines.has(machineOf(node)) ? 1 : 0);
      const load = loads.isBelowBound(id) ? 0 : loads.weightedLoad(id);
      if (best !== undefined && (rank > best.rank || (rank === best.rank && load >= best.load))) {
        continue;
      }
      best = { node: id, rank, load };
      if (rank <= spread && load === 0) break;
    }
    return best?.node;
  }
}

/** The load of each node, against its bounded share of a total by weight. */
export class NodeLoads {
  readonly #counts = new Map<NodeId, number>();
  readonly #weights: ReadonlyMap<NodeId, number>;
  readonly #perWeight: number;
  /** How many are still to be placed, and how many of them must go to underloaded nodes. */
  #unassigned: number;
  #deficit = 0;

  constructor(topology: NodeTopology, total: number) {
    this.#weights = new Map(topology.nodes.map((node) => [node.id, weightOf(node)]));
    let sum = 0;
    for (const weight of this.#weights.values()) sum += weight;
    this.#perWeight = total / sum;
    this.#unassigned = total;
    for (const node of this.#weights.keys()) this.#deficit += this.#minOf(node);
  }

  add(node: NodeId): void {
    const count = this.#countOf(node);
    this.#unassigned -= 1;
    if (count < this.#minOf(node)) this.#deficit -= 1;
    this.#counts.set(node, count + 1);
  }

  remove(node: NodeId): void {
    const count = this.#countOf(node) - 1;
    this.#unassigned += 1;
    if (count < this.#minOf(node)) this.#deficit += 1;
    this.#counts.set(node, count);
  }

  /** Whether the node may have another assignment without taking it from an underloaded node. */
  isBelowBound(node: NodeId): boolean {
    if (this.#deficit > 0 && this.#unassigned <= this.#deficit)
      return this.#countOf(node) < this.#minOf(node);
    return this.#countOf(node) < this.#maxOf(node);
  }

  /** Whether the node is above its bound, or above its share while others are underloaded. */
  canSpare(node: NodeId): boolean {
    const count = this.#countOf(node);
    return count > this.#maxOf(node) || (this.#deficit > 0 && count > this.#shareOf(node));
  }

  /** The node's weighted load after one more assignment. */
  weightedLoad(node: NodeId): number {
    return (this.#countOf(node) + 1) / this.#weight(node);
  }

  #countOf(node: NodeId): number {
    return this.#counts.get(node) ?? 0;
  }

  #shareOf(node: NodeId): number {
    return this.#weight(node) * this.#perWeight;
  }

  #maxOf(node: NodeId): number {
    return Math.ceil(this.#shareOf(node) * (1 + loadTolerance));
  }

  #minOf(node: NodeId): number {
    return Math.floor(this.#shareOf(node) * (1 - loadTolerance));
  }

  #weight(node: NodeId): number {
    return this.#weights.get(node) ?? 1;
  }
}

export function weightOf(node: Pick<PlacementNode, "memoryBytes">): number {
  return Math.max(1, node.memoryBytes);
}
