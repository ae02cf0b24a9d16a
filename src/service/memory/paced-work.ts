// Runs long work as a background job. To bound its CPU share, a result is cached for
// much longer than it took to compute.

import { after, type Instant } from "../../base/time.js";
import type { Background } from "../../driver/background.js";
import { CacheError } from "../../model/cache-error.js";
import type { Steps } from "../../model/statistics/item-sample.js";
import type { Clock } from "../../ports/clock.js";

/** A result is cached for this multiple of its computation time, up to the maximum. */
const reuseFactor = 300;
const reuseMsMax = 120_000;
/** The fraction of time available to distinct requests, and the burst allowance in milliseconds. */
const timeShare = 0.003;
const burstMs = 5000;
/** The maximum number of cached or running jobs, and of waiters per job. */
const jobsMax = 8;
const waitersMax = 64;

type Job<Result> = {
  waiters: ((result: Result | CacheError) => void)[];
  spentMs: number;
  done?: { readonly result: Result; readonly until: Instant };
};

export class PacedWork<Result> {
  readonly #clock: Clock;
  readonly #background: Background;
  readonly #jobs = new Map<string, Job<Result>>();
  #creditMs = burstMs;
  #creditAt: Instant;
  #isStopped = false;

  constructor(clock: Clock, background: Background) {
    this.#clock = clock;
    this.#background = background;
    this.#creditAt = clock.now();
  }

  /** The result for a request, if it is recent enough. */
  cachedResult(request: string): Result | undefined {
    this.expire();
    return this.#jobs.get(request)?.done?.result;
  }

  /**
   * Responds with a recent result, or runs the work. Fails with OVERLOADED after too many requests.
   */
  run(request: string, work: Steps<Result>, respond: (result: Result | CacheError) => void): void {
    this.expire();
    const existing = this.#jobs.get(request);
    if (existing?.done !== undefined) respond(existing.done.result);
    else if (existing !== undefined && existing.waiters.length < waitersMax)
      existing.waiters.push(respond);
    else if (existing !== undefined || this.#creditMs <= 0 || !this.#makeRoom()) {
      const text = "memory sampling is rate limited; retry in a few minutes";
      respond(new CacheError("OVERLOADED", text));
    } else {
      const job = { waiters: [respond], spentMs: 0 };
      this.#jobs.set(request, job);
      this.#background.add({ priority: "normal", step: () => this.#step(job, work) });
    }
  }

  /** Drops expired results and replenishes the time budget. */
  expire(): void {
    const now = this.#clock.now();
    this.#creditMs = Math.min(burstMs, this.#creditMs + (now - this.#creditAt) * timeShare);
    this.#creditAt = now;
    for (const [request, { done }] of this.#jobs) {
      if (done !== undefined && done.until <= now) this.#jobs.delete(request);
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  #makeRoom(): boolean {
    if (this.#jobs.size < jobsMax) return true;
    const oldest = [...this.#jobs].find(([, { done }]) => done !== undefined);
    return oldest !== undefined && this.#jobs.delete(oldest[0]);
  }

  #step(job: Job<Result>, work: Steps<Result>): boolean {
    if (this.#isStopped) {
      const error = new CacheError("OVERLOADED", "the node is stopping");
      for (const respond of job.waiters.splice(0)) respond(error);
      return false;
    }
    const startedAt = this.#clock.now();
    const step = work.next();
    const now = this.#clock.now();
    job.spentMs += now - startedAt;
    this.#creditMs -= now - startedAt;
    if (step.done !== true) return true;
    const until = after(now, Math.min(reuseMsMax, job.spentMs * reuseFactor));
    job.done = { result: step.value, until };
    for (const respond of job.waiters.splice(0)) respond(step.value);
    return false;
  }
}
