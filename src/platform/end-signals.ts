// Handles termination signals from the start of the program. As PID 1 in a container, a process
// ignores them unless it has a handler.

const signals = ["SIGTERM", "SIGINT", "SIGHUP"] as const;

let handler: ((signal: NodeJS.Signals) => void) | undefined;

/** Sets the handler, replacing the previous one. */
export function onTerminationSignal(listener: (signal: NodeJS.Signals) => void): void {
  if (handler === undefined) {
    for (const signal of signals) process.on(signal, () => handler?.(signal));
  }
  handler = listener;
}
