// Decides when to resend a forwarded request, and handles late replies to earlier attempts
// (PROTOCOL §C1).
//
// Invariant: a slow reply is no reason to resend, and a reply that cannot be replayed reaches its
// client if it arrives by the deadline.

import type { Respond, ShardResult } from "../driver/shard/shard-call.js";
import { hasReason } from "../model/error-reason.js";
import type { Shard } from "../model/shard-map.js";
import type { DataNode } from "./data-node.js";

/** Whether a shard's primary was replaced or is partitioned. After a handover it still responds. */
export function hasPrimaryFailed(node: DataNode, { id, epoch, primary }: Shard): boolean {
  const shard = node.map().shards[id];
  if (primary === undefined || node.isCutOffFrom(primary.node)) return true;
  if (shard === undefined) return false;
  return shard.primary === undefined || (shard.epoch !== epoch && shard.takeover === "fenced");
}

/**
 * The attempts of a write that had no reply when it was resent. Their replies do not complete the
 * request, since the resent write could then take effect after the client's next one. They only
 * replace a reply that the primary cannot replay.
 */
export class EarlierAttempts {
  /** Calls that have neither completed nor been reported lost. */
  readonly #pending = new Set<object>();
  /** The last epoch in which the write may have run. A failover can undo an earlier run. */
  #epoch = 0;
  #reply: ShardResult | undefined;
  #onChange: (() => void) | undefined;

  /** @param attempt identifies a call whose reply may still arrive */
  add(epoch: number, attempt?: object): void {
    if (epoch > this.#epoch) {
      this.#epoch = epoch;
      this.#reply = undefined;
      this.#pending.clear();
    }
    if (attempt !== undefined) this.#pending.add(attempt);
  }

  /** @param reply undefined means that the call has timed out, or is probably lost */
  end(epoch: number, attempt: object, reply?: ShardResult): void {
    this.#pending.delete(attempt);
    // ⚑ late-reply-is-used
    if (reply?.ok === true && epoch === this.#epoch) this.#reply = reply;
    this.#onChange?.();
  }

  /** Responds with the last attempt's result, or with the reply that it could not replay. */
  respond(executed: ShardResult, respond: Respond): void {
    this.#onChange = undefined;
    if (executed.ok || !hasReason(executed.error, "reply-lost")) respond(executed);
    else if (this.#reply !== undefined || this.#pending.size === 0)
      respond(this.#reply ?? executed);
    else this.#onChange = () => this.respond(executed, respond);
  }
}
