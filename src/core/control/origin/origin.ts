// A node's admission control for loads from one backing database, or origin (PROTOCOL §C5): which
// loads may start and which keys wait. A load holds its permit until the caller reports completion
// or it times out.

import type { Random } from "../../../base/random.js";
import { RateBucket } from "../../../base/rate-bucket.js";
import type { Duration, Instant } from "../../../base/time.js";
import type { NamespaceConfig } from "../../../model/namespace-config.js";
import { AdaptiveLimit } from "./adaptive-limit.js";
import { CircuitBreaker } from "./breaker.js";
import { FailedKeys } from "./failed-keys.js";
import type { KeyAddress } from "./key-address.js";
import { permitsOf } from "./shares.js";

type Load = { readonly address: KeyAddress; startedAt: Instant; until: Instant };

/**
 * A load's outcome. `unused` means that it never queried the origin or that its caller left, so it
 * does not reflect origin health.
 */
export type LoadStatus = "worked" | "failed" | "unused";

/** The burst size, as a fraction of one second's loads. */
const burstFraction = 0.1;
/** The number of loads in the average duration. */
const averagedLoads = 50;

export class Origin {
  #config: NamespaceConfig;
  /** The permits that the leader granted last. */
  #granted = 0;
  readonly #loads = new Map<string, Load>();
  /** Keys with waiting callers, in arrival order, and keys that are backing off. */
  readonly #queue = new Set<KeyAddress>();
  readonly #backingOff = new Set<KeyAddress>();
  /** Keys admitted to load. */
  readonly #admitted = new Set<KeyAddress>();
  readonly #failedKeys: FailedKeys;
  readonly #breaker: CircuitBreaker;
  readonly #rate = new RateBucket();
  #adaptive = new AdaptiveLimit();
  #loadMs = 0;
  #sampleCount = 0;

  constructor(config: NamespaceConfig, random: Random) {
    this.#config = config;
    this.#failedKeys = new FailedKeys(random);
    this.#breaker = new CircuitBreaker(random);
  }

  reconfigure(config: NamespaceConfig, now: Instant): void {
    if (!config.originAdaptive) this.#adaptive = new AdaptiveLimit();
    this.#config = config;
    this.#changeRate(now);
  }

