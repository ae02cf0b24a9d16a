// Spreads the Raft voters over regions when one, the home region, hosts all primaries
// (PROTOCOL §13). Home plus any other region must form a quorum, to survive a failed link, and no
// region may form one alone, to survive its loss. Pure.

import type { NodeId } from "../../../model/ids.js";
import type { ControlState } from "../state/control-state.js";

type Nodes = ControlState["nodes"];
export type VoteSwap = { readonly add: NodeId; readonly remove: NodeId };

/** With fewer voters there is nothing to spread. */
const votersMin = 3;

/** Explains why voter placement does not suit this home region; undefined if it does. */
export function voterSpreadProblem(
  nodes: Nodes,
  home: string,
  voters: readonly NodeId[],
): string | undefined {
  if (home === "" || voters.length < votersMin) return undefined;
  const counts = votesByRegion(nodes, voters);
  const majority = Math.floor(voters.length / 2) + 1;
  const atHome = counts.get(home) ?? 0;
  if (atHome === 0) return `${home} has no Raft voter`;
  for (const [region, count] of counts) {
    if (region !== home && atHome + count < majority) {
      return `${home} and ${region} have ${atHome + count} of ${voters.length} votes, no majority`;
    }
  }
  // With two regions, one always has a majority, and it must be the home region.
  const hasTwoRegions = hasAtMostTwoRegions(nodes);
  const dominant = [...counts].find(([region, count]) => {
    return count >= majority && !(hasTwoRegions && region === home);
  });
  return dominant && `${dominant[0]} alone has a majority of the votes`;
}

/**
 * The next voter swap towards a placement that suits the home region.
 * @param candidates responsive non-voters that are caught up
 */
export function nextSwap(
  { nodes, settings }: Pick<ControlState, "nodes" | "settings">,
  voters: readonly NodeId[],
  candidates: readonly NodeId[],
): VoteSwap | undefined {
  const { home } = settings;
  if (voterSpreadProblem(nodes, home, voters) === undefined) return undefined;
  const hasTwoRegions = hasAtMostTwoRegions(nodes);
  const deviationWith = (ids: readonly NodeId[]) =>
    deviationOf(votesByRegion(nodes, ids), home, hasTwoRegions);
  const current = deviationWith(voters);
  const eligible = oneOfEachRegion(
    nodes,
    candidates.filter((id) => nodes.get(id)?.state === "ACTIVE" && !voters.includes(id)),
  );
  let best: { readonly swap: VoteSwap; readonly deviation: number } | undefined;
  for (const remove of voters) {
    for (const add of eligible) {
      const deviation = deviationWith([...voters.filter((id) => id !== remove), add]);
      if (deviation < (best?.deviation ?? current)) best = { swap: { add, remove }, deviation };
    }
  }
  return best?.swap;
}

/** Picks the first node in each region, since nodes of one region are equivalent as voters. */
function oneOfEachRegion(nodes: Nodes, ids: readonly NodeId[]): readonly NodeId[] {
  const first = new Map<string, NodeId>();
  for (const id of ids) {
    const region = nodes.get(id)?.region ?? "";
    if (!first.has(region)) first.set(region, id);
  }
  return [...first.values()];
}

/**
 * How far voter placement deviates from the home region's requirements; 0 if it meets them.
 * @param counts votes by region
 * @param hasTwoRegions whether there are only two regions
 */
function deviationOf(
  counts: ReadonlyMap<string, number>,
  home: string,
  hasTwoRegions: boolean,
): number {
  const votes = [...counts.values()].reduce((sum, count) => sum + count, 0);
  const majority = Math.floor(votes / 2) + 1;
  const atHome = counts.get(home) ?? 0;
  let deviation = atHome === 0 ? majority : 0;
  for (const [region, count] of counts) {
    if (region !== home) deviation += Math.max(0, majority - atHome - count);
    if (region !== home || !hasTwoRegions) deviation += Math.max(0, count - majority + 1);
  }
  return deviation;
}

export function votesByRegion(nodes: Nodes, voters: readonly NodeId[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const id of voters) {
    const region = nodes.get(id)?.region ?? "";
    counts.set(region, (counts.get(region) ?? 0) + 1);
  }
  return counts;
}

/** Whether all nodes are in two regions, or in one. */
function hasAtMostTwoRegions(nodes: Nodes): boolean {
  const regions = new Set<string>();
  for (const { region, state } of nodes.values()) if (state !== "GONE") regions.add(region);
  return regions.size < 3;
}
