// The interface for timers and deferred callbacks, which the simulator replaces.

import type { Duration } from "../base/time.js";

export type Timer = { cancel(): void };

/** Runs work later on the node's own thread. */
export type Timers = {
  /** Runs `work` once, after `delay` or later. */
  after(delay: Duration, work: () => void): Timer;
  /** Runs `work` once, after the current work, in the order of the calls. */
  soon(work: () => void): void;
};
