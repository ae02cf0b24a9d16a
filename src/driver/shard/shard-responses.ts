// Sends one shard's responses. A response is sent once the data that it depends on is sufficiently
// replicated, and only while the lease is valid.

import type { Instant } from "../../base/time.js";
import type { Replica } from "../../core/replication/replica.js";
import type { DataReply } from "../../model/data-request.js";
import { type AckRequirement, HeldReplies, type HeldReply, type Waiter } from "./held-replies.js";
import { indeterminate, overloaded } from "./refusals.js";
import type { ReplicaRequirements } from "./replica-requirements.js";
import { refuse, type ShardCall } from "./shard-call.js";

export type ShardResponsesOptions = {
  readonly replica: Replica;
  readonly requirements: ReplicaRequirements;
  /** Whether this replica can serve requests as primary now. */
  readonly mayServe: () => boolean;
  /** Whether the lease currently allows serving at this epoch. */
  readonly hasLease: () => boolean;
  /** Reports that there are effects to carry out. */
  readonly markDirty: () => void;
};

/** If a caller waits this many ticks (25 ms) for an acknowledgement, the shard is slow. */
const slowTicks = 4;

export class ShardResponses {
  readonly #options: ShardResponsesOptions;
  readonly #held = new HeldReplies();

  constructor(options: ShardResponsesOptions) {
    this.#options = options;
  }

  /** The number of held responses. */
  get held(): number {
    return this.#held.length;
  }

  /** Whether the limit on held responses has been reached. */
  get full(): boolean {
    return this.#held.full;
  }

  /** Whether callers have waited a long time for acknowledgements. Call this once per tick. */
  isSlow(): boolean {
    return this.#held.ticksWaited() >= slowTicks;
  }

  /**
   * Responds to a read once the data it depends on is acknowledged. Returns false if this replica
   * may not serve.
   */
  read(call: ShardCall, reply: DataReply, requiredSequence: number): boolean {
    const { replica, mayServe } = this.#options;
    if (requiredSequence > replica.acked()) {
      if (this.#held.full) return refuse(call, overloaded());
      this.write(call, () => reply, requiredSequence, undefined);
      return true;
    }
    // The lease must be checked after the read, before the response is sent.
    if (!mayServe()) return false;
    call.respond({ ok: true, reply });
    return true;
  }

  /**
   * Responds to a write, or to a read evaluated like one, once `requiredSequence` is acknowledged.
   * @param requirement undefined means that nothing was written
   */
  write(
    call: ShardCall,
    reply: () => DataReply,
    requiredSequence: number,
    requirement: AckRequirement | undefined,
  ): void {
    const waiter: Waiter = {
      release: () => call.respond({ ok: true, reply: reply() }),
      fail: (error) => call.respond({ ok: false, error }),
    };
    this.hold({ requiredSequence, deadline: call.deadline, requirement, waiter, ticket: 0 });
  }

  hold(reply: HeldReply): void {
    this.#held.push(reply);
    this.#options.markDirty();
  }

  /** Sends the responses whose records are acknowledged. Call this after replication advances. */
  settle(): void {
    if (this.#held.length === 0) return;
    const { replica, hasLease } = this.#options;
    if (replica.role() !== "primary") return;
    const acked = replica.acked();
    // Most calls find nothing to release, and need not read the clock.
    if (this.#held.isDue(acked)) {
      // ⚑ lease-last
      if (hasLease()) this.#release(acked);
    }
    // Responses not sent before the release must never be sent at this epoch (I13).
    // ⚑ released-shard-stops-responding
    if (replica.released() !== undefined) this.#held.demote();
  }

  /** Fails all responses whose deadline has passed. */
  expire(now: Instant): void {
    this.#held.expire(now);
  }

  /** Fails all held responses, because this replica is no longer the primary that created them. */
  demote(): void {
    this.#held.demote();
  }

  #release(acked: number): void {
    const { replica, requirements } = this.#options;
    while (this.#held.isDue(acked)) {
      const { requiredSequence, requirement, waiter, ticket } = this.#held.take();
      // ⚑ min-in-sync-at-ack
      if (requirement !== undefined && requirement.minInSync > replica.inSyncCount()) {
        waiter.fail(indeterminate("not enough in-sync replicas"), ticket);
        continue;
      }
      // ⚑ two-regions-at-ack
      if (requirement?.needsRegions && !requirements.survivesRegion()) {
        waiter.fail(indeterminate("all in-sync replicas are in one region"), ticket);
      } else waiter.release(requiredSequence, ticket);
    }
  }
}
