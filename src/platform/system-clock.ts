// Implements the `Clock` interface with the machine's clocks.

import { uptime } from "node:os";
import { performance } from "node:perf_hooks";
import { continuousClock } from "../base/continuous-clock.js";
import { instant } from "../base/time.js";
import type { Clock } from "../ports/clock.js";

const elapsedMs = continuousClock({
  platform: process.platform,
  monotonic: () => performance.now(),
  wall: () => Date.now(),
  uptime: () => uptime() * 1000,
});

/** `now` includes suspensions, so it cannot be compared with `performance.now()`. */
export const systemClock: Clock = {
  now: () => instant(elapsedMs()),
  wall: () => Date.now(),
};
