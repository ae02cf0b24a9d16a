// Decides which shards keep their last out-of-sync backup as a standby for failover, and which
// third node records the keys that change meanwhile (PROTOCOL §6.10).

import { machineOf, zoneOf } from "../../../model/failure-domains.js";
import { introducedIn } from "../../../model/feature-versions.js";
import type { Member, Shard } from "../../../model/shard-map.js";
import type { ControlState, NodeRecord } from "./control-state.js";
import { isStopped } from "./planned-stops.js";
import { memberOf } from "./registry.js";

type Policies = Pick<ControlState, "clusterVersion" | "settings" | "namespaces">;

/** Whether write-behind changes may be unflushed. Their keys are in every shard. */
export function mayHoldDirtyItems({ namespaces }: Policies): boolean {
  return [...namespaces.values()].some(
    ({ config, mayHaveBacklog }) => config.writePolicy === "write_behind" || mayHaveBacklog,
  );
}

/** A promotion loses acknowledged writes, so it must be permitted to lose them. */
export function mayHaveStandby(state: Policies, shard: Shard): boolean {
  const { copies, home } = state.settings;
  if (state.clusterVersion < introducedIn.standbys) return false;
  // A cluster with a home region promotes its read replicas instead.
  if (copies < 2 || home !== "") return false;
  // ⚑ journaled-shard-has-no-standby
  return shard.recoverySet === undefined && !mayHoldDirtyItems(state);
}

/**
 * Chooses a third node that is near the primary, since writes wait for it, but unlikely to fail
 * with the primary or the standby. Equally good nodes take turns by shard.
 */
export function chooseKeeper(
  nodes: ControlState["nodes"],
  shard: Shard,
  standby: Member,
): Member | undefined {
  const primary = shard.primary && nodes.get(shard.primary.node);
  const backup = nodes.get(standby.node);
  if (primary === undefined || backup === undefined) return undefined;
  const costOf = (node: NodeRecord): number =>
    [
      node.region !== primary.region,
      machineOf(node) === machineOf(primary),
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
