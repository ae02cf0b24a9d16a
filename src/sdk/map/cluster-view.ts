// Result types of the admin API for cluster settings, multi-region settings and the cluster
// version.

import type { cache } from "../../gen/messages.js";

/** The cluster version, and what blocks the next one during a rolling upgrade. */
export type VersionView = {
  /** The version that all nodes use. New features may need a later one. */
  readonly version: number;
  /** The next version; null if the responding node's release supports no later one. */
  readonly nextVersion: number | null;
  /** What blocks the next version, one sentence each. If empty, it activates within seconds. */
  readonly nextVersionWaitsFor: readonly string[];
};

/** The placement and failover settings of a multi-region cluster. */
export type RegionSettingsView = {
  /** The region that holds primaries and backups; null if they are spread over all regions. */
  readonly home: string | null;
  /** The failure that an acknowledged `insync` write survives: the loss of a zone or a region. */
  readonly survive: "zone" | "region";
  /** Read replicas per shard in each region that has no primary or backup. */
  readonly followers: number;
  /** Milliseconds that a region may be unreachable before its shards fail over to another. */
  readonly regionPatienceMs: number;
  /** Whether such shards restart empty (`cold`) or with the read replicas' items marked `stale`. */
  readonly onHomeLost: "cold" | "stale";
  /** The region that holds the other replica. If null, the one with the most memory. */
  readonly nextRegion: string | null;
  /** A region that an operator declared lost, or null. */
  readonly lostRegion: string | null;
  /** With `survive: "region"`: regions excluded from `insync` writes until they catch up. */
  readonly leftOut: readonly string[];
};

/** The cluster-wide settings, and the cluster version. */
export type ClusterSettingsView = VersionView & {
  /** How long a primary may serve without renewing its lease, in milliseconds. */
  readonly leaseMs: number;
  /** The replication factor: replicas per shard, including the primary. */
  readonly copies: number;
  /** Whether the version is raised automatically once every node supports the next one. */
  readonly autoUpgrade: boolean;
  /** Whether Raft voters are chosen automatically. */
  readonly autoVoters: boolean;
  /** Whether shards are rebalanced automatically onto a node that joins. */
  readonly autoBalance: boolean;
  /** Whether hot or large shards are split automatically, and merged again when they are small. */
  readonly autoSplit: boolean;
  /** Milliseconds to wait for a stopped node to return before its replicas are replaced. */
  readonly returnWaitMs: number;
  /** How far a durable write is journaled before it is acknowledged. */
  readonly journal: "off" | "written" | "synced";
  /** Milliseconds that durable namespaces wait for their last replicas; 0 means no limit. */
  readonly recoveryTimeoutMs: number;
  /** If absent, Redis Cluster ports publish the keyspace events of all nodes. */
  readonly redisEvents?: "node";
  /** Present if the automatic verification of replicas is turned off. */
  readonly autoVerify?: false;
  /** Present if the cluster was created with `--one-slot`. */
  readonly oneSlotDatabases?: true;
  /** The linked clusters that `wait: "all"` waits for. Absent if there are none. */
  readonly links?: readonly string[];
  /** The multi-region settings; null without a home region. */
  readonly regions: RegionSettingsView | null;
};

/** Reads a version from the fields that two messages share. */
export function versionViewOf(
  version: number,
  next: Pick<cache.v1.ClusterSettings, "nextVersion" | "nextVersionWaitsFor">,
): VersionView {
  const { nextVersion, nextVersionWaitsFor } = next;
  return { version, nextVersion: nextVersion ?? null, nextVersionWaitsFor };
}

export function clusterSettingsOf(reply: cache.v1.ClusterSettings): ClusterSettingsView {
  const {
    version,
    lease: leaseMs,
    copies,
    autoUpgrade,
    autoVoters,
    autoBalance,
    autoSplit,
  } = reply;
  const automatic = { autoUpgrade, autoVoters, autoBalance, autoSplit };
  const general = { leaseMs, copies, ...automatic, returnWaitMs: reply.returnWait };
  const regions = reply.regions ? regionSettingsOf(reply.regions) : null;
  const links = reply.links.length > 0 ? { links: reply.links } : {};
  const events = reply.redisEvents === "node" ? ({ redisEvents: "node" } as const) : {};
  const journal = reply.journal as ClusterSettingsView["journal"];
  const durability = { journal, recoveryTimeoutMs: reply.recoveryTimeout };
  return {
    ...versionViewOf(version, reply),
    ...general,
    ...durability,
    ...links,
    ...events,
    ...(reply.autoVerifyOff && { autoVerify: false }),
    ...(reply.oneSlotDatabases && { oneSlotDatabases: true }),
    regions,
  };
}

export function regionSettingsOf(
  message: cache.v1.RegionSettings.$Properties | null | undefined,
): RegionSettingsView {
  const { home, survive, followers, regionPatience, onHomeLost } = message ?? {};
  const { nextRegion, lostRegion, leftOut } = message ?? {};
  return {
    home: home ? home : null,
    survive: survive === "region" ? "region" : "zone",
    followers: followers ?? 0,
    regionPatienceMs: regionPatience ?? 0,
    onHomeLost: onHomeLost === "stale" ? "stale" : "cold",
    nextRegion: nextRegion ? nextRegion : null,
    lostRegion: lostRegion ? lostRegion : null,
    leftOut: leftOut ?? [],
  };
}
