// The contract between the pure Raft state machine and its driver: the effects that the driver
// carries out (`Ready`), their order, and the initial state.

import { optional, struct, type ValueOf } from "../../base/schema.js";
import { type LogIndex, type NodeId, nodeName, type Term } from "../../model/ids.js";
import { index, type LogEntry, term } from "./log-entry.js";
import type { Membership } from "./membership.js";
import type { RaftMessage } from "./message.js";
import type { Snapshot } from "./snapshot.js";

/** State that must survive a crash, besides log and snapshot. Always written as a whole. */
export const hardState = struct({
  /** Invariant: never decreases. */
  term,
  /** The node that this one voted for in `term`. */
  votedFor: optional(nodeName),
  /** Committed when this was written. May be behind, but never ahead of `lastDurableIndex`. */
  commitIndex: index,
  /** The last index of the log in the batch that wrote this record (R7). */
  lastDurableIndex: index,
});
export type HardState = ValueOf<typeof hardState>;

/** The hard state of a node that never ran. */
export const initialHardState: HardState = {
  term: 0 as Term,
  votedFor: undefined,
  commitIndex: 0 as LogIndex,
  lastDurableIndex: 0 as LogIndex,
};

/** The state that a node starts from. `recovery.ts` creates it from the stored records. */
export type StoredState = {
  readonly hardState: HardState;
  /** Without gaps. May begin at or below the snapshot's last index. */
  readonly entries: readonly LogEntry[];
  readonly snapshot: Snapshot | undefined;
  /** The membership at index 0, the same on all initial voters. */
  readonly bootstrap: Membership;
};

/** A node's role in its group. A voter's id with another store counts as a learner (R9). */
export type Role = "follower" | "preCandidate" | "candidate" | "leader" | "learner";

/** This node's role and term, and the leader if known. */
export type RoleState = {
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId | undefined;
};

/** The response to a `readIndex` request, with the caller's token. */
export type ReadState =
  /** Serve the read once everything up to `index` is applied. */
  | { readonly token: number; readonly outcome: "confirmed"; readonly index: LogIndex }
  /** The node is no longer the leader. Retry on another node. */
  | { readonly token: number; readonly outcome: "aborted" };

/**
 * One round of work. The driver must, in this order:
 *
 * 1. send `messages`;
 * 2. if `hardState` is present, write ONE atomic batch, synced: remove the stored entries at and
 *    above `truncateFrom`, put `snapshot`, put `entries`, put `hardState`. Without `hardState`
 *    there is nothing to write. A failed write must stop the node;
 * 3. send `messagesAfterPersist`;
 * 4. note `roleChange`; install `snapshot` into the state machine, replacing all of it;
 * 5. call `advance(ready)`, apply everything that `takeCommitted()` returns, then serve
 *    `readStates` and request the next Ready.
 *
 * Between `ready()` and `advance()`, the core accepts further steps, ticks and proposals, but
 * returns no second Ready. `takeMessages()` and `takeCommitted()` may be called at any time, so
 * heartbeats and committed entries do not wait for a slow disk.
 */
export type Ready = {
  /** These may be sent before anything is durable, since they do not depend on this node's disk. */
  readonly messages: readonly RaftMessage[];
  readonly hardState: HardState | undefined;
  /** Present when stored entries are replaced, because of conflicting terms or a snapshot. */
  readonly truncateFrom: LogIndex | undefined;
  /** To store and to install. It replaces the whole stored log (`truncateFrom` is 1). */
  readonly snapshot: Snapshot | undefined;
  /** To append to the stored log, in order, after the truncation. */
  readonly entries: readonly LogEntry[];
  /**
   * Votes, vote requests and acknowledgements. Must not be sent before the batch is durable (R1).
   */
  readonly messagesAfterPersist: readonly RaftMessage[];
  readonly readStates: readonly ReadState[];
  /** Present when role, term or leader have changed since the last Ready. */
  readonly roleChange: RoleState | undefined;
};
