// Collects the inputs of the health check, either from the local control state alone or also from
// the reports of all nodes.

import { type ControlState, lostSlotsOf } from "../../core/control/state/control-state.js";
import { recoveringNamespaces } from "../../core/control/state/recovery-source.js";
import { holdsItems, isEligible } from "../../core/control/state/registry.js";
import type { HealthInput } from "../../model/cluster-health.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import { importLossProblem } from "../../model/import-losses.js";
import { linkProblems, missedFlushProblem } from "../../model/links.js";
import { excludedRegionsOf } from "../../model/settings.js";
import type { Member, Shard } from "../../model/shard-map.js";
import { deferredNodes } from "./awaited-nodes.js";
import type { NodeReport } from "./node-report.js";
import { shardWaits } from "./shard-waits.js";

export type HealthSources = {
  readonly identityProblem?: string | undefined;
  readonly state: ControlState;
  readonly leader: NodeId | undefined;
  /** The control plane's voters, and those whose votes are lost. */
  readonly voters: readonly NodeId[];
  readonly lostVotes: readonly NodeId[];
  /**
   * The results of a fresh poll of all nodes. If absent, the leader's logged assessment is used.
   */
  readonly polled?: {
    readonly reports: ReadonlyMap<NodeId, NodeReport>;
    readonly serving: ReadonlySet<ShardId>;
  };
};

/** Whether the shard's replicas are all in one region although writes must survive its loss. */
function isRefusingWrites(
  { inSync, epoch }: ControlState["shards"][number],
  { nodes, settings }: ControlState,
): boolean {
  const { home, survive, leftOut } = settings;
  if (home === "" || survive !== "region" || leftOut !== "" || epoch === 0) return false;
  return new Set(inSync.map(({ node }) => nodes.get(node)?.region)).size < 2;
}

export function healthFacts(sources: HealthSources): HealthInput {
  const { state, leader, voters, lostVotes, polled } = sources;
  const { nodes, shards, settings } = state;
  const members = [...nodes.values()].filter((node) => node.state !== "GONE");
  const isResponsive = (id: NodeId): boolean => {
    const record = nodes.get(id);
    // A fenced node may still respond, but its data does not count.
    if (record === undefined || record.state === "GONE" || record.state === "FENCED") return false;
    return polled === undefined || polled.reports.has(id);
  };
  const isAvailable = ({ node, incarnation }: Member): boolean =>
    isResponsive(node) && nodes.get(node)?.incarnation === incarnation;
  const serves = ({ id, primary }: (typeof shards)[number]): boolean =>
    polled === undefined ? primary !== undefined && isAvailable(primary) : polled.serving.has(id);
  // A single node also counts as lacking a second replica, since it has no redundancy.
  const maxReplicas = Math.max(2, members.filter(holdsItems).length);
  const targetReplicas = Math.min(settings.copies, maxReplicas);
  const unserved = shards.filter((shard) => !serves(shard)).map(({ id }) => id);
  const degraded = shards.filter(
    ({ inSync }) => inSync.filter(isAvailable).length < targetReplicas,
  );
  // A fenced standby protects nothing, but one that only this node cannot reach does.
  const hasStandby = ({ standby }: Shard): boolean =>
    standby !== undefined && isEligible(nodes, standby.member);
  const reports = [...(polled?.reports.values() ?? [])];
  const ofLeader = leader && polled?.reports.get(leader);
  return {
    identityProblem: sources.identityProblem,
    shards: {
      total: shards.length,
      serving: shards.length - unserved.length,
      underReplicated: degraded.length,
      unserved,
      shortOfCopies: degraded.map(({ id }) => id),
      standbyOnly: shards.filter(hasStandby).map(({ id }) => id),
      refusing: shards.filter((shard) => isRefusingWrites(shard, state)).length,
    },
    leftOut: excludedRegionsOf(settings),
    recovering: recoveringNamespaces(state),
    shardWaits: [...deferredNodes(ofLeader), ...shardWaits(state, ofLeader?.coldStarts)],
    disks: [...(polled?.reports ?? [])]
      .map(([node, { disk }]) => ({
        node,
        problem: disk?.problem ?? "",
        setAside: disk?.setAside ?? [],
      }))
      .filter(({ problem, setAside }) => problem !== "" || setAside.length > 0),
    linkProblems: [
      ...linkProblems(reports.flatMap(({ links }) => links ?? [])),
      ...missedFlushes(state),
    ],
    warnings: [
      ...importLosses(state),
      ...new Set(reports.flatMap(({ warnings }) => warnings ?? [])),
    ],
    members: members.map(({ id }) => id),
    silent: members.filter(({ id }) => !isResponsive(id)).map(({ id }) => id),
    locations: members,
    hasLeader: leader !== undefined,
    voters,
    silentVoters: voters.filter((id) => !isResponsive(id)),
    lostVotes,
    delays: [...(polled?.reports ?? [])].flatMap(([node, { delays }]) =>
      delays ? { node, ...delays } : [],
    ),
    copies: settings.copies,
  };
}

export function missedFlushes({ namespaces }: HealthSources["state"]): string[] {
  const missed = [...namespaces.values()].filter((one) => one.missedFlushAt !== undefined);
  return missed.map(({ name }) => missedFlushProblem(name));
}

export function importLosses({ namespaces }: HealthSources["state"]): string[] {
  return [...namespaces.values()].flatMap((namespace) => {
    const slots = lostSlotsOf(namespace);
    return slots.length === 0 ? [] : importLossProblem(namespace.name, slots);
  });
}
