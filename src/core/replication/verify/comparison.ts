// Tracks the check that one replica has the same items as its primary, which compares checksums of
// key ranges. Invariant: each key hash is in exactly one range that is waiting, in flight or
// compared, so lost and repeated messages change no count.

import { after, type Duration, distantPast, type Instant } from "../../../base/time.js";
import { scanEnd } from "../../../model/shard-store.js";
import type { HashRange, IncompleteReason, RangeDigest } from "../../../model/verification.js";
import type { CheckResult } from "../message.js";
import { Findings } from "./range-check.js";

const rangesInFlightMax = 8;
/** How long a response may take, and how long a busy replica is left alone. */
export const retryMs = { lost: 2000, busy: 50 };
/** A comparison that has been held up for this long is incomplete. */
const stallMs: Duration = 10_000;

/** The primary's items are kept, since writes will have changed them when the response arrives. */
type SentRange = RangeDigest & { readonly from: number; readonly at: Instant };

export class Comparison {
  readonly findings = new Findings();
  readonly primaryFindings = new Findings();
  /** The key hashes and the primary's items that have been compared. */
  hashes = 0;
  items = 0;
  failure: IncompleteReason | undefined;
  /** The last one is next. */
  readonly #waiting: HashRange[];
  readonly #inFlight = new Map<number, SentRange>();
  #pausedUntil: Instant = distantPast;
  #stalledSince: Instant | undefined;

  /** @param start the first hash. It varies, so that interrupted passes cover different items. */
  constructor(start: number) {
    this.#waiting = [
      { from: 0, to: start },
      { from: start, to: scanEnd },
    ].filter(({ from, to }) => from < to);
  }

  get isRunning(): boolean {
    return this.failure === undefined && this.hashes < scanEnd;
  }

  /** The range to check now, if any. Follow with {@link recordSent} or {@link recordStall}. */
  next(now: Instant): HashRange | undefined {
    for (const [id, { from, to, at }] of this.#inFlight) {
      if (now - at < retryMs.lost) break;
      this.#inFlight.delete(id);
      // ⚑ lost-check-is-repeated
      this.#waiting.push({ from, to });
      this.recordStall("unresponsive", now);
    }
    const maySend = this.#inFlight.size < rangesInFlightMax && now >= this.#pausedUntil;
    return this.isRunning && maySend ? this.#waiting.at(-1) : undefined;
  }

  recordSent(id: number, { from, to }: HashRange, digest: RangeDigest, now: Instant): void {
    this.#waiting.pop();
    if (digest.to < to) this.#waiting.push({ from: digest.to, to });
    this.#inFlight.set(id, { from, to: digest.to, items: digest.items, at: now });
  }

  recordStall(reason: IncompleteReason, now: Instant): void {
    this.#stalledSince ??= now;
    if (now - this.#stalledSince >= stallMs) this.fail(reason);
  }

  fail(reason: IncompleteReason): void {
    if (this.isRunning) this.failure = reason;
    this.#inFlight.clear();
  }

  /** Returns whether the response has compared anything. */
  receive({ id, to, digests }: Pick<CheckResult, "id" | "to" | "digests">, now: Instant): boolean {
    const sent = this.#inFlight.get(id);
    if (sent === undefined || to < sent.from || to > sent.to) return false;
    this.#inFlight.delete(id);
    if (to < sent.to) this.#waiting.push({ from: to, to: sent.to });
    if (to === sent.from) {
      this.#pausedUntil = after(now, retryMs.busy);
      this.recordStall("catching-up", now);
      return false;
    }
    const own = to < sent.to ? sent.items.filter(({ hash }) => hash < to) : sent.items;
    this.#stalledSince = undefined;
    this.hashes += to - sent.from;
    this.items += own.length;
    this.primaryFindings.addDamaged(own);
    this.findings.addDamaged(digests ?? own);
    if (digests !== undefined) this.findings.addDifferences(own, digests);
    return true;
  }
}
