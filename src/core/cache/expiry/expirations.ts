// Expires items when the primary's clock record (TIME) in the replication log passes their deadline
// (PROTOCOL §5). They become invisible at once. Their memory is freed incrementally, and only after
// the record is acknowledged, since a replica may have to roll it back.

import type { Sequence, ShardTime } from "../../../model/ids.js";

/**
 * The expiry of a negative entry. It is before every real expiry, since a shard's time begins at 1.
 * So no read hits the entry, and its grace period determines how long it is valid.
 */
export const neverFresh = 1 as ShardTime;

/** The limit on tracked unacknowledged TIME records. Later ones replace the last. */
const pendingMax = 64;

/** Tracks the time up to which items have expired, and up to which they may be freed. */
export class Expirations {
  /** Items that expire at or before this time are dead. */
  through = 0 as ShardTime;
  /** The record that expired these items. */
  passedAt = 0 as Sequence;
  /** Items that expire at or before this time may be freed. */
  freeable = 0 as ShardTime;
  #pending: { readonly sequence: Sequence; readonly time: ShardTime }[] = [];

  /** Whether a TIME record has expired items that end at this time. */
  hasExpired(endsAt: ShardTime): boolean {
    return endsAt !== 0 && endsAt <= this.through;
  }

  advance(sequence: Sequence, time: ShardTime): void {
    if (time <= this.through) return;
    this.through = time;
    this.passedAt = sequence;
    if (this.#pending.length === pendingMax) this.#pending.pop();
    this.#pending.push({ sequence, time });
  }

  /** Records that all promotable replicas have acknowledged `sequence`. */
  acknowledge(sequence: Sequence): void {
    for (let first = this.#pending[0]; first !== undefined; first = this.#pending[0]) {
      if (first.sequence > sequence) return;
      this.freeable = first.time;
      this.#pending.shift();
    }
  }

  /** Loads another replica's state, in which nothing expired by a record after `sequence`. */
  load(time: ShardTime, sequence: Sequence): void {
    this.through = time;
    this.passedAt = sequence;
    this.freeable = 0 as ShardTime;
    this.#pending = time === 0 ? [] : [{ sequence, time }];
  }
}
