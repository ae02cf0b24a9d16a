// Background eviction. It incrementally evicts whatever exceeds a namespace's memory limit (ADR 42)
// or the memory that a node has granted (ADR 49), and retries the writes that wait for memory.

import { after, type Instant } from "../../base/time.js";
import type { ShardId } from "../../model/ids.js";
import type { CacheEngine } from "../../model/shard-store.js";
import type { MemoryDriver } from "../memory/memory-driver.js";
import { EvictionWaiters } from "./eviction-waiters.js";
import type { ShardDriver } from "./shard-driver.js";

/** The maximum evictions per tick after a budget shrinks; they take a few milliseconds. */
const trimsPerTick = 2000;

/**
 * The limit per tick on consecutive grant-triggered retries that complete no write. A retry can
 * cause a report, and thus the next grant.
 */
const failedRetriesMax = 8;

/**
 * How long a budget may be exceeded after a primary change, since more shards may still add their
 * shares.
 */
const overdraftMs = 30_000;

export class Evictor {
  /** The remaining eviction quota of this tick, shared by all shards. */
  readonly trims = { left: trimsPerTick };
  readonly waits = new EvictionWaiters();
  readonly #engine: CacheEngine;
  readonly #memory: MemoryDriver;
  /** Queues the records that were logged so far for the backups. */
  readonly #replicate: () => void;
  readonly #drivers: ReadonlyMap<ShardId, ShardDriver>;
  /** Whether waiting writes may be retried, because items were evicted or some time has passed. */
  #mayRetryWrites = false;
  #failedRetries = 0;
  /** Undefined means that there is no overdraft. */
  #overdraftsEnd: Instant | undefined;

  constructor(
    engine: CacheEngine,
    drivers: ReadonlyMap<ShardId, ShardDriver>,
    memory: MemoryDriver,
    replicate: () => void,
  ) {
    this.#replicate = replicate;
    this.#memory = memory;
    this.#engine = engine;
    this.#drivers = drivers;
  }

  /** Whether items were evicted since the last tick, or a write waits. */
  get isBusy(): boolean {
    return this.trims.left < trimsPerTick || this.waits.length > 0 || this.#memory.accounts.hasDebt;
  }

  /** Applies a change in which replicas may gain or lose the primary role. */
  reassign(change: () => void, now: Instant): void {
    const hasOverdraft = this.#engine.reassign(change);
    if (hasOverdraft) this.#overdraftsEnd = after(now, overdraftMs);
  }

  expireOverdrafts(now: Instant): void {
    if (this.#overdraftsEnd === undefined) return;
    if (now < this.#overdraftsEnd) return;
    this.#overdraftsEnd = undefined;
    this.#engine.endOverdrafts();
  }

  tick(now: Instant): void {
    this.trims.left = trimsPerTick;
    this.#failedRetries = 0;
    this.waits.expire(now);
    this.#mayRetryWrites = this.waits.length > 0;
    if (!this.#mayRetryWrites) this.#memory.accounts.clearRequests();
  }

  /** Call this at the end of a turn, when all shards have logged their configs. */
  settle(now: Instant): void {
    const memory = this.#memory;
    memory.settle(now);
    const mayRetry = this.waits.length > 0 && this.#failedRetries < failedRetriesMax;
    this.#mayRetryWrites ||= memory.hasNewGrant && mayRetry;
    memory.hasNewGrant = false;
    if (!this.#mustEvict() && this.waits.length === 0) return;
    this.#evictAndRetry(now);
    memory.settle(now);
  }

  #mustEvict(): boolean {
    return this.#engine.needsEviction || this.#memory.accounts.hasDebt;
  }

  #evictAndRetry(now: Instant): void {
    for (let hasEvicted = true; hasEvicted && this.#mustEvict() && this.trims.left > 0; ) {
      hasEvicted = false;
      for (const driver of this.#drivers.values()) if (driver.trim(now)) hasEvicted = true;
      this.#mayRetryWrites ||= hasEvicted;
    }
    if (this.trims.left <= 0) return;
    this.#engine.finishEviction();
    if (!this.#mayRetryWrites) return;
    this.#mayRetryWrites = false;
    this.#memory.accounts.clearRequests();
    const waiting = this.waits.length;
    // A backup needs the evictions of other shards before the write that takes their memory.
    if (waiting > 0) this.#replicate();
    this.waits.retry(now);
    this.#failedRetries = this.waits.length < waiting ? 0 : this.#failedRetries + 1;
  }
}
