// Messages between the replicas of a shard. Each carries the shard and the epoch under which it was
// sent; the frame around it has the sender's incarnation (codec.ts).

import {
  bits32,
  bytes,
  counter,
  double,
  flag,
  intRange,
  list,
  optional,
  struct,
  union,
  type ValueOf,
} from "../../base/schema.js";
import {
  type DataRecord,
  dataRecord,
  namespacedKey,
  transferredItem,
} from "../../model/data-record.js";
import type { Epoch, Sequence, ShardId, ShardTime } from "../../model/ids.js";
import { itemRun } from "../../model/item-run.js";
import { limits } from "../../model/limits.js";
import { streamSequence } from "../../model/sequence.js";
import { member } from "../../model/shard-map.js";
import { scanEnd } from "../../model/shard-store.js";
import { itemDigest } from "../../model/verification.js";
import { lineage } from "./lineage.js";

/** A record of the stream, with the shard time at which its primary applied it. */
export type StreamRecord = {
  readonly sequence: Sequence;
  readonly time: ShardTime;
  readonly record: DataRecord;
  /** The whole record as bytes, if available; see stream-record.ts. */
  readonly encoded?: Uint8Array | undefined;
  /** Whether its bytes are its own, although its message is borrowed. */
  readonly isCopied?: true;
  /** How many invalid items were replaced by deletes when it was read. */
  readonly dropped?: number | undefined;
};

/** Records in the order of the stream. On the primary they stay encoded; see replication-log.ts. */
export type StreamRecords =
  | readonly StreamRecord[]
  | (Iterable<StreamRecord> & { readonly length: number; readonly last: Sequence });

export const messageHead = struct({
  shard: intRange<ShardId>(0, limits.shardsMax - 1),
  epoch: counter<Epoch>(),
  /**
   * Counts the resumes of the replica that the message concerns; 0 from a primary that has received
   * none. Messages of an earlier round are stale: a late response must neither empty a replica that
   * has since become in-sync nor count as an acknowledgement.
   */
  round: counter(),
});
export type MessageHead = ValueOf<typeof messageHead>;

/** Primary → replica: the records that follow `previous`; without records it is a heartbeat. */
export type Append = MessageHead & {
  readonly kind: "append";
  readonly previous: Sequence;
  readonly records: StreamRecords;
  /** The scan cursor sent before this message; `scanEnd` for a complete replica. */
  readonly walked: number;
  /** The highest sequence acknowledged by all required replicas. */
  readonly acked: Sequence;
  /** The primary's shard time now. */
  readonly time: ShardTime;
};

/** The replica's sequence after applying the message. */
export function lastSequenceOf({ records, previous }: Append): Sequence {
  if (records.length === 0) return previous;
  return "last" in records ? records.last : (records[records.length - 1]?.sequence ?? previous);
}

/** Process → process: acknowledges all appends in an inclusive range of frames. */
export type FrameAck = {
  readonly first: number;
  readonly last: number;
  /** The indexes of the last frame's appends that are not acknowledged. */
  readonly exceptions: readonly number[];
};

/** Replica → primary: a cumulative ack, for anything that no {@link FrameAck} covers. */
export type Ack = MessageHead & {
  readonly kind: "ack";
  readonly sequence: Sequence;
  /** The last sequence staged by a rewinding replica. For flow control only; it is not an ack. */
  readonly staged: Sequence;
  /** The replica's cursor in its scan; `scanEnd` when it is complete. */
  readonly cursor: number;
};

const head = messageHead.fields;
const time = counter<ShardTime>();
export const scanCursor = intRange(0, scanEnd);

/** A key that a rewinding replica requests. */
const rewindKey = struct({
  name: namespacedKey,
  /**
   * Whether this replica, as the deposed primary, may have acknowledged an unreplicated set of the
   * key.
   */
  lost: flag,
});
export type RewindKey = ValueOf<typeof rewindKey>;

