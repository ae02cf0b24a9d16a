// Protects the application and its database while the cache is unavailable. A circuit breaker keeps
// callers from waiting for a dead cache, and a limit bounds the loads that bypass it.

import { getOrCreate } from "../../base/maps.js";
import { FallbackValues } from "./fallback-values.js";
import { LocalPermits } from "./local-permits.js";
import { OriginRateLimiter } from "./origin-rate-limiter.js";
import { SharedByKey } from "./shared-by-key.js";

/** The number of consecutive failures that opens the circuit breaker. */
const failuresMax = 5;
/** One failure that took at least this many milliseconds opens the breaker at once. */
const slowFailureMs = 1000;
/** Milliseconds between probes of an unavailable cache. */
const probeMs = 1000;

/** Milliseconds after an outage in which nodes may still lose the responses that carry leases. */
const settlingMs = 10_000;

/** A rate-limited caller, which is woken early if the cache recovers. */
type Sleeper = () => void;

/** The loads of one client that bypass the cache. */
export class Fallback {
  #failures = 0;
  #nextProbe = 0;
  #recoveredAt = Number.NEGATIVE_INFINITY;
  readonly permits = new LocalPermits();
  readonly values = new FallbackValues();
  /** Load pacing by namespace, based on the nodes' reports about its origin. */
  readonly #limiters: Map<string, OriginRateLimiter>;
  readonly #sleepers = new Set<Sleeper>();
  readonly #probes = new Map<string, SharedByKey<Promise<unknown>>>();

  /** @param sibling shares its rate limits with this one */
  constructor(sibling?: Fallback) {
    this.#limiters = sibling === undefined ? new Map() : sibling.#limiters;
  }

  /** Whether loads bypass the cache because of recent failures. */
  get isOpen(): boolean {
    return this.#failures >= failuresMax;
  }

  /** Whether the caller should probe the cache now, besides its own load. */
  mayProbe(now: number): boolean {
    if (now < this.#nextProbe) return false;
    this.#nextProbe = now + probeMs;
    return true;
  }

  /** Whether a call that began at this `performance.now()` overlaps the end of an outage. */
  wasRecovering(startedAt: number): boolean {
    return startedAt < this.#recoveredAt + settlingMs;
  }

  /** Records the end of an outage that need not have opened the breaker. */
  recordRecovery(): void {
    this.#recoveredAt = performance.now();
    this.values.clear();
    this.recordSuccess();
  }

  recordSuccess(): void {
    if (this.#failures > 0) this.values.clear();
    if (this.isOpen) this.#recoveredAt = performance.now();
    this.#failures = 0;
    if (this.#sleepers.size === 0) return;
    for (const resume of this.#sleepers) resume();
    this.#sleepers.clear();
  }

  /** In-flight cache requests, which also serve as availability probes for other callers. */
  probesOf(namespace: string): SharedByKey<Promise<unknown>> {
    return getOrCreate(this.#probes, namespace, () => new SharedByKey());
  }

  /** How fast this client may load the namespace's values without the cache. */
  limiterOf(namespace: string): OriginRateLimiter {
    return getOrCreate(this.#limiters, namespace, () => new OriginRateLimiter());
  }

  /** Waits this many milliseconds, or until the cache responds. Returns whether it did. */
  pause(milliseconds: number): Promise<boolean> {
    return new Promise((resolve) => {
      const wake: Sleeper = () => {
        clearTimeout(timer);
        resolve(true);
      };
      const timer = setTimeout(() => {
        this.#sleepers.delete(wake);
        resolve(false);
      }, milliseconds);
      this.#sleepers.add(wake);
    });
  }

  /** Records that the cache was found unavailable after `waitedMs`. */
  recordFailure(now: number, waitedMs: number): void {
    this.#failures += waitedMs < slowFailureMs ? 1 : failuresMax;
    if (this.isOpen) this.#nextProbe = now + probeMs;
  }
}
