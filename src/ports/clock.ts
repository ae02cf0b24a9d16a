// The interface to a node's monotonic clock and its wall clock. Never compare them across nodes.

import type { Instant } from "../base/time.js";

export type Clock = {
  /** Monotonic. May stand still while the machine is suspended. */
  now(): Instant;
  /** Milliseconds of wall time. May jump: only for people, and for detecting a suspension. */
  wall(): number;
};
