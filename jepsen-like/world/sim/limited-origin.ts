// A simulated backing database that counts concurrent loads, and checks that they never exceed
// twice the configured limit (invariant I27).

import { demand } from "../../../src/drill/checkers/violation.js";
import type { Scheduler } from "./scheduler.js";
import type { SimNode } from "./sim-node.js";

export class LimitedOrigin {
  readonly #scheduler: Scheduler;
  /** The concurrency limit. With 0, nothing is checked. */
  budget = 0;
  /** The duration of a load in milliseconds; infinite if it never completes. */
  loadMs = 20;
  #running = new Set<object>();
  /** All loads so far, and their peak concurrency since the last {@link reset}. */
  loads = 0;
  peak = 0;

  /** @param nodes the nodes of the cluster that enforces the budget */
  constructor(scheduler: Scheduler, nodes: Iterable<SimNode>) {
    this.#scheduler = scheduler;
    const all = [...nodes];
    for (const node of all) {
      node.onEnd(() => {
        // No running process knows of the loads in progress.
        if (all.every(({ running }) => running === undefined)) this.#running = new Set();
      });
    }
  }

  get running(): number {
    return this.#running.size;
  }

  /** Resets the measurements. */
  reset(): void {
    this.peak = this.#running.size;
    this.loads = 0;
  }

  /** Records a permitted load of the given duration, and checks the limit. */
  recordLoad(milliseconds: number): void {
    const load = {};
    const running = this.#running;
    running.add(load);
    this.peak = Math.max(this.peak, running.size);
    const { budget } = this;
    demand(budget === 0 || running.size <= 2 * budget, "I27", () => {
      return `${running.size} loads run at an origin with a budget of ${budget}`;
    });
    this.#scheduler.after(milliseconds, () => running.delete(load));
  }

  /** Loads a value with a timeout; `done` receives whether it succeeded. */
  load(timeoutMs: number, done: (succeeded: boolean) => void, isPermitted = true): void {
    const succeeds = this.loadMs <= timeoutMs;
    const durationMs = Math.min(this.loadMs, timeoutMs);
    this.loads++;
    if (isPermitted) this.recordLoad(durationMs);
    this.#scheduler.after(durationMs, () => done(succeeds));
  }
}
