// Limits how many database loads one client runs at a time while it bypasses the cache. As on the
// nodes, only deeper loads may use the permit of a loader that waits for them.

import { PausedPermits } from "../../model/paused-permits.js";
import type { Permit } from "./permit.js";

/** Limits on concurrent loads, and on those that queue; further loads run at once. */
const loadsMax = 32;
const waitingMax = 10_000;
/** If no load ends for this many milliseconds, another one may start. */
const stallMs = 100;

/** Resuming loads go first, and may use any idle permit. */
const resumingDepth = Number.POSITIVE_INFINITY;

/** A queued load. `admit` has no effect after the first call. */
type QueuedLoad = { isAdmitted: boolean; readonly admit: () => void };

export class LocalPermits {
  #running = 0;
  readonly #paused = new PausedPermits();
  /** By depth. None is empty. */
  readonly #queues = new Map<number, QueuedLoad[]>();
  /** Loads that ended since the last check for a stall, and the timer of these checks. */
  #completedLoads = 0;
  #stallTimer: NodeJS.Timeout | undefined;

  /** Whether a load of this depth would start at once. */
  hasRoom(depth: number): boolean {
    // ⚑ nested-fallback-takes-a-paused-permit
    const reserved = this.#paused.reservedFrom(depth);
    return this.#running + reserved < loadsMax;
  }

  /**
   * Runs a load within the limit, or regardless of it after `timeoutMs`.
   * @throws any error of `load`
   */
  async run<Result>(
    load: (permit: Permit) => Promise<Result>,
    { timeoutMs, depth }: { readonly timeoutMs: number; readonly depth: number },
  ): Promise<Result> {
    let state: "running" | "paused" | "ended" = "running";
    const resumed = (): void => {
      if (state === "ended") this.#release();
      else {
        state = "running";
        this.#paused.remove(depth);
      }
    };
    const permit: Permit = {
      graceMs: 0,
      pause: () => {
        if (state !== "running") return;
        state = "paused";
        this.#paused.add(depth);
        this.#release();
      },
      resume: async (remainingMs) => {
        await this.#acquire(resumingDepth, remainingMs);
        resumed();
      },
    };
    const queued = this.#acquire(depth, timeoutMs);
    if (queued !== undefined) await queued;
    try {
      return await load(permit);
    } finally {
      if (state === "running") this.#running--;
      else this.#paused.remove(depth);
      state = "ended";
      this.#completedLoads++;
      this.#admit();
    }
  }

  /** Returns undefined if the load may start at once. */
  #acquire(depth: number, timeoutMs: number): Promise<void> | undefined {
    const queue = this.#queues.get(depth) ?? [];
    if (this.hasRoom(depth) || queue.length >= waitingMax) {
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
      this.#queues.set(depth, queue);
      this.#stallTimer ??= setInterval(() => this.#checkStall(), stallMs);
    });
  }

  #release(): void {
    this.#running--;
    this.#admit();
  }

  #admit(): void {
    while (this.#queues.size > 0 && this.hasRoom(this.#deepest())) this.#admitNext();
  }

  #deepest(): number {
    return Math.max(...this.#queues.keys());
  }

  /** The newest load is the most likely one to be nested unseen. False if it had begun anyway. */
  #admitNext(): boolean {
    const depth = this.#deepest();
    const queue = this.#queues.get(depth) ?? [];
    const newest = queue.pop();
    if (queue.length === 0) this.#queues.delete(depth);
    const wasWaiting = newest?.isAdmitted === false;
    newest?.admit();
    return wasWaiting;
  }

  /** Starts one more load if none has ended, since a loader may await one that is not its own. */
  #checkStall(): void {
    const isStalled = this.#completedLoads === 0;
    this.#completedLoads = 0;
    if (isStalled && this.#queues.size > 0) this.#paused.releaseOne();
    while (isStalled && this.#queues.size > 0 && !this.#admitNext());
    if (this.#queues.size > 0) return;
    clearInterval(this.#stallTimer);
    this.#stallTimer = undefined;
  }
}
