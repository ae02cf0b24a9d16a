// Validates a node's stored Raft log at startup (PROTOCOL R7). A damaged store is refused with the
// reason, since the vote of a node with a truncated log could lose a committed entry.

import { DecodeError } from "../../base/binary.js";
import type { LogIndex } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import type { LogEntry } from "./log-entry.js";
import { decodeMembership, type Membership } from "./membership.js";
import { type HardState, initialHardState, type StoredState } from "./ready.js";
import { decodeEntry, decodeHardState, decodeSnapshot } from "./record-codec.js";
import type { Snapshot } from "./snapshot.js";

/** The records of a store as read, with entries in order of index. */
export type StoredRecords = {
  readonly hardState: Uint8Array | undefined;
  readonly snapshot: Uint8Array | undefined;
  readonly entries: readonly { readonly index: number; readonly bytes: Uint8Array }[];
};

/** Why a store cannot be trusted. */
export type RefusalReason =
  | "HARD_STATE_MISSING"
  | "HARD_STATE_CORRUPT"
  | "SNAPSHOT_CORRUPT"
  | "ENTRY_CORRUPT"
  /** Entries are missing in the middle. */
  | "LOG_GAP"
  /** The log ends before the index that was recorded as durable. */
  | "LOG_TOO_SHORT"
  /** The log does not continue the snapshot, or has later terms than the hard state. */
  | "LOG_INCONSISTENT";

/** A store that must not be used. Its node is replaced as a learner. */
export type LogRefusal = {
  readonly ok: false;
  readonly reason: RefusalReason;
  /** The index of the problem, or 0 when it does not concern one entry. */
  readonly index: LogIndex;
  /** A sentence for operators. */
  readonly detail: string;
};

export type Recovery =
  | {
      readonly ok: true;
      readonly stored: StoredState;
      /**
       * Delete stored records from this index on: they are a torn write that was never
       * acknowledged.
       */
      readonly droppedFrom: LogIndex | undefined;
    }
  | LogRefusal;

/** Decides which state to start from. `bootstrap` is the membership at index 0. */
export function recover(records: StoredRecords, bootstrap: Membership): Recovery {
  const hardState = readHardState(records);
  if ("ok" in hardState) return hardState;
  let snapshot: Snapshot | undefined;
  try {
    snapshot = records.snapshot === undefined ? undefined : decodeSnapshot(records.snapshot);
  } catch (error) {
    return recoveryError("SNAPSHOT_CORRUPT", 0, messageOf(error));
  }
  const log = readLog(records, snapshot?.meta.lastIndex ?? 0, hardState.lastDurableIndex);
  if ("ok" in log) return log;
  const refusal = findInconsistency(hardState, snapshot, log.entries);
  if (refusal !== undefined) return refusal;
  const { entries, droppedFrom } = log;
  return { ok: true, stored: { hardState, entries, snapshot, bootstrap }, droppedFrom };
}

function readHardState(records: StoredRecords): HardState | LogRefusal {
  if (records.hardState === undefined) {
    const isNew = records.snapshot === undefined && records.entries.length === 0;
    if (isNew) return initialHardState;
    return recoveryError("HARD_STATE_MISSING", 0, "there is a log, but no record of term and vote");
  }
  try {
    return decodeHardState(records.hardState);
  } catch (error) {
    return recoveryError("HARD_STATE_CORRUPT", 0, messageOf(error));
  }
}

type Log = { entries: LogEntry[]; droppedFrom: LogIndex | undefined };

/** The intact, contiguous end of the log. Entries covered by a snapshot may be missing. */
function readLog(
  records: StoredRecords,
  snapshotIndex: number,
  lastDurable: number,
): Log | LogRefusal {
  let entries: LogEntry[] = [];
  let broken: { index: number; detail: string } | undefined;
  for (const record of records.entries) {
    const entry = readRecord(record);
    if (typeof entry === "string") {
      broken ??= { index: record.index, detail: entry };
      if (record.index > snapshotIndex) continue;
      // The damaged entry is covered by the snapshot, so the log starts again after it.
      broken = undefined;
      entries = [];
      continue;
    }
    if (broken !== undefined) return recoveryError("ENTRY_CORRUPT", broken.index, broken.detail);
    const last = entries[entries.length - 1];
    if (last !== undefined && entry.index !== last.index + 1) {
      if (entry.index > snapshotIndex + 1) return gapError(last.index + 1, entry.index);
      entries = [];
    }
    entries.push(entry);
  }
  const first = entries[0];
  if (first !== undefined && first.index > snapshotIndex + 1)
    return gapError(snapshotIndex + 1, first.index);
  const end = Math.max(entries[entries.length - 1]?.index ?? 0, snapshotIndex);
  if (end < lastDurable) {
    if (broken !== undefined) return recoveryError("ENTRY_CORRUPT", broken.index, broken.detail);
    return recoveryError(
      "LOG_TOO_SHORT",
      end + 1,
      `it ends at entry ${end}, but was synced up to entry ${lastDurable}`,
    );
  }
  if (broken !== undefined && broken.index !== end + 1) return gapError(end + 1, broken.index);
  // A log that ends below its snapshot is not needed.
  if ((entries[entries.length - 1]?.index ?? 0) < snapshotIndex) entries = [];
  return { entries, droppedFrom: broken === undefined ? undefined : logIndex(broken.index) };
}

function readRecord(record: { index: number; bytes: Uint8Array }): LogEntry | string {
  try {
    const entry = decodeEntry(record.bytes);
    if (entry.index !== record.index) return `the record contains entry ${entry.index} instead`;
    if (entry.kind === "membership") decodeMembership(entry.data);
    return entry;
  } catch (error) {
    return messageOf(error);
  }
}

function findInconsistency(
  hardState: HardState,
  snapshot: Snapshot | undefined,
  entries: readonly LogEntry[],
): LogRefusal | undefined {
  const meta = snapshot?.meta;
  let lastTerm = 0;
  for (const { index, term } of entries) {
    const isAfterSnapshot = meta !== undefined && index > meta.lastIndex;
    const floor = isAfterSnapshot ? Math.max(lastTerm, meta.lastTerm) : lastTerm;
    if (term < floor)
      return recoveryError(
        "LOG_INCONSISTENT",
        index,
        `the term decreases from ${floor} to ${term}`,
      );
    if (index === meta?.lastIndex && term !== meta.lastTerm) {
      return recoveryError(
        "LOG_INCONSISTENT",
        index,
        `the entry has term ${term}, but the snapshot has ${meta.lastTerm}`,
      );
    }
    lastTerm = term;
  }
  const term = Math.max(lastTerm, meta?.lastTerm ?? 0);
  const end = Math.max(entries[entries.length - 1]?.index ?? 0, meta?.lastIndex ?? 0);
  if (term > hardState.term) {
    const detail = `the log has term ${term}, above the stored term ${hardState.term}`;
    return recoveryError("LOG_INCONSISTENT", end, detail);
  }
  if (hardState.commitIndex > end) {
    const detail = `the commit index is ${hardState.commitIndex}, but the log ends at ${end}`;
    return recoveryError("LOG_TOO_SHORT", end + 1, detail);
  }
  return undefined;
}

function gapError(missing: number, next: number): LogRefusal {
  return recoveryError("LOG_GAP", missing, `entries are missing before entry ${next}`);
}

function recoveryError(reason: RefusalReason, index: number, detail: string): LogRefusal {
  return { ok: false, reason, index: logIndex(index), detail };
}

function messageOf(error: unknown): string {
  if (error instanceof DecodeError) return error.message;
  throw error;
}
