// Decides when the worker that forwards invalidations to another region sends a heartbeat there,
// and how much progress it may claim (PROTOCOL §20). Pure: the caller sends them, one at a time.

import { after, distantPast, type Instant } from "../../../base/time.js";
import type { Heartbeat, HeartbeatReply } from "../../../model/links.js";

const intervalMs = 1000;

export class Heartbeats {
  /** The target has confirmed or rejected everything that the source had logged by then. */
  caughtUpAt: number = Number.NEGATIVE_INFINITY;
  #clocks: Heartbeat["clocks"] = {};
  #repliedAt: Instant;
  #dueAt: Instant = distantPast;
  #isInFlight = false;
  #isFailing = false;
  /** The queue sequence number (ticket) of the flush that the target has requested. */
  #flush: number | undefined;

  constructor(now: Instant) {
    this.#repliedAt = now;
  }

  /** How long the target has been unreachable. */
  silenceMs(now: Instant): number {
    return this.#isFailing ? now - this.#repliedAt : 0;
  }

  /**
   * The claims of the heartbeat to send now, if one is due.
   * @param confirmed the lane's confirmed tickets
   */
  take(
    now: Instant,
    confirmed: number,
  ): Pick<Heartbeat, "clocks" | "caughtUpAfterMs" | "flushed"> | undefined {
    if (this.#isInFlight || now < this.#dueAt || confirmed < (this.#flush ?? 0)) return undefined;
    this.#isInFlight = true;
    this.#dueAt = after(now, intervalMs);
    const flushed = this.#flush !== undefined;
    // The clocks were read before the reply arrived, so the sum errs towards the past.
    // ⚑ link-heartbeat-claims-caught-up
    const caughtUpAfterMs = this.caughtUpAt - this.#repliedAt;
    if (!Number.isFinite(caughtUpAfterMs)) return { clocks: {}, caughtUpAfterMs: 0, flushed };
    return { clocks: this.#clocks, caughtUpAfterMs, flushed };
  }

  /** @param ticket the lane's last ticket, after the missed namespaces were added */
  onReply({ clocks, missed }: HeartbeatReply, ticket: number, now: Instant): void {
    this.#isInFlight = false;
    this.#isFailing = false;
    this.#clocks = clocks;
    this.#repliedAt = now;
    this.#flush = missed.length === 0 ? undefined : ticket;
  }

  onFailure(): void {
    this.#isInFlight = false;
    this.#isFailing = true;
  }
}
