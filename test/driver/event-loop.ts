// A node's background budget on a model of its event loop, in which work advances the clock.
import { instant } from "../../src/base/time.js";
import { Background } from "../../src/driver/background.js";
import type { Timer } from "../../src/ports/timers.js";

export class EventLoop {
  now = 0;
  /** The longest time between two chances to serve a request. */
  longestMs = 0;
  readonly pending = new Set<{ readonly at: number; readonly work: () => void }>();
  readonly background = new Background({
    clock: { now: () => instant(this.now), wall: () => 0 },
    timers: {
      after: (delay, work) => this.#schedule(Math.ceil(delay), work),
      soon: (work) => void this.#schedule(0, work),
    },
  });

  /** @param requestMs the time that requests take in each turn; 0 means that there are none */
  run(ms: number, requestMs = 0): void {
    for (const end = this.now + ms; this.now < end; ) {
      const next = Math.min(end, ...Array.from(this.pending, ({ at }) => at));
      this.now = Math.max(next, this.now + requestMs);
      if (requestMs > 0) this.background.recordRequest(instant(this.now));
      const startedAt = this.now;
      for (const one of [...this.pending]) {
        if (one.at <= startedAt && this.pending.delete(one)) one.work();
      }
      this.longestMs = Math.max(this.longestMs, this.now - startedAt);
    }
  }

  #schedule(delay: number, work: () => void): Timer {
    const entry = { at: this.now + delay, work };
    this.pending.add(entry);
    return { cancel: () => void this.pending.delete(entry) };
  }
}
