// Decides when primaries fail back to the home region (PROTOCOL §13). Its nodes must be stable for
// a while, so that a flapping region does not move them repeatedly.

import { after, type Duration, type Instant } from "../../../../base/time.js";
import type { LeaderView } from "../roster.js";

const cooldownMs: Duration = 5000;
/** The cooldown while a home node is missing, since it may never return. */
const incompleteCooldownMs: Duration = 60_000;

/** Tracks the home region's availability for one leader term. */
export class Failback {
  /** The region's live nodes, and when that set last changed. */
  #liveNodes: { readonly names: string; readonly since: Instant } | undefined;

  /** Returns the home region if primaries may move there now, otherwise undefined. */
  targetRegion({ state, roster, time }: LeaderView): string | undefined {
    const { home } = state.settings;
    const nodes = roster.all.filter(
      ({ record }) => record.region === home && record.state !== "GONE",
    );
    const live = nodes.filter((node) => node.live);
    if (home === "" || live.length === 0) {
      this.#liveNodes = undefined;
      return undefined;
    }
    const names = live.map(({ record }) => record.id).join();
    if (this.#liveNodes?.names !== names) this.#liveNodes = { names, since: time.now };
    const waitMs = live.length === nodes.length ? cooldownMs : incompleteCooldownMs;
    // ⚑ failback-waits-for-stability
    return time.hasPassed(after(this.#liveNodes.since, waitMs)) ? home : undefined;
  }
}
