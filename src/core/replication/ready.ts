// The types of a replica's output (messages, proposals and events), and the order in which the
// driver must process it.

import type { DataRecord } from "../../model/data-record.js";
import type { Epoch, Sequence, ShardId } from "../../model/ids.js";
import type { Member, PromotedItems, ShardExpectation, Standby } from "../../model/shard-map.js";
import type { ReplicationMessage } from "./message.js";
import type { NoteBatch } from "./standby/notes.js";

/** This replica's role according to the latest shard record. */
export type ReplicaRole = "primary" | "backup" | "joining" | "follower" | "none";

/** Sends messages in order, without retaining their bytes or calling back into a replica. */
export type Send = (to: Member, message: ReplicationMessage) => void;

/** The in-sync set that the primary wants; becomes a ChangeInSync command. */
export type InSyncProposal = {
  readonly expect: ShardExpectation;
  readonly inSync: readonly Member[];
};

/**
 * States that all in-sync replicas are caught up, and that this primary will never serve at this
 * epoch again.
 */
export type Release = {
  /** The handover's operation id. */
  readonly operation: number;
  readonly shard: ShardId;
  readonly epoch: Epoch;
  readonly lastSequence: Sequence;
};

/** Records that only this replica had, as `fromEpoch`'s primary; becomes a ReportLoss command. */
export type LossReport = {
  readonly fromEpoch: Epoch;
  /** The first epoch of the surviving lineage, which took over without them. */
  readonly toEpoch: Epoch;
  /** The number of distinct keys whose changes were lost. */
  readonly lostCount: number;
};

/** A primary's notes for the keeper of its standby. */
export type OutgoingNotes = { readonly standby: Standby; readonly batch: NoteBatch };

/** What a standby kept and dropped when it took over; becomes a ReportPromotion command. */
export type PromotionReport = { readonly epoch: Epoch; readonly items: PromotedItems };

/** Why a replica needed a full catch-up. */
export type ResyncReason =
  /** Its records, or the names of the keys they touched, do not go back far enough. */
  | "log-too-short"
  /** The rewind would exceed the staging limit. */
  | "staging-too-large"
  /** The rewind would replay records against abandoned write-behind state. */
  | "dirty-conflict"
  /** It was restored without some of its evictable items. */
  | "partial-checkpoint"
  /** A record could not be applied, which raises an alarm. */
  | "cannot-apply"
  /** An operator requested it. */
  | "repair"
  /** Its node needs the memory for other replicas. */
  | "no-room";

/** An event for metrics, logs and operators; nothing depends on it. */
export type ReplicaEvent =
  /** The replica discarded the records after `common` and now equals the primary at `to`. */
  | {
      readonly kind: "rewound";
      readonly common: Sequence;
      readonly abandoned: Sequence;
      readonly to: Sequence;
      readonly keysFetched: number;
    }
  /** The replica was emptied and began a full catch-up. */
  | { readonly kind: "snapshot-begun"; readonly at: Sequence }
  /** The scan reached its end: the replica is complete. */
  | { readonly kind: "caught-up"; readonly at: Sequence; readonly items: number }
  | { readonly kind: "needs-full"; readonly reason: ResyncReason; readonly detail: string }
  /** A deposed primary's records are gone and cannot be counted: its log was too short. */
  | { readonly kind: "loss-uncounted"; readonly fromEpoch: Epoch }
  /** The primary invalidated keys that a deposed primary had overwritten. */
  | {
      readonly kind: "lost-keys-invalidated";
      readonly by: Member;
      readonly records: readonly DataRecord[];
    }
  /** The primary proposes to continue without this replica. */
  | { readonly kind: "lagging"; readonly member: Member; readonly acked: Sequence };

/** A message that was ignored, and why. */
export type DroppedMessage = {
  readonly from: Member;
  readonly kind: ReplicationMessage["kind"];
  /** Stable text for a metric's label. */
  readonly reason: string;
};

/**
 * The effects since the last call. The driver
 *
 * 1. checks its lease, then completes or fails the requests that wait for {@link Replica.acked};
 * 2. puts `released`, if present, into every heartbeat until the shard's epoch changes;
 * 3. sends `proposals`, `lateStandby` and the reports to the control plane (the replica repeats
 *    the first two, but the driver must retry a report until it is applied);
 * 4. sends `notes` to their keeper (the replica repeats them);
 * 5. counts `events` and `dropped`.
 */
export type ReplicaReady = {
  readonly proposals: readonly InSyncProposal[];
  /** Present once, when the release is complete. */
  readonly released: Release | undefined;
  readonly lossReports: readonly LossReport[];
  readonly notes: OutgoingNotes | undefined;
  /** A standby whose keeper has taken too long; becomes an EndStandby command. */
  readonly lateStandby: Standby | undefined;
  readonly promotion: PromotionReport | undefined;
  readonly events: readonly ReplicaEvent[];
  readonly dropped: readonly DroppedMessage[];
};

/** The response to a position query (PROTOCOL §6.2), without the node's incarnation. */
export type ReplicaPosition = {
  /** The last epoch of this replica's lineage; 0 for an empty replica. */
  readonly epoch: Epoch;
  readonly last: Sequence;
  /** Whether the replica is rewinding; `last` is still its old position. */
  readonly staged: boolean;
  /** Whether the replica is complete, so that it could be promoted at all. */
  readonly complete: boolean;
};

/** The primary's view of one replica. */
export type ReplicaProgressStatus = {
  readonly member: Member;
  readonly acked: Sequence;
  readonly inSync: boolean;
  readonly state: "probing" | "streaming" | "rewinding" | "walking" | "waiting-for-removal";
  readonly inFlightBytes: number;
  /** Items sent by the scan of a full catch-up, and their approximate bytes. */
  readonly itemsScanned: number;
  readonly bytesScanned: number;
  /** Whether the replica is complete, but has yet to write its items to its journal. */
  readonly awaitsJournal: boolean;
};

/** A replica's statistics, for metrics and `status`. */
export type ReplicaStatus = {
  readonly shard: ShardId;
  readonly role: ReplicaRole;
  readonly epoch: Epoch;
  readonly last: Sequence;
  readonly acked: Sequence;
  readonly logRecords: number;
  readonly logBytes: number;
  /** At a backup: the catch-up or rewind in progress. */
  readonly activity: "following" | "resuming" | "rewinding" | "walking" | "idle";
  /** At the primary: the other replicas. */
  readonly replicas: readonly ReplicaProgressStatus[];
};
