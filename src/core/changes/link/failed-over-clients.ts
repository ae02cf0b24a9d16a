// Decides whether a cluster must repeat its own invalidations for clients that have failed over to
// it (PROTOCOL §20). They still load from their own region's database replicas, so they may store a
// row that this cluster has just invalidated. A repeat costs another load, and removes later writes
// too, so it is made only while such clients announce themselves.

import { distantPast, type Instant } from "../../../base/time.js";
import { type Batch, NameSet } from "./name-set.js";

/** A call may still begin a load this long after its client's last announcement. */
const presenceMs = 30_000;
/** An announcement may arrive this long after its client's first load. */
const announcementDelayMs = 5000;

export class FailedOverClients {
  readonly #bytesMax: number;
  #seenAt: Instant = distantPast;
  #completeAt: Instant = distantPast;
  /** Invalidations that were read until here may have been logged while a client was present. */
  #readLateUntil: Instant = distantPast;
  /** The latest invalidations that were not repeated, in two generations. */
  #skipped: NameSet;
  #skippedBefore: NameSet | undefined;
  #rotatedAt: Instant = distantPast;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#skipped = new NameSet(bytesMax);
  }

  /** Reports that everything that was logged before this time has been read. */
  onComplete(completeAt: Instant): void {
    // It is unknown for a moment after a split.
    if (completeAt > this.#completeAt) this.#completeAt = completeAt;
  }

  /** Call this for each invalidation that is read. */
  onRead(now: Instant): void {
    const isSeen = this.#seenAt !== distantPast;
    if (isSeen && this.#completeAt <= this.#seenAt + presenceMs) this.#readLateUntil = now;
  }

  /** Whether to repeat a batch whose changes a database replica has replayed now. */
  needsRepeat(batch: Batch, now: Instant): boolean {
    // A client that has left since may have stored an old row.
    // ⚑ link-repeats-on-demand
    if (Math.max(this.#seenAt + presenceMs, this.#readLateUntil) >= batch.oldest.at) return true;
    this.#rotate(now);
    this.#skipped.add(batch);
    return false;
  }

  /** Returns the invalidations to repeat after all, since the client may have loaded already. */
  onAnnouncement(now: Instant): Batch[] {
    this.#seenAt = now;
    this.#rotate(now);
    const batches = [this.#skippedBefore, this.#skipped].flatMap((set) => set?.batches() ?? []);
    this.#skipped = new NameSet(this.#bytesMax);
    this.#skippedBefore = undefined;
    // ⚑ link-repeats-before-announcement
    return batches;
  }

  #rotate(now: Instant): void {
    const sinceMs = now - this.#rotatedAt;
    if (sinceMs < announcementDelayMs) return;
    this.#skippedBefore = sinceMs < 2 * announcementDelayMs ? this.#skipped : undefined;
    this.#skipped = new NameSet(this.#bytesMax);
    this.#rotatedAt = now;
  }
}
