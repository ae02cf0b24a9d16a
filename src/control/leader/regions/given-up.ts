// Clears `lost_region` once that region is back (PROTOCOL §13). The operator's declaration covers
// one outage; in the next one the cluster waits for the region again.

import type { ProposalBook } from "../proposals.js";
import type { LeaderView } from "../roster.js";

const topic = "given-up";

/** Ends the wish once all shards serve, and no node of the region is away: back, or removed. */
export function planEndOfGivingUp({ state, roster }: LeaderView, book: ProposalBook): void {
  const { givenUp } = state.settings;
  if (givenUp === "" || book.isTopicBusy(topic)) return;
  const nodes = roster.all.filter(({ record }) => {
    return record.region === givenUp && record.state !== "GONE";
  });
  const isBack = nodes.every((one) => one.live && one.record.state !== "FENCED");
  if (!isBack || !state.shards.every((shard) => roster.isServed(shard))) return;
  const unchanged = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
  book.propose(
    { kind: "change-settings", change: { ...unchanged, givenUp: "" } },
    { shards: [], nodes: [], topic },
  );
}
