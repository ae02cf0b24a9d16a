// Measures the checkers' time limits in CPU time, so that other work on the machine does not change
// their results.

/** Milliseconds that this process has used of any core. */
export function workedMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
