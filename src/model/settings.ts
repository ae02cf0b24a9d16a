// Cluster-wide settings. Those that safety depends on are only in the control state, never in a
// node's file (PROTOCOL §2).

import {
  counter,
  double,
  enumOf,
  flag,
  list,
  omittable,
  optional,
  since,
  struct,
  text,
  type ValueOf,
} from "../base/schema.js";
import type { Duration } from "../base/time.js";
import { incomingLink } from "./links.js";
import { registeredJob } from "./worker-jobs.js";

/** When a replica acknowledges a write to a durable namespace (PROTOCOL §21). */
export const journalModes = ["off", "written", "synced"] as const;
export type JournalMode = (typeof journalModes)[number];

export const eventScopes = ["cluster", "node"] as const;
export type EventScope = (typeof eventScopes)[number];

/** The default of `recovery_timeout` before cluster version 11. */
export const formerRecoveryTimeoutMs: Duration = 120_000;

/** Cluster-wide settings. Durations are in milliseconds. */
export const settings = struct({
  /** How long a primary may serve after each confirmation. */
  leaseMs: double(),
  /** The lease length for computing waits; ≥ leaseMs, raised first and lowered last. */
  leaseWaitMs: double(),
  /** Interval of node heartbeats. */
  heartbeatMs: double(),
  /** The largest difference between the clock rates of two nodes, in percent. */
  driftPct: double(),
  /** Added to every wait for scheduling and rounding. */
  slackMs: double(),
  /** A backup without an acknowledgement for this long leaves the in-sync set. */
  inSyncTimeoutMs: double(),
  /** Replicas of each shard, the primary included. */
  copies: counter(),
  /** Unused, and always `cold`. It is part of the stored format and of the state hash. */
  onNoReplica: enumOf(["wait", "cold"]),
  /** How long a shard without a usable in-sync replica waits for one to return. */
  coldAfterMs: double(),
  /** How long to wait for a fenced node's replicas before rebuilding them elsewhere. */
  restoreAfterMs: double(),
  /** Whether the cluster version is raised automatically once every node supports the next one. */
  autoUpgrade: since(2, flag, true),
  /** The target of a running change of the lease length; undefined means none. */
  leaseGoalMs: since(2, optional(double()), undefined),
  /**
   * Whether the control plane chooses its voters automatically, until an operator changes them.
   * Undefined means that no leader has checked yet whether an operator did so before this setting
   * existed.
   */
  autoVoters: since(2, optional(flag), undefined),
  /**
   * The region of all primaries and their replicas; empty means replicas are spread over all
   * regions.
   */
  home: since(2, text(), ""),
  /**
   * The failure that an acknowledged write survives; with "region", one replica is in another
   * region.
   */
  survive: since(2, enumOf(["zone", "region"]), "zone"),
  /** Read replicas of each shard in every region that has no primary or backup of it. */
  followers: since(2, counter(), 1),
  /**
   * How long a whole region may be unreachable before its shards restart elsewhere without its
   * data.
   */
  regionPatienceMs: since(2, double(), 60_000),
  /** Whether those shards restart empty, or with the read replicas' items marked stale. */
  onHomeLost: since(2, enumOf(["cold", "stale"]), "cold"),
  /**
   * The fallback region, which holds the remote replica and replaces home. If empty, the region
   * with the most memory.
   */
  nextRegion: since(2, text(), ""),
  /** A region that an operator declared lost, so that its data is not awaited. Empty means none. */
  givenUp: since(2, text(), ""),
  /**
   * With survive=region, the comma-separated regions that in-sync writes no longer wait for because
   * they have been unreachable too long. Empty if none.
   */
  leftOut: since(3, text(), ""),
  /** How long to wait for a gracefully stopped node before rebuilding its replicas elsewhere. */
  returnWaitMs: since(3, double(), 120_000),
  /**
   * The configured lease, while leases are longer because the leader's machine is slow; undefined
   * means that they are not.
   */
  leaseUsualMs: since(3, optional(double()), undefined),
  /** Whether a node that joins gets its share of the shards without `cachectl node add`. */
  autoBalance: since(3, flag, false),
  /** Whether hot or large shards are split without `cachectl shard split`. */
  autoSplit: since(3, flag, false),
  journal: since(4, enumOf<JournalMode>(journalModes), "written"),
  /** How long a closed shard waits for the journals of its last replicas; 0 means no limit. */
  recoveryTimeoutMs: since(4, double(), formerRecoveryTimeoutMs),
  /** The targets of this cluster's links, separated by commas (PROTOCOL §20). Empty means none. */
  links: since(4, text(), ""),
  /** Whose keys a cluster port announces in keyspace notifications. */
  redisEvents: since(5, enumOf<EventScope>(eventScopes), "cluster"),
  /** The links that operators have removed, latest last. A policy does not add them again. */
  removedLinks: since(5, list(text()), []),
  incomingLinks: since(5, list(incomingLink), []),
  /** Whether Redis databases are created with `one_slot`. It is chosen at bootstrap. */
  oneSlotDatabases: omittable(since(6, optional(flag), undefined), undefined),
  /** Whether replicas are compared after catch-ups, and daily. */
  autoVerify: since(9, flag, true),
  /** The jobs that workers have reported, and that no operator has forgotten since. */
  jobs: omittable(since(10, optional(list(registeredJob)), undefined), undefined),
});
export type Settings = ValueOf<typeof settings>;

