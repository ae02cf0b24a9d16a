// Maps a request to its slot and to the shard that currently owns that slot.

import type { DataRequest } from "../model/data-request.js";
import { type Slot, slot } from "../model/ids.js";
import type { Shard, ShardMap } from "../model/shard-map.js";
import { slotOf } from "../model/slot.js";

/** The shard that a request belongs to, or undefined while there are no shards. */
export function shardOf(map: ShardMap, request: DataRequest): Shard | undefined {
  const index = map.slotTable[slotOfRequest(request)];
  return index === undefined ? undefined : map.shards[index];
}

function slotOfRequest(request: DataRequest): Slot {
  if (request.kind === "invalidate") return slot(request.slots.lo);
  const hasSlot = request.kind === "scan" || request.kind === "refused";
  return hasSlot ? request.slot : slotOf(request.key);
}
