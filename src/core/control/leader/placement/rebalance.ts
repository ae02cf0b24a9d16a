// Plans the fewest moves that give every node its share of replicas. Pure and deterministic.

import { getOrCreate } from "../../../../base/maps.js";
import { machineOf, zoneOf } from "../../../../model/failure-domains.js";
import type { NodeId, ShardId } from "../../../../model/ids.js";
import { limits } from "../../../../model/limits.js";
import {
  hasMember,
  type Member,
  replicasOf,
  type Shard,
  sameMember,
} from "../../../../model/shard-map.js";
import type { ControlState, NodeRecord } from "../../state/control-state.js";
import { movesByShard } from "../../state/operation.js";
import { holdsItems, memberOf } from "../../state/registry.js";
import { isAtSite, type Site, sitesOf } from "../../state/sites.js";
import { loadTolerance, weightOf } from "./placement.js";
import { type Ring, ringOf } from "./ring.js";

/** Moves one replica, or only the primary's role if `to` has a replica already. */
export type PlannedMove = {
  readonly shard: ShardId;
  readonly from: Member;
  readonly to: Member;
  readonly what: "copy" | "role";
};

export type NodeLoad = { readonly copies: number; readonly primaries: number };

/**
 * The moves that give every ACTIVE node its share of replicas and of primaries by weight. Shards
 * that are being moved count as moved and stay as they are, and so does a node whose load is within
 * `loadTolerance` of its share. If `only` is set, no other node receives shards.
 */
export function planRebalance(state: ControlState, only?: NodeId): readonly PlannedMove[] {
  const moves: PlannedMove[] = [];
  for (const site of sitesOf(state)) {
    const draft = new PlacementDraft(state, site);
    const canReceive = (node: NodeId): boolean => only === undefined || node === only;
    moves.push(...draft.planMoves("copy", canReceive), ...draft.planMoves("role", canReceive));
  }
  return dedupeByShard(moves);
}

/**
 * Plans an automatic rebalance that gives these nodes their share of replicas. Manually placed
 * replicas stay.
 */
export function planMovesOnto(
  state: ControlState,
  nodes: readonly NodeId[],
): readonly PlannedMove[] {
  const moves = sitesOf(state).flatMap((site) => {
    const draft = new PlacementDraft(state, site);
    // ⚑ placed-replica-stays
    draft.pinManualReplicas();
    return draft.planMoves("copy", (node) => nodes.includes(node));
  });
  return dedupeByShard(moves).slice(0, limits.movesPerRebalanceMax);
}

/** How to balance primaries; see {@link planPrimaryMoves}. */
export type PrimaryBalanceGoal = {
  /** Whether the node may be given primaries now. */
  readonly mayLead: (node: NodeId) => boolean;
  /** Whether loads within `loadTolerance` are evened out, too. */
  readonly isExact: boolean;
};

/**
 * The handovers that give every ACTIVE node its share of primaries without moving any replica. A
 * shard that an operator placed elsewhere stays there, and counts for the node that it was taken
 * from. No node is given more than its share, including such shards.
 */
export function planPrimaryMoves(
  state: ControlState,
  request: PrimaryBalanceGoal,
): readonly PlannedMove[] {
  return sitesOf(state).flatMap((site) =>
    new PlacementDraft(state, site, request).planMoves("role", request.mayLead),
  );
}

/** The ACTIVE nodes with less than half their share of replicas. */
export function underloadedNodes(state: ControlState): ReadonlySet<NodeId> {
  return new Set(sitesOf(state).flatMap((site) => new PlacementDraft(state, site).underloaded()));
}

/** The load of every node now, or after these moves. */
export function loadsOf(
  state: ControlState,
  moves: readonly PlannedMove[] = [],
): ReadonlyMap<NodeId, NodeLoad> {
  const byShard = new Map(moves.map((move) => [move.shard, move]));
  const loads = new Map<NodeId, { copies: number; primaries: number }>();
  for (const node of state.nodes.values()) {
    if (node.state !== "GONE") loads.set(node.id, { copies: 0, primaries: 0 });
  }
  for (const shard of state.shards) {
    const { holders, primary } = placementAfter(shard, byShard.get(shard.id));
    for (const node of holders) {
      const load = loads.get(node);
      if (load === undefined) continue;
      load.copies += 1;
      if (node === primary) load.primaries += 1;
    }
  }
  return loads;
}

type Placement = { holders: NodeId[]; primary: NodeId | undefined };

/** Zone names are scoped to their region. */
type Location = { readonly region: string; readonly zone: string; readonly machine: string };

