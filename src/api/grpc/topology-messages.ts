// Converts the control state to the topology messages of TopologyService and AdminService, as a
// full snapshot or a delta.

import { SortedMap } from "../../base/sorted-map.js";
import {
  type ControlState,
  type NamespaceRecord,
  readModeOf,
} from "../../core/control/state/control-state.js";
import { cache } from "../../gen/messages.js";
import type { NodeId } from "../../model/ids.js";
import { loadedTtlRange } from "../../model/loaded-ttl.js";
import { isUnevictable, type NamespaceConfig } from "../../model/namespace-config.js";
import { namespaceTagOf } from "../../model/one-slot.js";
import {
  followersOf,
  type NodeAddress,
  type NodeState,
  type Shard,
  type ShardMap,
} from "../../model/shard-map.js";
import { slotOf } from "../../model/slot.js";
import { readModes } from "../../protocol/wire/read-modes.js";

const { v1 } = cache;

const nodeStates: Readonly<Record<NodeState, cache.v1.NodeAddress.State>> = {
  ACTIVE: v1.NodeAddress.State.ACTIVE,
  DRAINING: v1.NodeAddress.State.DRAINING,
  FENCED: v1.NodeAddress.State.FENCED,
  GONE: v1.NodeAddress.State.GONE,
};

export function nodeStateNumber(state: NodeState): cache.v1.NodeAddress.State {
  return nodeStates[state];
}

export function nodeStateOf(number: cache.v1.NodeAddress.State): NodeState | undefined {
  const names = Object.keys(nodeStates) as NodeState[];
  return names.find((name) => nodeStates[name] === number);
}

export function shardRecordMessage(shard: Shard, map: ShardMap): cache.v1.ShardRecord.$Properties {
  const { Takeover } = v1.ShardRecord;
  const { id, slots, epoch, configVersion, primary, takeover } = shard;
  return {
    id,
    slots,
    epoch,
    configVersion,
    primary: primary ?? null,
    backups: [...shard.backups],
    joining: [...shard.joining],
    inSync: [...shard.inSync],
    followers: [...followersOf(shard)],
    ...(shard.merge && { mergedThrough: shard.merge.last }),
    takeover: takeover === "clean" ? Takeover.CLEAN : Takeover.FENCED,
    primaryAddress: primary === undefined ? "" : (map.nodes.get(primary.node)?.address ?? ""),
  };
}

function nodeAddressMessage(node: NodeAddress): cache.v1.NodeAddress.$Properties {
  const { id, address, httpAddress, region, zone, incarnation } = node;
  return { id, address, httpAddress, region, zone, incarnation, state: nodeStates[node.state] };
}

function namespaceSummary(record: NamespaceRecord): cache.v1.NamespaceSummary.$Properties {
  const { name, version: configVersion, generation, config } = record;
  const mode = readModeOf(record);
  const rules = {
    droppable: isDroppable(config),
    ttlNegativeMs: config.ttlNegativeMs,
    ...(config.ttlDefaultMs > 0 && { ttlDefaultMs: config.ttlDefaultMs }),
    ...originSummary(config),
    ...(isUnevictable(config) && { eviction: config.eviction }),
    ...(config.oneSlot && { homeSlot: slotOf(namespaceTagOf(record.id)) }),
  };
  const link = config.link === "none" ? "" : config.link;
  const summary = { name, configVersion, generation, link, ttlMaxMs: config.ttlMaxMs, ...rules };
  if (mode === "linearizable") return summary;
  return { ...summary, readMode: readModes[mode], maxStalenessMs: config.maxStalenessMs };
}

function originSummary(config: NamespaceConfig): { origin?: cache.v1.OriginSummary.$Properties } {
  const { writePolicy } = config;
  const readThrough = config.origin === "read_through";
  if (!readThrough && writePolicy === "cache") return {};
  const [loadTtlMinMs, loadTtlMaxMs] = loadedTtlRange(config);
  return { origin: { readThrough, writePolicy, loadTtlMinMs, loadTtlMaxMs } };
}

