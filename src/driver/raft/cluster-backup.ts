// The format of `cachectl cluster backup`: a header and a snapshot of the control state, from which
// a cluster can be recreated after losing its quorum.

import { DecodeError } from "../../base/binary.js";
import { concatBytes, fromUtf8, utf8 } from "../../base/bytes.js";
import { encodeControlState } from "../../core/control/codec.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { decodeSnapshot, encodeHardState, encodeSnapshot } from "../../core/raft/record-codec.js";
import { makeSnapshot } from "../../core/raft/snapshot.js";
import type { RaftStatus } from "../../core/raft/status.js";
import { CacheError } from "../../model/cache-error.js";
import { logIndex } from "../../model/ids.js";
import type { StoredLog } from "../../ports/log-store.js";

const magic = utf8("Holdfast backup\n");

export function encodeBackup(state: ControlState, { term, membership }: RaftStatus): Uint8Array {
  const snapshot = makeSnapshot({
    lastIndex: logIndex(state.appliedIndex),
    lastTerm: term,
    membership,
    state: encodeControlState(state),
  });
  return concatBytes([magic, encodeSnapshot(snapshot)]);
}

/**
 * Converts a backup to log store contents.
 * @throws {CacheError} CORRUPT when the bytes are not a complete backup
 */
export function decodeBackup(bytes: Uint8Array): StoredLog {
  if (fromUtf8(bytes.subarray(0, magic.length)) !== fromUtf8(magic)) {
    throw new CacheError("CORRUPT", "the file is not a backup of a cluster");
  }
  const snapshot = bytes.subarray(magic.length);
  try {
    const { lastIndex, lastTerm } = decodeSnapshot(snapshot).meta;
    const hardState = encodeHardState({
      term: lastTerm,
      votedFor: undefined,
      commitIndex: lastIndex,
      lastDurableIndex: lastIndex,
    });
    return { hardState, snapshot, entries: [] };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new CacheError("CORRUPT", `the backup is damaged: ${error.message}`);
  }
}
