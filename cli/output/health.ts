// The health of a cluster from the status that a node gave, and a warning for answers that no
// leader confirmed.

import { type ClusterHealth, healthOf } from "../../src/model/cluster-health.js";
import type { AsOf, ClusterStatus } from "../../src/sdk/index.js";
import { durationText } from "./table.js";

export function healthIn(status: ClusterStatus): ClusterHealth {
  const members = status.nodes.filter(({ state }) => state !== "GONE");
  return healthOf({
    ...status,
    members: members.map(({ id }) => id),
    silent: members
      .filter(({ pid, state }) => pid === null || state === "FENCED")
      .map(({ id }) => id),
    hasLeader: status.leader !== null,
    leftOut: status.regions?.leftOut ?? [],
    copies: status.copies ?? undefined,
  });
}

/** The warning for an answer that no leader confirmed; undefined for a current one. */
export function doubtOf({ node, confirmed, leaderlessMs }: AsOf): string | undefined {
  if (confirmed) return undefined;
  if (leaderlessMs === 0) {
    return `The leader did not confirm this in time: it is what ${node} knows, and may be old.`;
  }
  const since = durationText(leaderlessMs);
  return `No leader confirms this: it is what ${node} knew ${since} ago, and may have changed.`;
}
