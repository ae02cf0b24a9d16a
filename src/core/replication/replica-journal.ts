// The interface through which replication uses a replica's write-ahead log (PROTOCOL §21). The
// driver implements it.

import type { Sequence } from "../../model/ids.js";
import { type ShardStore, scanEnd } from "../../model/shard-store.js";
import type { Lineage } from "./lineage.js";
import type { StreamRecord } from "./message.js";
import type { ShardClock } from "./shard-clock.js";

/** The cursor that a replica acks while its journal is not ready, so that it is not complete. */
export const unjournaledCursor: number = scanEnd - 1;

/** A journal's view of its replica. */
export type JournaledReplica = {
  readonly store: ShardStore;
  readonly clock: ShardClock;
  readonly lineage: Lineage;
  readonly last: Sequence;
  readonly complete: boolean;
};

export type ReplicaJournal = {
  /** Called once, before anything else. */
  attach(replica: JournaledReplica): void;
  /** Called after the store applies a record. Must not retain its bytes. */
  onApplied(entry: StreamRecord, previous: Sequence): void;
  /** Called before a store with valid data is resynchronized. */
  retain(): void;
  /** Called before the store changes other than by records, so that the journal starts over. */
  abandon(): void;
  /** Writes what was applied since the last call. Call this once per turn. */
  flush(): void;
  /** Whether the journal could restore the replica's durable items, or does not have to. */
  readonly isReady: boolean;
  /** The sequence, at most `last`, up to which the journal allows acknowledgements. */
  safeThrough(last: Sequence): Sequence;
};

/** For a replica that keeps nothing on disk. */
export const noJournal: ReplicaJournal = {
  attach: () => undefined,
  onApplied: () => undefined,
  retain: () => undefined,
  abandon: () => undefined,
  flush: () => undefined,
  isReady: true,
  safeThrough: (last) => last,
};
