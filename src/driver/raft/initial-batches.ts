// Encodes a Raft group's initial membership, which is stored as a snapshot at index 0.

import { encodeControlState } from "../../core/control/codec.js";
import { initialControlState } from "../../core/control/state/control-state.js";
import type { BootstrapPromises } from "../../core/raft/bootstrap.js";
import type { GroupMember } from "../../core/raft/membership.js";
import { initialHardState } from "../../core/raft/ready.js";
import { encodeHardState, encodeSnapshot } from "../../core/raft/record-codec.js";
import { makeSnapshot } from "../../core/raft/snapshot.js";
import { logIndex, type Term } from "../../model/ids.js";
import type { StoreBatch } from "../../ports/log-store.js";

/** Encodes an initial voter's promises: agreed members as voters, and lost members as learners. */
export function promiseBatch({ agreed, gone }: BootstrapPromises): StoreBatch {
  return initialBatch(agreed ?? [], undefined, gone);
}

/**
 * Persists that the group starts with these voters. The first term records this permanently
 * (start-decision.ts).
 */
export function groupStartBatch(voters: readonly GroupMember[]): StoreBatch {
  return initialBatch(voters, encodeHardState({ ...initialHardState, term: 1 as Term }));
}

/** Encodes the initial membership as an empty snapshot, which every release can read. */
export function initialBatch(
  voters: readonly GroupMember[],
  hardState: Uint8Array = encodeHardState(initialHardState),
  learners: readonly GroupMember[] = [],
): StoreBatch {
  const first = makeSnapshot({
    lastIndex: logIndex(0),
    lastTerm: 0 as Term,
    membership: { voters, learners },
    state: encodeControlState(initialControlState),
  });
  return { hardState, snapshot: encodeSnapshot(first), entries: [] };
}
