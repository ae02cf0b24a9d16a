// Decides whether a replica may be rebuilt from its primary, which discards the replica's items.

import type { ControlState } from "../../core/control/state/control-state.js";
import { dirtyReplicasMin } from "../../driver/shard/replica-requirements.js";
import type { Member } from "../../model/shard-map.js";
import { incompleteTexts, type ShardVerification } from "../../model/verification.js";

export type RepairFacts = {
  readonly state: Pick<ControlState, "namespaces" | "nodes" | "settings">;
  readonly report: ShardVerification;
  /** Every in-sync set that may be committed by now. */
  readonly inSyncSets: readonly (readonly Member[])[];
  readonly node: string;
  readonly acceptLoss: boolean;
};

/** Why the repair must not start; undefined if it may. */
export function repairObstacle(facts: RepairFacts): string | undefined {
  const { report, node, acceptLoss } = facts;
  const { shard, reason, differences } = report;
  // ⚑ repair-needs-complete-pass
  if (report.progress < 1) {
    return `its verification is incomplete${reason ? `: ${incompleteTexts[reason]}` : ""}`;
  }
  const atRisk = differences.reduce((sum, one) => sum + (one.node === node ? one.atRisk : 0), 0);
  // ⚑ repair-needs-consent
  if (atRisk > 0 && !acceptLoss) {
    return (
      "it would discard unevictable or durable items that the primary lacks or holds " +
      `differently (${atRisk} on ${node}). If ${report.primary} is correct, add --accept-loss. ` +
      `If ${node} is, run \`cachectl shard failover ${shard} --to ${node}\`, and repair ` +
      `${report.primary} instead`
    );
  }
  const requirement = brokenRequirement(facts);
  // ⚑ repair-keeps-writes-available
  if (requirement !== undefined) {
    return (
      `writes would fail meanwhile, because ${requirement}. Raise \`copies\` first, or replace ` +
      `the replica with \`cachectl shard move ${shard} --from ${node} --to NODE\``
    );
  }
  return undefined;
}

function brokenRequirement({ state, inSyncSets, node }: RepairFacts): string | undefined {
  const { home, survive, leftOut } = state.settings;
  const needsRegions = home !== "" && survive === "region" && leftOut === "";
  for (const set of inSyncSets) {
    const rest = set.filter((member) => member.node !== node);
    if (rest.length === set.length) continue;
    for (const { name, config } of state.namespaces.values()) {
      if (config.minInSync > rest.length)
        return `namespace ${name} has min_in_sync=${config.minInSync}`;
      if (config.writePolicy === "write_behind" && dirtyReplicasMin > rest.length)
        return `write-behind in namespace ${name} needs ${dirtyReplicasMin} replicas`;
    }
    const regions = new Set(rest.map((member) => state.nodes.get(member.node)?.region));
    if (needsRegions && regions.size < 2) return "survive=region needs replicas in two regions";
  }
  return undefined;
}
