// The on-disk encoding of entries, hard state and snapshots, partly reused on the wire. Each starts
// with a format version. Malformed input throws a DecodeError.

import { DecodeError } from "../../base/binary.js";
import { message } from "../../base/schema.js";
import { checksummed, storedEntry } from "./log-entry.js";
import { hardState } from "./ready.js";
import { isIntact, type Snapshot, snapshot } from "./snapshot.js";

export const { encode: encodeEntry, decode: decodeEntry } = message(storedEntry, {
  what: "an entry",
  format: 1,
});

export const { encode: encodeHardState, decode: decodeHardState } = message(
  checksummed(hardState, "hard state"),
  { what: "a hard state", format: 1 },
);

const snapshotCodec = message(snapshot, { what: "a snapshot", format: 1 });
export const encodeSnapshot = snapshotCodec.encode;

/** @throws {DecodeError} when the bytes are not exactly one intact snapshot */
export function decodeSnapshot(bytes: Uint8Array): Snapshot {
  const snapshot = snapshotCodec.decode(bytes);
  if (!isIntact(snapshot)) throw new DecodeError("checksum mismatch in the Raft snapshot");
  return snapshot;
}
