// Measures this process's event loop utilization.

import { performance } from "node:perf_hooks";

/** Creates a function that returns the busy fraction of the time since its last call, 0 to 1. */
export function utilizationMeter(): () => number {
  let before = performance.eventLoopUtilization();
  return () => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    return utilization;
  };
}