function placementAfter(
  shard: Shard,
  move: Pick<PlannedMove, "from" | "to" | "what"> | undefined,
): Placement {
  const holders = replicasOf(shard).map(({ node }) => node);
  const primary = shard.primary?.node;
  if (move === undefined) return { holders, primary };
  const leads = sameMember(shard.primary, move.from);
  const rest = holders.filter((node) => node !== move.to.node && node !== move.from.node);
  const stays = move.what === "role" ? [move.from.node] : [];
  return { holders: [...rest, ...stays, move.to.node], primary: leads ? move.to.node : primary };
}

/**
 * A shard has one move at a time, so conflicting moves of other sites wait for the next rebalance.
 */
function dedupeByShard(moves: readonly PlannedMove[]): readonly PlannedMove[] {
  const byShard = new Map(moves.toReversed().map((move) => [move.shard, move]));
  return [...byShard.values()].sort((a, b) => a.shard - b.shard);
}

/** The shards that could move between two nodes, grouped by whether the source is their primary. */
type Candidates = { readonly led: Shard[]; readonly others: Shard[] };

/** The working placement of all replicas during planning. */
class PlacementDraft {
  readonly #nodes: readonly NodeRecord[];
  readonly #ring: Ring;
  readonly #locations: ReadonlyMap<NodeId, Location>;
  readonly #placements: Placement[];
  /** The shards that may still be moved, by the nodes that have replicas of them. */
  readonly #movable = new Map<NodeId, Set<Shard>>();
  /** For each node and shard, the number of nodes that precede the node on the ring. */
  readonly #ranks = new Map<NodeId, Map<ShardId, number>>();
  readonly #ranked = new Map<string, Candidates>();
  readonly #counts = { copy: new Map<NodeId, number>(), role: new Map<NodeId, number>() };
  readonly #totals = { copy: 0, role: 0 };
  /** Primaries that each node has gained by explicit choice, less those that it has lost. */
  readonly #gained = new Map<NodeId, number>();
  readonly #weight: number;
  readonly #tolerance: number;
  /** Whether an empty node always counts as out of balance, however small its share. */
  readonly #fillsEmptyNodes: boolean;

