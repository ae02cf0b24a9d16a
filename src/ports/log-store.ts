// The interface to the Raft log on disk. Each node opens one instance before its driver starts. It
// uses callbacks, so that the simulator needs no promises.

import type { ClusterVersion } from "../model/cluster-version.js";
import type { NodeId } from "../model/ids.js";

/** Why a store operation failed for good. The node must stop, as Raft depends on the disk. */
export type StoreError = { readonly message: string };

/** One log entry as bytes, which include their own checksum. */
export type StoredEntry = { readonly index: number; readonly bytes: Uint8Array };

/** Everything in one Raft `Ready` that must become durable together, in one synced batch. */
export type StoreBatch = {
  /**
   * The cluster version needed to read the store once it contains the batch; absent means
   * unchanged. The store prevents older releases from opening it.
   */
  readonly version?: ClusterVersion;
  /** The node that the store belongs to; absent means unchanged. */
  readonly nodeId?: NodeId;
  readonly hardState?: Uint8Array;
  /** Entries to write. They replace entries with the same index. */
  readonly entries: readonly StoredEntry[];
  /** Remove entries at and above this index before writing. */
  readonly truncateFrom?: number;
  readonly snapshot?: Uint8Array;
  /** Remove entries at and below this index. */
  readonly purgeTo?: number;
};

/** The contents of the store when it was opened. */
export type StoredLog = {
  /** Releases up to 0.6.0 neither write nor read it. */
  readonly nodeId?: NodeId | undefined;
  readonly hardState: Uint8Array | undefined;
  readonly snapshot: Uint8Array | undefined;
  /** In order of index. */
  readonly entries: readonly StoredEntry[];
};

export type LogStore = {
  /** Why the oldest pending write has failed so far, if the store repeats it. */
  readonly failure?: string | undefined;
  /** Writes the batch atomically and synced, in the order of calls, then calls `done`. */
  write(batch: StoreBatch, done: (error: StoreError | undefined) => void): void;
};
