// Determines the regions in which replicas belong (PROTOCOL §13): the home region, and optionally
// the next one. Without a home region they are spread as widely as possible.

import type { NodeId } from "../../../model/ids.js";
import type { ControlState, NodeRecord } from "./control-state.js";
import { holdsItems } from "./registry.js";

/** A region and the number of each shard's replicas that belong there. */
export type Site = {
  /** Undefined means any region. */
  readonly region: string | undefined;
  /** The number of replicas per shard that belong at this site. */
  readonly wanted: number;
  /** `wanted`, capped at the number of nodes. */
  readonly replicaCount: number;
};

type SiteInputs = Pick<ControlState, "settings" | "nodes">;

/**
 * The sites of all shards' replicas, starting with the site of the primaries. While the home region
 * has no eligible node, the next region takes its place.
 * @param excluding nodes to ignore, in addition to GONE nodes
 */
export function sitesOf(
  { settings, nodes }: SiteInputs,
  excluding: ReadonlySet<NodeId> = new Set(),
): readonly Site[] {
  const { home, nextRegion, survive, copies } = settings;
  if (home === "") return [{ region: undefined, wanted: copies, replicaCount: copies }];
  const counted = [...nodes.values()].filter(
    (node) => node.state !== "GONE" && !excluding.has(node.id) && holdsItems(node),
  );
  const [first, second] = rankRegions([home, nextRegion], counted);
  if (first === undefined) return [{ region: home, wanted: copies, replicaCount: copies }];
  // A region cannot hold more replicas than it has nodes.
  const site = (region: string, wanted: number): Site => {
    const present = counted.filter((node) => node.region === region).length;
    return { region, wanted, replicaCount: Math.min(wanted, present) };
  };
  return survive === "region" && second !== undefined && copies > 1
    ? [site(first, copies - 1), site(second, 1)]
    : [site(first, copies)];
}

/** Whether the node belongs to the site. */
export function isAtSite({ region }: Site, node: { readonly region: string } | undefined): boolean {
  return region === undefined || node?.region === region;
}

/** How many of these nodes are at the site. */
export function countAtSite(
  site: Site,
  ids: readonly NodeId[],
  nodes: SiteInputs["nodes"],
): number {
  return site.region === undefined
    ? ids.length
    : ids.filter((id) => isAtSite(site, nodes.get(id))).length;
}

/** The total number of replicas per shard across all sites. */
export function totalReplicas(sites: readonly Site[]): number {
  return sites.reduce((sum, { replicaCount }) => sum + replicaCount, 0);
}

/** The regions that have nodes: the chosen ones in order, then the others by descending memory. */
function rankRegions(chosen: readonly string[], nodes: readonly NodeRecord[]): readonly string[] {
  const rank = (region: string): number => {
    const rank = chosen.indexOf(region);
    return rank < 0 ? chosen.length : rank;
  };
  const memory = new Map<string, number>();
  for (const { region, memoryBytes } of nodes) {
    memory.set(region, (memory.get(region) ?? 0) + memoryBytes);
  }
  return [...memory]
    .sort(([a, aBytes], [b, bBytes]) => rank(a) - rank(b) || bBytes - aBytes || (a < b ? -1 : 1))
    .map(([region]) => region);
}
