// Waits for a check to pass. Unlike ../eventually.ts, this works outside Vitest.

import { setTimeout as delay } from "node:timers/promises";

const limitMs = 30_000;

/** Repeats `check` until it stops throwing. Rejects with its last error. */
export async function retried(check: () => unknown, intervalMs = 10): Promise<void> {
  const deadline = performance.now() + limitMs;
  for (; ; await delay(intervalMs)) {
    try {
      await check();
      return;
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
  }
}
