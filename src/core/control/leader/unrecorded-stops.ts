// Makes the Raft leader wait for nodes that may have shut down cleanly while no quorum could record
// that, since they may return with their data (PROTOCOL §12). The evidence is that another node has
// returned from a checkpoint, and that this leader has never seen them running.

import type { ProposalTracker } from "./proposals.js";
import { type LeaderView, wasRunning } from "./roster.js";

const topic = "returns";

/** Proposes to await those nodes, once every node has either reported or been fenced. */
export function planUnrecordedStops({ roster }: LeaderView, proposals: ProposalTracker): void {
  const returned = roster.all.flatMap(({ record, member }) => (record.hasReturned ? member : []));
  if (returned.length === 0 || proposals.isTopicBusy(topic)) return;
  const unseen = roster.all.filter((entry) => {
    const { record } = entry;
    // ⚑ crash-is-not-awaited
    const isSeen = wasRunning(entry);
    return !isSeen && record.state !== "GONE" && record.isAwaited !== true;
  });
  if (unseen.some(({ record }) => record.state !== "FENCED")) return;
  const missing = unseen.map(({ member }) => member);
  proposals.propose(
    { kind: "settle-returns", returned, missing },
    { shards: [], nodes: [], topic },
  );
}
