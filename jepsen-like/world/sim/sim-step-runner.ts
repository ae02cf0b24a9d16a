// The simulated background thread. A long operation reads at one moment and commits at a later one,
// so that writes and faults fall in between.

import { runDetached } from "../../../src/core/cache/write/detached-view.js";
import type { StepProgram } from "../../../src/model/atomic-operation.js";
import type { StepRunner } from "../../../src/ports/step-runner.js";
import type { Timers } from "../../../src/ports/timers.js";

/** So small that the larger transactions of the Redis workload are long operations. */
export const simSlice = 24;

/** @param durationMs how long the next operation takes */
export function simStepRunner(
  program: StepProgram,
  timers: Timers,
  durationMs: () => number,
): StepRunner {
  return {
    start({ job, fetch, done }) {
      let timer = timers.after(1, () => {
        const outcome = runDetached(program, job, fetch);
        timer = timers.after(durationMs(), () => done(outcome));
      });
      return { cancel: () => timer.cancel() };
    },
  };
}
