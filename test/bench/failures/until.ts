// Polling during the setup of a run.

import { setTimeout as delay } from "node:timers/promises";

const timeoutMs = 40_000;

/** Repeats `probe` while it fails or returns false. @throws {Error} after the timeout */
export async function until<T>(what: string, probe: () => Promise<T | false>): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  let lastError = "";
  while (performance.now() < deadline) {
    try {
      const result = await probe();
      if (result !== false) return result;
    } catch (error) {
      lastError = `: ${(error as Error).message}`;
    }
    await delay(100);
  }
  throw new Error(`timed out waiting for ${what}${lastError}`);
}
