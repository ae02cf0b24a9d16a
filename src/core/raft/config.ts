// The timing and the limits of one Raft node. Every queue of the core has its limit here.

import { assert } from "../../base/assert.js";
import type { Duration } from "../../base/time.js";

const kib = 1024;
const mib = 1024 * kib;

/** Timing in milliseconds, sizes in bytes. Equal on all nodes of a cluster. */
export type RaftConfig = {
  /** Interval of a leader's heartbeats; it is longer while idle. Default: 75. */
  readonly heartbeatMs: Duration;
  /** The heartbeat interval while idle. Default: a third longer. */
  readonly idleHeartbeatMs?: Duration | undefined;
  /**
   * The range of the election timeout, randomized for each term. Default: [300, 600]. A node denies
   * votes for the minimum timeout after leader contact (R5). A leader steps down after the maximum
   * timeout without quorum contact.
   */
  readonly electionTimeoutMs: readonly [min: Duration, max: Duration];
  /** Unacknowledged appends with entries, per follower. Default: 64. */
  readonly maxInflightMessages: number;
  /** Bytes of entries in such appends, per follower. Default: 4 MiB. */
  readonly maxInflightBytes: number;
  /** Bytes of entries in one append. A larger entry is sent alone. Default: 256 KiB. */
  readonly maxAppendBytes: number;
  /** Bytes of entries that a leader accepts beyond its commit index. Default: 16 MiB. */
  readonly maxUncommittedBytes: number;
  /** Committed entries returned by one call. Default: 4096. */
  readonly maxCommittedPerTake: number;
  /** Bytes of one snapshot chunk. Default: 256 KiB. */
  readonly snapshotChunkBytes: number;
  /** Unacknowledged snapshot chunks per follower. Default: 4. */
  readonly maxInflightChunks: number;
  /** Bytes of the largest snapshot that a node accepts. Default: 1 GiB. */
  readonly maxSnapshotBytes: number;
  /** Pending ReadIndex requests. Default: 65,536. */
  readonly maxPendingReads: number;
};

/** The settings that depend on the length of leases. */
export type RaftTiming = Pick<RaftConfig, "heartbeatMs" | "idleHeartbeatMs" | "electionTimeoutMs">;

/** The defaults above, for three to five nodes in one region. */
export const defaultRaftConfig: RaftConfig = {
  heartbeatMs: 75,
  electionTimeoutMs: [300, 600],
  maxInflightMessages: 64,
  maxInflightBytes: 4 * mib,
  maxAppendBytes: 256 * kib,
  maxUncommittedBytes: 16 * mib,
  maxCommittedPerTake: 4096,
  snapshotChunkBytes: 256 * kib,
  maxInflightChunks: 4,
  maxSnapshotBytes: 1024 * mib,
  maxPendingReads: 65_536,
};

/** The minimum and maximum election timeout as fractions of a lease (PROTOCOL R5). */
const electionShare = { min: 0.3, max: 0.6 };

/** Heartbeats per minimum election timeout when the voters are far apart. */
const multiRegionHeartbeats = 6;

/**
 * For an idle group: one Raft heartbeat per default lease heartbeat. The shortest timeout still
 * tolerates one lost heartbeat or a 250 ms leader pause.
 */
const idleTiming: RaftTiming = {
  heartbeatMs: 75,
  idleHeartbeatMs: 200,
  electionTimeoutMs: [450, 600],
};

/** The idle timing, unless short leases or distant voters rule it out. */
export function idleTimingFor(leaseMs: Duration, isMultiRegion: boolean): RaftTiming {
  const fits = !isMultiRegion && leaseMs * electionShare.max >= idleTiming.electionTimeoutMs[1];
  return fits ? idleTiming : timingForLease(leaseMs, isMultiRegion);
}

/**
 * Keeps elections shorter than a lease. Leases of one second or more use the defaults, unless the
 * voters are in regions far from each other: then elections take their full fraction of the lease.
 */
export function timingForLease(leaseMs: Duration, isMultiRegion = false): RaftTiming {
  if (isMultiRegion) {
    const part = (share: number) => Math.floor(leaseMs * share);
    const [shortest, longest] = [part(electionShare.min), part(electionShare.max)];
    const heartbeatMs = Math.max(1, Math.floor(shortest / multiRegionHeartbeats));
    return { electionTimeoutMs: [shortest, longest], heartbeatMs };
  }
  const [min, max] = defaultRaftConfig.electionTimeoutMs;
  const shortest = Math.min(min, Math.floor(leaseMs * electionShare.min));
  return {
    electionTimeoutMs: [shortest, Math.min(max, Math.floor(leaseMs * electionShare.max))],
    heartbeatMs: Math.min(defaultRaftConfig.heartbeatMs, Math.floor(shortest / 4)),
  };
}

/** Fails on a configuration under which leadership could not be stable. */
export function checkRaftConfig(config: RaftConfig): void {
  const [min, max] = config.electionTimeoutMs;
  assert(config.heartbeatMs > 0, "heartbeatMs > 0");
  assert(min >= 2 * config.heartbeatMs, "the shortest election timeout holds two heartbeats");
  assert(
    min > 2 * (config.idleHeartbeatMs ?? 0),
    "the shortest election timeout outlasts a lost heartbeat",
  );
  assert(max > min, "election timeouts have a range to draw from");
  assert(config.maxInflightMessages >= 1, "maxInflightMessages ≥ 1");
  assert(config.maxInflightBytes >= 1, "maxInflightBytes ≥ 1");
  assert(config.maxAppendBytes >= 1, "maxAppendBytes ≥ 1");
  assert(config.maxUncommittedBytes >= config.maxAppendBytes, "maxUncommittedBytes ≥ an append");
  assert(config.maxCommittedPerTake >= 1, "maxCommittedPerTake ≥ 1");
  assert(config.snapshotChunkBytes >= 1, "snapshotChunkBytes ≥ 1");
  assert(config.maxInflightChunks >= 1, "maxInflightChunks ≥ 1");
  assert(config.maxPendingReads >= 1, "maxPendingReads ≥ 1");
}
