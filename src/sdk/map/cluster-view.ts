// The cluster-wide settings and the cluster version, as operators see them.

import type { cache } from "../../gen/messages.js";

/** The cluster version, and what the next one waits for. */
export type VersionView = {
  /** The version that all nodes use. New features may need a later one. */
  readonly version: number;
  /** null when the answering node's release does not know a later version. */
  readonly nextVersion: number | null;
  /** The obstacles to the next version, one sentence each. If empty, it comes within seconds. */
  readonly nextVersionWaitsFor: readonly string[];
};

/** Where shards stand in a cluster that spans regions. */
export type RegionSettingsView = {
  /** The region of primaries and their copies. null = copies are spread over all regions. */
  readonly home: string | null;
  /** The loss that an acknowledged `insync` write survives: that of a zone, or of a region. */
  readonly survive: "zone" | "region";
  /** Followers of each shard in every region without a copy. */
  readonly followers: number;
  /** How long a whole region may be silent before its shards begin elsewhere, in milliseconds. */
  readonly regionPatienceMs: number;
  /** They then begin with nothing, or with the followers' items, all of them stale. */
  readonly onHomeLost: "cold" | "stale";
  /**
   * The region that holds the other copy and takes home's place. null = the one with most memory.
   */
  readonly nextRegion: string | null;
  /** A region that an operator gave up. */
  readonly lostRegion: string | null;
  /**
   * With `survive: "region"`: the regions that in-sync writes do without until they have caught up.
   */
  readonly leftOut: readonly string[];
};

/** The cluster-wide settings, and the cluster version. */
export type ClusterSettingsView = VersionView & {
  /** How long a primary may serve without renewing its lease, in milliseconds. */
  readonly leaseMs: number;
  /** Copies of each shard, the primary included. */
  readonly copies: number;
  /** Whether the version is raised automatically once every node supports the next one. */
  readonly autoUpgrade: boolean;
  /** Whether the voters are chosen automatically. */
  readonly autoVoters: boolean;
  /** Whether a node that joins gets its share of the shards automatically. */
  readonly autoBalance: boolean;
  /** Whether hot or large shards are split automatically, and merged again when they are small. */
  readonly autoSplit: boolean;
  /** How long the copies of a node that was stopped keep their places for its return. */
  readonly returnWaitMs: number;
  /** null without a home region. */
  readonly regions: RegionSettingsView | null;
};

/** Reads a version from the fields that two messages share. */
export function versionViewOf(
  version: number,
  next: Pick<cache.v1.ClusterSettings, "nextVersion" | "nextVersionWaitsFor">,
): VersionView {
  const { nextVersion, nextVersionWaitsFor } = next;
  // Nodes of the first release do not report a version. They support only version 1.
  return { version: version || 1, nextVersion: nextVersion ?? null, nextVersionWaitsFor };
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
  return { ...versionViewOf(version, reply), ...general, regions };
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
