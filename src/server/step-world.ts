// Connects the Redis engine to this process, on the main thread and in the background thread.

import { randomBytes } from "node:crypto";
import { refusedInScripts } from "../api/resp/all-commands.js";
import { Random } from "../base/random.js";
import type { StepProgram } from "../model/step.js";
import { systemClock } from "../platform/system-clock.js";
import { threadMs } from "../platform/thread-time.js";
import { createStepProgram, type StepWorld } from "../redis/executor.js";

/** A worker thread cannot load TypeScript, so a node that runs from source uses the build. */
export const stepThreadProgram: URL = new URL(
  `${import.meta.url.endsWith(".ts") ? "../../dist/src/server" : "."}/step-program.js`,
  import.meta.url,
);

export function stepProgramFor(thread: NonNullable<StepWorld["thread"]>): StepProgram {
  return createStepProgram({
    clock: { ...systemClock, cpuMs: threadMs },
    random: new Random(randomBytes(4).readUInt32LE()),
    refusal: refusedInScripts,
    thread,
  });
}
