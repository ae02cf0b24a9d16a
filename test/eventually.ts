// Waits for a condition that another process, socket or stream makes true.
import { expect, vi } from "vitest";

const { CI, MODE, VITEST } = process.env;
const isUnattended = Boolean(CI) || MODE === "long" || !VITEST;

/**
 * A developer should see a failure soon. Unattended runs wait much longer, so that their results do
 * not depend on machine load. So do integration tests, in which one request may take 30 s.
 */
function limitMs(): number {
  const isLong = isUnattended || expect.getState().testPath?.includes("/test/integration/");
  return isLong ? 300_000 : 30_000;
}

/**
 * Retries `check` until it stops throwing, and returns its value. Rejects with its last error.
 * @param interval milliseconds between two checks; use more if a check is expensive
 */
export function eventually<T>(check: () => T | Promise<T>, interval = 10): Promise<T> {
  return vi.waitFor(check, { timeout: limitMs(), interval });
}

/** Resolves once `condition` is true, even with fake timers. @throws {Error} naming `what` */
export async function until(what: string, condition: () => boolean): Promise<void> {
  const deadline = performance.now() + limitMs();
  while (!condition()) {
    if (performance.now() > deadline) throw new Error(`still not: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}