/** Whether every item can be reloaded from its origin. */
function isDroppable({ eviction, writePolicy }: NamespaceConfig): boolean {
  return eviction !== "none" && writePolicy !== "write_behind";
}

/** The part of a control state that clients need. */
export type Topology = { readonly state: ControlState; readonly map: ShardMap };

/** A full snapshot, which replaces the client's topology. */
export function fullUpdate(now: Topology): cache.v1.WatchTopologyResponse.$Properties {
  const { state, map } = now;
  return {
    clusterId: state.clusterId ?? "",
    mapVersion: map.mapVersion,
    full: true,
    shards: map.shards.map((shard) => shardRecordMessage(shard, map)),
    nodes: [...map.nodes.values()].map(nodeAddressMessage),
    namespaces: [...state.namespaces.values()].map(namespaceSummary),
  };
}

/**
 * The changes between two topologies; undefined when a client would see no difference. A new map
 * version alone counts as a change, since a client may be waiting for it.
 */
export function deltaUpdate(
  before: Topology,
  now: Topology,
): cache.v1.WatchTopologyResponse.$Properties | undefined {
  const { state, map } = now;
  // A delta cannot express the removal of a shard.
  // ⚑ merged-map-is-whole
  if (map.shards.length < before.map.shards.length) return fullUpdate(now);
  // ⚑ map-change-has-shards
  const shards = changedShards(before.map, map);
  const { nodes, removedNodes } = changedNodes(before.map, map);
  const previous = SortedMap.of(before.state.namespaces);
  const present = SortedMap.of(state.namespaces);
  const namespaces = [...present.changedFrom(previous)]
    .map(([, one]) => one)
    .filter((one) => previous.get(one.name)?.version !== one.version);
  const removedNamespaces = [...previous.changedFrom(present)]
    .map(([name]) => name)
    .filter((name) => !present.has(name));
  const lists = [shards, nodes, removedNodes, namespaces, removedNamespaces];
  const isSame = lists.every((list) => list.length === 0);
  if (isSame && before.map.mapVersion === map.mapVersion) return undefined;
  return {
    clusterId: state.clusterId ?? "",
    mapVersion: map.mapVersion,
    full: false,
    shards: shards.map((shard) => shardRecordMessage(shard, map)),
    nodes: nodes.map(nodeAddressMessage),
    removedNodes,
    namespaces: namespaces.map(namespaceSummary),
    removedNamespaces,
  };
}

function changedNodes(before: ShardMap, now: ShardMap) {
  if (before.nodes === now.nodes) return { nodes: [], removedNodes: [] };
  return {
    nodes: [...now.nodes.values()].filter((node) => !sameNode(before.nodes.get(node.id), node)),
    removedNodes: [...before.nodes.keys()].filter((id) => !now.nodes.has(id)),
  };
}

/** The shards that changed. A new address of the primary counts, too. */
function changedShards(before: ShardMap, now: ShardMap): readonly Shard[] {
  const moved = new Set<NodeId>();
  if (before.nodes !== now.nodes) {
    for (const id of [...before.nodes.keys(), ...now.nodes.keys()]) {
      if (before.nodes.get(id)?.address !== now.nodes.get(id)?.address) moved.add(id);
    }
  }
  const changed: Shard[] = [];
  for (const [at, shard] of now.shards.entries()) {
    const old = before.shards[at];
    // Nearly always the same object, which then need not be read.
    if (old === shard && moved.size === 0) continue;
    const { primary, configVersion } = shard;
    const hasMoved = primary !== undefined && moved.has(primary.node);
    if (hasMoved || old?.configVersion !== configVersion) changed.push(shard);
  }
  return changed;
}

function sameNode(a: NodeAddress | undefined, b: NodeAddress): boolean {
  return (
    a !== undefined &&
    a.incarnation === b.incarnation &&
    a.state === b.state &&
    a.address === b.address &&
    a.httpAddress === b.httpAddress
  );
}
