// Compares this node's wall clock with those of the voters, so that one wrong clock cannot make a
// downtime appear longer than it was (PROTOCOL §12).

import type { Duration } from "../base/time.js";
import type { NodeId } from "../model/ids.js";
import type { Clock } from "../ports/clock.js";
import type { PeerTransport } from "../ports/peer-transport.js";

/** Clocks that differ by no more than this agree. */
const toleranceMs: Duration = 60_000;

type VoterClocksOptions = {
  readonly self: NodeId;
  readonly clock: Pick<Clock, "wall">;
  readonly transport: Pick<PeerTransport, "peerWall">;
  readonly voters: () => readonly NodeId[];
};

export class VoterClocks {
  readonly #options: VoterClocksOptions;

  constructor(options: VoterClocksOptions) {
    this.#options = options;
  }

  /** The time to store in a file. It is never too early, since a downtime is measured from it. */
  stopTime(): number {
    const own = this.#options.clock.wall();
    const { high } = this.#medians(own);
    // ⚑ slow-clock-is-not-stored
    return high > own + toleranceMs ? high : own;
  }

  /** The time at which a downtime ends; undefined if at least half of the clocks disagree. */
  startTime(): number | undefined {
    const own = this.#options.clock.wall();
    const { low, high } = this.#medians(own);
    // ⚑ disputed-clock-measures-nothing
    return low < own - toleranceMs || high > own + toleranceMs ? undefined : own;
  }

  #medians(own: number): { readonly low: number; readonly high: number } {
    const { self, transport, voters } = this.#options;
    const times = [own];
    for (const voter of voters()) {
      const time = voter === self ? undefined : transport.peerWall?.(voter);
      if (time !== undefined) times.push(time);
    }
    times.sort((a, b) => a - b);
    return { low: times[(times.length - 1) >> 1] ?? own, high: times[times.length >> 1] ?? own };
  }
}
