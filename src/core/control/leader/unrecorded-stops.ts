// Makes the Raft leader wait for absent nodes before it gives up their shards' data, if the whole
// cluster may have been stopped while no quorum could record that (PROTOCOL §12). It assumes so if
// one node has returned from a checkpoint, and it has never seen the absent nodes running.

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
