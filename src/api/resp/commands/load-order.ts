// Prevents a deadlock between pipelined HOLDFAST.LOAD commands, each of which may grant the right
// to load a missing key (a lease). Replies are sent in order, so two clients could each wait for a
// lease that the other cannot receive yet.

import type { Client } from "../client.js";

const orders = new WeakMap<Client, LoadOrder>();

export class LoadOrder {
  /** The positions of the loads that wait for another caller. */
  readonly waiting = new Set<number>();
  readonly #client: Client;
  #last = 0;
  #lastLeased = 0;

  static of(client: Client): LoadOrder {
    const order = orders.get(client) ?? new LoadOrder(client);
    orders.set(client, order);
    return order;
  }

  constructor(client: Client) {
    this.#client = client;
  }

  /** Returns the position of a new load. */
  next(): number {
    return ++this.#last;
  }

  mayWait(position: number): boolean {
    return position > this.#lastLeased;
  }

  /** Ends the waits that would delay this load's reply. */
  onLeased(position: number): void {
    this.#lastLeased = Math.max(this.#lastLeased, position);
    if ([...this.waiting].some((other) => other < position)) this.#client.waits.end("timeout");
  }
}
