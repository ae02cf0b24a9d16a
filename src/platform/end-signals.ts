// Handles termination signals from the start of the program. As PID 1 in a container, a process
// ignores them unless it has a handler.

import { repeatedSignalMs } from "../base/repeated-signals.js";

const signals = ["SIGTERM", "SIGINT", "SIGHUP"] as const;

let handler: ((signal: NodeJS.Signals) => void) | undefined;

/** Covers the time until a handler is set, which a bundle does in its own copy of this module. */
export function exitOnUnhandledSignal(): void {
  for (const signal of signals) {
    process.on(signal, () => process.listenerCount(signal) === 1 && process.exit(0));
  }
}

/** Sets the handler, replacing the previous one. */
export function onTerminationSignal(listener: (signal: NodeJS.Signals) => void): void {
  if (handler === undefined) {
    for (const signal of signals) process.on(signal, () => handler?.(signal));
  }
  handler = listener;
}

/** Like {@link onTerminationSignal}, but signals in quick succession count as one request. */
export function onStopRequest(listener: () => void): void {
  let requestedAt = Number.NEGATIVE_INFINITY;
  onTerminationSignal(() => {
    if (performance.now() - requestedAt < repeatedSignalMs) return;
    requestedAt = performance.now();
    listener();
  });
}
