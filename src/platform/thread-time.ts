// The processor time of the thread that runs JavaScript. That of the process also counts V8's
// compilers and collectors, which are busiest when code runs for the first time.

import { readFileSync } from "node:fs";

/** Milliseconds since an arbitrary moment. Where the system does not tell, those of the process. */
export function threadMs(): number {
  try {
    const nanoseconds = Number.parseInt(readFileSync("/proc/thread-self/schedstat", "latin1"), 10);
    if (nanoseconds > 0) return nanoseconds / 1e6;
  } catch {
    // This is not Linux.
  }
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
