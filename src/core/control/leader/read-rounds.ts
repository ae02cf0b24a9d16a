// Schedules the rounds in which the Raft leader confirms that it still leads (ReadIndex), before it
// renews the nodes' leases. A few may be in flight, and they run often enough to show that the
// leader still has a quorum.

import {
  after,
  type Duration,
  distantFuture,
  distantPast,
  type Instant,
} from "../../../base/time.js";

/**
 * The maximum concurrent rounds: a slow round must not stop the next, but rounds must not pile up.
 */
const roundsMax = 3;
/**
 * The pause between two rounds, as a fraction of the heartbeat interval: one round confirms all
 * heartbeats that arrived meanwhile, and replaces the Raft heartbeat due by then.
 */
const intervalFraction = 3 / 8;

/** Round tokens are never reused, even in a later leader term. */
export class LeaseRounds {
  #lastToken = 0;
  readonly #startedAt = new Map<number, Instant>();
  #lastStart: Instant = distantPast;
  #outgoing: number[] = [];

  /** Discards the rounds of the previous leader term. */
  reset(): void {
    this.#startedAt.clear();
    this.#outgoing = [];
    this.#lastStart = distantPast;
  }

  /** Whether another round may begin; nodes send a heartbeat every `heartbeatMs`. */
  mayBegin(now: Instant, heartbeatMs: Duration): boolean {
    return now >= this.nextAt(heartbeatMs);
  }

  /** The earliest time for another round; `distantFuture` while `roundsMax` are in flight. */
  nextAt(heartbeatMs: Duration): Instant {
    if (this.#startedAt.size >= roundsMax) return distantFuture;
    return after(this.#lastStart, heartbeatMs * intervalFraction);
  }

  /** Whether no round began for this interval. */
  isStale(now: Instant, interval: Duration): boolean {
    return now >= after(this.#lastStart, interval);
  }

  /** Begins a round; `drain` returns its token. */
  begin(now: Instant): number {
    const token = ++this.#lastToken;
    this.#startedAt.set(token, now);
    this.#lastStart = now;
    this.#outgoing.push(token);
    return token;
  }

  /** Returns how long the round took; undefined if it belongs to an earlier leader term. */
  finish(token: number, now: Instant): Duration | undefined {
    const startedAt = this.#startedAt.get(token);
    this.#startedAt.delete(token);
    return startedAt === undefined ? undefined : now - startedAt;
  }

  /** Abandons rounds that are older than any lease they could confirm. */
  expire(now: Instant, age: Duration): readonly number[] {
    const expired: number[] = [];
    for (const [token, startedAt] of this.#startedAt) {
      if (now < after(startedAt, age)) continue;
      this.#startedAt.delete(token);
      expired.push(token);
    }
    return expired;
  }

  /** Tokens of rounds to begin. */
  drain(): readonly number[] {
    const drained = this.#outgoing;
    if (drained.length > 0) this.#outgoing = [];
    return drained;
  }
}
