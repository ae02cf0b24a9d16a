// Frees expired and invalidated items in short time slices, to keep request latency low. Each tick
// checks a few replicas; under a backlog, slices run back to back.

import { after, type Duration, type Instant } from "../../base/time.js";
import type { ShardId } from "../../model/ids.js";
import type { Clock } from "../../ports/clock.js";
import type { Timers } from "../../ports/timers.js";

/** Ticks between two checks while there is nothing to free. */
const ticksPerStep = 2;
/** The maximum number of replicas checked in one step. */
const replicasPerStep = 5;
/**
 * The time limit of a step. An item count would be unreliable, because the first thousand items
 * that a process frees take twenty times as long as later ones.
 */
const stepMs: Duration = 1;
/** Items scanned between clock reads, and the maximum per check. */
const itemsPerQuickScan = 64;
const itemsPerCheck = 1024;
/**
 * A replica is assumed to have a backlog if at least this fraction of the checked items was dead.
 */
const backlogRatio = 1 / 8;
/**
 * The pause between steps if all checked items are freed. Four times as long if only half of them
 * are, and so on, since checking live items gains little.
 */
const pauseMs: Duration = 1;
const pauseMsMax: Duration = 20;
/** The count and time limits on engine maintenance steps per tick. */
const maintenanceStepsMax = 64;
const maintenanceMs: Duration = 1;

export type ReclaimerOptions = {
  /** The shards with a replica here. */
  readonly shards: () => Iterable<ShardId>;
  /** Scans about `max` items of one replica and frees the dead ones. Returns the number freed. */
  readonly reclaim: (shard: ShardId, max: number) => number;
  /** Runs one maintenance step of the engine. Returns false when there is nothing to do. */
  readonly maintain: () => boolean;
  /** Whether a write waits for the memory of dead items. Default: never. */
  readonly isUrgent?: () => boolean;
  readonly clock: Clock;
  readonly timers: Timers;
};

export class Reclaimer {
  readonly #options: ReclaimerOptions;
  /** The index of the replica to check next. */
  #nextIndex = 0;
  /**
   * The number of replicas left to check before the next tick. Mass expiry usually affects all of
   * them.
   */
  #remaining = 0;
  #isStepScheduled = false;
  #needsMaintenance = false;
  #isUrgent = false;
  #ticks = 0;
  /** Items that the current step has checked, and freed. */
  #scanned = 0;
  #freed = 0;

  constructor(options: ReclaimerOptions) {
    this.#options = options;
  }

  /** Whether there was more to free or compact than fits in one tick. */
  get isBusy(): boolean {
    return this.#isStepScheduled || this.#needsMaintenance;
  }

  /**
   * Checks regularly for items to free. Call this every 25 ms.
   * @param ticks the number of ticks that this call covers, which exceeds one when idle
   */
  tick(ticks = 1): void {
    const { clock, maintain } = this.#options;
    if (!this.#isStepScheduled) this.#ticks += ticks;
    const steps = Math.floor(this.#ticks / ticksPerStep);
    this.#ticks %= ticksPerStep;
    if (steps > 0) this.#step(steps * replicasPerStep);
    const until = after(clock.now(), maintenanceMs);
    this.#needsMaintenance = maintain();
    for (
      let done = 1;
      done < maintenanceStepsMax && this.#needsMaintenance && clock.now() < until;
      done++
    ) {
      this.#needsMaintenance = maintain();
    }
  }

  /** Checks replicas until one has a backlog, and reschedules itself if one was found recently. */
  #step(visitsMax = replicasPerStep): void {
    const until = after(this.#options.clock.now(), stepMs);
    this.#scanned = 0;
    this.#freed = 0;
    this.#isUrgent = this.#options.isUrgent?.() === true;
    const shards = [...this.#options.shards()];
    for (let visits = 0; visits < visitsMax && !this.#check(shards, until); visits++);
    if (this.#remaining <= 0 && !this.#isUrgent) return;
    this.#isStepScheduled = true;
    const scannedPerFreed = this.#isUrgent ? 1 : this.#scanned / Math.max(1, this.#freed);
    const delayMs = Math.min(pauseMsMax, pauseMs * Math.max(1, scannedPerFreed) ** 2);
    this.#options.timers.after(delayMs, () => {
      this.#isStepScheduled = false;
      this.#step();
    });
  }

  /** Checks the next replica. Returns true if it has a backlog or the time slice is over. */
  #check(shards: readonly ShardId[], until: Instant): boolean {
    const { clock, reclaim } = this.#options;
    const shard = shards[this.#nextIndex];
    let hasBacklog = false;
    for (let items = 0; shard !== undefined && items < itemsPerCheck; items += itemsPerQuickScan) {
      const freed = reclaim(shard, itemsPerQuickScan);
      this.#scanned += itemsPerQuickScan;
      this.#freed += freed;
      hasBacklog = freed >= itemsPerQuickScan * backlogRatio;
      if (clock.now() >= until || !(hasBacklog || this.#isUrgent)) break;
    }
    if (hasBacklog) this.#remaining = shards.length;
    else {
      this.#remaining--;
      this.#nextIndex = this.#nextIndex + 1 < shards.length ? this.#nextIndex + 1 : 0;
    }
    return hasBacklog || clock.now() >= until;
  }
}
