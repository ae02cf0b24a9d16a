// Clears `lost_region` once that region is back (PROTOCOL §13). The operator's declaration covers
// one outage; in the next one the cluster waits for the region again.

import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";

const topic = "given-up";

/** Clears the setting once all shards serve and every node of the region is back or removed. */
export function planClearLostRegion(
  { state, roster }: LeaderView,
  proposals: ProposalTracker,
): void {
  const { givenUp } = state.settings;
  if (givenUp === "" || proposals.isTopicBusy(topic)) return;
  const nodes = roster.all.filter(({ record }) => {
    return record.region === givenUp && record.state !== "GONE";
  });
  const isBack = nodes.every((one) => one.live && one.record.state !== "FENCED");
  if (!isBack || !state.shards.every((shard) => roster.isServed(shard))) return;
  const unchanged = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
  proposals.propose(
    { kind: "change-settings", change: { ...unchanged, givenUp: "" } },
    { shards: [], nodes: [], topic },
  );
}
