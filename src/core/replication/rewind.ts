// Rolls back the records that a replica has but its new primary lacks (a rewind; PROTOCOL §6.5). It
// refetches every key that they changed, then the shard's metadata, and reports the lost writes.

import type { Instant } from "../../base/time.js";
import { noSequence } from "../../model/sequence.js";
import { type Lineage, type LineagePoint, lastCommon } from "./lineage.js";
import type { Append, Diverged, RewindFetch, RewindResponse, Tables } from "./message.js";
import type { Outbox } from "./outbox.js";
import type { ResyncReason } from "./ready.js";
import type { ReplicaData } from "./replica-data.js";
import type { ResolvedSettings } from "./settings.js";
import { type LostSuffix, lostSuffix, Staging } from "./staging.js";

/** The number of fetch timeouts after which the replica reports its position again. */
const fetchTimeoutsMax = 3;

/** The state of a rewind after a message; a `ResyncReason` means that the replica cannot rewind. */
export type RewindStep = "goes-on" | "complete" | "gap" | "not-asked-for" | ResyncReason;

export type RewindOptions = {
  readonly data: ReplicaData;
  readonly outbox: Outbox;
  readonly settings: () => ResolvedSettings;
  /** Sends a fetch request to the primary. */
  readonly sendFetch: (fetch: Pick<RewindFetch, "offset" | "names">) => void;
};

/** The rewinds of one replica under one epoch. */
export class Rewind {
  readonly #data: ReplicaData;
  readonly #outbox: Outbox;
  readonly #settings: () => ResolvedSettings;
  readonly #sendFetch: RewindOptions["sendFetch"];
  #staging: Staging | undefined;
  /** When the outstanding fetch was sent; undefined means none. */
  #requestedAt: Instant | undefined;
  #timeouts = 0;

  constructor(options: RewindOptions) {
    this.#data = options.data;
    this.#outbox = options.outbox;
    this.#settings = options.settings;
    this.#sendFetch = options.sendFetch;
  }

  /** The staged data, if the replica is rewinding. */
  get staging(): Staging | undefined {
    return this.#staging;
  }

  /** Begins a rewind, or continues it in a new round with the data already staged. */
  begin({ common }: Diverged, now: Instant): RewindStep {
    const data = this.#data;
    if (!data.complete || common >= data.last) return "not-asked-for";
    this.#timeouts = 0;
    if (this.#staging?.common !== common) {
      const suffix = lostSuffix(data, common);
      if (suffix === undefined) return "log-too-short";
      // ⚑ rewind-is-staged
      const bytesMax = Math.min(this.#settings().rewindBytesMax, data.log.share);
      this.#staging = new Staging(common, suffix, bytesMax);
    }
    return this.#resume(this.#staging, now);
  }

  receiveResponse(message: RewindResponse, now: Instant): RewindStep {
    const staging = this.#staging;
    if (staging === undefined || !staging.addResponse(message)) return "not-asked-for";
    this.#timeouts = 0;
    this.#requestedAt = undefined;
    return this.#resume(staging, now);
  }

  receiveTables(message: Tables, now: Instant): RewindStep {
    const staging = this.#staging;
    if (staging === undefined || !staging.addTables(message)) return "not-asked-for";
    this.#timeouts = 0;
    this.#requestedAt = now;
    return this.#resume(staging, now);
  }

  receiveRecords(message: Append, now: Instant): RewindStep {
    const staging = this.#staging;
    if (staging === undefined) return "not-asked-for";
    return staging.addRecords(message) ? this.#resume(staging, now) : "gap";
  }

  /** Retries a request that timed out. Returns false after too many attempts. */
  tick(now: Instant): boolean {
    if (this.#requestedAt === undefined || now - this.#requestedAt < this.#settings().retryMs)
      return true;
    if (++this.#timeouts > fetchTimeoutsMax) return false;
    this.#requestedAt = undefined;
    if (this.#staging !== undefined) this.#resume(this.#staging, now);
    return true;
  }

  /** Stops requests until the primary knows the replica's position. */
  pause(): void {
    this.#requestedAt = undefined;
    this.#timeouts = 0;
  }

  /** Discards the staged data; the store is unaffected. */
  abandon(): void {
    this.#staging = undefined;
    this.pause();
  }

  /**
   * Switches to the staged data once the rewind is complete, and reports the result.
   * @throws any error of the store, leaving the replica half switched
   */
  switch(): void {
    const staging = this.#staging;
    if (staging === undefined) return;
    const data = this.#data;
    const abandoned = data.last;
    this.abandon();
    staging.switch(data);
    // Fetched pages may belong to an item that no longer exists.
    data.store.complete(data.last);
    const { common, suffix } = staging;
    const keysFetched = suffix.names.length;
    this.#outbox.record({ kind: "rewound", common, abandoned, to: data.last, keysFetched });
    this.#reportLoss(suffix, data.lineage);
  }

  /** Reports the records that a deposed primary loses by being emptied without a rewind. */
  reportAbandoned(surviving: LineagePoint): void {
    const data = this.#data;
    const common = lastCommon(data, surviving) ?? noSequence;
    const ledEpoch = data.lineage.findLast(({ epoch }, index) => {
      const end = data.lineage[index + 1]?.inherited ?? data.last;
      return data.led.has(epoch) && end > common;
    });
    if (ledEpoch === undefined) {
      this.#reportLoss({ lostCount: 0, primaryEpoch: data.lastPrimaryEpoch }, surviving.lineage);
      return;
    }
    const suffix = lostSuffix(data, common);
    if (suffix !== undefined) this.#reportLoss(suffix, surviving.lineage);
    else this.#outbox.record({ kind: "loss-uncounted", fromEpoch: ledEpoch.epoch });
  }

  /** Requests the next keys, or finally the tables, unless a request is outstanding. */
  #resume(staging: Staging, now: Instant): RewindStep {
    if (staging.isTooLarge) return "staging-too-large";
    // Even a rewind that cannot succeed finishes its fetch, which invalidates lost writes (§6.6).
    if (staging.complete) return staging.hasDirtyConflict ? "dirty-conflict" : "complete";
    if (staging.isFetched) this.#requestedAt = undefined;
    else if (this.#requestedAt === undefined) {
      this.#requestedAt = now;
      this.#sendFetch(staging.nextFetch(this.#settings().chunkBytes));
    }
    return "goes-on";
  }

  #reportLoss(loss: Pick<LostSuffix, "primaryEpoch" | "lostCount">, surviving: Lineage): void {
    const { primaryEpoch, lostCount } = loss;
    if (primaryEpoch === undefined) return;
    const successor = surviving.find(({ epoch }) => epoch > primaryEpoch)?.epoch;
    if (successor === undefined) return;
    // ⚑ loss-is-counted
    this.#outbox.reportLoss({ fromEpoch: primaryEpoch, toEpoch: successor, lostCount });
  }
}
