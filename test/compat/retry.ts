// Like `eventually`, which works only inside Vitest, for the recorders and the upgrade test.
import { setTimeout as delay } from "node:timers/promises";

const limitMs = 120_000;

/** Repeats `check` until it stops throwing. Rejects with its last error. */
export async function retry(check: () => unknown, intervalMs = 50): Promise<void> {
  for (const deadline = performance.now() + limitMs; ; await delay(intervalMs)) {
    try {
      await check();
      return;
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
  }
}
