// Measures a node's delays for the health report. It reports medians over seconds, so that a single
// pause or burst raises no alarm.

import { type Duration, distantPast, type Instant } from "../../base/time.js";
import type { NodeDelays } from "../../model/slow-nodes.js";

/** A busy machine delays timers all the time, so they are watched for longer than queues. */
const windowSeconds = { eventLoop: 15, queues: 5 };
/** Caps the values that clients report. */
const queueMsMax: Duration = 600_000;

class SecondBucket {
  ticks = 0;
  lateMs = 0;
  queueMs = 0;
  replicationMs = 0;
  shed = 0;
}

export class DelayMeter {
  /** The newest first. */
  readonly #seconds = Array.from({ length: windowSeconds.eventLoop }, () => new SecondBucket());
  #current = new SecondBucket();
  #startedAt: Instant = distantPast;

  recordQueueTime(ms: Duration): void {
    this.#current.queueMs = Math.max(this.#current.queueMs, Math.min(ms, queueMsMax));
  }

  shed(): void {
    this.#current.shed = 1;
  }

  tick(now: Instant, lateMs: Duration, replicationMs: Duration): void {
    const current = this.#current;
    current.ticks++;
    current.lateMs += lateMs;
    current.replicationMs = Math.max(current.replicationMs, replicationMs);
    if (now - this.#startedAt < 1000) return;
    this.#seconds.pop();
    this.#seconds.unshift(current);
    this.#current = new SecondBucket();
    this.#startedAt = now;
  }

  report(): Omit<NodeDelays, "node"> {
    const { eventLoop, queues } = windowSeconds;
    return {
      eventLoopMs: this.#median(eventLoop, ({ lateMs, ticks }) => lateMs / Math.max(1, ticks)),
      queueMs: this.#median(queues, ({ queueMs }) => queueMs),
      replicationMs: this.#median(queues, ({ replicationMs }) => replicationMs),
      isShedding: this.#median(queues, ({ shed }) => shed) > 0,
    };
  }

  #median(seconds: number, measure: (second: SecondBucket) => number): number {
    const values = this.#seconds.slice(0, seconds).map(measure);
    return Math.round(values.sort((a, b) => a - b)[seconds >> 1] ?? 0);
  }
}
