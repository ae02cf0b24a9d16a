// Delays a new primary until its predecessor's lease has expired (PROTOCOL §6.4). This is the
// node's side; the leader's is leader/serve-times.ts.

import { after, distantPast, earlier, type Instant } from "../../../base/time.js";
import type { Epoch, ShardId } from "../../../model/ids.js";
import { maxLeaseDuration, type Settings, withClockDrift } from "../../../model/settings.js";
import type { Shard } from "../../../model/shard-map.js";
import type { ServeAfter, ShardAtEpoch } from "./message.js";

/** The wait of one shard, from the epoch at which this node took it over. */
type Wait = { readonly epoch: Epoch; readonly ordinal: number; readonly until: Instant };

export type TakeoverShard = Pick<Shard, "id" | "epoch" | "ordinal" | "takeover">;

/** The takeover waits of one process. */
export class TakeoverWaits {
  #settings: Settings;
  /**
   * Invariant: a shard is neither served nor released before the wait for exactly its epoch is
   * over, because its previous primary may hold a lease until then (I7). Without an entry it must
   * not serve. Within an epoch `until` only moves earlier: the local estimate and each of the
   * leader's are all upper bounds, so the earliest is safe.
   */
  readonly #waits = new Map<ShardId, Wait>();

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  changeSettings(settings: Settings): void {
    this.#settings = settings;
  }

  /**
   * Starts the wait when this process becomes primary of `shard`. If it was also primary in the
   * previous epoch, no other node served in between, and its own wait continues: an aborted
   * handover or a resumption neither extends nor shortens it ⚑. A clean takeover needs no wait.
   */
  begin(shard: TakeoverShard, now: Instant): void {
    const before = this.#waits.get(shard.id);
    if (before !== undefined && before.epoch >= shard.epoch) return;
    const { epoch, ordinal } = shard;
    const continues = before !== undefined && before.ordinal + 1 === ordinal;
    const until = continues ? before.until : this.#localWaitEnd(shard.takeover, now);
    this.#waits.set(shard.id, { epoch, ordinal, until });
  }

  /** Call this when the process is no longer the shard's primary. */
  remove(shard: ShardId): void {
    this.#waits.delete(shard);
  }

  /** Applies the remaining time reported by the leader, which can only shorten the wait. */
  shorten(wait: ServeAfter, now: Instant): void {
    const own = this.#waits.get(wait.shard);
    if (own === undefined || own.epoch !== wait.epoch) return;
    const until = after(now, withClockDrift(wait.remainingMs, this.#settings));
    this.#waits.set(wait.shard, { ...own, until: earlier(own.until, until) });
  }

  /**
   * Whether the takeover wait at this epoch is over, so that the shard may serve and be released.
   * An earlier release would be unsafe: the successor takes over clean and does not wait ⚑.
   */
  isOver(at: ShardAtEpoch, now: Instant): boolean {
    const wait = this.#waits.get(at.shard);
    return wait !== undefined && wait.epoch === at.epoch && now >= wait.until;
  }

  /** When the shard may serve at this epoch; undefined if this process did not take it over. */
  until(at: ShardAtEpoch): Instant | undefined {
    const wait = this.#waits.get(at.shard);
    return wait?.epoch === at.epoch ? wait.until : undefined;
  }

  #localWaitEnd(takeover: Shard["takeover"], now: Instant): Instant {
    // ⚑ takeover-waits
    return takeover === "clean" ? distantPast : after(now, maxLeaseDuration(this.#settings));
  }
}
