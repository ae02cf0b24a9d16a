// Recognizes shards whose backups are alive but cannot be reached by the primary (PROTOCOL §6.8).
// No node is fenced, so such a shard would have a single usable replica until the link returns.

import type { Duration } from "../../../../base/time.js";
import type { NodeId } from "../../../../model/ids.js";
import type { Shard } from "../../../../model/shard-map.js";
import { sitesOf, totalReplicas } from "../../state/sites.js";
import type { AbsentNodes } from "../absences.js";
import type { LeaderView } from "../roster.js";

export type CutBackups = {
  /** The nodes that the primary cannot reach, including those of its other shards. */
  readonly unreachable: readonly NodeId[];
  /** For how long the shard's backups have been silent. */
  readonly forMs: Duration;
};

/**
 * Unreachable replicas stay listed until a replacement is in sync, so no node is tried twice. This
 * limits their number, for a primary that reaches hardly any node.
 */
const replacementsMax = 3;

/** Undefined unless the shard needs a replacement for its silent backups. */
export function cutBackupsOf(
  shard: Shard,
  { lost, away }: AbsentNodes,
  { state, roster }: LeaderView,
): CutBackups | undefined {
  if (shard.inSync.length > 1) return undefined;
  const silent = roster.current(shard.primary)?.heartbeat?.silentBackups;
  if (silent === undefined) return undefined;
  const backups = [...shard.backups, ...shard.joining].filter(({ node }) => !lost.has(node));
  const wanted = totalReplicas(sitesOf(state)) - 1;
  if (wanted === 0 || backups.length === 0) return undefined;
  // ⚑ replacements-are-limited
  if (backups.length >= wanted + replacementsMax) return undefined;
  let forMs = 0;
  for (const backup of backups) {
    const report = silent.find(({ node }) => node === backup.node);
    if (report === undefined || !roster.isLive(backup) || away.has(backup.node)) return undefined;
    forMs = Math.max(forMs, report.forMs);
  }
  return { unreachable: silent.map(({ node }) => node), forMs };
}
