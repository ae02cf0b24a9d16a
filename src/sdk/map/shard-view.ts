// The client's shard map: an immutable snapshot of shards and nodes, with a slot lookup table.

import { type MapVersion, mapVersion } from "../../model/ids.js";
import type { NodeAddress, Shard, ShardMap } from "../../model/shard-map.js";
import { slotCount } from "../../model/slot.js";
import { type AllRules, noRules } from "./namespace-rules.js";
import { noPolicies, type ReadPolicies } from "./read-policy.js";

/** A shard's slots, epoch and replicas, as known to the client. */
export type ShardView = Pick<
  Shard,
  | "id"
  | "slots"
  | "epoch"
  | "configVersion"
  | "primary"
  | "backups"
  | "joining"
  | "inSync"
  | "takeover"
  | "followers"
> & {
  /** The primary's address, "host:port", when the record was created; empty if unknown. */
  readonly primaryAddress: string;
  /** Sequence numbers up to this one belong to shards that were merged into this one. */
  readonly mergedThrough?: number;
};

/** The cluster topology: all shards and nodes at one map version. */
export type ClusterMap = Omit<ShardMap, "shards"> & {
  readonly clusterId: string;
  /** The default read modes of the namespaces that are not `linearizable`. */
  readonly readPolicies: ReadPolicies;
  /** By namespace, the settings for negative caching and for values that cannot be stored. */
  readonly rules: AllRules;
  /** All shards, indexed by id. */
  readonly shards: readonly ShardView[];
};

/** Marks a slot without a known owner in the slot table. */
const noShard = 0xffff;

export const emptyMap: ClusterMap = {
  clusterId: "",
  readPolicies: noPolicies,
  rules: noRules,
  mapVersion: mapVersion(0),
  shards: [],
  nodes: new Map(),
  slotTable: new Uint16Array(slotCount).fill(noShard),
};

/** Builds a shard map. The shards may be in any order. */
export function clusterMapOf(parts: {
  readonly clusterId: string;
  readonly mapVersion: MapVersion;
  readonly shards: readonly ShardView[];
  readonly nodes: readonly NodeAddress[];
  readonly readPolicies?: ReadPolicies;
  readonly rules?: AllRules;
}): ClusterMap {
  const shards = [...parts.shards].sort((a, b) => a.id - b.id);
  return {
    clusterId: parts.clusterId,
    readPolicies: parts.readPolicies ?? noPolicies,
    rules: parts.rules ?? noRules,
    mapVersion: parts.mapVersion,
    shards,
    nodes: new Map(parts.nodes.map((node) => [node.id, node])),
    slotTable: slotTableOf(shards),
  };
}

/** Whether a shard's record is newer than the known one. */
export function isNewer(shard: ShardView, previous: ShardView | undefined): boolean {
  if (previous === undefined) return true;
  if (shard.epoch !== previous.epoch) return shard.epoch > previous.epoch;
  return shard.configVersion > previous.configVersion;
}

/** Returns the map updated with any of these records that are newer. */
export function mapWithShards(map: ClusterMap, records: readonly ShardView[]): ClusterMap {
  const byId = new Map(map.shards.map((shard) => [shard.id, shard]));
  const newer = records.filter((record) => isNewer(record, byId.get(record.id)));
  if (newer.length === 0) return map;
  const sameSlots = newer.every((record) => {
    const previous = byId.get(record.id);
    return previous?.slots.lo === record.slots.lo && previous.slots.hi === record.slots.hi;
  });
  for (const record of newer) byId.set(record.id, record);
  const shards = [...byId.values()].sort((a, b) => a.id - b.id);
  return { ...map, shards, slotTable: sameSlots ? map.slotTable : slotTableOf(shards) };
}

function slotTableOf(shards: readonly ShardView[]): Uint16Array {
  const table = new Uint16Array(slotCount).fill(noShard);
  shards.forEach((shard, index) => {
    table.fill(index, shard.slots.lo, shard.slots.hi + 1);
  });
  return table;
}
