// Limits the concurrent loads of one client that bypass the cache. As on the nodes, only nested
// loads may use the permit of a loader that waits for them.

import type { Permit } from "./permit.js";

/** Limits on concurrent loads, and on those that queue; further loads run at once. */
const loadsMax = 32;
const waitingMax = 10_000;
/** If no load ends for this many milliseconds, another one may start. */
const stallMs = 100;

/** A queued load. `admit` has no effect after the first call. */
type QueuedLoad = { isAdmitted: boolean; readonly admit: () => void };

export class LocalPermits {
  #running = 0;
  #paused = 0;
  /** Nested and resuming loads, which complete work that has begun. */
  readonly #urgent: QueuedLoad[] = [];
  readonly #waiting: QueuedLoad[] = [];
  /** Loads that ended since the last check for a stall, and the timer of these checks. */
  #completedLoads = 0;
  #stallTimer: NodeJS.Timeout | undefined;

  /** Whether a load that is not nested would have to queue. */
  get isSaturated(): boolean {
    return this.#running + this.#paused >= loadsMax;
  }

  /**
   * Runs a load within the limit, or regardless of it after `timeoutMs`.
   * @throws any error of `load`
   */
  async run<Result>(
    load: (permit: Permit) => Promise<Result>,
    { timeoutMs, isNested }: { readonly timeoutMs: number; readonly isNested: boolean },
  ): Promise<Result> {
    let state: "running" | "paused" | "ended" = "running";
    const resumed = (): void => {
      if (state === "ended") this.#release();
      else {
        state = "running";
        this.#paused--;
      }
    };
    const permit: Permit = {
      graceMs: 0,
      pause: () => {
        if (state !== "running") return;
        state = "paused";
        this.#paused++;
        this.#release();
      },
      resume: async (remainingMs) => {
        await this.#acquire(true, remainingMs);
        resumed();
      },
    };
    const queued = this.#acquire(isNested, timeoutMs);
    if (queued !== undefined) await queued;
    try {
      return await load(permit);
    } finally {
      if (state === "running") this.#running--;
      else this.#paused--;
      state = "ended";
      this.#completedLoads++;
      this.#admit();
    }
  }

  /** Returns undefined if the load may start at once. */
  #acquire(isUrgent: boolean, timeoutMs: number): Promise<void> | undefined {
    const queue = isUrgent ? this.#urgent : this.#waiting;
    // ⚑ nested-fallback-takes-a-paused-permit
    const hasRoom = isUrgent ? this.#running < loadsMax : !this.isSaturated;
    if (hasRoom || queue.length >= waitingMax) {
      this.#running++;
      return undefined;
    }
    return new Promise((resolve) => {
      const admit = (): void => {
        if (waiting.isAdmitted) return;
        waiting.isAdmitted = true;
        clearTimeout(timer);
        this.#running++;
        resolve();
      };
      const waiting: QueuedLoad = { isAdmitted: false, admit };
      const timer = setTimeout(admit, timeoutMs);
      queue.push(waiting);
      this.#stallTimer ??= setInterval(() => this.#checkStall(), stallMs);
    });
  }

  #release(): void {
    this.#running--;
    this.#admit();
  }

  #admit(): void {
    while (this.#running < loadsMax && admitNewest(this.#urgent));
    while (!this.isSaturated && admitNewest(this.#waiting));
  }

  /** Starts one more load if none has ended, since a loader may await one that is not its own. */
  #checkStall(): void {
    const isStalled = this.#completedLoads === 0;
    this.#completedLoads = 0;
    const hasQueue = this.#urgent.length + this.#waiting.length > 0;
    if (hasQueue && (!isStalled || admitNewest(this.#urgent) || admitNewest(this.#waiting))) return;
    clearInterval(this.#stallTimer);
    this.#stallTimer = undefined;
  }
}

/** The newest load is the most likely one to be nested unseen. Returns false if there is none. */
function admitNewest(queue: QueuedLoad[]): boolean {
  let newest = queue.pop();
  while (newest?.isAdmitted) newest = queue.pop();
  newest?.admit();
  return newest !== undefined;
}
