// Handles termination signals from the start of the program. As PID 1 in a container, a process
// ignores them unless it has a handler.

const signals = ["SIGTERM", "SIGINT", "SIGHUP"] as const;

let present: ((signal: NodeJS.Signals) => void) | undefined;

/** Sets the handler, replacing the previous one. */
export function onEndSignal(end: (signal: NodeJS.Signals) => void): void {
  if (present === undefined) {
    for (const signal of signals) process.on(signal, () => present?.(signal));
  }
  present = end;
}
