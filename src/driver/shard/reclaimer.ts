// Frees expired and invalidated items, and runs the engine's maintenance, as background work. Each
// tick samples a few replicas, and a sweep continues for as long as the samples are worth it.

import type { ShardId } from "../../model/ids.js";
import type { Background, Job, Priority } from "../background.js";

/** While there is nothing to free, this many replicas are sampled in this many ticks. */
const sampling = { replicas: 5, ticks: 2 };
/** After any tag invalidation, a sample visits this many items, most of them not in a CPU cache. */
const itemsPerSample = { probing: 16, sweeping: 64 };
/** With memory to spare, a sweep continues only if this fraction of a sample was dead. */
const backlogRatio = 1 / 8;
/** The fraction of dead items below which a sweep gains too little for the normal priority. */
const normalRatio = { spare: 1 / 2, underPressure: 1 / 32 };
/** The weight of the last sample in the average fraction of dead items. */
const sampleWeight = 1 / 16;
/** Under memory pressure, a sweep ends after at least this many samples without a dead item. */
const emptySamplesMin = 16;

export type ReclaimerOptions = {
  /** The shards with a replica here. */
  readonly shards: () => Iterable<ShardId>;
  /** Scans about `max` items of one replica and frees the dead ones. Returns the number freed. */
  readonly reclaim: (shard: ShardId, max: number) => number;
  /** Runs one maintenance step of the engine. Returns false when there is nothing to do. */
  readonly maintain: () => boolean;
  /** Whether a replica must be swept even if its samples find nothing. Default: never. */
  readonly isRequired?: (shard: ShardId) => boolean;
  /** Whether writes are evicting items, or are about to. Default: never. */
  readonly isUnderPressure?: () => boolean;
  readonly background: Background;
};

export class Reclaimer {
  readonly #options: ReclaimerOptions;
  readonly #sweep: { priority: Priority; step(): boolean } = {
    priority: "low",
    step: () => this.#sample(),
  };
  readonly #maintenance: Job = { priority: "low", step: () => this.#maintain() };
  #shards: readonly ShardId[] = [];
  /** The index of the replica to sample next. */
  #nextIndex = 0;
  /** The number of samples after which the job ends, unless one of them prolongs it. */
  #remaining = 0;
  #isSweeping = false;
  /** Stays true until the sweep ends, since the first freed items already relieve the pressure. */
  #isUnderPressure = false;
  /** At the last tick. */
  #wasUnderPressure = false;
  #deadRatio = 0;
  #needsMaintenance = false;
  #ticks = 0;

  constructor(options: ReclaimerOptions) {
    this.#options = options;
  }

  /** Whether there is more to free or compact. */
  get isBusy(): boolean {
    return this.#isSweeping || this.#needsMaintenance;
  }

  /**
   * Checks regularly for items to free. Call this every 25 ms.
   * @param ticks the number of ticks that this call covers, which exceeds one when idle
   */
  tick(ticks = 1): void {
    const { background, shards, isUnderPressure } = this.#options;
    this.#ticks += ticks;
    const samples = Math.floor(this.#ticks / sampling.ticks) * sampling.replicas;
    this.#ticks %= sampling.ticks;
    if (samples > 0) {
      this.#shards = [...shards()];
      this.#wasUnderPressure = isUnderPressure?.() === true;
      this.#remaining = Math.max(this.#remaining, samples);
      background.run(this.#sweep);
    }
    background.run(this.#maintenance);
  }

  #maintain(): boolean {
    this.#needsMaintenance = this.#options.maintain();
    return this.#needsMaintenance;
  }

  #sample(): boolean {
    const { reclaim, isRequired } = this.#options;
    const { length } = this.#shards;
    const shard = this.#shards[this.#nextIndex];
    const items =
      this.#isSweeping || this.#wasUnderPressure ? itemsPerSample.sweeping : itemsPerSample.probing;
    const ratio = shard === undefined ? 0 : reclaim(shard, items) / items;
    if (ratio > 0) this.#isUnderPressure ||= this.#wasUnderPressure;
    const mustSweep = shard !== undefined && isRequired?.(shard) === true;
    const hasBacklog = this.#isUnderPressure ? ratio > 0 : ratio >= backlogRatio;
    if (!hasBacklog) this.#nextIndex = this.#nextIndex + 1 < length ? this.#nextIndex + 1 : 0;
    this.#prioritize(mustSweep ? 1 : ratio);
    if (hasBacklog || mustSweep) {
      this.#isSweeping = true;
      // Mass expiry and invalidations usually affect all replicas.
      this.#remaining = Math.max(length, this.#isUnderPressure ? emptySamplesMin : 0);
    } else if (--this.#remaining <= 0) {
      this.#isSweeping = false;
      this.#isUnderPressure = false;
    }
    return this.#remaining > 0;
  }

  #prioritize(deadRatio: number): void {
    this.#deadRatio += (deadRatio - this.#deadRatio) * sampleWeight;
    const min = this.#isUnderPressure ? normalRatio.underPressure : normalRatio.spare;
    this.#sweep.priority = this.#deadRatio >= min ? "normal" : "low";
  }
}
