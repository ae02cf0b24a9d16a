// With `survive=region`, in-sync writes need replicas in two regions. This suspends that
// requirement once the second region has been out of sync for `region_patience` (PROTOCOL §13),
// and restores it once every shard is in sync in two regions again.

import { after, type Instant } from "../../../../base/time.js";
import type { ShardId } from "../../../../model/ids.js";
import type { Member, Shard } from "../../../../model/shard-map.js";
import { holdsItems } from "../../state/registry.js";
import type { ProposalTracker } from "../proposals.js";
import type { LeaderView } from "../roster.js";

const topic = "left-out";

/** Tracks, for one leader term, the regions that writes may have to stop waiting for. */
export class ExcludedRegions {
  /** When each shard's in-sync replicas became confined to one region. */
  readonly #singleRegionSince = new Map<ShardId, Instant>();

  plan({ state, time, roster }: LeaderView, proposals: ProposalTracker): void {
    const { home, survive, copies, leftOut, givenUp, regionPatienceMs } = state.settings;
    if (home === "" || survive !== "region" || copies < 2) return;
    const regionOf = (member: Member): string[] => {
      const region = state.nodes.get(member.node)?.region;
      // A region may be declared lost before its replicas have left the in-sync sets.
      const isLost = givenUp !== "" && region === givenUp && !roster.isLive(member);
      return region === undefined || isLost ? [] : [region];
    };
    const regionsOf = ({ inSync }: Shard): ReadonlySet<string> => new Set(inSync.flatMap(regionOf));
    const singleRegion = state.shards.filter(
      (shard) => shard.epoch > 0 && regionsOf(shard).size < 2,
    );
    const ids = new Set(singleRegion.map(({ id }) => id));
    for (const id of this.#singleRegionSince.keys())
      if (!ids.has(id)) this.#singleRegionSince.delete(id);
    for (const id of ids)
      if (!this.#singleRegionSince.has(id)) this.#singleRegionSince.set(id, time.now);
    if (proposals.isTopicBusy(topic)) return;
    const propose = (regions: string, reason: string): void =>
      proposals.propose(
        { kind: "leave-regions-out", regions, reason },
        { shards: [], nodes: [], topic },
      );
    if (leftOut !== "") {
      // ⚑ caught-up-before-it-counts
      if (singleRegion.length === 0) propose("", "every shard has replicas in two regions again");
      return;
    }
    const overdue = singleRegion.filter(({ id }) => {
      return time.hasPassed(after(this.#singleRegionSince.get(id) ?? time.now, regionPatienceMs));
    });
    // ⚑ one-region-continues
    if (overdue.length === 0) return;
    const present = new Set(overdue.flatMap((shard) => [...regionsOf(shard)]));
    const missing = new Set<string>();
    for (const node of state.nodes.values()) {
      const mayHold = node.state !== "GONE" && holdsItems(node);
      if (mayHold && !present.has(node.region)) missing.add(node.region);
    }
    const names = [...missing].sort().join(",") || "all others";
    propose(
      names,
      "no in-sync replica there for region_patience; writes now survive a node failure only",
    );
  }
}
