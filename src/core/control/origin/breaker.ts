// The circuit breaker of a backing database (origin). It opens when many loads fail, and later
// admits a few trial loads.

import type { Random } from "../../../base/random.js";
import { after, type Duration, distantPast, type Instant } from "../../../base/time.js";
import type { KeyAddress } from "./key-address.js";

/** Outcomes of loads within one window. */
type Counts = { succeeded: number; failed: number; readonly failedKeys: Set<KeyAddress> };

const emptyCounts = (): Counts => ({ succeeded: 0, failed: 0, failedKeys: new Set() });

const windowMs: Duration = 2000;
/** With fewer failures, or if only these few keys fail, the origin itself counts as healthy. */
const failuresMin = 8;
const failedKeysMin = 4;
/** The number of trial loads after each backoff, and how many must succeed. */
const trials = 3;
const successesMin = 2;
/** How long a load that was attempted shows that the origin is still in use. */
const demandMs: Duration = 10_000;

export class CircuitBreaker {
  readonly #random: Random;
  #since: Instant = distantPast;
  #last = emptyCounts();
  #current = emptyCounts();
  /** The end of the current backoff; undefined while the origin is healthy. */
  #backoffUntil: Instant | undefined;
  /** The trial loads that may still start before the next backoff. */
  #trialsLeft = 0;
  #successes = 0;
  #demandAt: Instant = distantPast;

  constructor(random: Random) {
    this.#random = random;
  }

  get isOpen(): boolean {
    return this.#backoffUntil !== undefined;
  }

  /** Whether callers suffer from it. Without loads, it stays open after a recovery. */
  isRejecting(now: Instant): boolean {
    return this.isOpen && this.#successes === 0 && now < after(this.#demandAt, demandMs);
  }

  /** How many loads may begin now; infinite while the origin is healthy. */
  allowedLoads(backoffMs: Duration, now: Instant): number {
    if (this.#backoffUntil === undefined) return Number.POSITIVE_INFINITY;
    this.#demandAt = now;
    if (now >= this.#backoffUntil) {
      // Earlier trial loads may hang, so allow new ones to detect the recovery.
      this.#trialsLeft = trials;
      this.#open(backoffMs, now);
    }
    return this.#trialsLeft;
  }

  recordStart(): void {
    if (this.#trialsLeft > 0) this.#trialsLeft--;
  }

  recordSuccess(now: Instant): void {
    this.#rotateWindow(now);
    this.#current.succeeded++;
    if (this.#backoffUntil === undefined || ++this.#successes < successesMin) return;
    this.#backoffUntil = undefined;
    this.#trialsLeft = 0;
    this.#last = emptyCounts();
    this.#current = emptyCounts();
  }

  /**
   * @param pct the percentage of failed loads that opens the breaker; 0 means never
   * @param restMs the approximate backoff
   */
  recordFailure(
    address: KeyAddress,
    { pct, restMs }: { readonly pct: number; readonly restMs: Duration },
    now: Instant,
  ): void {
    this.#rotateWindow(now);
    const { failedKeys } = this.#current;
    this.#current.failed++;
    this.#demandAt = now;
    if (failedKeys.size < failedKeysMin) failedKeys.add(address);
    if (this.#backoffUntil !== undefined) {
      this.#successes = 0;
      return;
    }
    const succeeded = this.#last.succeeded + this.#current.succeeded;
    const failed = this.#last.failed + this.#current.failed;
    const keys = new Set([...this.#last.failedKeys, ...failedKeys]).size;
    if (pct === 0 || failed < failuresMin || keys < failedKeysMin) return;
    if (failed * 100 >= pct * (succeeded + failed)) this.#open(restMs, now);
  }

  #open(backoffMs: Duration, now: Instant): void {
    this.#successes = 0;
    this.#backoffUntil = after(now, backoffMs * (0.75 + this.#random.float() / 2));
  }

  #rotateWindow(now: Instant): void {
    if (now < after(this.#since, windowMs)) return;
    const isNext = now < after(this.#since, 2 * windowMs);
    this.#last = isNext ? this.#current : emptyCounts();
    this.#current = emptyCounts();
    this.#since = now;
  }
}
