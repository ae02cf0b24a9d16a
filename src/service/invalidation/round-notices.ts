// Notifies nodes that a cluster-wide invalidation of tags (a round) has reached all shards
// (PROTOCOL §C4). A late or lost notice only keeps derived values out of the cache for longer, so
// most travel with the next round. Hot path: `npm run bench -- mix`.

import { after, type Instant } from "../../base/time.js";
import type { NodeId } from "../../model/ids.js";
import type { DataNode } from "../data-node.js";
import { closedRounds } from "./fan-out-message.js";

/** The nodes that a round has reached, and whether each needs its notice without delay. */
export type Recipients = Map<NodeId, boolean>;

/** How long a notice waits for the next round. */
const delayMs = 100;
const none: readonly number[] = [];

export class RoundNotices {
  readonly #node: DataNode;
  readonly #pending = new Map<NodeId, { ids: readonly number[]; dueAt: Instant }>();

  constructor(node: DataNode) {
    this.#node = node;
    node.calls.serve("rounds-closed", ({ payload }) => this.receive(closedRounds.decode(payload)));
    node.onTick((now) => this.#tick(now));
  }

  /** Closes rounds that this node has coordinated. */
  close(ids: readonly number[], recipients: Recipients, now: Instant): void {
    this.receive(ids, now);
    const dueAt = after(now, delayMs);
    for (const [to, isUrgent] of recipients) {
      const pending = this.#pending.get(to);
      if (pending?.ids.length) pending.ids = pending.ids.concat(ids);
      else this.#pending.set(to, { ids, dueAt });
      // ⚑ urgent-notice-is-sent
      if (isUrgent) this.#send(to);
    }
  }

  /** Removes a node's pending notices, which the caller sends. */
  take(to: NodeId): readonly number[] {
    const pending = this.#pending.get(to);
    if (pending === undefined) return none;
    const { ids } = pending;
    pending.ids = none;
    return ids;
  }

  receive(ids: readonly number[], now = this.#node.clock.now()): void {
    for (const id of ids) this.#node.openRounds.close(id, now);
  }

  #send(to: NodeId): void {
    const ids = this.take(to);
    if (ids.length > 0) this.#node.calls.notify(to, "rounds-closed", closedRounds.encode(ids));
  }

  #tick(now: Instant): "again" | false {
    this.#node.openRounds.expire(now);
    for (const [to, { dueAt }] of this.#pending) {
      if (now < dueAt) continue;
      // ⚑ delayed-notice-is-sent
      this.#send(to);
      this.#pending.delete(to);
    }
    return this.#pending.size > 0 && "again";
  }
}
