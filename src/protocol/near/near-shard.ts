// The position of a client-side (near) cache in one shard's invalidation stream, and the time until
// which that shard's cached values count as fresh.

import type { Epoch, Sequence, ShardId } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";

/** Writes that a failover lost. Items with versions between the two are invalid. */
export type LostWrites = { readonly after: number; readonly before: number };

/** How many failovers are remembered. After more, all older items of the shard are stale. */
const lostMax = 16;

/** A near cache's state for one shard. Logical times come from the {@link NearTable}. */
export class NearShard {
  readonly id: ShardId;
  /** The position from which its stream continues; 0 means the beginning. */
  epoch = 0 as Epoch;
  sequence = 0 as Sequence;
  slots: SlotRange | undefined;
  /** The time until which cached values may be used, on this client's clock. */
  freshUntil = Number.NEGATIVE_INFINITY;
  /** Values read before this logical time are stale. */
  staleBefore = 0;
  /** Its primary has confirmed the subscription to the namespaces up to this ordinal. */
  confirmedNamespaces = 0;
  /** The strictest staleness bound among the lookups since the last tick; infinite without any. */
  readBoundMs = Number.POSITIVE_INFINITY;
  #lost: readonly LostWrites[] = [];

  constructor(id: ShardId) {
    this.id = id;
  }

  recordLoss(lost: LostWrites, logicalTime: number): void {
    if (this.#lost.length < lostMax) this.#lost = [...this.#lost, lost];
    else {
      this.staleBefore = logicalTime;
      this.#lost = [];
    }
  }

  /** Whether an item's write was lost. */
  hasLost(version: number): boolean {
    // ⚑ lost-leaves-near-cache
    return this.#lost.some(({ after, before }) => version > after && version < before);
  }

  /** A copy with another id, for slots that leave this shard. */
  fork(id: ShardId): NearShard {
    const fork = new NearShard(id);
    fork.epoch = this.epoch;
    fork.sequence = this.sequence;
    fork.staleBefore = this.staleBefore;
    fork.#lost = this.#lost;
    return fork;
  }
}
