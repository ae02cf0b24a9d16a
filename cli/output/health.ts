// Derives cluster health from a status response, and warns when a response was not confirmed by the
// Raft leader and may be stale.

import { type ClusterHealth, healthOf } from "../../src/model/cluster-health.js";
import type { AsOf, ClusterStatus } from "../../src/sdk/index.js";
import { durationText } from "./table.js";

export function clusterHealth(status: ClusterStatus): ClusterHealth {
  const members = status.nodes.filter(({ state }) => state !== "GONE");
  return healthOf({
    ...status,
    members: members.map(({ id }) => id),
    silent: members
      .filter(({ pid, state }) => pid === null || state === "FENCED")
      .map(({ id }) => id),
    locations: members,
    hasLeader: status.leader !== null,
    leftOut: status.regions?.leftOut ?? [],
  });
}

/** The warning for a response that no leader confirmed; undefined for a current one. */
export function stalenessWarning({ node, confirmed, leaderlessMs }: AsOf): string | undefined {
  if (confirmed) return undefined;
  if (leaderlessMs === 0) {
    return `Possibly stale: the leader did not confirm in time; showing node ${node}'s view.`;
  }
  const since = durationText(leaderlessMs);
  return `Possibly stale: no leader; showing node ${node}'s view from ${since} ago.`;
}
