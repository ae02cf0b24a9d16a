// The result of an invalidation in one shard.

import type { ShardResult } from "../../driver/shard/shard-call.js";
import type { CacheError } from "../../model/cache-error.js";
import type { ShardId } from "../../model/ids.js";
import type { Shard, ShardMap, SlotRange } from "../../model/shard-map.js";

/** One part of a receipt: a confirmed position, or the reason why there is none. */
export type ReceiptPart = {
  readonly shard: ShardId;
  readonly slots: SlotRange;
  /** 0 when not confirmed. */
  readonly epoch: number;
  readonly sequence: number;
  readonly achieved: number;
  /** Whether every replica is known to have applied it, and no near cache or link needs it. */
  readonly isDelivered: boolean;
  readonly error: CacheError | undefined;
  /** Nodes and near caches that did not confirm in time. */
  readonly missing: readonly string[];
};

const missing: readonly string[] = [];

export function confirmedPart(
  { id: shard, slots, epoch }: Pick<Shard, "id" | "slots" | "epoch">,
  sequence: number,
  achieved: number,
  isDelivered: boolean,
): ReceiptPart {
  return { shard, slots, epoch, sequence, achieved, isDelivered, error: undefined, missing };
}

/** The part for the result of a delete or invalidation of these slots. */
export function partOf(map: ShardMap, slots: SlotRange, executed: ShardResult): ReceiptPart {
  if (!executed.ok) {
    const shard = (map.slotTable[slots.lo] ?? 0) as ShardId;
    const { error } = executed;
    return { shard, slots, epoch: 0, sequence: 0, achieved: 0, isDelivered: false, error, missing };
  }
  const { reply } = executed;
  const { shard: id, epoch, sequence } = reply.fence;
  const target = { id, epoch, slots: reply.kind === "invalidate" ? reply.slots : slots };
  return confirmedPart(target, sequence, "achieved" in reply ? reply.achieved : 1, false);
}
