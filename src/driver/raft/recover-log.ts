// Loads a node's initial Raft state: its stored log, validated by core/raft/recovery.ts, and the
// initial membership, which is stored as a snapshot at index 0.

import { encodeControlState } from "../../core/control/codec.js";
import { initialControlState } from "../../core/control/state/control-state.js";
import type { BootstrapPromises } from "../../core/raft/bootstrap.js";
import { type GroupMember, isValidVoter, type Membership } from "../../core/raft/membership.js";
import { initialHardState, type StoredState } from "../../core/raft/ready.js";
import { encodeHardState, encodeSnapshot } from "../../core/raft/record-codec.js";
import { recover } from "../../core/raft/recovery.js";
import { makeSnapshot } from "../../core/raft/snapshot.js";
import { CacheError } from "../../model/cache-error.js";
import { logIndex, type Term } from "../../model/ids.js";
import type { StoreBatch } from "../../ports/log-store.js";
import type { NodeOptions } from "../node-options.js";

/** A node's log, and whether its group still has to be bootstrapped or discovered. */
export type RecoveredLog = {
  readonly stored: StoredState;
  /** Present when this node does not know its group yet. */
  readonly bootstrap: BootstrapPromises | undefined;
};

/**
 * The state to start from. Removes an unfinished write from the store.
 * @throws {CacheError} CORRUPT when the stored log must not be used
 */
export function recoverLog(options: NodeOptions): RecoveredLog {
  const { self, voters, founders, ports } = options;
  const write = (batch: StoreBatch): void => {
    ports.logStore.write(batch, (error) => {
      if (error !== undefined) options.onFatal(error.message);
    });
  };
  const recovery = recover(options.stored, { voters, learners: [] });
  if (!recovery.ok) {
    const at = recovery.index === 0 ? "" : ` at index ${recovery.index}`;
    throw new CacheError(
      "CORRUPT",
      `the Raft log of ${self.id} is damaged${at}: ${recovery.detail}`,
    );
  }
  if (recovery.droppedFrom !== undefined) {
    write({ entries: [], truncateFrom: recovery.droppedFrom });
  }
  const { snapshot, ...log } = recovery.stored;
  if (snapshot !== undefined && snapshot.meta.lastIndex > 0) {
    return { stored: recovery.stored, bootstrap: undefined };
  }
  const membership = snapshot?.meta.membership;
  if (voters.length > 0) {
    // Fully configured members override the stored ones, which lets an operator correct a mistake.
    const bootstrap = { voters, learners: [] };
    if (!hasVoters(membership, voters)) write(initialBatch(voters, options.stored.hardState));
    return { stored: { ...log, snapshot: undefined, bootstrap }, bootstrap: undefined };
  }
  const isEmpty = log.entries.length === 0;
  if (membership === undefined && !isEmpty) {
    const text = `the data directory of ${self.id} has a Raft log but no initial membership`;
    throw new CacheError("INVALID_ARGUMENT", `${text}; start it once with the original --voters`);
  }
  const bootstrap = membership ?? { voters: [], learners: [] };
  const stored = { ...log, snapshot: undefined, bootstrap };
  // A node that has voted was part of a group, so the group exists.
  const isBootstrapped = !isEmpty || log.hardState.term > 0 || founders.length === 0;
  const { voters: agreed, learners: gone } = bootstrap;
  if (isBootstrapped || (agreed.length > 0 && !isValidVoter(bootstrap, self))) {
    return { stored, bootstrap: undefined };
  }
  // The Raft core gets no members until the group starts, or it would campaign.
  const idle = { ...stored, bootstrap: { voters: [], learners: [] } };
  return { stored: idle, bootstrap: { agreed: agreed.length > 0 ? agreed : undefined, gone } };
}

/** Encodes an initial voter's promises: agreed members as voters, and lost members as learners. */
export function promiseBatch({ agreed, gone }: BootstrapPromises): StoreBatch {
  return initialBatch(agreed ?? [], undefined, gone);
}

/**
 * Persists that the group starts with these voters. The first term records this permanently
 * (`recoverLog`).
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

function hasVoters(membership: Membership | undefined, voters: readonly GroupMember[]): boolean {
  return (
    membership?.voters.length === voters.length &&
    voters.every((one) => isValidVoter(membership, one))
  );
}