  /**
   * @param site replicas elsewhere stay where they are
   * @param request set for automatic balancing of primary roles only
   */
  constructor(state: ControlState, site: Site, request?: PrimaryBalanceGoal) {
    this.#fillsEmptyNodes = request !== undefined;
    this.#tolerance = request?.isExact === true ? 0 : loadTolerance;
    this.#nodes = [...state.nodes.values()].filter(
      (node) => node.state === "ACTIVE" && isAtSite(site, node) && holdsItems(node),
    );
    const isLocal = (node: NodeId) => isAtSite(site, state.nodes.get(node));
    this.#weight = this.#nodes.reduce((sum, node) => sum + weightOf(node), 0);
    this.#ring = ringOf(this.#nodes.map((node) => ({ id: node.id, weight: weightOf(node) })));
    this.#locations = new Map(
      [...state.nodes.values()].map((node) => [
        node.id,
        { region: node.region, zone: zoneOf(node), machine: machineOf(node) },
      ]),
    );
    const moving = movesByShard(state.inProgress);
    this.#placements = state.shards.map((shard) => placementAfter(shard, moving.get(shard.id)));
    for (const shard of state.shards) {
      const { holders = [], primary } = this.#placements[shard.id] ?? {};
      const chosen = request === undefined ? undefined : displacedPrimary(shard, state);
      const isFixed = moving.has(shard.id) || chosen !== undefined;
      for (const node of holders.filter(isLocal)) {
        this.#addCount("copy", node, 1);
        if (!isFixed) this.#movableOf(node).add(shard);
      }
      const leads = chosen ?? primary;
      if (leads !== undefined && isLocal(leads)) this.#addCount("role", leads, 1);
      if (chosen === undefined || primary === undefined) continue;
      this.#gained.set(primary, (this.#gained.get(primary) ?? 0) + 1);
      this.#gained.set(chosen, (this.#gained.get(chosen) ?? 0) - 1);
    }
  }

  /** Pins the replicas that an operator moved or promoted. */
  pinManualReplicas(): void {
    for (const [node, shards] of this.#movable) {
      for (const shard of shards) {
        const isChosen = shard.chosen?.why === "asked" && shard.primary?.node === node;
        if (isChosen || shard.pinned?.includes(node)) shards.delete(shard);
      }
    }
  }

  /**
   * Plans the steps that bring the receiving nodes to their shares, and applies them to the working
   * placement.
   */
  planMoves(kind: "copy" | "role", canReceive: (node: NodeId) => boolean): readonly PlannedMove[] {
    const moves = kind === "copy" ? this.#planSpreading(canReceive) : [];
    // Every step lowers the total distance from the shares, so the loop terminates.
    for (
      let step = this.#nextMove(kind, canReceive);
      step !== undefined;
      step = this.#nextMove(kind, canReceive)
    ) {
      moves.push(step);
    }
    return moves;
  }

  /**
   * Separates replicas that share a zone or machine, as they do in a cluster that began in one.
   * No node exceeds its share for this, since it would evict the items of all its shards.
   */
  #planSpreading(canReceive: (node: NodeId) => boolean): PlannedMove[] {
    const moves: PlannedMove[] = [];
    const byLoad = (a: NodeRecord, b: NodeRecord): number =>
      this.#weightedLoad("copy", a) - this.#weightedLoad("copy", b) || (a.id < b.id ? -1 : 1);
    const hasRoom = (node: NodeRecord): boolean =>
      this.#countOf("copy", node.id) < Math.ceil(this.#share("copy", node) * (1 + this.#tolerance));
    const records = new Map(this.#nodes.map((node) => [node.id, node]));
    const receivers = this.#nodes.filter(({ id }) => canReceive(id));
    const shards = new Set([...this.#movable.values()].flatMap((held) => [...held]));
    for (const level of ["zone", "machine"] as const) {
      const domainOf = (node: NodeId) => this.#locations.get(node)?.[level];
      const domainCount = new Set([...records.keys()].map(domainOf)).size;
      for (const shard of shards) {
        const holders = (this.#placements[shard.id]?.holders ?? []).filter((id) => records.has(id));
        const used = new Set(holders.map(domainOf));
        if (used.size === Math.min(holders.length, domainCount)) continue;
        const from = holders
          .filter((id) => holders.some((other) => other !== id && domainOf(other) === domainOf(id)))
          .flatMap((id) => (this.#movableOf(id).has(shard) && records.get(id)) || [])
          .sort(byLoad)
          .at(-1);
        if (from === undefined) continue;
        const to = receivers
          .filter((node) => !used.has(domainOf(node.id)) && hasRoom(node))
          .sort(byLoad)
          .find((node) => this.#rank(shard, from, node) !== undefined);
        const move = to && this.#applyMove("copy", shard, from, to);
        if (move !== undefined) moves.push(move);
      }
    }
    return moves;
  }

  #nextMove(kind: "copy" | "role", canReceive: (node: NodeId) => boolean): PlannedMove | undefined {
    const byLoad = this.#nodes.toSorted(
      (a, b) => this.#weightedLoad(kind, a) - this.#weightedLoad(kind, b) || (a.id < b.id ? -1 : 1),
    );
    for (const to of byLoad) {
      if (!canReceive(to.id)) continue;
      for (const from of byLoad.toReversed()) {
        if (!this.#isWorthwhile(kind, from, to)) break;
        const move = this.#choose(kind, from, to);
        if (move !== undefined) return move;
      }
    }
    return undefined;
  }

  /** The nodes with less than half their share of replicas. */
  underloaded(): readonly NodeId[] {
    return this.#nodes
      .filter((node) => Math.ceil(this.#share("copy", node)) > 2 * this.#countOf("copy", node.id))
      .map(({ id }) => id);
  }

  /** Whether one of the two is out of bounds, and the step brings both nearer to their shares. */
  #isWorthwhile(kind: "copy" | "role", from: NodeRecord, to: NodeRecord): boolean {
    const fromCount = this.#countOf(kind, from.id);
    const toCount = this.#countOf(kind, to.id) + Math.max(0, this.#gained.get(to.id) ?? 0);
    const [max, min] = [this.#share(kind, from), this.#share(kind, to)];
    const isNeeded =
      fromCount > Math.ceil(max * (1 + this.#tolerance)) ||
      toCount < Math.floor(min * (1 - this.#tolerance)) ||
      (this.#fillsEmptyNodes && toCount === 0 && min >= 1);
    return isNeeded && fromCount - 1 >= Math.floor(max) && toCount + 1 <= Math.ceil(min);
  }

  /** Among the best candidates, chooses the shard for which `to` ranks first on the ring. */
  #choose(kind: "copy" | "role", from: NodeRecord, to: NodeRecord): PlannedMove | undefined {
    const { led, others } = this.#candidates(kind, from, to);
    const needsPrimary = this.#countOf("role", to.id) < Math.floor(this.#share("role", to));
    const hasSparePrimary = this.#countOf("role", from.id) > Math.ceil(this.#share("role", from));
    const [best, rest] = needsPrimary && hasSparePrimary ? [led, others] : [others, led];
    const shard = this.#bestCandidate(best, from) ?? this.#bestCandidate(rest, from);
    return shard && this.#applyMove(kind, shard, from, to);
  }

  /**
   * The shards that could go from one node to another, the best last. Ranked once: a shard stays
   * where it is until it is moved, and then it is not moved again.
   */
  #candidates(kind: "copy" | "role", from: NodeRecord, to: NodeRecord): Candidates {
    const name = `${kind} ${from.id} ${to.id}`;
    const cached = this.#ranked.get(name);
    if (cached !== undefined) return cached;
    const ranked: { readonly shard: Shard; readonly rank: number }[] = [];
    for (const shard of this.#movableOf(from.id)) {
      const rank = kind === "copy" ? this.#rank(shard, from, to) : this.#roleRank(shard, from, to);
      if (rank !== undefined) ranked.push({ shard, rank });
    }
    ranked.sort((a, b) => b.rank - a.rank || b.shard.id - a.shard.id);
    const candidates: Candidates = { led: [], others: [] };
    for (const { shard } of ranked) {
      const isPrimary = this.#placements[shard.id]?.primary === from.id;
      candidates[isPrimary ? "led" : "others"].push(shard);
    }
    this.#ranked.set(name, candidates);
    return candidates;
  }

  /** The best candidate that has not been moved meanwhile. */
  #bestCandidate(candidates: Shard[], from: NodeRecord): Shard | undefined {
    const movable = this.#movableOf(from.id);
    for (let last = candidates.at(-1); last !== undefined; last = candidates.at(-1)) {
      if (movable.has(last)) return last;
      candidates.pop();
    }
    return undefined;
  }

  /** The rank of a shard's replica on that node: lower is better, undefined means impossible. */
  #rank(shard: Shard, from: NodeRecord, to: NodeRecord): number | undefined {
    const placement = this.#placements[shard.id];
    if (placement === undefined || placement.holders.includes(to.id)) return undefined;
    const others = placement.holders.filter((node) => node !== from.id);
    if (this.#diversity([...others, to.id]) < this.#diversity(placement.holders)) return undefined;
    return this.#ringRank(shard.id, to.id);
  }

  #ringRank(shard: ShardId, target: NodeId): number {
    const ranks = this.#ranks.get(target) ?? new Map<ShardId, number>();
    this.#ranks.set(target, ranks);
    let rank = ranks.get(shard);
    if (rank !== undefined) return rank;
    rank = 0;
    for (const node of this.#ring.nodesFrom(shard)) {
      if (node === target) break;
      rank++;
    }
    ranks.set(shard, rank);
    return rank;
  }

  #roleRank(shard: Shard, from: NodeRecord, to: NodeRecord): number | undefined {
    const isPrimary =
      this.#placements[shard.id]?.primary === from.id && shard.primary?.node === from.id;
    return isPrimary && hasMember(shard.inSync, memberOf(to)) ? shard.id : undefined;
  }

  /**
   * Scores the number of distinct regions, zones and machines of the replicas, in that priority.
   */
  #diversity(holders: readonly NodeId[]): number {
    const sites = holders.flatMap((id) => this.#locations.get(id) ?? []);
    const regions = new Set(sites.map(({ region }) => region)).size;
    const zones = new Set(sites.map(({ zone }) => zone)).size;
    const machines = new Set(sites.map(({ machine }) => machine)).size;
    const base = holders.length + 1;
    return (regions * base + zones) * base + machines;
  }

  #applyMove(
    what: "copy" | "role",
    shard: Shard,
    from: NodeRecord,
    to: NodeRecord,
  ): PlannedMove | undefined {
    const placement = this.#placements[shard.id];
    const member = replicasOf(shard).find(({ node }) => node === from.id);
    if (placement === undefined || member === undefined) return undefined;
    for (const node of placement.holders) this.#movableOf(node).delete(shard);
    if (what === "copy") {
      placement.holders = [...placement.holders.filter((node) => node !== from.id), to.id];
      this.#addCount("copy", from.id, -1);
      this.#addCount("copy", to.id, 1);
    }
    if (placement.primary === from.id) {
      placement.primary = to.id;
      this.#addCount("role", from.id, -1);
      this.#addCount("role", to.id, 1);
    }
    return { shard: shard.id, from: member, to: memberOf(to), what };
  }

  #movableOf(node: NodeId): Set<Shard> {
    return getOrCreate(this.#movable, node, () => new Set());
  }

  #addCount(kind: "copy" | "role", node: NodeId, by: number): void {
    this.#counts[kind].set(node, this.#countOf(kind, node) + by);
    this.#totals[kind] += by;
  }

  #countOf(kind: "copy" | "role", node: NodeId): number {
    return this.#counts[kind].get(node) ?? 0;
  }

  #share(kind: "copy" | "role", node: NodeRecord): number {
    return (this.#totals[kind] * weightOf(node)) / this.#weight;
  }

  #weightedLoad(kind: "copy" | "role", node: NodeRecord): number {
    return this.#countOf(kind, node.id) / weightOf(node);
  }
}

/** The node that would be primary without the explicit choice, as long as it is eligible. */
function displacedPrimary({ chosen }: Shard, { nodes }: ControlState): NodeId | undefined {
  // ⚑ chosen-primary-stays
  return chosen && nodes.get(chosen.over)?.state === "ACTIVE" ? chosen.over : undefined;
}
