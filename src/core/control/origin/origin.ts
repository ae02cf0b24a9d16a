// A node's admission control for loads from one backing database, or origin (PROTOCOL §C5): which
// loads may start and which keys wait. A load holds its permit until the caller reports completion
// or it times out, except while it is paused: it then waits for nested loads, and only deeper
// loads may use its permit.

import type { Random } from "../../../base/random.js";
import { RateBucket } from "../../../base/rate-bucket.js";
import { after, type Duration, distantPast, type Instant } from "../../../base/time.js";
import type { NamespaceConfig } from "../../../model/namespace-config.js";
import { PausedPermits } from "../../../model/paused-permits.js";
import { AdaptiveLimit } from "./adaptive-limit.js";
import { CircuitBreaker } from "./breaker.js";
import { FailedKeys } from "./failed-keys.js";
import type { KeyAddress } from "./key-address.js";
import { LoadQueue } from "./load-queue.js";
import { permitsOf } from "./shares.js";

type Load = {
  readonly address: KeyAddress;
  readonly depth: number;
  startedAt: Instant;
  until: Instant;
};

/**
 * A load's outcome. `unused` means that it never queried the origin or that its caller left, so it
 * does not reflect origin health.
 */
export type LoadStatus = "worked" | "failed" | "unused";

/** The burst size, as a fraction of one second's loads. */
const burstFraction = 0.1;
/** The number of loads in the average duration. */
const averagedLoads = 50;
/** While only paused loads keep nested ones from starting, one more may start at this interval. */
const stallMs: Duration = 200;

