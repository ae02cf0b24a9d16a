// Converts cluster status, namespaces, history, data loss records and Raft status to AdminService
// messages.

import {
  type ControlState,
  type HistoryRow,
  type LossRecord,
  lostSlotsOf,
  type NamespaceRecord,
  type NodeRecord,
  readModeOf,
} from "../../../core/control/state/control-state.js";
import { reportedKind } from "../../../core/control/state/history.js";
import { recoveringNamespaces } from "../../../core/control/state/recovery-source.js";
import { shardMapOf, shardStateOf } from "../../../core/control/state/shard-map-view.js";
import { stateHash } from "../../../core/control/state/state-hash.js";
import type { GroupMember as RaftMember } from "../../../core/raft/membership.js";
import type { Role } from "../../../core/raft/ready.js";
import type { RaftStatus } from "../../../core/raft/status.js";
import { cache } from "../../../gen/messages.js";
import type { NodeId } from "../../../model/ids.js";
import { mayHaveUnflushed } from "../../../model/item-loss.js";
import { configToMessage } from "../../../model/namespace-schema.js";
import { excludedRegionsOf, type Settings } from "../../../model/settings.js";
import { hasMember, type Member, type Shard, sameMember } from "../../../model/shard-map.js";
import type { StatusReport } from "../../../service/admin/admin-service.js";
import { awaitedNodes } from "../../../service/admin/awaited-nodes.js";
import type { VersionStatus } from "../../../service/admin/cluster-admin.js";
import type { StateAge } from "../../../service/admin/control-reader.js";
import { healthFacts } from "../../../service/admin/health-facts.js";
import { isColdStart, removalWarnings } from "../../../service/admin/removal-loss.js";
import { standbyNotices } from "../../../service/admin/standby-notices.js";
import { timedLosses } from "../../../service/health/recorded-losses.js";
import { nodeStateNumber, shardRecordMessage } from "../topology-messages.js";

const { RaftRole } = cache.v1.NodeStatus;

const raftRoles: Readonly<Record<Role, cache.v1.NodeStatus.RaftRole>> = {
  leader: RaftRole.LEADER,
  follower: RaftRole.FOLLOWER,
  preCandidate: RaftRole.CANDIDATE,
  candidate: RaftRole.CANDIDATE,
  learner: RaftRole.LEARNER,
};

/** @param self the responding node */
export function statusMessage(
  status: StatusReport,
  self: string,
  { version, next, waitsFor }: VersionStatus,
): cache.v1.GetStatusResponse.$Properties {
  const { state, leader, term } = status;
  const { settings } = state;
  const {
    shards,
    voters,
    silentVoters,
    copies,
    delays = [],
    disks = [],
    linkProblems = [],
    shardWaits = [],
    warnings = [],
  } = healthFacts({ ...status, polled: status });
  return {
    clusterId: state.clusterId ?? "",
    leader: leader ?? null,
    term,
    mapVersion: state.mapVersion,
    appliedIndex: state.appliedIndex,
    nodes: nodeStatuses(status),
    shards: {
      ...shards,
      unserved: [...shards.unserved],
      shortOfCopies: [...shards.shortOfCopies],
      standbyOnly: [...(shards.standbyOnly ?? [])],
    },
    answeredBy: self,
    delays: [...delays],
    itemBytes: [...status.reports.values()].reduce((sum, { bytesUsed }) => sum + bytesUsed, 0),
    asOf: asOfMessage(status.asOf, self),
    clusterVersion: version,
    nextVersion: next ?? null,
    nextVersionWaitsFor: [...waitsFor],
    lostVotes: [...status.lostVotes],
    identityProblem: status.identityProblem ?? "",
    regions: settings.home === "" ? null : regionSettingsMessage(settings),
    voters: [...voters],
    silentVoters: [...silentVoters],
    disks: disks.map((disk) => ({ ...disk, setAside: [...disk.setAside] })),
    linkProblems: [...linkProblems],
    shardWaits: [...shardWaits],
    standbyNotices: standbyNotices(state),
    awaitedNodes: awaitedNodes(state, status.voters, leader && status.reports.get(leader)),
    warnings: [...warnings],
    recovering: recoveringNamespaces(state),
    copies: copies ?? null,
  };
}

export function regionSettingsMessage(settings: Settings): cache.v1.RegionSettings.$Properties {
  const { home, survive, followers, regionPatienceMs, onHomeLost, nextRegion, givenUp } = settings;
  const failover = {
    regionPatience: regionPatienceMs,
    onHomeLost,
    nextRegion,
    lostRegion: givenUp,
    leftOut: excludedRegionsOf(settings),
  };
  return { home, survive, followers, ...failover };
}

export function asOfMessage(asOf: StateAge, self: string): cache.v1.AsOf.$Properties {
  return { node: self, ...asOf };
}

