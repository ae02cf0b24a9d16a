// The interface to a node's monotonic clock and its wall clock. Never compare them across nodes.

import type { Instant } from "../base/time.js";

export type Clock = {
  /** Monotonic time. It may omit a suspension of the machine, especially a short one. */
  now(): Instant;
  /**
   * Wall time in milliseconds. It may jump, so use it only for display and to detect suspension.
   */
  wall(): number;
};