  /** Applies a new grant of permits from the leader. */
  setPermits(permits: number, now: Instant): void {
    if (permits === this.#granted) return;
    this.#granted = permits;
    this.#changeRate(now);
  }

  /** The permits that this node holds, and the number that it could use. */
  get report(): { readonly held: number; readonly wanted: number } {
    const isLimited = this.#config.originConcurrency > 0;
    const held = isLimited ? Math.max(this.#granted, this.#loads.size) : this.#granted;
    const waiting = this.#breaker.isOpen ? Math.min(1, this.#queue.size) : this.#queue.size;
    const wanted = Math.min(this.#loads.size + waiting, this.#adaptive.limit, this.#totalPermits());
    return { held, wanted };
  }

  get running(): number {
    return this.#loads.size;
  }

  get waiting(): number {
    return this.#queue.size + this.#backingOff.size;
  }

  get isOpen(): boolean {
    return this.#breaker.isOpen;
  }

  /** The longest time that a load may take. */
  get timeoutMs(): Duration {
    return this.#config.originTimeoutMs;
  }

  /** The loads per second that the origin accepts from this node; undefined if unknown. */
  get perSecond(): number | undefined {
    const { originRate, originConcurrency } = this.#config;
    const part = this.#granted / this.#totalPermits();
    const byRate = originRate > 0 ? originRate * part : undefined;
    if (originConcurrency === 0 || this.#sampleCount === 0) return byRate;
    const byPermits = (this.#granted * 1000) / Math.max(1, this.#loadMs);
    return Math.min(byRate ?? byPermits, byPermits);
  }

  /** Whether a load of this key may begin now. Queued keys have priority. */
  mayLoad(address: KeyAddress, now: Instant): boolean {
    if (this.#admitted.has(address)) return true;
    if (this.#failedKeys.backoffUntil(address) > now) return false;
    return this.#queue.size === 0 && this.#hasCapacity(now);
  }

  /** Records the start of a load. `until` is its latest expected end. */
  begin(load: string, address: KeyAddress, until: Instant, now: Instant): void {
    this.forget(address);
    this.#rate.take(now);
    this.#breaker.recordStart();
    this.#loads.set(load, { address, startedAt: now, until });
  }

  /** Records that the caller has just been granted its load, with the deadline `until`. */
  onDelivered(load: string, until: Instant, now: Instant): void {
    const entry = this.#loads.get(load);
    if (entry === undefined) return;
    entry.startedAt = now;
    entry.until = until;
  }

  /** Records the end of a load and frees its permit. Returns false if the load is unknown. */
  end(load: string, outcome: LoadStatus, now: Instant): boolean {
    const entry = this.#loads.get(load);
    if (entry === undefined) return false;
    const { address, startedAt } = entry;
    const running = this.#loads.size;
    this.#loads.delete(load);
    const { originBreakerPct: pct, originRestMs: backoffMs, originAdaptive } = this.#config;
    if (outcome === "worked") {
      const tookMs = now - startedAt;
      this.#failedKeys.recordSuccess(address);
      this.#breaker.recordSuccess(now);
      const bounds = { granted: this.#granted, ceiling: this.#totalPermits() };
      if (originAdaptive) this.#adaptive.recordSuccess(tookMs, running, bounds);
      this.#sampleCount = Math.min(this.#sampleCount + 1, averagedLoads);
      this.#loadMs += (tookMs - this.#loadMs) / this.#sampleCount;
    } else if (outcome === "failed") {
      this.#failedKeys.recordFailure(address, backoffMs, now);
      this.#breaker.recordFailure(address, { pct, restMs: backoffMs }, now);
      if (originAdaptive) this.#adaptive.recordFailure(this.#granted);
    }
    return true;
  }

  /** Queues a key whose callers are waiting to load it. */
  enqueue(address: KeyAddress, now: Instant): void {
    this.#admitted.delete(address);
    if (this.#failedKeys.backoffUntil(address) > now) this.#backingOff.add(address);
    else this.#queue.add(address);
  }

  hasWaiters(address: KeyAddress): boolean {
    return this.#queue.has(address) || this.#backingOff.has(address) || this.#admitted.has(address);
  }

  /** Call this when a key has no more waiters. */
  forget(address: KeyAddress): void {
    this.#queue.delete(address);
    this.#backingOff.delete(address);
    this.#admitted.delete(address);
  }

  /** Returns the keys admitted now. Their callers must retry before the next call. */
  admit(now: Instant): Iterable<KeyAddress> {
    this.#admitted.clear();
    for (const address of this.#queue) {
      if (!this.#hasCapacity(now)) break;
      this.#queue.delete(address);
      if (this.#failedKeys.backoffUntil(address) > now) this.#backingOff.add(address);
      else this.#admitted.add(address);
    }
    return this.#admitted;
  }

  /** Expires overdue loads and per-key backoffs. */
  tick(now: Instant): void {
    for (const [load, { until }] of this.#loads) if (until <= now) this.end(load, "failed", now);
    for (const address of this.#backingOff) {
      if (this.#failedKeys.backoffUntil(address) > now) continue;
      this.#backingOff.delete(address);
      this.#queue.add(address);
    }
  }

  #totalPermits(): number {
    return Math.max(1, permitsOf(this.#config));
  }

  #hasCapacity(now: Instant): boolean {
    const admitted = this.#admitted.size;
    const { originConcurrency, originRate, originRestMs } = this.#config;
    const max = Math.min(this.#granted, this.#adaptive.limit);
    // ⚑ load-needs-permit
    if (originConcurrency > 0 && this.#loads.size + admitted >= max) return false;
    if (originRate > 0 && this.#rate.available(now) <= admitted) return false;
    return this.#breaker.allowedLoads(originRestMs, now) > admitted;
  }

  #changeRate(now: Instant): void {
    const perSecond = (this.#config.originRate * this.#granted) / this.#totalPermits();
    this.#rate.setRate(perSecond, perSecond * burstFraction, now);
  }
}
