// Queues unary gRPC and HTTP requests once clients have used their share of an event loop
// iteration, and sheds those that wait too long. Rejecting a request for one key costs almost as
// much as serving it, so this mainly protects against batches, pipelines and scripts.

import { LoadShedder } from "../../base/load-shedder.js";
import { RingBuffer } from "../../base/ring-buffer.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import type { Clock } from "../../ports/clock.js";
import type { DelayMeter } from "../../service/admin/delay-meter.js";
import type { TurnBudget } from "./turn-budget.js";

/** The approximate memory of a request besides its contents. */
const requestBytes = 2048;
/** For callers that specify no timeout. It applies only while such callers keep cancelling. */
const assumedTimeoutMs = 1000;

export type QueuedRequest = {
  readonly bytes: number;
  readonly timeoutMs: number | undefined;
  /** False for invalidations, and for requests that other callers wait for. */
  readonly isSheddable: boolean;
  /** Whether the caller still waits. */
  isAwaited(): boolean;
  /** Must not throw. */
  run(): void;
  reject(error: CacheError): void;
};

export type RequestQueueDeps = {
  readonly share: Pick<TurnBudget, "isSpent" | "enqueue">;
  readonly clock: Pick<Clock, "now">;
  readonly delays: Pick<DelayMeter, "recordQueueTime" | "shed">;
};

const shedError = new CacheError("OVERLOADED", "the request queued too long; retry later");

export class RequestQueue {
  readonly #deps: RequestQueueDeps;
  readonly #shedder = new LoadShedder();
  readonly #waiting = new RingBuffer<{ readonly request: QueuedRequest; readonly at: number }>();
  #bytes = 0;
  /** The remaining steps of the request that has begun. */
  #steps: Iterator<unknown> | undefined;
  #isEnqueued = false;

  constructor(deps: RequestQueueDeps) {
    this.#deps = deps;
  }

  /** Whether a new request may run without {@link add}. */
  get isFree(): boolean {
    return this.#isEmpty() && !this.#deps.share.isSpent;
  }

  add(request: QueuedRequest): void {
    this.#waiting.push({ request, at: this.#deps.clock.now() });
    this.#enqueue();
    this.#bytes += requestBytes + request.bytes;
    // Backpressure: no input is read while this loop runs.
    while (this.#bytes > limits.parkedBytesMax) this.#serveOldest();
  }

  /**
   * Performs the steps of the running request, over several turns if necessary. Later requests
   * wait, or a delete would overtake the sets of a batch that was sent before it.
   * @param steps must not throw
   */
  runSteps(steps: Iterator<unknown>): void {
    while (!steps.next().done) {
      if (!this.#deps.share.isSpent) continue;
      this.#steps = steps;
      this.#enqueue();
      return;
    }
  }

  #isEmpty(): boolean {
    return this.#waiting.length === 0 && this.#steps === undefined;
  }

  /** The whole queue counts as a single waiter for the time share. */
  #enqueue(): void {
    if (this.#isEnqueued) return;
    this.#isEnqueued = true;
    this.#deps.share.enqueue(this.#serve);
  }

  readonly #serve = (): void => {
    const { share } = this.#deps;
    while (!this.#isEmpty() && !share.isSpent) this.#serveOldest();
    this.#isEnqueued = false;
    if (!this.#isEmpty()) this.#enqueue();
  };

  #serveOldest(): void {
    if (this.#steps !== undefined) {
      if (this.#steps.next().done) this.#steps = undefined;
      return;
    }
    const oldest = this.#waiting.shift();
    if (oldest === undefined) return;
    const { request, at } = oldest;
    this.#bytes -= requestBytes + request.bytes;
    if (this.#isLate(request, at) && request.isSheddable) {
      this.#deps.delays.shed();
      request.reject(shedError);
    } else request.run();
  }

  #isLate({ timeoutMs: stated, isAwaited }: QueuedRequest, queuedAt: number): boolean {
    const now = this.#deps.clock.now();
    const [waitedMs, timeoutMs] = [now - queuedAt, stated ?? assumedTimeoutMs];
    this.#deps.delays.recordQueueTime(waitedMs);
    const isMissed = waitedMs >= timeoutMs && (stated !== undefined || !isAwaited());
    if (isMissed) this.#shedder.recordMiss(timeoutMs, now);
    return isMissed || this.#shedder.sheds(waitedMs, timeoutMs, now);
  }
}
