// Creates the background jobs that maintain a node's stores, such as freeing expired items and
// storing the items of large writes.

import type { ShardId } from "../../model/ids.js";
import type { CacheEngine } from "../../model/shard-store.js";
import type { Clock } from "../../ports/clock.js";
import type { Background, Job } from "../background.js";
import type { MemoryDriver } from "../memory/memory-driver.js";
import type { Evictor } from "./evictor.js";
import { Reclaimer } from "./reclaimer.js";
import type { ShardDriver } from "./shard-driver.js";

type UpkeepOptions = {
  readonly engine: CacheEngine;
  readonly background: Background;
  readonly clock: Clock;
  readonly wake: () => void;
};

type UpkeepTable = {
  readonly memory: MemoryDriver;
  readonly evictor: Evictor;
  readonly isSealed: boolean;
  readonly isStopped: boolean;
};

export function reclaimerOf(
  table: UpkeepTable,
  drivers: ReadonlyMap<ShardId, ShardDriver>,
  { engine, background, clock }: UpkeepOptions,
): Reclaimer {
  return new Reclaimer({
    background,
    shards: () => drivers.keys(),
    reclaim: (shard, max) => drivers.get(shard)?.replica.sweep(max) ?? 0,
    maintain: () => !table.isSealed && !table.isStopped && engine.maintain(),
    isUnderPressure: () => table.memory.isUnderPressure(),
    isRequired(shard: ShardId): boolean {
      const driver = drivers.get(shard);
      if (driver === undefined || driver.replica.role() === "none") return false;
      return driver.store.isSweepOverdue || table.evictor.waits.needsReclaiming(clock.now());
    },
  });
}

/** Stores the items of large records. Until it is done, a scan must store all of them at once. */
export function deferredWritesJob({ engine, wake }: UpkeepOptions): Job {
  return {
    priority: "urgent",
    step(): boolean {
      engine.writeDeferred();
      // The new items may exceed a memory limit.
      wake();
      return engine.hasDeferred();
    },
  };
}
