// A primary's report of shard sizes and running transfers. These are not in the Raft log, so an
// operation's progress must be collected from the nodes.

import { counter, list, message, struct, text, type ValueOf } from "../../base/schema.js";
import type { NodeDriver } from "../../driver/node.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import { counterOf } from "../../model/sequence.js";

/** A replica that is being sent. */
const transfer = struct({ to: text<NodeId>(), items: counter(), bytes: counter() });

/** A shard's report from its primary. */
const shardReport = struct({
  shard: counter<ShardId>(),
  items: counter(),
  bytes: counter(),
  /** Reads served and records written. Comparable within an epoch. */
  requests: counter(),
  /** Full transfers in progress, and how much of the shard each has sent. */
  transfers: list(transfer),
});
export type ShardReport = ValueOf<typeof shardReport>;

/**
 * The shards to report on; an empty payload selects all. Released nodes ignore it, and report on
 * all.
 */
export const transferRequest = message(list(counter<ShardId>()));
export const transferResponse = message(list(shardReport));

export function shardReports(
  node: NodeDriver,
  only?: ReadonlySet<ShardId>,
): readonly ShardReport[] {
  const reports: ShardReport[] = [];
  for (const { shard, replica, store } of node.shardDrivers()) {
    if (only?.has(shard) === false || replica.role() !== "primary") continue;
    const { last, replicas } = replica.status();
    let [items, bytes, requests] = [0, 0, counterOf(last)];
    for (const one of store.stats()) {
      items += one.items;
      bytes += one.bytes;
      requests += one.hits + one.misses + one.stale + one.negative;
    }
    const transfers = replicas
      .filter((peer) => peer.state === "walking")
      .map(({ member, itemsScanned, bytesScanned }) => {
        return { to: member.node, items: itemsScanned, bytes: bytesScanned };
      });
    reports.push({ shard, items, bytes, requests, transfers });
  }
  return reports;
}
