// A cache engine with injectable allocation failures. An operation that cannot allocate must fail
// without side effects.

import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import type { CacheEngine } from "../../../src/model/shard-store.js";
import type { FuzzLimits } from "./fuzz-model.js";

export class FuzzNode {
  readonly engine: CacheEngine;
  isOutOfMemory = false;

  /** @param pageBytes small pages are allocated, filled and freed more often */
  constructor(limits: FuzzLimits, pageBytes: number) {
    const allocate = (bytes: number) => (this.isOutOfMemory ? undefined : new ArrayBuffer(bytes));
    this.engine = createCacheEngine({ limits, memory: { pageBytes, allocate } });
  }

  /** Applies a change to a replica, retrying with more memory if it runs out. */
  applyWithRetry(change: () => void): void {
    try {
      change();
    } catch (error) {
      if (!this.isOutOfMemory || (error as Error).name !== "OutOfMemory") throw error;
      this.isOutOfMemory = false;
      change();
    }
  }
}
