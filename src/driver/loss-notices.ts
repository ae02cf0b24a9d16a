// Tells another node that responses to its calls were dropped, so that it can resend them without
// waiting for a timeout (PROTOCOL §C1). A notice identifies the last affected call, and queues
// behind the responses that were not lost, so those arrive first.

import type { NodeId } from "../model/ids.js";

export class LossNotices {
  readonly #send: (to: NodeId, lastCall: number) => boolean;
  /** The id of each peer's latest call. */
  readonly #received = new Map<NodeId, number>();
  /** Pending notices, at most one per peer. */
  readonly #unsent = new Map<NodeId, number>();

  /** @param send returns whether the transport has accepted the notice */
  constructor(send: (to: NodeId, lastCall: number) => boolean) {
    this.#send = send;
  }

  recordCall(from: NodeId, id: number): void {
    this.#received.set(from, id);
  }

  /**
   * Records that the response to this call, or by default to any call so far, may have been lost.
   */
  add(peer: NodeId, id?: number): void {
    const lastCall = id === undefined || this.#unsent.has(peer) ? this.#received.get(peer) : id;
    if (lastCall !== undefined) this.#unsent.set(peer, lastCall);
  }

  /** A notice that is lost later counts as another loss, so none needs an acknowledgement. */
  flush(): void {
    for (const [peer, lastCall] of this.#unsent) {
      if (this.#send(peer, lastCall)) this.#unsent.delete(peer);
    }
  }
}
