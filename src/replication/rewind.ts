// Rolls back the records that a replica has but its new primary lacks (a rewind; PROTOCOL §6.5). It
// refetches every key that they changed, then the shard's metadata, and reports the lost writes.

import type { Instant } from "../base/time.js";
import { noSequence } from "../model/sequence.js";
import { type Lineage, type LineagePoint, lastCommon } from "./lineage.js";
import type { Append, Diverged, RewindAnswer, RewindFetch, Tables } from "./message.js";
import type { Outbox } from "./outbox.js";
import type { FullReason } from "./ready.js";
import type { ResolvedSettings } from "./settings.js";
import type { ShardCopy } from "./shard-copy.js";
import { type LostSuffix, lostSuffix, Staging } from "./staging.js";

/** Unanswered fetches before the replica reports its position again. */
const unansweredFetchesMax = 3;

/** The state of a rewind after a message; a `FullReason` means that the replica cannot rewind. */
export type RewindStep = "goes-on" | "complete" | "gap" | "not-asked-for" | FullReason;

export type RewindOptions = {
  readonly copy: ShardCopy;
  readonly outbox: Outbox;
  readonly settings: () => ResolvedSettings;
  /** Asks the primary. */
  readonly ask: (fetch: Pick<RewindFetch, "offset" | "names">) => void;
};

/** The rewinds of one replica under one epoch. */
export class Rewind {
  readonly #copy: ShardCopy;
  readonly #outbox: Outbox;
  readonly #settings: () => ResolvedSettings;
  readonly #ask: RewindOptions["ask"];
  #staging: Staging | undefined;
  /** When the unanswered fetch was sent; undefined = none. */
  #askedAt: Instant | undefined;
  #unanswered = 0;

  constructor(options: RewindOptions) {
    this.#copy = options.copy;
    this.#outbox = options.outbox;
    this.#settings = options.settings;
    this.#ask = options.ask;
  }

  /** The data set aside, if the replica is rewinding. */
  get staging(): Staging | undefined {
    return this.#staging;
  }

  /** Begins a rewind, or continues it in a new round with the data set aside. */
  begin({ common }: Diverged, now: Instant): RewindStep {
    const copy = this.#copy;
    if (!copy.complete || common >= copy.last) return "not-asked-for";
    this.#unanswered = 0;
    if (this.#staging?.common !== common) {
      const suffix = lostSuffix(copy, common);
      if (suffix === undefined) return "log-too-short";
      // ⚑ rewind-is-staged
      const bytesMax = Math.min(this.#settings().rewindBytesMax, copy.log.share);
      this.#staging = new Staging(common, suffix, bytesMax);
    }
    return this.#goOn(this.#staging, now);
  }

  takeAnswer(message: RewindAnswer, now: Instant): RewindStep {
    const staging = this.#staging;
    if (staging === undefined || !staging.addAnswer(message)) return "not-asked-for";
    this.#unanswered = 0;
    this.#askedAt = undefined;
    return this.#goOn(staging, now);
  }

  takeTables(message: Tables, now: Instant): RewindStep {
    const staging = this.#staging;
    if (staging === undefined || !staging.addTables(message)) return "not-asked-for";
    this.#unanswered = 0;
    this.#askedAt = now;
    return this.#goOn(staging, now);
  }

  takeRecords(message: Append, now: Instant): RewindStep {
    const staging = this.#staging;
    if (staging === undefined) return "not-asked-for";
    return staging.addRecords(message) ? this.#goOn(staging, now) : "gap";
  }

  /** Repeats an unanswered request. False = it stayed unanswered too often. */
  tick(now: Instant): boolean {
    if (this.#askedAt === undefined || now - this.#askedAt < this.#settings().retryMs) return true;
    if (++this.#unanswered > unansweredFetchesMax) return false;
    this.#askedAt = undefined;
    if (this.#staging !== undefined) this.#goOn(this.#staging, now);
    return true;
  }

  /** Stops requests until the primary knows the replica's position. */
  pause(): void {
    this.#askedAt = undefined;
    this.#unanswered = 0;
  }

  /** Discards the data set aside, never what the replica holds. */
  abandon(): void {
    this.#staging = undefined;
    this.pause();
  }

  /**
   * Makes the switch after the step "complete", and reports the result.
   * @throws what the store throws; then the replica is half switched
   */
  switch(): void {
    const staging = this.#staging;
    if (staging === undefined) return;
    const copy = this.#copy;
    const abandoned = copy.last;
    this.abandon();
    staging.switch(copy);
    const { common, suffix } = staging;
    const keysFetched = suffix.names.length;
    this.#outbox.note({ kind: "rewound", common, abandoned, to: copy.last, keysFetched });
    this.#reportLoss(suffix, copy.lineage);
  }

  /** Reports the records that a deposed primary loses by being emptied without a rewind. */
  reportAbandoned(surviving: LineagePoint): void {
    const copy = this.#copy;
    const common = lastCommon(copy, surviving) ?? noSequence;
    const led = copy.lineage.findLast(({ epoch }, index) => {
      const end = copy.lineage[index + 1]?.inherited ?? copy.last;
      return copy.led.has(epoch) && end > common;
    });
    if (led === undefined) {
      const nothing = { names: [], lostCount: 0, ledEpoch: copy.ledLast };
      this.#reportLoss(nothing, surviving.lineage);
      return;
    }
    const suffix = lostSuffix(copy, common);
    if (suffix !== undefined) this.#reportLoss(suffix, surviving.lineage);
    else this.#outbox.note({ kind: "loss-uncounted", fromEpoch: led.epoch });
  }

  /** Asks for the next keys, or finally for the tables, unless an answer is awaited. */
  #goOn(staging: Staging, now: Instant): RewindStep {
    if (staging.tooLarge) return "staging-too-large";
    if (staging.complete) return "complete";
    if (staging.answered) this.#askedAt = undefined;
    else if (this.#askedAt === undefined) {
      this.#askedAt = now;
      this.#ask(staging.nextFetch(this.#settings().chunkBytes));
    }
    return "goes-on";
  }

  #reportLoss({ ledEpoch, lostCount }: LostSuffix, surviving: Lineage): void {
    if (ledEpoch === undefined) return;
    const successor = surviving.find(({ epoch }) => epoch > ledEpoch)?.epoch;
    if (successor === undefined) return;
    // ⚑ loss-is-counted
    this.#outbox.reportLoss({ fromEpoch: ledEpoch, toEpoch: successor, lostCount });
  }
}
