// Polling for conditions in the deployment checks.
import { setTimeout as delay } from "node:timers/promises";

/** Generous, so that results do not depend on machine load. */
const timeoutMs = 300_000;

/** Polls until the result is undefined. @throws {Error} with the last result on timeout */
export async function untilUnblocked(
  what: string,
  blocker: () => Promise<string | undefined>,
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const reason = await blocker();
    if (reason === undefined) return;
    if (performance.now() > deadline) throw new Error(`${what}: ${reason.trim()}`);
    await delay(2000);
  }
}
