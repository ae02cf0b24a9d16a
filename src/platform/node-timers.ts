// Implements the `Timers` interface with the timers of Node.js.

import type { Timers } from "../ports/timers.js";

/** The maximum delay of setTimeout. Longer delays fire immediately. */
const delayMsMax = 2 ** 31 - 1;

/** These timers keep the process alive until they run or are cancelled. */
export const nodeTimers: Timers = {
  after(delay, work) {
    const timer = setTimeout(work, Math.min(Math.max(0, Math.ceil(delay)), delayMsMax));
    return { cancel: () => clearTimeout(timer) };
  },
  soon: (work) => {
    setImmediate(work);
  },
};
