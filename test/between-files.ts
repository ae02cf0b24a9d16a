// Runs with every test file. Files share their worker's process, so fake timers left by one file
// would hang a later one.
import { afterAll, vi } from "vitest";
import "./support/byte-equality.js";

afterAll(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
});
