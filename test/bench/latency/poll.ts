// Waits for the end of a phase. It polls rarely, because status requests delay the measured reads.

import { setTimeout as delay } from "node:timers/promises";

const pollMs = 400;
const waitMsMax = 600_000;

export async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  let cause: unknown;
  for (const deadline = performance.now() + waitMsMax; performance.now() < deadline; ) {
    await delay(pollMs);
    try {
      if (await holds()) return;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`timed out waiting until ${what}`, { cause });
}
