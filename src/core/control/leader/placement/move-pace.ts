// Throttles the moves of a rebalance or drain, so that background work does not slow clients down.

import { after, type Duration, type Instant } from "../../../../base/time.js";
import { hasMember, type Member, type Shard, sameMember } from "../../../../model/shard-map.js";
import type { MoveRecord } from "../../state/operation.js";
import type { LeaderView } from "../roster.js";

/** One concurrent move per this many nodes, which leaves the others free for clients. */
const nodesPerMove = 4;
/** A move is followed by a pause of its own duration, up to this limit. */
const pauseMsMax: Duration = 250;

/** Paces moves for one leader term. */
export class MoveThrottle {
  readonly #throttle = new TransferThrottle();

  /**
   * How many more moves of a rebalance or drain may begin now. Slow moves and moves that wait for a
   * node do not count.
   */
  capacity(moves: readonly MoveRecord[], cluster: LeaderView): number {
    const { state, roster, slow } = cluster;
    const active = roster.active.map(({ member }) => member);
    const inProgress = moves.filter(
      ({ phase, what, parent, shard, from, to }) =>
        phase === "moving" &&
        !isTransferDone(state.shards[shard], from, to) &&
        what === "copy" &&
        parent !== 0 &&
        !slow.has(shard) &&
        // A move to a node that is down or temporarily drained may stall indefinitely.
        hasMember(active, to),
    );
    return this.#throttle.capacity(
      inProgress.map(({ id }) => id),
      cluster,
    );
  }
}

/** Paces transfers that are identified by a number. */
export class TransferThrottle {
  /** The start time of each transfer in progress. */
  #startTimes: ReadonlyMap<number, Instant> = new Map();
  #pausedUntil: readonly Instant[] = [];

  /** Returns how many more transfers may start now. */
  capacity(inProgress: readonly number[], { roster, time }: LeaderView): number {
    const startTimes = new Map(inProgress.map((id) => [id, this.#startTimes.get(id) ?? time.now]));
    const pauses = [...this.#startTimes]
      .filter(([id]) => !startTimes.has(id))
      .map(([, since]) => after(time.now, Math.min(time.now - since, pauseMsMax)));
    this.#pausedUntil = [...this.#pausedUntil, ...pauses].filter((until) => !time.hasPassed(until));
    this.#startTimes = startTimes;
    const concurrency = Math.max(1, Math.floor(roster.active.length / nodesPerMove));
    return concurrency - inProgress.length - this.#pausedUntil.length;
  }
}

/** Whether the move only has to drop the old replica, which costs nothing. */
export function isTransferDone(shard: Shard | undefined, from: Member, to: Member): boolean {
  return shard !== undefined && hasMember(shard.inSync, to) && !sameMember(shard.primary, from);
}
