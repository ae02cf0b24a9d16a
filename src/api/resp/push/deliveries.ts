// Delivers Pub/Sub messages in order, and spreads a large fan-out over several turns of the event
// loop, so that the node still serves other clients and renews its lease.

import { RingBuffer } from "../../../base/ring-buffer.js";

/** Yields the estimated cost of each step in microseconds, and returns the number of receivers. */
export type Delivery = Generator<number, number>;

type PendingDelivery = {
  readonly delivery: Delivery;
  readonly bytes: number;
  readonly done: (receivers: number) => void;
};

/** The cost is estimated, since sockets are written only after the delivery. */
const turnBudgetMicros = 10_000;
/** Beyond this, deliveries no longer yield. That slows publishers down, and loses nothing. */
const waitingBytesMax = 64 * 1024 * 1024;

export class Deliveries {
  readonly #waiting = new RingBuffer<PendingDelivery>();
  #bytes = 0;
  #spentMicros = 0;
  #isScheduled = false;

  /** @param bytes the memory that the delivery holds while it waits */
  add(delivery: Delivery, bytes: number): Promise<number> {
    return new Promise((done) => {
      this.#waiting.push({ delivery, bytes, done });
      this.#bytes += bytes;
      this.#run();
    });
  }

  #run(): void {
    for (let first = this.#waiting.at(0); first !== undefined; first = this.#waiting.at(0)) {
      if (this.#spentMicros >= turnBudgetMicros && this.#bytes <= waitingBytesMax) break;
      const step = first.delivery.next();
      if (step.done !== true) {
        this.#spentMicros += step.value;
        continue;
      }
      this.#waiting.shift();
      this.#bytes -= first.bytes;
      first.done(step.value);
    }
    if (this.#isScheduled || this.#spentMicros === 0) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#spentMicros = 0;
      this.#run();
    });
  }
}