export function nodeStatuses(status: StatusReport): cache.v1.NodeStatus.$Properties[] {
  const warnings = removalWarnings(status.state);
  return [...status.state.nodes.values()]
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map((node) => ({ removalWarning: warnings.get(node.id) ?? "", ...nodeStatus(node, status) }));
}

function nodeStatus(
  node: NodeRecord,
  { state, reports, serving }: StatusReport,
): cache.v1.NodeStatus.$Properties {
  const { id, address, httpAddress, region, zone, incarnation, memoryBytes } = node;
  const report = reports.get(id);
  const member: Member = { node: id, incarnation };
  const primaries = state.shards.filter((shard) => sameMember(shard.primary, member));
  return {
    id,
    address,
    httpAddress,
    pid: report?.pid ?? null,
    region,
    zone,
    state: nodeStateNumber(node.state),
    incarnation,
    raftRole: report === undefined ? RaftRole.UNKNOWN : raftRoles[report.role],
    primaries: primaries.length,
    backups: state.shards.filter((shard) => hasMember(shard.backups, member)).length,
    memoryBytes,
    serving:
      report === undefined ? null : primaries.filter((shard) => serving.has(shard.id)).length,
  };
}

export function shardStatusMessage(
  shard: Shard,
  state: ControlState,
): cache.v1.ShardStatus.$Properties {
  const record = shardRecordMessage(shard, shardMapOf(state));
  return { record, state: shardStateOf(shard, state.nodes) };
}

export function namespaceMessage(record: NamespaceRecord): cache.v1.Namespace.$Properties {
  return {
    id: record.id,
    name: record.name,
    configVersion: record.version,
    generation: record.generation,
    effectiveVersion: record.effectiveVersion,
    config: configToMessage(record.config),
    missedFlush: record.missedFlushAt !== undefined,
    awaitsImport: record.awaitsImport === true,
    lostSlots: [...lostSlotsOf(record)],
    readModeWaits: readModeOf(record) !== record.config.readMode,
  };
}

export function historyMessage(row: HistoryRow): cache.v1.HistoryRow.$Properties {
  const { index, time, shards, from, to, reason, by = "" } = row;
  return { index, time, kind: reportedKind(row), shards: [...shards], from, to, reason, by };
}

export function lossMessages(state: ControlState): cache.v1.Loss.$Properties[] {
  const namespaces = [...state.namespaces.values()];
  const writeBehind = namespaces.filter(mayHaveUnflushed).map(({ name }) => name);
  return timedLosses(state).map((loss) => ({
    ...lossMessage(loss),
    time: loss.time ?? null,
    unflushedNamespaces: isColdStart(loss)
      ? [...new Set(writeBehind.concat(loss.backlogs ?? []))]
      : [],
  }));
}

function lossMessage(loss: LossRecord): cache.v1.Loss.$Properties {
  const { shard, fromEpoch, toEpoch, clean, keptThrough, lostCount, standby } = loss;
  const items = standby?.items;
  return {
    shard,
    fromEpoch,
    toEpoch,
    clean,
    keptThrough,
    lostCount: lostCount === "unknown" ? null : lostCount,
    from: loss.from ?? null,
    staleNamespaces: [...(loss.staleIn ?? [])],
    deletedOn: loss.deletedOn ?? "",
    durable: loss.durable ?? "",
    promotion: loss.isPromotion === true,
    unconfirmed: loss.isUnconfirmed === true,
    standby: standby
      ? { keptItems: items?.kept ?? null, droppedItems: items?.dropped ?? null }
      : null,
  };
}

/** @param self the responding node */
export function raftStatusMessage(
  status: RaftStatus,
  self: string,
  state: ControlState,
): cache.v1.RaftStatusResponse.$Properties {
  const names = (members: readonly { readonly id: NodeId }[]): string[] =>
    members.map((member) => member.id);
  return {
    node: self,
    role: raftRoles[status.role],
    term: status.term,
    leader: status.leader ?? null,
    votedFor: status.votedFor ?? null,
    commitIndex: status.commitIndex,
    appliedIndex: status.appliedIndex,
    lastIndex: status.lastIndex,
    durableIndex: status.durableIndex,
    snapshotIndex: status.snapshotIndex,
    voters: names(status.membership.voters),
    learners: names(status.membership.learners),
    peers: status.peers.map((peer) => ({
      node: peer.id,
      voter: peer.voter,
      flow: peer.flow,
      matchIndex: peer.matchIndex,
      nextIndex: peer.nextIndex,
      storeMatches: peer.storeMatches,
    })),
    stateHash: stateHash(state).toString(16).padStart(8, "0"),
    members: [
      ...status.membership.voters.map((member) => memberMessage(member, true, state)),
      ...status.membership.learners.map((member) => memberMessage(member, false, state)),
    ],
  };
}

function memberMessage(
  { id, storeId }: RaftMember,
  voter: boolean,
  state: ControlState,
): cache.v1.RaftMember.$Properties {
  return { node: id, storeId, voter, address: state.nodes.get(id)?.address ?? "" };
}
