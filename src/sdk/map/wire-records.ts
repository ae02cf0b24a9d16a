// Converts topology messages to model types. It validates everything that a node sends, so the rest
// of the client sees only well-formed records.

import type { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import {
  configVersion,
  epoch,
  incarnation,
  isNodeId,
  mapVersion,
  type NodeId,
  shardId,
} from "../../model/ids.js";
import type { Member, NodeAddress, NodeState } from "../../model/shard-map.js";
import { slotRangeOf } from "../../protocol/near/slot-range.js";
import { noRules, updateRules } from "./namespace-rules.js";
import { noPolicies, updatePolicies } from "./read-policy.js";
import { type ClusterMap, clusterMapOf, mapWithShards, type ShardView } from "./shard-view.js";

const nodeStates: readonly (NodeState | undefined)[] = [
  undefined,
  "ACTIVE",
  "DRAINING",
  "FENCED",
  "GONE",
];

export function nodeStateOf(state: number): NodeState {
  return nodeStates[state] ?? "ACTIVE";
}

export function nodeStateNumber(state: NodeState): number {
  return nodeStates.indexOf(state);
}

/** @throws {CacheError} INTERNAL when the record is malformed */
export function shardViewOf(record: cache.v1.ShardRecord.$Properties): ShardView {
  return {
    id: shardId(record.id ?? 0),
    slots: slotRangeOf(record.slots),
    epoch: epoch(record.epoch ?? 0),
    configVersion: configVersion(record.configVersion ?? 0),
    primary: record.primary ? memberOf(record.primary) : undefined,
    takeover: record.takeover === 2 ? "fenced" : "clean",
    backups: (record.backups ?? []).map(memberOf),
    joining: (record.joining ?? []).map(memberOf),
    inSync: (record.inSync ?? []).map(memberOf),
    followers: record.followers?.length ? record.followers.map(memberOf) : undefined,
    ...(record.mergedThrough ? { mergedThrough: record.mergedThrough } : {}),
    primaryAddress: record.primaryAddress ?? "",
  };
}

/** @throws {CacheError} INTERNAL when the node's id is malformed */
function nodeAddressOf(node: cache.v1.NodeAddress.$Properties): NodeAddress {
  return {
    id: checkedNodeId(node.id ?? ""),
    address: node.address ?? "",
    httpAddress: node.httpAddress ?? "",
    region: node.region ?? "",
    zone: node.zone ?? "",
    state: nodeStateOf(node.state ?? 0),
    incarnation: incarnation(node.incarnation ?? 0),
  };
}

export function mapOfReply(reply: cache.v1.GetTopologyResponse): ClusterMap {
  return clusterMapOf({
    clusterId: reply.clusterId,
    mapVersion: mapVersion(reply.mapVersion),
    shards: reply.shards.map(shardViewOf),
    nodes: reply.nodes.map(nodeAddressOf),
    readPolicies: updatePolicies(noPolicies, reply.namespaces),
    rules: updateRules(noRules, reply.namespaces),
  });
}

/**
 * The map after one message of a WatchTopology stream. Returns the same map when nothing is new.
 * @param map the map according to this stream so far; undefined before its first message. A change
 * only describes the difference from what the node sent before. Applied to a map from elsewhere, it
 * would miss nodes that left in the meantime.
 * @throws {CacheError} when a stream begins with a change
 */
export function applyTopologyUpdate(
  map: ClusterMap | undefined,
  message: cache.v1.WatchTopologyResponse,
): ClusterMap {
  if (message.full) {
    return clusterMapOf({
      clusterId: message.clusterId,
      mapVersion: mapVersion(message.mapVersion),
      shards: message.shards.map(shardViewOf),
      nodes: message.nodes.map(nodeAddressOf),
      readPolicies: updatePolicies(noPolicies, message.namespaces),
      rules: updateRules(noRules, message.namespaces),
    });
  }
  if (map === undefined) throw malformed("first message: a delta without a full topology");
  const { namespaces, removedNamespaces } = message;
  // Namespaces change without a new version of the map.
  const readPolicies = updatePolicies(map.readPolicies, namespaces, removedNamespaces);
  const rules = updateRules(map.rules, namespaces, removedNamespaces);
  if (message.mapVersion <= map.mapVersion) {
    const isSame = readPolicies === map.readPolicies && rules === map.rules;
    return isSame ? map : { ...map, readPolicies, rules };
  }
  const nodes = new Map(map.nodes);
  for (const node of message.nodes.map(nodeAddressOf)) nodes.set(node.id, node);
  for (const id of message.removedNodes) nodes.delete(id as NodeId);
  const changed = mapWithShards(map, message.shards.map(shardViewOf));
  // A node that has just started does not know its cluster yet.
  const { clusterId } = message;
  const version = mapVersion(message.mapVersion);
  return { ...changed, clusterId, nodes, readPolicies, rules, mapVersion: version };
}

function memberOf(member: cache.v1.Member.$Properties): Member {
  return {
    node: checkedNodeId(member.node ?? ""),
    incarnation: incarnation(member.incarnation ?? 0),
  };
}

function checkedNodeId(text: string): NodeId {
  if (!isNodeId(text)) throw malformed(`node id "${text}"`);
  return text;
}

function malformed(what: string): CacheError {
  return new CacheError("INTERNAL", `the cluster sent a malformed ${what}`);
}
