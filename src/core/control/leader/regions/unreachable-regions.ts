// Tracks regions that are entirely unreachable from the leader (PROTOCOL §13). A partition looks
// the same as a region failure, so their data is abandoned only after a long timeout.

import type { Shard } from "../../../../model/shard-map.js";
import type { ControlState } from "../../state/control-state.js";
import type { LeaderView } from "../roster.js";

/** The regions without a reachable node. */
export function unreachableRegions({ roster }: LeaderView): ReadonlySet<string> {
  const unreachable = new Set(roster.all.map(({ record }) => record.region));
  for (const { record, live, returned } of roster.all) {
    if (live || returned) unreachable.delete(record.region);
  }
  return unreachable;
}

/** Whether every in-sync replica that may still come back is in one of these regions. */
export function isInUnreachableRegions(
  regions: ReadonlySet<string>,
  shard: Shard,
  { roster, state }: LeaderView,
): boolean {
  return shard.inSync
    .filter((member) => roster.mayReturn(member))
    .every(({ node }) => regions.has(state.nodes.get(node)?.region ?? ""));
}

/**
 * Derives the same from the log, for a leader elected later: all replicas are fenced, and each
 * other node of their regions is fenced, too, or has come back since.
 */
export function wasInUnreachableRegions(
  { inSync }: Shard,
  { nodes, history }: ControlState,
): boolean {
  if (inSync.length === 0) return false;
  const holders = new Set<string>(inSync.map(({ node }) => node));
  const fencedAt = history.findLastIndex(({ kind, from }) => kind === "fence" && holders.has(from));
  const returns = history.slice(fencedAt + 1).filter(({ kind }) => {
    return kind === "unfence" || kind === "register";
  });
  const regions = new Set(inSync.map(({ node }) => nodes.get(node)?.region));
  return [...nodes.values()].every(({ id, region, state }) => {
    if (!regions.has(region) || state === "FENCED" || state === "GONE") return true;
    return !holders.has(id) && returns.some(({ to }) => to === id);
  });
}
