// Delivers Pub/Sub messages in order, and spreads a large fan-out over several turns of the event
// loop, so that the node still serves other clients and renews its lease.

import { RingBuffer } from "../../../base/ring-buffer.js";

/** Yields the estimated cost of each step in microseconds, and returns the number of receivers. */
export type Delivery = Generator<number, number>;

type Waiting = {
  readonly delivery: Delivery;
  readonly bytes: number;
  readonly done: (receivers: number) => void;
};

/** The cost is estimated, since sockets are written only after the delivery. */
const turnMicros = 10_000;
/** Beyond this, deliveries no longer yield. That slows publishers down, and loses nothing. */
const waitingBytesMax = 64 * 1024 * 1024;

export class Deliveries {
  readonly #waiting = new RingBuffer<Waiting>();
  #bytes = 0;
  #spent = 0;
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
      if (this.#spent >= turnMicros && this.#bytes <= waitingBytesMax) break;
      const step = first.delivery.next();
      if (step.done !== true) {
        this.#spent += step.value;
        continue;
      }
      this.#waiting.shift();
      this.#bytes -= first.bytes;
      first.done(step.value);
    }
    if (this.#isScheduled || this.#spent === 0) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#spent = 0;
      this.#run();
    });
  }
}
