// The polling loop of `status --watch` and `history --follow`.

import { setTimeout as delay } from "node:timers/promises";
import { CacheError } from "../src/model/cache-error.js";
import type { Context } from "./context.js";
import { type ExitCode, exitCodes } from "./exit-code.js";

const intervalMs = 1000;

/**
 * Calls `show` with each result of `poll` until the user interrupts. After the first success,
 * transient errors are reported and polling continues, so that an outage can be monitored.
 */
export async function watch<Result>(
  context: Context,
  poll: (signal: AbortSignal) => Promise<Result>,
  show: (result: Result) => void,
): Promise<ExitCode> {
  const stop = new AbortController();
  const { signal } = stop;
  const loop = async (): Promise<void> => {
    let state: "starting" | "connected" | "failing" = "starting";
    while (!signal.aborted) {
      try {
        // With the topology, the client can continue at another node.
        await context.connected();
        const result = await poll(signal);
        if (state === "failing") context.note("cachectl: reconnected");
        state = "connected";
        show(result);
      } catch (error) {
        if (signal.aborted) return;
        if (state === "starting" || !(error instanceof CacheError && error.retryable)) throw error;
        if (state === "connected") context.note(`cachectl: ${error.message}; retrying`);
        state = "failing";
      }
      await delay(intervalMs, undefined, { signal }).catch(() => undefined);
    }
  };
  await context.stoppable(() => stop.abort(), loop());
  return exitCodes.ok;
}

/** Writes one of a series of results: a JSON value, a YAML document or text. */
export function emitNext(context: Context, value: unknown, text: () => string): void {
  if (context.options.output === "yaml") context.terminal.out("---\n");
  context.emit(value, text);
}
