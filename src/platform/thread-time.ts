// Measures the CPU time of the JavaScript thread. Process CPU time also includes V8's compiler and
// GC threads, which are busiest during warm-up.

import { readFileSync } from "node:fs";

/**
 * Milliseconds since an arbitrary moment. Falls back to process time if the system does not report
 * thread time.
 */
export function threadCpuMs(): number {
  try {
    const nanoseconds = Number.parseInt(readFileSync("/proc/thread-self/schedstat", "latin1"), 10);
    if (nanoseconds > 0) return nanoseconds / 1e6;
  } catch {
    // This is not Linux.
  }
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