/** All kinds except append and ack, which are hot and have the first numbers. */
export const rareMessage = union(
  {
    /** Replica → primary: requests the records after the replica's position. Retried on timeout. */
    resume: struct({
      ...head,
      lineage,
      last: streamSequence,
      cursor: scanCursor,
      /** The last staged sequence, from which a rewinding replica continues; otherwise 0. */
      staged: streamSequence,
      /** The replica cannot continue from its position (log too short, staging too large). */
      full: flag,
    }),
    /** Primary → replica: the replica has diverged after `common` and must rewind. */
    diverged: struct({
      ...head,
      /** The last sequence that both replicas share. */
      common: streamSequence,
    }),
    /** Replica → primary: requests the values of these keys, and finally the tables. */
    "rewind-fetch": struct({
      ...head,
      /** Index of the first of `names` among all requested keys. */
      offset: counter(),
      /** Empty once all keys are fetched, which requests the tables. */
      names: list(rewindKey),
    }),
    /**
     * Primary → replica: the items for a prefix of the requested keys; undefined for an absent key.
     */
    "rewind-answer": struct({
      ...head,
      offset: counter(),
      /** The primary's last sequence when it read the items. */
      at: streamSequence,
      answers: list(optional(transferredItem)),
    }),
    /** Primary → replica: a part of the tables; begins a full catch-up, or ends a rewind. */
    tables: struct({
      ...head,
      /** Whether the tables start a full resynchronization. Otherwise they complete a rewind. */
      full: flag,
      /** The primary's last sequence when it exported the tables. */
      at: streamSequence,
      time,
      lineage,
      /** The offset of `bytes` in the export, whose size is `total`. */
      offset: counter(),
      total: counter(),
      bytes,
    }),
    /** Primary → replica: the items at hashes [from, to), read at this point of the stream. */
    chunk: struct({
      ...head,
      at: streamSequence,
      from: scanCursor,
      to: scanCursor,
      time,
      items: itemRun,
    }),
    /** Replica → primary: its items at hashes [from, to) from before the catch-up. */
    kept: struct({
      ...head,
      from: scanCursor,
      to: scanCursor,
      items: list(
        struct({
          hash: bits32,
          version: counter<Sequence>(),
          expiresAt: double<ShardTime>(),
        }),
      ),
    }),
    /** Primary → replica: like a chunk, but without the listed items that are unchanged. */
    changes: struct({
      ...head,
      at: streamSequence,
      from: scanCursor,
      to: scanCursor,
      time,
      items: itemRun,
      /** Hashes of the items that the replica keeps. */
      kept: list(bits32),
    }),
    /**
     * Primary → replica: requests the changes after `common`, which this epoch's history lacks,
     * before they are discarded. Sent only after a read replica's promotion.
     */
    "name-lost": struct({ ...head, common: streamSequence }),
    /** Replica → primary: these changes, as invalidations to be logged again. */
    lost: struct({ ...head, common: streamSequence, records: list(dataRecord) }),
    /**
     * Primary → replica: relay the records in (`previous`, `last`] to another replica in the same
     * region. Sent only to read replicas.
     */
    relay: struct({
      ...head,
      to: member,
      /** The receiver's round. */
      toRound: counter(),
      previous: streamSequence,
      last: streamSequence,
      acked: streamSequence,
      time,
    }),
    /** Primary → replica: a part of the record after `previous`. */
    "record-part": struct({
      ...head,
      previous: streamSequence,
      sequence: streamSequence,
      /** The offset of `bytes` in the encoded record, whose size is `total`. */
      offset: counter(),
      total: intRange(0, 2 * limits.longStepBytesMax),
      bytes,
      time,
    }),
    /** Replica → primary: the bytes received of that record or of tables, for flow control. */
    "part-ack": struct({ ...head, sequence: streamSequence, received: counter() }),
    /**
     * Primary → replica: the checksum of the items at hashes [from, to), read at this point of the
     * stream.
     */
    check: struct({
      ...head,
      /** Unique within the epoch. */
      id: counter(),
      at: streamSequence,
      from: scanCursor,
      to: scanCursor,
      seed: bits32,
      checksum: bits32,
    }),
    /** Replica → primary: the response to a check. It is not an acknowledgement. */
    "check-result": struct({
      ...head,
      id: counter(),
      /** Where the replica stopped; the start of the range if it could not compare. */
      to: scanCursor,
      /** Its items up to there; undefined if the checksum matches. */
      digests: optional(list(itemDigest)),
    }),
    /** Primary → replica: request a full resynchronization, and reuse no item. */
    rebuild: struct(head),
    /** Backup → primary: it is about to seal. */
    sealing: struct(head),
    /** Primary → backup: it has paused or sealed, and acknowledged no write after `last`. */
    final: struct({ ...head, last: streamSequence }),
  },
  2,
);
type RareMessage = ValueOf<typeof rareMessage>;
type MessageOf<Kind extends RareMessage["kind"]> = Extract<RareMessage, { kind: Kind }>;
export type Resume = MessageOf<"resume">;
export type Diverged = MessageOf<"diverged">;
export type RewindFetch = MessageOf<"rewind-fetch">;
export type RewindResponse = MessageOf<"rewind-answer">;
export type Tables = MessageOf<"tables">;
export type Chunk = MessageOf<"chunk">;
export type RetainedList = MessageOf<"kept">;
export type Changes = MessageOf<"changes">;
export type LostChanges = MessageOf<"lost">;
export type Relay = MessageOf<"relay">;
export type RecordPart = MessageOf<"record-part">;
export type Check = MessageOf<"check">;
export type CheckResult = MessageOf<"check-result">;
export type PartAck = MessageOf<"part-ack">;

export type ReplicationMessage = Append | Ack | RareMessage;
