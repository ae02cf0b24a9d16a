// Polls new read replicas until they have caught up. The old ones stay until then, so that reads
// remain local to the region.

import { after, type Duration, type Instant, longAgo } from "../../../base/time.js";
import type { NodeId, ShardId, Term } from "../../../model/ids.js";
import { hasMember, type Member, type Shard } from "../../../model/shard-map.js";
import type { PositionAnswer, PositionQuery } from "../../lease/message.js";
import type { PlanTime } from "../plan-time.js";
import { type CandidatePosition, type PositionQuestion, PositionRounds } from "../positions.js";

/** Apart from the numbers of failovers' and promotions' rounds. */
const numbersAfter = 2 ** 33;
/** The pause between two rounds. */
const pauseMs: Duration = 250;

/** The questions of one leadership. */
export class FollowerArrivals {
  readonly #positions: PositionRounds;
  #answers: ReadonlyMap<ShardId, readonly CandidatePosition[]> = new Map();
  #askedAt: Instant = longAgo;

  constructor(term: Term) {
    this.#positions = new PositionRounds(term, numbersAfter);
  }

  /** Returns false for an answer from another round. */
  answered(from: NodeId, answer: PositionAnswer): boolean {
    return this.#positions.answered(from, answer);
  }

  /** Ends the round if it is over: its answers count until the next call. */
  look(time: PlanTime): void {
    const isOver = this.#positions.isOver(time, true);
    this.#answers = isOver ? this.#positions.finish() : new Map();
  }

  /** Whether these copies have all items, according to the round that has just ended. */
  haveArrived({ id, coldEpoch }: Shard, members: readonly Member[]): boolean {
    // A copy's items from before the last cold start are void.
    const complete = (this.#answers.get(id) ?? [])
      .filter(({ tailEpoch }) => tailEpoch >= coldEpoch)
      .map(({ member }) => member);
    return members.every((member) => hasMember(complete, member));
  }

  /** Begins the next round, unless one is under way. */
  ask(
    questions: readonly PositionQuestion[],
    time: PlanTime,
  ): readonly { readonly to: NodeId; readonly message: PositionQuery }[] {
    if (questions.length === 0 || this.#positions.shards !== undefined) return [];
    if (!time.hasCome(after(this.#askedAt, pauseMs))) return [];
    this.#askedAt = time.now;
    return this.#positions.begin(questions, time.now);
  }
}
