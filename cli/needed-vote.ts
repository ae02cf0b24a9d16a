// Whether the Raft quorum depends on a node, so that stopping it would stop the cluster.

import { setTimeout as delay } from "node:timers/promises";
import { type AdminClient, CacheError, type NodeView, type RaftView } from "../src/sdk/index.js";

/** `uncommitted`: the leader's voters do not need the node, but a new leader may have others. */
export type VoteNeed = "needed" | "spare" | "uncommitted" | "unknown";

type LeaderView = Pick<
  RaftView,
  "node" | "role" | "voters" | "peers" | "lostVotes" | "commitIndex" | "lastIndex"
>;

const pollMs = 100;
const queryMs = 3000;

export function voteNeedOf(
  name: string,
  leader: LeaderView,
  nodes: readonly Pick<NodeView, "id" | "pid" | "state">[],
): VoteNeed {
  const { voters, peers, lostVotes = [] } = leader;
  // Until a change ends, the outgoing voters need a quorum too.
  const voting = [leader.node, ...peers.flatMap(({ node, voter }) => (voter ? node : []))];
  if (leader.role !== "leader" || voting.some((id) => !voters.includes(id))) return "unknown";
  const remaining = nodes
    .filter(({ id }) => id !== name && voters.includes(id) && !lostVotes.includes(id))
    .filter(({ pid, state }) => pid !== null && state !== "FENCED" && state !== "GONE");
  if (2 * remaining.length <= voters.length) return "needed";
  return leader.commitIndex < leader.lastIndex ? "uncommitted" : "spare";
}

export async function queryVoteNeed(
  admin: AdminClient,
  name: string,
  timeoutMs: number = queryMs,
): Promise<VoteNeed> {
  try {
    const { nodes, leader } = await admin.status({ timeoutMs });
    const address = nodes.find(({ id }) => id === leader)?.address;
    if (address === undefined) return "unknown";
    return voteNeedOf(name, await admin.raftStatus(address, { timeoutMs }), nodes);
  } catch (error) {
    if (error instanceof CacheError) return "unknown";
    throw error;
  }
}

/** Returns whether the committed voters had a quorum without the node within `waitMs`. */
export async function awaitSpareVote(
  admin: AdminClient,
  name: string,
  waitMs: number,
): Promise<boolean> {
  const deadline = performance.now() + waitMs;
  for (let leftMs = waitMs; leftMs > 0; leftMs = deadline - performance.now()) {
    const timeoutMs = Math.min(queryMs, Math.ceil(leftMs / 2));
    if ((await queryVoteNeed(admin, name, timeoutMs)) === "spare") return true;
    await delay(pollMs);
  }
  return false;
}
