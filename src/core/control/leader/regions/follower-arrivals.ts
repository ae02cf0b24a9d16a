// Polls new read replicas until they have caught up. The old ones stay until then, so that reads
// remain local to the region.

import { after, type Duration, distantPast, type Instant } from "../../../../base/time.js";
import type { NodeId, ShardId, Term } from "../../../../model/ids.js";
import { hasMember, type Member, type Shard } from "../../../../model/shard-map.js";
import type { PositionQuery, PositionResponse } from "../../lease/message.js";
import type { PlanTime } from "../plan-time.js";
import { type CandidatePosition, type PositionRequest, PositionRounds } from "../positions.js";

/** Keeps round numbers distinct from those of failovers and promotions. */
const roundOffset = 2 ** 33;
/** The pause between two rounds. */
const pauseMs: Duration = 250;
/** A failover's timeout adapts to the nearest region, and would miss the others' responses. */
const timeoutMs: Duration = 1000;

/** Tracks the requests of one leader term. */
export class FollowerArrivals {
  readonly #positions: PositionRounds;
  #responses: ReadonlyMap<ShardId, readonly CandidatePosition[]> = new Map();
  #requestedAt: Instant = distantPast;

  constructor(term: Term) {
    this.#positions = new PositionRounds(term, roundOffset);
  }

  /** Returns false for a response from another round. */
  onResponse(from: NodeId, response: PositionResponse): boolean {
    return this.#positions.onResponse(from, response);
  }

  /** Closes the round if it is complete. Its responses are valid until the next call. */
  check(time: PlanTime): void {
    const isOver = this.#positions.isRoundOverAfter(timeoutMs, time);
    this.#responses = isOver ? this.#positions.finish() : new Map();
  }

  /** Whether these replicas have all items, according to the round that has just ended. */
  haveCaughtUp({ id, coldEpoch }: Shard, members: readonly Member[]): boolean {
    // A replica's items from before the last cold start are invalid.
    const complete = (this.#responses.get(id) ?? [])
      .filter(({ tailEpoch }) => tailEpoch >= coldEpoch)
      .map(({ member }) => member);
    return members.every((member) => hasMember(complete, member));
  }

  /** Begins the next round, unless one is in progress. */
  beginRound(
    requests: readonly PositionRequest[],
    time: PlanTime,
  ): readonly { readonly to: NodeId; readonly message: PositionQuery }[] {
    if (requests.length === 0 || this.#positions.shards !== undefined) return [];
    if (!time.hasPassed(after(this.#requestedAt, pauseMs))) return [];
    this.#requestedAt = time.now;
    return this.#positions.begin(requests, time.now);
  }
}