/** The regions that in-sync writes do not wait for. */
export function excludedRegionsOf({ leftOut }: Pick<Settings, "leftOut">): string[] {
  return leftOut.split(",").filter(Boolean);
}

export function linksOf({ links }: Pick<Settings, "links">): string[] {
  return links.split(",").filter(Boolean);
}

/** The lease that the operator chose, regardless of a transition or a temporary extension. */
export function configuredLease({ leaseUsualMs, leaseGoalMs, leaseMs }: Settings): Duration {
  return leaseUsualMs ?? leaseGoalMs ?? leaseMs;
}

export const defaultSettings: Settings = settingsForLease(1000);

/** The default settings with another lease length, in milliseconds. */
export function settingsForLease(leaseMs: Duration): Settings {
  return {
    leaseMs,
    leaseWaitMs: leaseMs,
    leaseGoalMs: undefined,
    heartbeatMs: Math.max(20, Math.floor(leaseMs / 5)),
    driftPct: 1,
    slackMs: 20,
    inSyncTimeoutMs: 500,
    copies: 2,
    onNoReplica: "cold",
    coldAfterMs: 5000,
    restoreAfterMs: 1000,
    autoUpgrade: true,
    autoVoters: undefined,
    home: "",
    survive: "zone",
    followers: 1,
    regionPatienceMs: 60_000,
    onHomeLost: "cold",
    nextRegion: "",
    givenUp: "",
    leftOut: "",
    returnWaitMs: 120_000,
    leaseUsualMs: undefined,
    // A new cluster turns both on when it reaches version 3.
    autoBalance: false,
    autoSplit: false,
    autoVerify: true,
    journal: "written",
    // Version 11 removes this limit, in a new cluster too.
    recoveryTimeoutMs: formerRecoveryTimeoutMs,
    links: "",
    redisEvents: "cluster",
    removedLinks: [],
    incomingLinks: [],
  };
}

/**
 * A congested link raises the in-sync timeout and that of the failure detector to this, half of a
 * write's default timeout.
 */
export const congestedTimeoutMs: Duration = 2500;

/** The longest time that a granted lease can last on another node's clock (PROTOCOL §4). */
export function maxLeaseDuration(settings: Settings): Duration {
  return withClockDrift(settings.leaseWaitMs, settings) + settings.slackMs;
}

/** Lengthens a wait that another clock measures, by the largest difference of clock rates. */
export function withClockDrift(wait: Duration, settings: Settings): Duration {
  const drift = settings.driftPct / 100;
  return (wait * (1 + drift)) / (1 - drift);
}
