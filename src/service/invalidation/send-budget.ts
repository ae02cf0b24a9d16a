// Decides when near caches are sent their events: at once within the node's message budget, and
// otherwise after a delay in which further events join the same message (ADR 14).

import { RateBucket } from "../../base/rate-bucket.js";
import type { DataNode } from "../data-node.js";
import type { Subscription } from "./subscription.js";

/** The messages that a node sends without delay: about a tenth of a core. */
const messagesPerSecond = 3000;
const burstMessages = 256;
/** Leaves room for a late timer within the documented 200 ms. */
const delayMsMax = 190;
/** A few subscribers are cheap even with a short delay. */
const delayMsPerSubscriber = 2;
/** The messages per timer, so that requests are served in between. */
const groupSize = 8;

export class SendBudget {
  readonly #node: Pick<DataNode, "clock" | "timers">;
  readonly #bucket = new RateBucket();

  constructor(node: Pick<DataNode, "clock" | "timers">) {
    this.#node = node;
    this.#bucket.setRate(messagesPerSecond, burstMessages, node.clock.now());
  }

  /** Flushes subscriptions that have new events, now or within 200 ms. */
  send(subscriptions: readonly Subscription[]): void {
    const delayMs = this.#charge(subscriptions.length);
    // ⚑ near-sent-within-budget
    if (delayMs === 0) {
      for (const subscription of subscriptions) subscription.flush();
      return;
    }
    const added = subscriptions.filter(({ isDelayed }) => !isDelayed);
    for (let from = 0; from < added.length; from += groupSize) {
      this.#delay(added.slice(from, from + groupSize), delayMs * (1 - from / added.length / 2));
    }
  }

  /**
   * Returns the time until the budget has recovered. Messages that coalescing saves are charged
   * too: otherwise a busy node would spend the whole budget on top of the coalesced messages.
   */
  #charge(messages: number): number {
    const now = this.#node.clock.now();
    const debtMax = (messagesPerSecond * delayMsMax) / 1000;
    this.#bucket.take(now, Math.min(messages, this.#bucket.available(now) + debtMax));
    const neededMs = this.#bucket.waitMs(now);
    // ⚑ near-delay-is-bounded
    return Math.min(neededMs, messages * delayMsPerSubscriber, delayMsMax);
  }

  #delay(group: readonly Subscription[], delayMs: number): void {
    for (const subscription of group) subscription.isDelayed = true;
    this.#node.timers.after(delayMs, () => {
      for (const subscription of group) {
        subscription.isDelayed = false;
        subscription.flush();
      }
    });
  }
}
