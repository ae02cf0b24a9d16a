// Measures the checkers' time limits in CPU time, so that other work on the machine does not change
// their results.

/** The CPU time of this process, in milliseconds. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
