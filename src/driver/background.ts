// The time budget that all background work of a node shares (ADR 54). Jobs run in slices between
// event loop turns, so that a request waits for at most one slice, however many jobs there are.

import { type Duration, distantPast, type Instant } from "../base/time.js";
import type { Clock } from "../ports/clock.js";
import type { Timer, Timers } from "../ports/timers.js";

/**
 * `urgent`: clients are waiting for the result. `normal`: redundancy or memory depends on it.
 * `low`: it only saves later work.
 */
export type Priority = "urgent" | "normal" | "low";

export type Job = {
  /** Read whenever the job is queued, which happens again after each of its slices. */
  readonly priority: Priority;
  /** Works for about a tenth of a millisecond. Returns false if nothing is left to do. */
  step(): boolean;
};

/** The length of a slice while requests are arriving, while none are, and on a saturated node. */
const sliceMs = { serving: 0.2, idle: 1, max: 4 };
/** Slices are also bounded by steps, because simulated time stands still during work. */
const stepsPerMs = 80;
/** A node counts as serving for this long after a request. */
const servingMs: Duration = 100;
/**
 * The fraction of a serving node's time that the budget may use, by its highest priority. Pausing
 * leaves the core to other processes, which may include the clients.
 */
const shareMax: Readonly<Record<Priority, number>> = { urgent: 1, normal: 0.5, low: 0.1 };
/** The fraction that is guaranteed on a saturated node, or half the maximum if that is less. */
const shareMin = 0.25;
/** Timers cannot wait for less than the minimum. The maximum forgives a pause of the process. */
const pauseMs = { min: 1, max: 10 };
/** The weight of the last gap in the average, low enough to ignore a garbage collection. */
const gapWeight = 1 / 16;
/** The order in which the priorities get slices, so that none of them starves. */
const rotation: readonly Priority[] = [
  "urgent",
  "normal",
  "urgent",
  "normal",
  "urgent",
  "normal",
  "low",
];

type BackgroundPorts = { readonly clock: Clock; readonly timers: Timers };

export class Background {
  readonly #ports: BackgroundPorts;
  readonly #queues: Readonly<Record<Priority, Job[]>> = { urgent: [], normal: [], low: [] };
  #rotationAt = 0;
  #requestAt: Instant = distantPast;
  /** Whether a slice is running or scheduled, and the timer of the pause before it. */
  #isActive = false;
  #pause: Timer | undefined;
  /** When the last slice ended, and how long the budget must pause from then on. */
  #endedAt: Instant = distantPast;
  #owedMs: Duration = 0;
  /** The slice length that the recent gaps between slices have earned, on average. */
  #earnedMs: Duration = 0;

  constructor(ports: BackgroundPorts) {
    this.#ports = ports;
  }

  /** Call this for each request, or batch of requests, that a client is waiting for. */
  recordRequest(now: Instant): void {
    this.#requestAt = now;
  }

  /** Runs a job from the next turn on, until it is done. A queued job keeps its place. */
  add(job: Job): void {
    this.#enqueue(job);
    if (!this.#isActive) this.#activate();
    else if (this.#pause !== undefined && job.priority === "urgent" && this.#owedMs > 0) {
      this.#pause.cancel();
      this.#pause = undefined;
    } else return;
    this.#ports.timers.soon(this.#runSlice);
  }

  /**
   * Like {@link add}, but starts at once if there is no other job. A periodic check that finds
   * nothing to do then costs an idle node no additional turn.
   */
  run(job: Job): void {
    this.#enqueue(job);
    if (this.#isActive) return;
    this.#activate();
    this.#runSlice();
  }

  /** Adds a job of a single step. */
  defer(priority: Priority, work: () => void): void {
    const step = (): boolean => {
      work();
      return false;
    };
    this.add({ priority, step });
  }

  #enqueue(job: Job): void {
    const { urgent, normal, low } = this.#queues;
    if (urgent.includes(job) || normal.includes(job) || low.includes(job)) return;
    this.#queues[job.priority].push(job);
  }

  /** The time without jobs counts as a pause, but not as foreground work. */
  #activate(): void {
    const now = this.#ports.clock.now();
    this.#isActive = true;
    this.#owedMs = Math.max(0, this.#owedMs - (now - this.#endedAt));
    this.#endedAt = now;
  }

  /** The share of the highest priority that has a job; 0 if there is none. */
  #share(): number {
    const { urgent, normal, low } = this.#queues;
    if (urgent.length > 0) return shareMax.urgent;
    if (normal.length > 0) return shareMax.normal;
    return low.length > 0 ? shareMax.low : 0;
  }

  #takeJob(): Job | undefined {
    for (let left = rotation.length; left > 0; left--) {
      this.#rotationAt = (this.#rotationAt + 1) % rotation.length;
      const job = this.#queues[rotation[this.#rotationAt] ?? "low"].shift();
      if (job !== undefined) return job;
    }
    return undefined;
  }

  readonly #runSlice = (): void => {
    const { clock, timers } = this.#ports;
    const startedAt = clock.now();
    const share = this.#share();
    const isServing = startedAt - this.#requestAt < servingMs;
    const guaranteedMs = this.#accountForGap(startedAt - this.#endedAt, share);
    const lengthMs = Math.max(guaranteedMs, isServing ? sliceMs.serving : sliceMs.idle);
    this.#pause = undefined;
    this.#endedAt = this.#runSteps(startedAt, lengthMs);
    const usedMs = this.#endedAt - startedAt;
    const owedMs = Math.min(pauseMs.max, this.#owedMs + usedMs * (1 / share - 1));
    const nextShare = this.#share();
    this.#owedMs = isServing && nextShare < 1 ? owedMs : 0;
    if (nextShare === 0) this.#isActive = false;
    // If the clock stands still, only a timer lets anything else happen.
    else if (this.#owedMs < pauseMs.min && usedMs > 0) timers.soon(this.#runSlice);
    else {
      const delayMs = Math.max(pauseMs.min, Math.floor(this.#owedMs));
      this.#pause = timers.after(delayMs, this.#runSlice);
    }
  };

  /** Records the time between two slices. Returns the slice length that guarantees the share. */
  #accountForGap(gapMs: Duration, share: number): Duration {
    // Pauses count as gaps too. Guaranteeing the maximum would let slices and pauses grow together.
    const guaranteed = Math.min(share / 2, shareMin);
    const earnedMs = Math.min(sliceMs.max, (gapMs * guaranteed) / (1 - guaranteed));
    this.#earnedMs += (earnedMs - this.#earnedMs) * gapWeight;
    this.#owedMs = Math.max(0, this.#owedMs - gapMs);
    return this.#earnedMs;
  }

  /** Runs one job, and further ones if it ends early. Returns the time at the end. */
  #runSteps(startedAt: Instant, lengthMs: Duration): Instant {
    let now = startedAt;
    let job: Job | undefined;
    for (let left = lengthMs * stepsPerMs; left > 0 && now - startedAt < lengthMs; left--) {
      job ??= this.#takeJob();
      if (job === undefined) break;
      if (!job.step()) job = undefined;
      now = this.#ports.clock.now();
    }
    if (job !== undefined) this.#enqueue(job);
    return now;
  }
}
