// An environment for the Redis engine with a frozen clock and seeded randomness.

import { Random } from "../../src/base/random.js";
import type { StepEnvironment } from "../../src/redis/executor.js";

export function frozenEnv(): StepEnvironment {
  const clock = { now: () => 0, wall: () => 0, cpuMs: () => 0 };
  return { clock, random: new Random(1), refusal: (name) => `ERR ${name}` };
}
