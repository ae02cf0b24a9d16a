// Piggybacks lease confirmations on an idle leader's next Raft heartbeat, so that the receiver
// wakes once instead of twice (ADR 39). The lease is accounted for first, so this is as safe as
// network delay.

import type { Duration, Instant } from "../base/time.js";
import type { Confirmation, Heartbeat } from "../core/control/lease/message.js";
import type { NodeId } from "../model/ids.js";

/** The longest gap between heartbeats, as a multiple of the interval. */
const intervalTolerance = 1.25;

type Holder = {
  lastContactAt: Instant;
  /** The sequence number of the heartbeat whose confirmation may be deferred; 0 means none. */
  deferrableSeq: number;
  held: Confirmation | undefined;
};

export class HeldConfirmations {
  readonly #holders = new Map<NodeId, Holder>();
  readonly #send: (to: NodeId, confirmation: Confirmation) => void;

  constructor(send: (to: NodeId, confirmation: Confirmation) => void) {
    this.#send = send;
  }

  /**
   * Records a heartbeat that needs no ReadIndex round. Its confirmation can wait if the previous
   * confirmation has arrived, and is recent: then most of the lease is left.
   */
  onHeartbeat(heartbeat: Heartbeat, now: Instant, heartbeatMs: Duration): void {
    const { node, heartbeatSeq, heardSeq } = heartbeat;
    const holder = this.#holders.get(node);
    if (holder === undefined) {
      this.#holders.set(node, { lastContactAt: now, deferrableSeq: 0, held: undefined });
      return;
    }
    const isSteady = heardSeq > 0 && heardSeq === heartbeatSeq - 1;
    const canWait = isSteady && now - holder.lastContactAt <= intervalTolerance * heartbeatMs;
    holder.deferrableSeq = canWait ? heartbeatSeq : 0;
    holder.lastContactAt = now;
  }

  /** Holds a confirmation until `release`. Returns false if it must be sent now. */
  hold(to: NodeId, confirmation: Confirmation): boolean {
    const holder = this.#holders.get(to);
    if (holder?.deferrableSeq !== confirmation.heartbeatSeq || holder.held !== undefined)
      return false;
    if (confirmation.serveAfter.length > 0) return false;
    holder.held = confirmation;
    return true;
  }

  /** Sends all held confirmations. */
  release(): void {
    this.#holders.forEach(this.#sendHeld);
  }

  /** Releases and forgets all held confirmations when the node stops being leader. */
  end(): void {
    this.release();
    this.#holders.clear();
  }

  readonly #sendHeld = (holder: Holder, node: NodeId): void => {
    const { held } = holder;
    holder.held = undefined;
    if (held !== undefined) this.#send(node, held);
  };
}
