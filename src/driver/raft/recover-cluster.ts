// Disaster recovery: builds a new cluster's initial Raft storage from a voter of a cluster that has
// permanently lost its quorum.

import { encodeControlState } from "../../core/control/codec.js";
import { withAwaitedImports } from "../../core/control/commands/awaited-imports.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { generationStep, recoveredState } from "../../core/control/state/recovery.js";
import type { GroupMember } from "../../core/raft/membership.js";
import { encodeHardState, encodeSnapshot } from "../../core/raft/record-codec.js";
import { recover } from "../../core/raft/recovery.js";
import { makeSnapshot } from "../../core/raft/snapshot.js";
import { CacheError } from "../../model/cache-error.js";
import { logIndex, successorId, term } from "../../model/ids.js";
import type { StoreBatch, StoredLog } from "../../ports/log-store.js";
import { ControlMachine } from "./control-machine.js";

/** The first batch of the new cluster, and its state. */
export type RecoveredCluster = { readonly batch: StoreBatch; readonly state: ControlState };

/**
 * Starts a cluster of one voter with everything in the store. Includes entries that may not have
 * been committed, since the lost voters may have committed any of them.
 * @throws {CacheError} CORRUPT when the store is damaged, or has no cluster
 */
export function recoverCluster(
  stored: StoredLog,
  next: {
    readonly self: GroupMember;
    readonly unique: string;
    readonly at: number;
    readonly hasJournal: boolean;
  },
): RecoveredCluster {
  const { state: lost, term: lostTerm } = replayStoredLog(stored);
  if (lost.clusterId === undefined)
    throw new CacheError("CORRUPT", "the Raft log contains no bootstrapped cluster");
  // ⚑ recovery-above-old-indexes
  const lastIndex = logIndex(lost.appliedIndex + generationStep);
  // ⚑ recovery-above-old-terms
  const lastTerm = term(lostTerm + generationStep);
  const clusterId = successorId(lost.clusterId, next.unique);
  const recovered = recoveredState(lost, { clusterId, at: next.at, index: lastIndex });
  const state = withAwaitedImports(recovered, next);
  const membership = { voters: [next.self], learners: [] };
  const first = makeSnapshot({ lastIndex, lastTerm, membership, state: encodeControlState(state) });
  const promised = { commitIndex: lastIndex, lastDurableIndex: lastIndex };
  const batch = {
    version: state.clusterVersion,
    hardState: encodeHardState({ term: lastTerm, votedFor: undefined, ...promised }),
    snapshot: encodeSnapshot(first),
    entries: [],
  };
  return { batch, state };
}

/** The state after all entries, committed or not. @throws {CacheError} CORRUPT */
export function replayStoredLog(stored: StoredLog): {
  state: ControlState;
  term: number;
  lastTerm: number;
} {
  const recovery = recover(stored, { voters: [], learners: [] });
  if (!recovery.ok) throw new CacheError("CORRUPT", `the Raft log is damaged: ${recovery.detail}`);
  const { snapshot, entries, hardState } = recovery.stored;
  const machine = new ControlMachine((index, reason) => {
    throw new CacheError("CORRUPT", `entry ${index} of the Raft log cannot be read: ${reason}`);
  });
  const from = snapshot?.meta.lastIndex ?? 0;
  if (snapshot !== undefined) machine.restore(snapshot.state, snapshot.meta.lastIndex);
  machine.apply(entries.filter(({ index }) => index > from));
  const lastTerm = entries.at(-1)?.term ?? snapshot?.meta.lastTerm ?? 0;
  return { state: machine.state, term: hardState.term, lastTerm };
}
