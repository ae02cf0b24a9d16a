// A snapshot of the state machine as Raft sees it: opaque bytes with their log position and
// membership, under one checksum (PROTOCOL R6).

import { crc32c } from "../../base/checksum.js";
import { bits32, bytes, counter, message, struct, type ValueOf } from "../../base/schema.js";
import type { LogIndex, Term } from "../../model/ids.js";
import { index, term } from "./log-entry.js";
import { type Membership, membership } from "./membership.js";

const position = {
  /** Index and term of the last entry that the state contains. */
  lastIndex: index,
  lastTerm: term,
  /** The size of the state. */
  sizeBytes: counter(),
};

/** The description of a snapshot. */
export const snapshotMeta = struct({
  ...position,
  /** CRC-32C of all other fields and of the state. */
  checksum: bits32,
  /** The membership in effect at `lastIndex`. */
  membership,
});
export type SnapshotMeta = ValueOf<typeof snapshotMeta>;

export const snapshot = struct({ meta: snapshotMeta, state: bytes });
export type Snapshot = ValueOf<typeof snapshot>;

const checksumFields = message(struct({ ...position, membership }));

/** Makes a snapshot of the state and computes its checksum. */
export function makeSnapshot(at: {
  lastIndex: LogIndex;
  lastTerm: Term;
  membership: Membership;
  state: Uint8Array;
}): Snapshot {
  const { state, ...position } = at;
  const fields = { ...position, sizeBytes: state.length };
  return { meta: { ...fields, checksum: checksum(fields, state) }, state };
}

/** Whether the state matches its metadata. */
export function isIntact(snapshot: Snapshot): boolean {
  const { meta, state } = snapshot;
  return meta.sizeBytes === state.length && meta.checksum === checksum(meta, state);
}

/** Whether both describe the same bytes, so that a transfer can continue. */
export function sameSnapshot(a: SnapshotMeta, b: SnapshotMeta): boolean {
  return (
    a.lastIndex === b.lastIndex &&
    a.lastTerm === b.lastTerm &&
    a.sizeBytes === b.sizeBytes &&
    a.checksum === b.checksum
  );
}

function checksum(fields: Omit<SnapshotMeta, "checksum">, state: Uint8Array): number {
  return crc32c(state, crc32c(checksumFields.encode(fields)));
}
