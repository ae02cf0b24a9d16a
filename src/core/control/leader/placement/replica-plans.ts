// Plans replica placement from the control state, separately for each region that should hold
// replicas (state/sites.ts). Plans take effect through Raft.

import { appendTo } from "../../../../base/maps.js";
import { machineOf, zoneOf } from "../../../../model/failure-domains.js";
import type { NodeId, ShardId } from "../../../../model/ids.js";
import { followersOf, type Member, replicasOf, type Shard } from "../../../../model/shard-map.js";
import type { ControlState, NodeRecord } from "../../state/control-state.js";
import { holdsItems, memberOf } from "../../state/registry.js";
import { isAtSite, type Site, sitesOf } from "../../state/sites.js";
import { NodeLoads, NodeTopology, placeShards } from "./placement.js";

export type ReplicaPlan = { readonly shard: Shard; readonly join: readonly Member[] };

/**
 * Plans new replicas for these shards, until each site has its replica count: on ACTIVE nodes only,
 * and where a full placement would put them if load bounds allow. Replicas on `excluding` nodes do
 * not count and none is put there; replicas on all other nodes count, in sync or not. Complete
 * shards are left out.
 * @param leaving the node that a shard's replica is leaving: excluded for that shard alone
 * @param unreachable the nodes that a shard's primary cannot reach: also excluded for it alone
 */
export function planReplicas(
  state: ControlState,
  shards: readonly Shard[],
  excluding: ReadonlySet<NodeId> = new Set(),
  leaving: (shard: Shard) => NodeId | undefined = () => undefined,
  unreachable: (shard: Shard) => readonly NodeId[] = () => [],
): readonly ReplicaPlan[] {
  const joins = new Map<ShardId, Member[]>();
  for (const site of sitesOf(state, excluding)) {
    planSite(site, { state, shards, excluding, leaving, unreachable, joins });
  }
  return shards.flatMap((shard) => {
    const join = joins.get(shard.id);
    return join === undefined ? [] : [{ shard, join }];
  });
}

type PlanContext = {
  readonly state: ControlState;
  readonly shards: readonly Shard[];
  readonly excluding: ReadonlySet<NodeId>;
  readonly leaving: (shard: Shard) => NodeId | undefined;
  readonly unreachable: (shard: Shard) => readonly NodeId[];
  readonly joins: Map<ShardId, Member[]>;
};

function planSite(site: Site, context: PlanContext): void {
  const { state, shards, excluding, leaving, unreachable, joins } = context;
  const nodes = activeNodes(state, excluding).filter((node) => isAtSite(site, node));
  const topology = new NodeTopology(nodes, [...state.nodes.values()]);
  const replicaCount = Math.min(site.replicaCount, nodes.length);
  const loads = new NodeLoads(topology, state.shards.length * replicaCount);
  const placement = planPlacement(state, excluding);
  const isCounted = (node: NodeId) => !excluding.has(node) && isAtSite(site, state.nodes.get(node));
  for (const { node } of state.shards.flatMap(replicasOf)) if (isCounted(node)) loads.add(node);
  for (const shard of shards) {
    // The node that the replica is leaving must not be chosen again.
    const departing = leaving(shard);
    const holders = replicasOf(shard).map(({ node }) => node);
    const cutOff = unreachable(shard);
    const counted = holders.filter(
      (node) => isCounted(node) && node !== departing && !cutOff.includes(node),
    );
    // A read replica already has the data.
    const preferred = [...followersOf(shard), ...(placement[shard.id] ?? [])]
      .map(({ node }) => node)
      .filter(isCounted);
    while (counted.length < site.replicaCount) {
      const candidates = topology.candidatesFor(shard.id, preferred);
      const node = topology.chooseOwner(
        cutOff.length === 0
          ? candidates
          : likelyReachable([...candidates], { counted, cutOff }, state),
        counted,
        loads,
        departing,
      );
      const record = node === undefined ? undefined : state.nodes.get(node);
      if (record === undefined) break;
      appendTo(joins, shard.id, memberOf(record));
      counted.push(record.id);
      loads.add(record.id);
    }
  }
}

/**
 * The candidates other than the unreachable ones. Their whole zone or machine may be cut off, so a
 * third one takes precedence over an even load.
 */
function likelyReachable(
  candidates: readonly NodeId[],
  { counted, cutOff }: Readonly<Record<"counted" | "cutOff", readonly NodeId[]>>,
  { nodes }: ControlState,
): readonly NodeId[] {
  const recordsOf = (ids: readonly NodeId[]) => ids.flatMap((id) => nodes.get(id) ?? []);
  const others = candidates.filter((id) => !cutOff.includes(id));
  for (const domainOf of [zoneOf, machineOf]) {
    const used = new Set(recordsOf([...counted, ...cutOff]).map(domainOf));
    const elsewhere = recordsOf(others).filter((node) => !used.has(domainOf(node)));
    // ⚑ third-zone-comes-first
    if (elsewhere.length > 0) return elsewhere.map(({ id }) => id);
  }
  return others;
}

/** Cached full placements, keyed by node set. */
const placements = new WeakMap<object, Map<string, readonly (readonly Member[])[]>>();

/**
 * The owners of each shard in a full placement on the ACTIVE nodes, without `excluding`; the
 * primary first.
 */
export function planPlacement(
  state: ControlState,
  excluding: ReadonlySet<NodeId> = new Set(),
): readonly (readonly Member[])[] {
  const shardCount = state.shards.length;
  const sites = sitesOf(state, excluding);
  const cached = placements.get(state.nodes) ?? new Map<string, readonly (readonly Member[])[]>();
  placements.set(state.nodes, cached);
  const key = JSON.stringify([shardCount, sites, [...excluding].sort()]);
  const plan =
    cached.get(key) ?? computePlacement(activeNodes(state, excluding), sites, shardCount);
  cached.set(key, plan);
  return plan;
}

function computePlacement(
  nodes: readonly NodeRecord[],
  sites: readonly Site[],
  shardCount: number,
): readonly (readonly Member[])[] {
  const members = new Map(nodes.map((node) => [node.id, memberOf(node)]));
  const plans = sites.map((site) => {
    const local = nodes.filter((node) => isAtSite(site, node));
    return placeShards({ nodes: local, shardCount, replicationFactor: site.replicaCount });
  });
  return Array.from({ length: shardCount }, (_, id) =>
    plans.flatMap((plan) => plan[id] ?? []).flatMap((node) => members.get(node) ?? []),
  );
}

/**
 * The node that starts a shard empty: its primary in a full placement, so that many shards starting
 * at once are spread evenly. undefined without an ACTIVE node.
 */
export function chooseColdPrimary(
  state: ControlState,
  shard: Shard,
  excluding: ReadonlySet<NodeId> = new Set(),
): Member | undefined {
  return planPlacement(state, excluding)[shard.id]?.[0];
}

function activeNodes(state: ControlState, excluding: ReadonlySet<NodeId>): NodeRecord[] {
  const nodes = [...state.nodes.values()];
  return nodes.filter(
    (node) => node.state === "ACTIVE" && !excluding.has(node.id) && holdsItems(node),
  );
}
