// Decides whether a shard can safely wait for a restarting node's replica (PROTOCOL §12), or needs
// a replacement immediately.

import { machineOf, zoneOf } from "../../../model/failure-domains.js";
import type { Member, Shard } from "../../../model/shard-map.js";
import type { ControlState } from "../state/control-state.js";
import { isEligible } from "../state/registry.js";
import type { AbsentNodes } from "./absences.js";

/** The replica requirements for accepting writes. */
export type WriteRequirements = { readonly replicas: number; readonly regions: number };

/** The strictest requirements of any namespace and of the cluster settings. */
export function writeRequirementsOf({ namespaces, settings }: ControlState): WriteRequirements {
  let replicaCount = 1;
  for (const { config } of namespaces.values()) {
    const min = config.writePolicy === "write_behind" ? 2 : 1;
    replicaCount = Math.max(replicaCount, config.minInSync, min);
  }
  const spansRegions = settings.home !== "" && settings.survive === "region";
  return { replicas: Math.min(replicaCount, settings.copies), regions: spansRegions ? 2 : 1 };
}

/** Whether the shard's remaining replicas suffice until the others return. */
export function canWaitForRestart(
  shard: Shard,
  { needs, absent }: { readonly needs: WriteRequirements; readonly absent: AbsentNodes },
  { nodes }: ControlState,
): boolean {
  const isPresent = (member: Member): boolean =>
    isEligible(nodes, member) && !absent.away.has(member.node) && !absent.lost.has(member.node);
  const remaining = shard.inSync.filter(isPresent);
  // ⚑ second-absence-is-urgent
  if (remaining.length < 2 && areSeveralMachinesAway(absent, nodes)) return false;
  const regions = new Set(remaining.map(({ node }) => nodes.get(node)?.region));
  // ⚑ writes-do-not-wait
  return remaining.length >= needs.replicas && regions.size >= needs.regions;
}

/** The processes of one machine stop together, which is still an ordinary rolling restart. */
function areSeveralMachinesAway({ away }: AbsentNodes, nodes: ControlState["nodes"]): boolean {
  const [first, ...others] = [...away].flatMap((id) => nodes.get(id) ?? []);
  if (first === undefined) return false;
  return others.some((one) => zoneOf(one) !== zoneOf(first) || machineOf(one) !== machineOf(first));
}
