// What a process tells the Raft leader about its replicas, in heartbeats and on request.

import type { Instant } from "../../base/time.js";
import type {
  HeartbeatContent,
  PositionReport,
  PrimaryReport,
  ReleasedShard,
} from "../../core/control/lease/message.js";
import type { Epoch, ShardId } from "../../model/ids.js";
import type { ShardTable } from "./shard-table.js";

/** The heartbeat's reports on local primaries. */
export function primaryReports(
  shards: ShardTable,
  now: Instant,
): Pick<HeartbeatContent, "reports" | "released" | "memory"> {
  const reports: PrimaryReport[] = [];
  const released: ReleasedShard[] = [];
  for (const driver of shards.all()) {
    if (driver.replica.role() !== "primary") continue;
    const epoch = driver.replica.epoch();
    // ⚑ durable-is-effective-on-disk
    const namespacesVersion = driver.journal.isEnabling ? 0 : driver.configsLoggedTo;
    const hasDirty = driver.store.hasDirty() || undefined;
    reports.push({ shard: driver.shard, epoch, namespacesVersion, hasDirty });
    const release = driver.replica.released();
    if (release !== undefined) released.push({ ...release, time: driver.replica.shardTime(now) });
  }
  return { reports, released, memory: shards.memory.report };
}

/** The positions of these shards' replicas, for a position query. */
export function positionReports(
  shards: ShardTable,
  requested: readonly { shard: ShardId; epoch: Epoch }[],
): PositionReport[] {
  return requested.flatMap(({ shard, epoch }) => {
    const replica = shards.get(shard)?.replica;
    const position = replica?.position();
    if (position === undefined || !position.complete) return [];
    // The leader prefers an unstaged replica at the same position.
    const staged = position.staged || replica?.isPartial === true;
    const restored = replica?.outageMs !== undefined && { isRestored: true };
    // A later primary knows nothing of its predecessor's pause.
    // ⚑ proof-is-of-one-epoch
    const isFinal = replica?.finalEpoch === epoch;
    return {
      shard,
      epoch,
      tailEpoch: position.epoch,
      position: position.last,
      staged,
      ...restored,
      ...(isFinal && { isFinal }),
    };
  });
}
