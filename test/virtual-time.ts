// A virtual clock for tests whose clients and servers share this process. It advances with event
// loop turns, so results do not depend on the machine's speed.
import { syncBuiltinESMExports } from "node:module";
import promises from "node:timers/promises";
import { afterEach, beforeEach, vi } from "vitest";

/**
 * Turns of the event loop for each millisecond. What is written to a socket of this process can be
 * read in the next turn; a request and its response take a few.
 */
const turnsPerMs = 6;

const realDelay = promises.setTimeout;

/** `setTimeout` of `node:timers/promises` on the fake clock, since vitest does not replace it. */
function delay<T>(
  ms = 0,
  value?: T,
  { signal }: { signal?: AbortSignal | undefined } = {},
): Promise<T> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => {
      clearTimeout(timer);
      const name = { name: "AbortError", code: "ABORT_ERR", cause: signal?.reason };
      reject(Object.assign(new Error("The operation was aborted"), name));
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener("abort", onAbort);
      resolve(value as T);
    }, ms);
    if (signal?.aborted === true) onAbort();
    else signal?.addEventListener("abort", onAbort, { once: true });
  });
}

function replaceDelay(replacement: typeof realDelay): void {
  promises.setTimeout = replacement;
  syncBuiltinESMExports();
}

/** Enables virtual time for every test in the file or the enclosing `describe`. */
export function onVirtualTime(): void {
  let isStopped = true;
  beforeEach(() => {
    vi.useFakeTimers({
      toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance"],
    });
    replaceDelay(delay);
    isStopped = false;
    let turns = 0;
    const turn = (): void => {
      if (isStopped) return;
      if (++turns % turnsPerMs === 0) vi.advanceTimersByTime(1);
      setImmediate(turn);
    };
    turn();
  });
  afterEach(() => {
    isStopped = true;
    replaceDelay(realDelay);
    vi.useRealTimers();
  });
}
