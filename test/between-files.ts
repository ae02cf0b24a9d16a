// Runs with every test file. Files share their worker's process: fake timers that one of them
// leaves behind would let a later one wait forever, another one in each run.
import { afterAll, vi } from "vitest";

afterAll(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
});