export class Origin {
  #config: NamespaceConfig;
  /** The permits that the leader granted last. */
  #granted = 0;
  readonly #loads = new Map<string, Load>();
  /** Loads without a permit, and those of them that want it back, in arrival order. */
  readonly #paused = new Map<string, Load>();
  readonly #resuming = new Set<string>();
  readonly #pausedPermits = new PausedPermits();
  /** When a load last ended, or nested loads were last found not to be stalled. */
  #progressAt: Instant = distantPast;
  /** Keys with waiting callers. */
  readonly #queue = new LoadQueue();
  /** Keys that are backing off, with their depths. */
  readonly #backingOff = new Map<KeyAddress, number>();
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
    const queued = this.#permitsForQueue(total);
    const waiting = this.#resuming.size + (this.#breaker.isOpen ? Math.min(1, queued) : queued);
    return { held, wanted: Math.min(this.#loads.size + waiting, this.#adaptive.limit, total) };
  }

  /** A queued load starts only with more permits than are reserved against it. */
  #permitsForQueue(total: number): number {
    let keyCount = 0;
    // A node without an idle permit would not detect a stall.
    let permits = this.#queue.deepest > 0 ? 1 : 0;
    for (const { depth, keys } of this.#queue.levels) {
      const reserved = Math.max(0, this.#pausedPermits.reservedFrom(depth) - this.#resuming.size);
      if (reserved >= total) break;
      keyCount += keys.size;
      permits = reserved + keyCount;
    }
    return permits;
  }

  get running(): number {
    return this.#loads.size;
  }

  get waiting(): number {
    return this.#queue.size + this.#backingOff.size;
  }

  get limitsConcurrency(): boolean {
    return this.#config.originConcurrency > 0;
  }

  get isOpen(): boolean {
    return this.#breaker.isOpen;
  }

  isRejecting(now: Instant): boolean {
    return this.#breaker.isRejecting(now);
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
  mayLoad(address: KeyAddress, now: Instant, depth = 0): boolean {
    if (this.#admitted.has(address)) return true;
    if (this.#failedKeys.backoffUntil(address) > now) return false;
    const isFirst = this.#resuming.size === 0 && depth > this.#queue.deepest;
    return isFirst && this.#hasCapacity(now, depth);
  }

  keepsFailing(address: KeyAddress, now: Instant): boolean {
    return this.#failedKeys.keepsFailing(address, now);
  }

  /** Records the start of a load. `until` is its latest expected end. */
  begin(load: string, address: KeyAddress, until: Instant, now: Instant, depth = 0): void {
    this.forget(address);
    this.#rate.take(now);
    this.#breaker.recordStart();
    this.#loads.set(load, { address, depth, startedAt: now, until });
  }

  /** Records that the caller has just been granted its load, with the deadline `until`. */
  onDelivered(load: string, until: Instant, now: Instant): void {
    const entry = this.#loads.get(load);
    if (entry === undefined) return;
    entry.startedAt = now;
    entry.until = until;
  }

  /** Postpones the deadline of a load that is still running. */
  extend(load: string, until: Instant): void {
    const entry = this.#loads.get(load) ?? this.#paused.get(load);
    if (entry !== undefined && until > entry.until) entry.until = until;
  }

  /** Frees the permit of a load that waits for others. */
  pause(load: string): void {
    const entry = this.#loads.get(load);
    this.#resuming.delete(load);
    if (entry === undefined) return;
    this.#loads.delete(load);
    this.#paused.set(load, entry);
    this.#pausedPermits.add(entry.depth);
  }

  /** Queues a paused load for a permit. It does not count towards the rate again. */
  resume(load: string, address: KeyAddress, until: Instant, now: Instant): void {
    if (this.#loads.has(load)) return;
    const depth = this.#paused.get(load)?.depth;
    if (depth === undefined) this.#pausedPermits.add(0);
    this.#paused.set(load, { address, depth: depth ?? 0, startedAt: now, until });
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
    if (entry === undefined) return this.#removePaused(load);
    this.#progressAt = now;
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

  #removePaused(load: string): boolean {
    const entry = this.#paused.get(load);
    if (entry !== undefined) this.#pausedPermits.remove(entry.depth);
    return this.#paused.delete(load);
  }

  /** Queues a key whose callers are waiting to load it. Its deepest caller counts. */
  enqueue(address: KeyAddress, now: Instant, depth = 0): void {
    const earlier = this.#queue.depthOf(address) ?? this.#backingOff.get(address) ?? 0;
    const deepest = Math.max(depth, earlier);
    this.#admitted.delete(address);
    if (this.#failedKeys.backoffUntil(address) > now) this.#backingOff.set(address, deepest);
    else this.#queue.set(address, deepest);
  }

  hasWaiters(address: KeyAddress): boolean {
    const isQueued = this.#queue.depthOf(address) !== undefined;
    return isQueued || this.#backingOff.has(address) || this.#admitted.has(address);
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
    const resumed = this.#resuming.size === 0 ? undefined : this.#admitResuming(now);
    this.#admitQueued(now);
    return resumed === undefined ? this.#admitted : [...resumed, ...this.#admitted];
  }

  #admitResuming(now: Instant): KeyAddress[] {
    const resumed: KeyAddress[] = [];
    for (const load of this.#resuming) {
      const entry = this.#paused.get(load);
      // ⚑ resuming-load-needs-permit
      if (entry === undefined || !this.#hasPermit(0)) break;
      this.#resuming.delete(load);
      this.#removePaused(load);
      this.#loads.set(load, { ...entry, startedAt: now });
      resumed.push(entry.address);
    }
    return resumed;
  }

  #admitQueued(now: Instant): void {
    for (const { depth, keys } of this.#queue.levels) {
      for (const address of keys) {
        if (!this.#hasCapacity(now, depth)) return;
        this.#queue.delete(address);
        if (this.#failedKeys.backoffUntil(address) > now) this.#backingOff.set(address, depth);
        else this.#admitted.add(address);
      }
    }
  }

  /** Expires overdue loads and per-key backoffs. */
  tick(now: Instant): void {
    for (const [load, { until }] of this.#loads) if (until <= now) this.end(load, "failed", now);
    for (const [load, { until }] of this.#paused) if (until <= now) this.end(load, "unused", now);
    for (const [address, depth] of this.#backingOff) {
      if (this.#failedKeys.backoffUntil(address) > now) continue;
      this.#backingOff.delete(address);
      this.enqueue(address, now, depth);
    }
    this.#checkStall(now);
  }

  #checkStall(now: Instant): void {
    const { deepest } = this.#queue;
    const isBlocked = deepest > 0 && !this.#hasPermit(this.#pausedPermits.reservedFrom(deepest));
    const isStalled = isBlocked && this.#hasPermit(0);
    if (isStalled && now < after(this.#progressAt, stallMs)) return;
    this.#progressAt = now;
    // ⚑ stall-releases-a-paused-permit
    if (isStalled) this.#pausedPermits.releaseOne();
  }

  #totalPermits(): number {
    return Math.max(1, permitsOf(this.#config));
  }

  #hasPermit(reserved: number): boolean {
    const max = Math.min(this.#granted, this.#adaptive.limit);
    return !this.limitsConcurrency || this.#loads.size + this.#admitted.size + reserved < max;
  }

  #hasCapacity(now: Instant, depth: number): boolean {
    const admitted = this.#admitted.size;
    const { originRate, originRestMs } = this.#config;
    // ⚑ paused-permit-is-reserved
    const reserved = this.#pausedPermits.reservedFrom(depth);
    // ⚑ load-needs-permit
    if (!this.#hasPermit(reserved)) return false;
    if (originRate > 0 && this.#rate.available(now) <= admitted) return false;
    return this.#breaker.allowedLoads(originRestMs, now) > admitted;
  }

  #changeRate(now: Instant): void {
    const perSecond = (this.#config.originRate * this.#granted) / this.#totalPermits();
    this.#rate.setRate(perSecond, perSecond * burstFraction, now);
  }
}
