// Delays the first read replicas of a new region until its nodes have started (PROTOCOL §13).
// Otherwise the first node would get every shard, and most would cross regions a second time.

import { after, type Instant } from "../../../../base/time.js";
import { followersOf } from "../../../../model/shard-map.js";
import type { NodeRecord } from "../../state/control-state.js";
import { cooldownMs } from "../placement/newcomers.js";
import type { LeaderView } from "../roster.js";

/** Tracks new regions for one leader term. */
export class NewRegions {
  /** The highest node count of each, so that a restarting node cannot extend the wait. */
  readonly #peaks = new Map<string, { readonly nodes: number; readonly at: Instant }>();

  /** @param nodes the region's active nodes */
  isStarting(region: string, nodes: readonly NodeRecord[], { state, time }: LeaderView): boolean {
    const isNew =
      nodes.every(({ isNewcomer }) => isNewcomer) &&
      !state.shards.some((shard) =>
        followersOf(shard).some(({ node }) => state.nodes.get(node)?.region === region),
      );
    if (!isNew) {
      this.#peaks.delete(region);
      return false;
    }
    const last = this.#peaks.get(region);
    const peak = last && last.nodes >= nodes.length ? last : { nodes: nodes.length, at: time.now };
    this.#peaks.set(region, peak);
    return !time.hasPassed(after(peak.at, cooldownMs));
  }
}
