// Decides which shards keep their last out-of-sync backup as a standby for failover, and which
// third node records the keys that change meanwhile (PROTOCOL §6.10).

import { machineOf, zoneOf } from "../../../model/failure-domains.js";
import { introducedIn } from "../../../model/feature-versions.js";
import type { NodeId } from "../../../model/ids.js";
import { hasMember, type Member, type Shard } from "../../../model/shard-map.js";
import type { ControlState, NamespaceRecord, NodeRecord } from "./control-state.js";
import { isStopped } from "./planned-stops.js";
import { isCurrent, memberOf } from "./registry.js";

type Policies = Pick<ControlState, "clusterVersion" | "settings" | "namespaces">;
type Placement = Pick<ControlState, "clusterVersion" | "nodes" | "shards">;

/** Whether write-behind changes may be unflushed. Their keys are in every shard. */
export function mayHoldDirtyItems({ namespaces }: Policies): boolean {
  return [...namespaces.values()].some(mayBeDirty);
}

export function mayBeDirty({ config, mayHaveBacklog }: NamespaceRecord): boolean {
  return config.writePolicy === "write_behind" || mayHaveBacklog === true;
}

/** A cluster with a home region promotes its read replicas instead. */
export function usesStandbys({ clusterVersion, settings }: Policies): boolean {
  return clusterVersion >= introducedIn.standbys && settings.copies >= 2 && settings.home === "";
}

/** A promotion loses acknowledged writes, so it must be permitted to lose them. */
export function mayHaveStandby(state: Policies, shard: Shard): boolean {
  if (!usesStandbys(state)) return false;
  // ⚑ journaled-shard-has-no-standby
  return shard.recoverySet === undefined && !mayHoldDirtyItems(state);
}

/**
 * The nodes whose process has a backup that is out of sync. The replicated state has no other sign
 * of a node that stalls but is not fenced yet.
 */
export function laggingNodes({ clusterVersion, nodes, shards }: Placement): ReadonlySet<NodeId> {
  const lagging = new Set<NodeId>();
  if (clusterVersion < introducedIn.responsiveKeepers) return lagging;
  for (const { backups, inSync } of shards) {
    for (const backup of backups) {
      // ⚑ lagging-node-keeps-no-notes
      if (!hasMember(inSync, backup) && isCurrent(nodes, backup)) lagging.add(backup.node);
    }
  }
  return lagging;
}

/**
 * Chooses a third node that responds and is near the primary, since writes wait for it, but is
 * unlikely to fail with the primary or the standby. Equally good nodes take turns by shard.
 * @param lagging see {@link laggingNodes}
 */
export function chooseKeeper(
  nodes: ControlState["nodes"],
  shard: Shard,
  standby: Member,
  lagging: ReadonlySet<NodeId>,
): Member | undefined {
  const primary = shard.primary && nodes.get(shard.primary.node);
  const backup = nodes.get(standby.node);
  if (primary === undefined || backup === undefined) return undefined;
  const costOf = (node: NodeRecord): number =>
    [
      // It has just failed to respond to this very primary.
      lagging.has(node.id) && hasMember(shard.backups, memberOf(node)),
      node.region !== primary.region,
      machineOf(node) === machineOf(primary),
      lagging.has(node.id),
      zoneOf(node) === zoneOf(primary),
      machineOf(node) === machineOf(backup),
      zoneOf(node) === zoneOf(backup),
    ].reduce((cost, isWorse) => 2 * cost + Number(isWorse), 0);
  const candidates = [...nodes.values()]
    .filter((node) => node !== primary && node !== backup && canKeepNotes(node))
    .map((node) => ({ node, cost: costOf(node) }));
  const lowest = Math.min(...candidates.map(({ cost }) => cost));
  const best = candidates.filter(({ cost }) => cost === lowest);
  const chosen = best[shard.id % best.length];
  return chosen && memberOf(chosen.node);
}

export function canKeepNotes(node: NodeRecord): boolean {
  return (node.state === "ACTIVE" || node.state === "DRAINING") && !isStopped(node);
}
