// A node's admission control for loads from one backing database, or origin (PROTOCOL §C5): which
// loads may start and which keys wait. A load holds its permit until the caller reports completion
// or it times out, except while it is paused: it then waits for nested loads, and only those may
// use its permit.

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
  /** Loads without a permit, and those of them that want it back, in arrival order. */
  readonly #paused = new Map<string, Load>();
  readonly #resuming = new Set<string>();
  /** Keys with waiting callers, in arrival order. Another load waits for the nested ones. */
  readonly #queue = new Set<KeyAddress>();
  readonly #nested = new Set<KeyAddress>();
  /** Keys that are backing off, and whether they are nested. */
  readonly #backingOff = new Map<KeyAddress, boolean>();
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
    const total = this.#totalPermits();
    // New loads start only with more permits than there are paused loads.
    const paused = this.#paused.size - this.#resuming.size;
    const forQueue = this.#queue.size > 0 && paused < total ? paused + this.#queue.size : 0;
    const queued = this.#nested.size + forQueue;
    const waiting = this.#resuming.size + (this.#breaker.isOpen ? Math.min(1, queued) : queued);
    return { held, wanted: Math.min(this.#loads.size + waiting, this.#adaptive.limit, total) };
  }

  get running(): number {
    return this.#loads.size;
  }

  get waiting(): number {
    return this.#queue.size + this.#nested.size + this.#backingOff.size;
  }

  get limitsConcurrency(): boolean {
    return this.#config.originConcurrency > 0;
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
  mayLoad(address: KeyAddress, now: Instant, isNested = false): boolean {
    if (this.#admitted.has(address)) return true;
    if (this.#failedKeys.backoffUntil(address) > now) return false;
    const ahead = this.#resuming.size + this.#nested.size + (isNested ? 0 : this.#queue.size);
    return ahead === 0 && this.#hasCapacity(now, isNested);
  }

  keepsFailing(address: KeyAddress, now: Instant): boolean {
    return this.#failedKeys.keepsFailing(address, now);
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

  /** Frees the permit of a load that waits for others. */
  pause(load: string): void {
    const entry = this.#loads.get(load);
    this.#resuming.delete(load);
    if (entry === undefined) return;
    this.#loads.delete(load);
    this.#paused.set(load, entry);
  }

  /** Queues a paused load for a permit. It does not count towards the rate again. */
  resume(load: string, address: KeyAddress, until: Instant, now: Instant): void {
    if (this.#loads.has(load)) return;
    this.#paused.set(load, { address, startedAt: now, until });
    this.#resuming.add(load);
  }

  knows(load: string): boolean {
    return this.#loads.has(load) || this.#paused.has(load);
  }

  isResuming(load: string): boolean {
    return this.#resuming.has(load);
  }

  /** Records the end of a load and frees its permit. Returns false if the load is unknown. */
  end(load: string, outcome: LoadStatus, now: Instant): boolean {
    const entry = this.#loads.get(load);
    this.#resuming.delete(load);
    // The outcome of a paused load is that of the loads for which it waited.
    if (entry === undefined) return this.#paused.delete(load);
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
  enqueue(address: KeyAddress, now: Instant, isNested = false): void {
    const nested = isNested || this.#nested.has(address) || this.#backingOff.get(address) === true;
    this.#admitted.delete(address);
    if (nested) this.#queue.delete(address);
    if (this.#failedKeys.backoffUntil(address) > now) this.#backingOff.set(address, nested);
    else (nested ? this.#nested : this.#queue).add(address);
  }

  hasWaiters(address: KeyAddress): boolean {
    const sets = [this.#queue, this.#nested, this.#backingOff, this.#admitted];
    return sets.some((set) => set.has(address));
  }

  /** Call this when a key has no more waiters. */
  forget(address: KeyAddress): void {
    this.#queue.delete(address);
    this.#nested.delete(address);
    this.#backingOff.delete(address);
    this.#admitted.delete(address);
  }

  /** Returns the keys admitted now. Their callers must retry before the next call. */
  admit(now: Instant): Iterable<KeyAddress> {
    this.#admitted.clear();
    const resumed = this.#resuming.size === 0 ? undefined : this.#admitResuming(now);
    // ⚑ nested-loads-go-first
    this.#admitFrom(this.#nested, now);
    this.#admitFrom(this.#queue, now);
    return resumed === undefined ? this.#admitted : [...resumed, ...this.#admitted];
  }

  #admitResuming(now: Instant): KeyAddress[] {
    const resumed: KeyAddress[] = [];
    for (const load of this.#resuming) {
      const entry = this.#paused.get(load);
      // ⚑ resuming-load-needs-permit
      if (entry === undefined || !this.#hasPermit(true)) break;
      this.#resuming.delete(load);
      this.#paused.delete(load);
      this.#loads.set(load, { ...entry, startedAt: now });
      resumed.push(entry.address);
    }
    return resumed;
  }

  #admitFrom(queue: Set<KeyAddress>, now: Instant): void {
    const isNested = queue === this.#nested;
    for (const address of queue) {
      if (!this.#hasCapacity(now, isNested)) break;
      queue.delete(address);
      if (this.#failedKeys.backoffUntil(address) > now) this.#backingOff.set(address, isNested);
      else this.#admitted.add(address);
    }
  }

  /** Expires overdue loads and per-key backoffs. */
  tick(now: Instant): void {
    for (const [load, { until }] of this.#loads) if (until <= now) this.end(load, "failed", now);
    for (const [load, { until }] of this.#paused) if (until <= now) this.end(load, "unused", now);
    for (const [address, isNested] of this.#backingOff) {
      if (this.#failedKeys.backoffUntil(address) > now) continue;
      this.#backingOff.delete(address);
      this.enqueue(address, now, isNested);
    }
  }

  #totalPermits(): number {
    return Math.max(1, permitsOf(this.#config));
  }

  #hasPermit(isNested: boolean): boolean {
    // A loader may query while it waits, so the number of outer loads stays limited too.
    // ⚑ paused-permit-is-reserved
    const reserved = isNested ? 0 : this.#paused.size;
    const max = Math.min(this.#granted, this.#adaptive.limit);
    return !this.limitsConcurrency || this.#loads.size + this.#admitted.size + reserved < max;
  }

  #hasCapacity(now: Instant, isNested: boolean): boolean {
    const admitted = this.#admitted.size;
    const { originRate, originRestMs } = this.#config;
    // ⚑ load-needs-permit
    if (!this.#hasPermit(isNested)) return false;
    if (originRate > 0 && this.#rate.available(now) <= admitted) return false;
    return this.#breaker.allowedLoads(originRestMs, now) > admitted;
  }

  #changeRate(now: Instant): void {
    const perSecond = (this.#config.originRate * this.#granted) / this.#totalPermits();
    this.#rate.setRate(perSecond, perSecond * burstFraction, now);
  }
}
