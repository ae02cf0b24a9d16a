// Handles the signals that ask a program to end, from its first line on. The first process in a
// container ignores these signals unless it has a handler.

const signals = ["SIGTERM", "SIGINT", "SIGHUP"] as const;

let present: ((signal: NodeJS.Signals) => void) | undefined;

/** Sets the handler, replacing the previous one. */
export function onEndSignal(end: (signal: NodeJS.Signals) => void): void {
  if (present === undefined) {
    for (const signal of signals) process.on(signal, () => present?.(signal));
  }
  present = end;
}
