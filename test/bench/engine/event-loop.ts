// An open-loop load as a server's event loop sees it: requests arrive at a steady rate and are
// handled in batches, with timers in between.

import { LoopDelay, type Pause } from "./lateness.js";

/** The parameters of a run. */
export type Load = {
  readonly ms: number;
  /** Requests per second; 0 for an idle process. */
  readonly perSecond: number;
  readonly request: () => void;
  /** Called 40 times a second, as src/driver ticks. */
  readonly tick: (now: number) => void;
};

/** The result of a load run. */
export type LoadResult = {
  readonly pause: Pause;
  readonly served: number;
  /** The longest tick in milliseconds. */
  readonly tickMsMax: number;
};

const tickMs = 25;
/** Requests per event loop turn: roughly one socket read. */
const sliceMax = 64;
/** The queue limit, in milliseconds of requests. Further requests are rejected. */
const queueMs = 200;

/** Runs a load for its full duration. */
export function runLoad(load: Load): Promise<LoadResult> {
  const startedAt = performance.now();
  const loopDelay = new LoopDelay(startedAt);
  const queueMax = (load.perSecond * queueMs) / 1000;
  let lastTickAt = startedAt;
  let tickMsMax = 0;
  let dequeued = 0;
  let served = 0;
  return new Promise((resolve, reject) => {
    const turn = () => {
      const now = performance.now();
      loopDelay.record(now);
      if (now - startedAt >= load.ms) {
        resolve({ pause: loopDelay.pause(), served, tickMsMax });
        return;
      }
      const arrived = Math.floor(((now - startedAt) * load.perSecond) / 1000);
      dequeued = Math.max(dequeued, arrived - queueMax);
      const slice = Math.min(sliceMax, Math.floor(arrived - dequeued));
      try {
        if (now - lastTickAt >= tickMs) {
          lastTickAt = now;
          load.tick(now);
          tickMsMax = Math.max(tickMsMax, performance.now() - now);
        }
        for (let at = 0; at < slice; at++) load.request();
      } catch (error) {
        reject(error);
        return;
      }
      dequeued += slice;
      served += slice;
      if (slice === sliceMax) setImmediate(turn);
      else setTimeout(turn, 1);
    };
    turn();
  });
}
