// Checks that the cluster recovers fully within a time limit once all faults have ended (invariant
// I22), and reports what has not recovered.

import type { ControlState } from "../../src/core/control/state/control-state.js";
import { holdsItems } from "../../src/core/control/state/registry.js";
import {
  countAtSite,
  isAtSite,
  sitesOf,
  totalReplicas,
} from "../../src/core/control/state/sites.js";
import type { NodeId } from "../../src/model/ids.js";
import { allReplicasOf, followersOf, type Shard } from "../../src/model/shard-map.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";

/** The first condition that is not met; undefined when the cluster is healthy. */
export function missingForLiveness(cluster: SimCluster): string | undefined {
  return missingLeader(cluster) ?? missingNode(cluster) ?? missingShard(cluster);
}

function missingLeader(cluster: SimCluster): string | undefined {
  const leader = cluster.leader();
  if (leader === undefined) return "no leader";
  if (leader.running?.driver.raftStatus().membership.votersOutgoing !== undefined) {
    return "a joint configuration";
  }
  const { membership } = leader.running?.driver.raftStatus() ?? {};
  const { settings } = cluster.control.newest;
  const isHome = ({ id }: { readonly id: NodeId }) => cluster.regionOf(id) === settings.home;
  const hasVoter = membership?.voters.some(isHome) === true;
  if (hasVoter && !isHome(leader)) return `${leader.id} leads from abroad`;
  for (const node of cluster.nodes.values()) {
    const { running } = node;
    if (running === undefined) return `${node.id} does not run`;
    const { leader: knownLeader, role } = running.driver.raftStatus();
    if (knownLeader !== leader.id) return `${node.id} (${role}) does not follow ${leader.id}`;
    const { appliedIndex } = running.driver.state;
    const newest = cluster.control.newest.appliedIndex;
    if (appliedIndex !== newest) return `${node.id} has applied ${appliedIndex} of ${newest}`;
  }
  return undefined;
}

function missingNode(cluster: SimCluster): string | undefined {
  const { nodes, operations } = cluster.control.newest;
  for (const { id, running } of cluster.nodes.values()) {
    const record = nodes.get(id);
    if (record === undefined) return `${id} is not registered`;
    if (record.state !== "ACTIVE") return `${id} is ${record.state}`;
    const incarnation = running?.driver.member?.incarnation;
    if (record.incarnation !== incarnation) return `${id} is registered as an earlier process`;
  }
  for (const { id, kind, endedAt } of operations.values()) {
    if (endedAt === undefined) return `operation ${id} (${kind}) is under way`;
  }
  return undefined;
}

function missingShard(cluster: SimCluster): string | undefined {
  const { shards, nodes } = cluster.control.newest;
  if (shards.length === 0) return "shards are missing";
  const sites = sitesOf(cluster.control.newest);
  const replicas = Math.min(totalReplicas(sites), cluster.knobs.nodes);
  for (const shard of shards) {
    if (shard.primary === undefined) return `shard ${shard.id} has no primary`;
    if (shard.recovery !== undefined) return `shard ${shard.id} is closed`;
    if (shard.inSync.length !== replicas) {
      return `shard ${shard.id} has ${shard.inSync.length} of ${replicas} copies in sync`;
    }
    if (shard.backups.length + shard.joining.length + 1 !== replicas) {
      return `shard ${shard.id} has superfluous copies`;
    }
    const inSync = shard.inSync.map(({ node }) => node);
    const lacking = sites.find(
      (site) => countAtSite(site, inSync, nodes) < Math.min(site.replicaCount, replicas),
    );
    if (lacking !== undefined) return `shard ${shard.id} lacks a copy in ${lacking.region}`;
    if (sites[0] !== undefined && !isAtSite(sites[0], nodes.get(shard.primary.node))) {
      return `shard ${shard.id} is not led from home`;
    }
    const missing = missingFollower(shard, cluster.control.newest);
    if (missing !== undefined) return missing;
    const running = cluster.nodes.get(shard.primary.node)?.running;
    const primary = running?.driver.shard(shard.id);
    const serves = running?.process.observe(() => primary?.mayServe()) ?? false;
    if (primary === undefined || !serves) return `shard ${shard.id} is not served`;
    if (!primary.journal.isReady) return `the journal of shard ${shard.id} is not ready`;
    for (const backup of [...shard.backups, ...followersOf(shard)]) {
      const replica = cluster.nodes.get(backup.node)?.running?.driver.shard(shard.id);
      const last = replica?.replica.last();
      if (last !== primary.replica.last()) {
        return `shard ${shard.id} on ${backup.node} is at ${last}, not ${primary.replica.last()}`;
      }
    }
  }
  return undefined;
}

/** With a home region, every region has a replica of each shard, and no redundant ones. */
function missingFollower(shard: Shard, { nodes, settings }: ControlState): string | undefined {
  if (settings.home === "") return undefined;
  const regions = new Set([...nodes.values()].filter(holdsItems).map(({ region }) => region));
  const regionsOf = (members: readonly { readonly node: string }[]) =>
    members.map(({ node }) => nodes.get(node as never)?.region ?? "");
  const covered = new Set(regionsOf(allReplicasOf(shard)));
  for (const region of regions) {
    if (!covered.has(region)) return `nobody in ${region} follows shard ${shard.id}`;
  }
  const inSyncRegions = regionsOf(shard.inSync);
  const spare = regionsOf(followersOf(shard)).find((region) => inSyncRegions.includes(region));
  return spare && `shard ${shard.id} has a follower beside a copy in ${spare}`;
}
