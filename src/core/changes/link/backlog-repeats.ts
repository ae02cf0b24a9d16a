// Decides which invalidations a lane sends a second time (PROTOCOL §20).
//
// An application invalidates a product, and then the page that is built from it. A backlog is
// delivered in no particular order, so the target may get the page first, and rebuild it from the
// old product. Keeping the order would need one log for all shards and one request at a time.
// Instead, all that was sent during a backlog is sent again once the backlog has drained.

import { RingBuffer } from "../../../base/ring-buffer.js";
import { distantFuture, distantPast, type Instant } from "../../../base/time.js";
import { type Arrival, asRepeat, type Batch, earlierArrival, NameSet } from "./name-set.js";

/** A backlog is noticed within this time, so earlier requests cannot have been part of it. */
const recentMs = 3000;
/** How long an unreadable shard of the source may delay the confirmations of the others. */
const sourceWaitMs = 1000;

export class BacklogRepeats {
  readonly #bytesMax: number;
  readonly #inFlight: () => Iterable<Batch>;
  readonly #recent = new RingBuffer<{ readonly batch: Batch; readonly confirmedAt: Instant }>();
  /** What was sent during the current backlog; undefined while there is none. */
  #held: NameSet | undefined;
  /** The backlog has drained once the requests that were sent until this time have ended. */
  #lastSentAt: Instant = distantPast;
  /** When the source's logs were found to be incompletely read. */
  #sourceLateAt: Instant | undefined;
  /** Whether only the source keeps the backlog from ending, and has done so for too long. */
  #isWaitOver = false;
  /** The repeats that may be sent now. */
  readonly due: NameSet;

  /** @param inFlight the requests in flight, without repeats */
  constructor(bytesMax: number, inFlight: () => Iterable<Batch>) {
    this.#bytesMax = bytesMax;
    this.#inFlight = inFlight;
    this.due = new NameSet(bytesMax);
  }

  /** Reports that invalidations may have overtaken each other since this time. */
  onBacklog(since: Instant): void {
    this.#hold(since);
    this.#lastSentAt = distantFuture;
    this.#isWaitOver = false;
  }

  /** @param since the source's logs are read completely up to here; undefined means up to now */
  onSourceLate(since: Instant | undefined, now: Instant): void {
    if (since === undefined && this.#sourceLateAt === undefined) return;
    // What the source has just sent belongs to the backlog too.
    if (since === undefined) this.onBacklog(now);
    else this.#hold(since);
    this.#sourceLateAt = since === undefined ? undefined : (this.#sourceLateAt ?? now);
  }

  onSend(batch: Batch): void {
    this.#held?.add(batch);
  }

  onConfirmed(batch: Batch, now: Instant): void {
    const recent = this.#recent;
    recent.push({ batch, confirmedAt: now });
    while ((recent.at(0)?.confirmedAt ?? now) < now - recentMs) recent.shift();
  }

  /**
   * Ends a backlog that has drained. Call it whenever no invalidation waits to be sent.
   * @param oldestSentAt of the requests in flight, without repeats
   */
  onAllSent(oldestSentAt: () => Instant | undefined, now: Instant): void {
    const held = this.#held;
    if (held === undefined) return;
    if (this.#lastSentAt === distantFuture) this.#lastSentAt = now;
    // ⚑ link-repeats-after-backlog
    if ((oldestSentAt() ?? distantFuture) <= this.#lastSentAt) return;
    if (this.#sourceLateAt !== undefined) {
      this.#isWaitOver = now - this.#sourceLateAt > sourceWaitMs;
      return;
    }
    this.#held = undefined;
    this.#recent.clear();
    // A single invalidation has overtaken nothing.
    if (held.size > 1) for (const batch of held.batches()) this.due.add(asRepeat(batch));
  }

  /** The repeats that must be confirmed before their invalidations count as delivered. */
  sets(): NameSet[] {
    return this.#held === undefined || this.#isWaitOver ? [this.due] : [this.due, this.#held];
  }

  get oldest(): Arrival | undefined {
    // ⚑ link-confirms-after-repeat
    return earlierArrival(this.due.oldest, this.#isWaitOver ? undefined : this.#held?.oldest);
  }

  #hold(since: Instant): void {
    if (this.#held === undefined) {
      this.#held = new NameSet(this.#bytesMax);
      for (const batch of this.#inFlight()) this.#held.add(batch);
    }
    const recent = this.#recent;
    for (let last = recent.at(recent.length - 1); last; last = recent.at(recent.length - 1)) {
      if (last.confirmedAt < since) return;
      this.#held.add(last.batch);
      recent.pop();
    }
  }
}
