// The timeouts and size limits of shard replication, with their defaults.

import type { Duration } from "../../base/time.js";
import { limits } from "../../model/limits.js";

/** The settings of a replica; durations in milliseconds. */
export type ReplicationSettings = {
  /** A backup without an ack for this long is proposed for removal from the in-sync set. */
  readonly inSyncTimeoutMs: Duration;
  /** The retry interval of a resume, fetch or in-sync proposal. Default 200. */
  readonly retryMs?: Duration;
  /** How often an idle primary sends its position to its replicas. Default 200. */
  readonly heartbeatMs?: Duration;
  /** Records kept for resume and rewind. Default limits.replicationLogRecordsMax. */
  readonly logRecordsMax?: number;
  /** The staging limit of a rewind. Default limits.rewindBytesMax; less on a small node. */
  readonly rewindBytesMax?: number;
  /** Bytes of records in flight to one replica. Default limits.replicationInFlightBytesMax. */
  readonly inFlightBytesMax?: number;
  /** Bytes of one chunk of a scan, a rewind or the tables. Default limits.catchUpChunkBytes. */
  readonly chunkBytes?: number;
  /** A larger record is sent in chunks. By default, one that fits into no message. */
  readonly wholeRecordBytesMax?: number;
  /** Bytes of the notes that a node keeps for all standbys. Default limits.noteBytesMax. */
  readonly noteBytesMax?: number;
};

/** The sizes and timers that simulations vary. */
export type ReplicationTuning = Omit<ReplicationSettings, "inSyncTimeoutMs">;

export type ResolvedSettings = Required<ReplicationSettings>;

export function resolveSettings(settings: ReplicationSettings): ResolvedSettings {
  return {
    retryMs: 200,
    heartbeatMs: 200,
    logRecordsMax: limits.replicationLogRecordsMax,
    rewindBytesMax: limits.rewindBytesMax,
    inFlightBytesMax: limits.replicationInFlightBytesMax,
    chunkBytes: limits.catchUpChunkBytes,
    wholeRecordBytesMax: limits.messageBytesMax - 1024 * 1024,
    noteBytesMax: limits.noteBytesMax,
    ...settings,
  };
}
