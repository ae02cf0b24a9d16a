// Logs when a shard's standby begins and ends (PROTOCOL §6.10). The history has no rows for that,
// since a single stall can concern thousands of shards.

import { getOrCreate } from "../base/maps.js";
import { standbyEndCause } from "../core/control/commands/standbys.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { isEligible } from "../core/control/state/registry.js";
import { idRanges } from "../model/id-ranges.js";
import type { ShardId } from "../model/ids.js";
import { type Shard, type Standby, standbyPromotionOf } from "../model/shard-map.js";
import type { Logger } from "../ports/logger.js";

type Line = { message: string; standby: string; keeper: string; reason: string };

/** Shards with the same nodes and reason share a line. */
export function logStandbys(after: ControlState, before: ControlState, logger: Logger): void {
  if (after.shards === before.shards) return;
  const lines = new Map<string, { line: Line; shards: ShardId[] }>();
  const add = (id: ShardId, message: string, { member, keeper }: Standby, reason: string): void => {
    const line = { message, standby: member.node, keeper: keeper.node, reason };
    getOrCreate(lines, JSON.stringify(line), () => ({ line, shards: [] })).shards.push(id);
  };
  for (const shard of after.shards) {
    const [ended, begun] = [before.shards[shard.id]?.standby, shard.standby];
    if (ended?.since === begun?.since) continue;
    if (ended) add(shard.id, "standby ended", ended, endReason(shard, ended, after, before));
    if (begun) add(shard.id, "standby began", begun, beginReason(begun, after));
  }
  for (const { line, shards } of lines.values()) {
    const { message, reason, ...nodes } = line;
    logger.info(message, { ...nodes, shards: idRanges(shards), shardCount: shards.length, reason });
  }
}

function beginReason({ member }: Standby, { nodes }: ControlState): string {
  return `the last backup ${isEligible(nodes, member) ? "is out of sync" : "was fenced"}`;
}

function endReason(
  shard: Shard,
  ended: Standby,
  after: ControlState,
  before: ControlState,
): string {
  if ((standbyPromotionOf(shard)?.epoch ?? 0) > ended.since) return "it was promoted";
  if (shard.coldEpoch > ended.since) return "the shard has restarted empty";
  if (shard.standby !== undefined) return "a backup was in sync";
  const cause = standbyEndCause(after, shard, ended, before);
  if (cause !== undefined) return cause;
  // The primary or the standby has asked for the end.
  const hasPrimary = shard.primary !== undefined && isEligible(after.nodes, shard.primary);
  return hasPrimary ? "the keeper did not respond in time" : "its replica is incomplete";
}
