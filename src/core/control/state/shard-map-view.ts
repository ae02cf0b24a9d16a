// Derives the shard map for clients and peers, and each shard's status, from the control state.

import type { NodeId, Slot } from "../../../model/ids.js";
import type { NodeAddress, Shard, ShardMap, SlotRange } from "../../../model/shard-map.js";
import { slotCount } from "../../../model/slot.js";
import type { ControlState } from "./control-state.js";
import { isEligible, type Registry } from "./registry.js";

const maps = new WeakMap<readonly Shard[], ShardMap>();
/** Every request looks this up several times, and a WeakMap is slow. */
let last: ShardMap | undefined;

/** The state's shard map; the same object as long as neither shards nor nodes changed. */
export function shardMapOf(state: ControlState): ShardMap {
  if (last?.shards !== state.shards) last = maps.get(state.shards);
  if (last?.mapVersion === state.mapVersion) return last;
  const map: ShardMap = {
    mapVersion: state.mapVersion,
    shards: state.shards,
    nodes: addressesOf(state.nodes),
    slotTable: slotTableOf(state.shards),
  };
  maps.set(state.shards, map);
  last = map;
  return map;
}

const addresses = new WeakMap<ControlState["nodes"], ReadonlyMap<NodeId, NodeAddress>>();

/** Returns the same object until a node changes. */
function addressesOf(nodes: ControlState["nodes"]): ReadonlyMap<NodeId, NodeAddress> {
  const cached = addresses.get(nodes);
  if (cached !== undefined) return cached;
  const byNode = new Map<NodeId, NodeAddress>();
  for (const { id, address, httpAddress, region, zone, incarnation, state } of nodes.values()) {
    byNode.set(id, { id, address, httpAddress, region, zone, incarnation, state });
  }
  addresses.set(nodes, byNode);
  return byNode;
}

let lastTable = { shards: [] as readonly Shard[], table: new Uint16Array(slotCount) };

/**
 * Maps each slot to an index into `shards`. Do not modify the result: all shard lists with the same
 * slots share it.
 */
export function slotTableOf(shards: readonly Shard[]): Uint16Array {
  if (haveEqualSlots(lastTable.shards, shards)) return lastTable.table;
  const table = new Uint16Array(slotCount);
  for (const [at, { slots }] of shards.entries()) table.fill(at, slots.lo, slots.hi + 1);
  lastTable = { shards, table };
  return table;
}

function haveEqualSlots(a: readonly Shard[], b: readonly Shard[]): boolean {
  return (
    a.length === b.length &&
    a.every((shard, at) => {
      const other = b[at];
      // Nearly always the same object, which then need not be read.
      if (shard === other) return true;
      return shard.slots.lo === other?.slots.lo && shard.slots.hi === other.slots.hi;
    })
  );
}

/** Divides the slots into contiguous ranges whose sizes differ by at most one. */
export function slotRanges(shardCount: number): SlotRange[] {
  const start = (shard: number) => Math.floor((shard * slotCount) / shardCount);
  return Array.from({ length: shardCount }, (_, shard) => ({
    lo: start(shard) as Slot,
    hi: (start(shard + 1) - 1) as Slot,
  }));
}

export type ShardServiceState = "serving" | "failing-over" | "handing-over" | "no-primary";

/**
 * The shard's state by its record: failing-over if its primary is lost and an in-sync replica can
 * take over, no-primary if none can. It does not say whether a lease is held.
 */
export function shardStateOf(shard: Shard, nodes: Registry): ShardServiceState {
  const { primary } = shard;
  if (primary !== undefined && isEligible(nodes, primary)) {
    return shard.pendingOp === undefined ? "serving" : "handing-over";
  }
  const successor = shard.inSync.some((member) => isEligible(nodes, member));
  return successor ? "failing-over" : "no-primary";
}
