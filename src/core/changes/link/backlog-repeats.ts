// Decides which invalidations are sent to another region's cluster a second time (PROTOCOL §20).
//
// An application invalidates a product, and then the page that is built from it. A backlog is
// delivered in no particular order, so the target may get the page first, and rebuild it from the
// old product. Keeping the order would need one log for all shards and one request at a time.
// Instead, all that was sent during a backlog is sent again once the backlog has drained.
// A link with jitter is always late somewhere, so a lasting backlog is repeated in rounds.

import { RingBuffer } from "../../../base/ring-buffer.js";
import { distantFuture, type Instant } from "../../../base/time.js";
import { type Arrival, asRepeat, type Batch, earlierArrival, NameSet } from "./name-set.js";

/** A backlog is noticed within this time, so earlier requests cannot have been part of it. */
const recentMs = 3000;
/** How long an unreadable shard of the source may delay the confirmations of the others. */
const sourceWaitMs = 1000;

type Backlog = {
  /** What was sent until the current round closed; undefined before the first one has. */
  round: NameSet | undefined;
  /** The round has drained once the requests that were sent until this time have ended. */
  closedAt: Instant;
  /** What was sent since. */
  open: NameSet;
  /** Whether there was another delay after the round closed, so that `open` needs its own. */
  continues: boolean;
  /** The number of names in the rounds that have drained. */
  drained: number;
};

export class BacklogRepeats {
  readonly #bytesMax: number;
  readonly #inFlight: () => Iterable<Batch>;
  /** The requests that were confirmed just before a backlog. */
  readonly #recent = new RingBuffer<{ readonly batch: Batch; readonly confirmedAt: Instant }>();
  #backlog: Backlog | undefined;
  /** When the source's logs were found to be incompletely read. */
  #sourceLateAt: Instant | undefined;
  /** Whether the source has kept the backlog from ending for too long. */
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
    // ⚑ link-repeats-in-rounds
    this.#hold(since).continues = true;
  }

  /** Reports that a request must be sent again. Its round cannot end before that. */
  onFailure(sentAt: Instant): void {
    const backlog = this.#backlog;
    if (backlog !== undefined && sentAt <= backlog.closedAt) backlog.closedAt = distantFuture;
  }

  /** @param since the source's logs are read completely up to here; undefined means up to now */
  onSourceLate(since: Instant | undefined, now: Instant): void {
    if (since === undefined && this.#sourceLateAt === undefined) return;
    // What the source has just sent belongs to the round too.
    this.#hold(since ?? now).closedAt = distantFuture;
    this.#sourceLateAt = since === undefined ? undefined : (this.#sourceLateAt ?? now);
    if (since === undefined) this.#isWaitOver = false;
  }

  onSend(batch: Batch): void {
    this.#backlog?.open.add(batch);
  }

  onConfirmed(batch: Batch, now: Instant): void {
    if (this.#backlog !== undefined) return;
    const recent = this.#recent;
    recent.push({ batch, confirmedAt: now });
    while ((recent.at(0)?.confirmedAt ?? now) < now - recentMs) recent.shift();
  }

  /**
   * Ends a round that has drained. Call it whenever no invalidation waits to be sent.
   * @param oldestSentAt of the requests in flight, without repeats
   */
  onAllSent(oldestSentAt: () => Instant | undefined, now: Instant): void {
    const backlog = this.#backlog;
    if (backlog === undefined) return;
    if (this.#sourceLateAt !== undefined) {
      this.#isWaitOver = now - this.#sourceLateAt > sourceWaitMs;
      return;
    }
    if (backlog.closedAt === distantFuture) this.#closeRound(backlog, now);
    // ⚑ link-repeats-after-backlog
    if ((oldestSentAt() ?? distantFuture) <= backlog.closedAt) return;
    const { round, open, continues } = backlog;
    const batches = [round, continues ? undefined : open].flatMap((set) => set?.batches() ?? []);
    backlog.drained += round?.size ?? 0;
    // A single invalidation has overtaken nothing.
    if (backlog.drained + open.size > 1) for (const batch of batches) this.due.add(asRepeat(batch));
    if (continues) {
      backlog.round = undefined;
      backlog.closedAt = distantFuture;
      this.onAllSent(oldestSentAt, now);
      return;
    }
    this.#backlog = undefined;
    this.#recent.clear();
  }

  /** The repeats that must be confirmed before their invalidations count as delivered. */
  sets(): NameSet[] {
    return [this.due, ...this.#held()];
  }

  get oldest(): Arrival | undefined {
    const [first, second] = this.#held();
    // ⚑ link-confirms-after-repeat
    return earlierArrival(this.due.oldest, earlierArrival(first?.oldest, second?.oldest));
  }

  #held(): NameSet[] {
    if (this.#backlog === undefined || this.#isWaitOver) return [];
    const { round, open } = this.#backlog;
    return round === undefined ? [open] : [round, open];
  }

  #closeRound(backlog: Backlog, now: Instant): void {
    if (backlog.round === undefined) backlog.round = backlog.open;
    else for (const batch of backlog.open.batches()) backlog.round.add(batch);
    backlog.open = new NameSet(this.#bytesMax);
    backlog.closedAt = now;
    backlog.continues = false;
  }

  #hold(since: Instant): Backlog {
    if (this.#backlog === undefined) {
      const open = new NameSet(this.#bytesMax);
      for (const batch of this.#inFlight()) open.add(batch);
      const closedAt = distantFuture;
      this.#backlog = { round: undefined, closedAt, open, continues: false, drained: 0 };
    }
    const recent = this.#recent;
    for (let last = recent.at(recent.length - 1); last; last = recent.at(recent.length - 1)) {
      if (last.confirmedAt < since) break;
      this.#backlog.open.add(last.batch);
      recent.pop();
    }
    return this.#backlog;
  }
}
