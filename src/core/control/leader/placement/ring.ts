// A consistent-hash ring with virtual nodes: each node has points in proportion to its weight, and
// a key belongs to the nodes that follow its point. A node that joins or leaves moves 1/(N+1) of
// the keys; `hash % N` would move N/(N+1).

import { utf8 } from "../../../../base/bytes.js";
import { hash32, mix32 } from "../../../../base/hash.js";
import type { NodeId } from "../../../../model/ids.js";

/** The weight is a positive integer, such as bytes of memory. */
export type WeightedNode = { readonly id: NodeId; readonly weight: number };

/** The heaviest node gets between half this many and this many points. */
const pointsMax = 256;

type Point = { readonly at: number; readonly node: NodeId };

/** An immutable ring; the same nodes give the same ring, whatever their order. */
export class Ring {
  readonly #points: readonly Point[];
  readonly #nodeCount: number;

  constructor(nodes: readonly WeightedNode[]) {
    const unit = weightPerPoint(nodes);
    const points = nodes.flatMap(({ id, weight }) =>
      Array.from({ length: Math.max(1, Math.floor(weight / unit)) }, (_, index) => ({
        at: hash32(utf8(`${id}#${index}`)),
        node: id,
      })),
    );
    this.#points = points.toSorted((a, b) => a.at - b.at || (a.node < b.node ? -1 : 1));
    this.#nodeCount = nodes.length;
  }

  /** Every node once, in ring order from the key's point. */
  *nodesFrom(key: number): Generator<NodeId> {
    const seen = new Set<NodeId>();
    const start = this.#lowerBound(mix32(key + 1));
    for (let step = 0; step < this.#points.length && seen.size < this.#nodeCount; step++) {
      const point = this.#points[(start + step) % this.#points.length];
      if (point === undefined || seen.has(point.node)) continue;
      seen.add(point.node);
      yield point.node;
    }
  }

  /** The index of the first point at or after `at`; 0 if there is none. */
  #lowerBound(at: number): number {
    let low = 0;
    let high = this.#points.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#points[middle]?.at ?? 0) < at) low = middle + 1;
      else high = middle;
    }
    return low === this.#points.length ? 0 : low;
  }
}

type CachedRing = { readonly nodes: readonly WeightedNode[]; readonly ring: Ring };

/** One ring for all nodes, and one for each region with read replicas. */
const cachedRingsMax = 16;
let rings: readonly CachedRing[] = [];

/**
 * Caches recent rings, since the leader needs them repeatedly and large rings are slow to build.
 */
export function ringOf(nodes: readonly WeightedNode[]): Ring {
  const isSame = (one: CachedRing): boolean =>
    one.nodes.length === nodes.length &&
    one.nodes.every(({ id, weight }, at) => id === nodes[at]?.id && weight === nodes[at].weight);
  const cached = rings.find(isSame);
  if (cached !== undefined && cached === rings[0]) return cached.ring;
  const latest = cached ?? { nodes, ring: new Ring(nodes) };
  rings = [latest, ...rings.filter((one) => one !== cached)].slice(0, cachedRingsMax);
  return latest.ring;
}

/**
 * The weight of one point, a power of two: the points change only when the heaviest node's weight
 * passes a power of two, not whenever a node joins or leaves.
 */
function weightPerPoint(nodes: readonly WeightedNode[]): number {
  let heaviest = 1;
  for (const { weight } of nodes) heaviest = Math.max(heaviest, weight);
  let unit = 1;
  while (unit * pointsMax < heaviest) unit *= 2;
  return unit;
}
