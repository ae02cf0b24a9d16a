// Chooses the Raft voters (PROTOCOL R11), so that a cluster that has grown tolerates as many
// failures as one created at that size. Pure.

import { criticalDomain, machineOf } from "../../../model/failure-domains.js";
import type { NodeId } from "../../../model/ids.js";
import type { ControlState, NodeRecord } from "../state/control-state.js";
import { type VoteSwap, voterSpreadProblem, votesByRegion } from "./vote-spread.js";

/**
 * How many nodes vote in a cluster of this size. Always odd: one more voter would not tolerate
 * another loss, and two voters stop when either of them fails.
 */
export function targetVoterCount(nodes: number): number {
  if (nodes < 3) return 1;
  return nodes < 5 ? 3 : 5;
}

/**
 * The next nodes to promote to voters; none when there are enough. The number of voters stays odd,
 * and regions and zones with the fewest voters come first.
 * @param candidates responsive nodes that are caught up
 */
export function nextVoters(
  state: ControlState,
  voters: readonly NodeId[],
  candidates: readonly NodeId[],
): readonly NodeId[] {
  const nodes = [...state.nodes.values()].filter((node) => node.state === "ACTIVE");
  const remaining = nodes.filter(({ id }) => candidates.includes(id) && !voters.includes(id));
  const reachable = Math.min(targetVoterCount(nodes.length), voters.length + remaining.length);
  // ⚑ odd-voters
  const wanted = reachable % 2 === 0 ? reachable - 1 : reachable;
  const records = voters.flatMap((id) => state.nodes.get(id) ?? []);
  const chosen: NodeId[] = [];
  while (voters.length + chosen.length < wanted) {
    const next = leastColocated(remaining, records);
    if (next === undefined) break;
    remaining.splice(remaining.indexOf(next), 1);
    records.push(next);
    chosen.push(next.id);
  }
  const isSpread = (ids: readonly NodeId[]): boolean =>
    voterSpreadProblem(state.nodes, state.settings.home, ids) === undefined;
  // Three voters in three regions survive the loss of any region. Five with three in one region do
  // not.
  const breaksSpread = voters.length > 1 && isSpread(voters) && !isSpread([...voters, ...chosen]);
  return breaksSpread ? [] : chosen;
}

/**
 * The next voter to move to a zone or machine with fewer voters. It stays in its region, so this
 * never undoes vote-spread.ts. Every move lowers the number of voters that fail together, so the
 * process terminates.
 * @param leader keeps its vote if another one can move instead
 */
export function nextZoneSwap(
  { nodes }: Pick<ControlState, "nodes">,
  voters: readonly NodeId[],
  candidates: readonly NodeId[],
  leader: NodeId,
): VoteSwap | undefined {
  const placed = voters.flatMap((id) => nodes.get(id) ?? []);
  const eligible = candidates.flatMap((id) => nodes.get(id) ?? []);
  let best: { readonly swap: VoteSwap; readonly gain: number } | undefined;
  for (const voter of placed.toSorted(
    (a, b) => Number(a.id === leader) - Number(b.id === leader),
  )) {
    const others = placed.filter((one) => one !== voter);
    const current = colocationScore(voter, others);
    for (const node of eligible) {
      if (node.state !== "ACTIVE" || node.region !== voter.region) continue;
      const gain = current - colocationScore(node, others);
      if (gain > (best?.gain ?? 0)) best = { swap: { add: node.id, remove: voter.id }, gain };
    }
  }
  return best?.swap;
}

/**
 * The voter without which an even group would survive the loss of any zone or machine. Removing a
 * node can leave such a group, and nobody to move a vote to.
 */
export function surplusVoter(
  { nodes, settings }: Pick<ControlState, "nodes" | "settings">,
  voters: readonly NodeId[],
  leader: NodeId,
): NodeId | undefined {
  if (voters.length < 4 || voters.length % 2 === 1) return undefined;
  const active = voters
    .flatMap((id) => nodes.get(id) ?? [])
    .filter((one) => one.state === "ACTIVE");
  if (active.length < voters.length || !criticalDomain(active, voters)) return undefined;
  return voters.find((id) => {
    const rest = voters.filter((other) => other !== id);
    const problem = criticalDomain(active, rest) ?? voterSpreadProblem(nodes, settings.home, rest);
    return id !== leader && problem === undefined;
  });
}

function leastColocated(
  nodes: readonly NodeRecord[],
  placed: readonly NodeRecord[],
): NodeRecord | undefined {
  return nodes.toSorted((a, b) => colocationScore(a, placed) - colocationScore(b, placed))[0];
}

/** Ranks a node by the number of voters in its region, then in its zone, then on its machine. */
function colocationScore(node: NodeRecord, placed: readonly NodeRecord[]): number {
  const inRegion = placed.filter((one) => one.region === node.region);
  const inZone = inRegion.filter((one) => one.zone === node.zone);
  const onMachine = inRegion.filter((one) => machineOf(one) === machineOf(node));
  const base = placed.length + 1;
  return (inRegion.length * base + inZone.length) * base + onMachine.length;
}

/**
 * The region whose loss would break the quorum; undefined if any single region may be lost. In a
 * partition, neither side could commit anything.
 */
export function quorumCriticalRegion(
  { nodes }: Pick<ControlState, "nodes">,
  voters: readonly NodeId[],
): string | undefined {
  const counts = votesByRegion(nodes, voters);
  const majority = Math.floor(voters.length / 2) + 1;
  return [...counts].find(([, count]) => voters.length - count < majority)?.[0];
}

/** Sorts nodes by how much they would improve the spread of voters, best first. */
export function sortBySpread(
  state: Pick<ControlState, "nodes">,
  voters: readonly NodeId[],
  candidates: readonly NodeId[],
): readonly NodeId[] {
  const recordsOf = (ids: readonly NodeId[]) => ids.flatMap((id) => state.nodes.get(id) ?? []);
  const placed = recordsOf(voters);
  const remaining = recordsOf(candidates);
  const ordered: NodeId[] = [];
  for (
    let next = leastColocated(remaining, placed);
    next !== undefined;
    next = leastColocated(remaining, placed)
  ) {
    ordered.push(next.id);
    remaining.splice(remaining.indexOf(next), 1);
  }
  return ordered;
}
