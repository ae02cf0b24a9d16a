// The routing information that errors carry, so that the caller can retry at the right node.

import { counter, struct, text, type ValueOf } from "../base/schema.js";
import { slotRange } from "../model/data-request.js";
import {
  type ConfigVersion,
  type Epoch,
  type MapVersion,
  nodeNameOrNone,
  type ShardId,
} from "../model/ids.js";
import type { Shard, ShardMap } from "../model/shard-map.js";

/** A shard's owner according to the responding node. */
export const shardRecord = struct({
  shard: counter<ShardId>(),
  slots: slotRange,
  epoch: counter<Epoch>(),
  configVersion: counter<ConfigVersion>(),
  mapVersion: counter<MapVersion>(),
  primary: nodeNameOrNone,
  /** The primary's gRPC address; empty when there is none. */
  address: text(),
});
export type ShardRecordView = ValueOf<typeof shardRecord> & {
  /** Whether the refusing node is partitioned from the cluster's majority. */
  readonly isCutOff?: boolean;
};

export function shardRecordView(map: ShardMap, shard: Shard): ShardRecordView {
  const primary = shard.primary?.node;
  return {
    shard: shard.id,
    slots: shard.slots,
    epoch: shard.epoch,
    configVersion: shard.configVersion,
    mapVersion: map.mapVersion,
    primary,
    address: primary === undefined ? "" : (map.nodes.get(primary)?.address ?? ""),
  };
}
