// The proposals that a leader accepts into its log: commands within the limit on uncommitted bytes,
// and one membership change at a time.

import type { LogIndex, Term } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import { syncProgress } from "./leader.js";
import { entryBytes, entryOverheadBytes, type LogEntry } from "./log-entry.js";
import { applyChange, encodeMembership, type MembershipChange } from "./membership.js";
import type { RaftState } from "./raft-state.js";

/** Why a proposal was refused. Nothing was appended. */
export type RefusedReason =
  /** Retry at the leader. */
  | "NOT_LEADER"
  /** The limit on uncommitted bytes is reached. Try again when some are committed. */
  | "OVERLOADED"
  /** Leadership is being transferred. Try the next leader. */
  | "TRANSFERRING"
  /** An earlier membership change, or this term's no-op, is not committed yet. */
  | "CHANGE_IN_FLIGHT"
  /** The change is invalid for the current membership. */
  | "INVALID_CHANGE"
  /** The leader would lose its own vote. It must transfer leadership first. */
  | "LEADER_LEAVES";

/** Accepted means in this leader's log, not committed. The entries may still be lost. */
export type ProposeResult =
  | { readonly ok: true; readonly firstIndex: LogIndex; readonly term: Term }
  | { readonly ok: false; readonly reason: RefusedReason };

/** Appends the commands to the leader's log in order, either all or none. */
export function proposeCommands(state: RaftState, commands: readonly Uint8Array[]): ProposeResult {
  const { leadership, log, term } = state;
  if (leadership === undefined) return refusal("NOT_LEADER");
  if (leadership.transfer !== undefined) return refusal("TRANSFERRING");
  let bytes = 0;
  for (const data of commands) bytes += data.length + entryOverheadBytes;
  const room = state.config.maxUncommittedBytes - leadership.uncommittedBytes;
  if (bytes > room) return refusal("OVERLOADED");
  leadership.uncommittedBytes += bytes;
  const firstIndex = logIndex(log.lastIndex + 1);
  log.append(
    commands.map((data, i) => ({ index: logIndex(firstIndex + i), term, kind: "command", data })),
  );
  return { ok: true, firstIndex, term };
}

/** Appends a changed membership, which takes effect at once. */
export function proposeChange(state: RaftState, change: MembershipChange): ProposeResult {
  const { leadership, log, term, memberships } = state;
  if (leadership === undefined) return refusal("NOT_LEADER");
  if (leadership.transfer !== undefined) return refusal("TRANSFERRING");
  const lastNeeded = Math.max(memberships.currentIndex, leadership.noopIndex);
  if (state.commitIndex < lastNeeded) return refusal("CHANGE_IN_FLIGHT");
  const membership = applyChange(memberships.current, change);
  if (membership === undefined) return refusal("INVALID_CHANGE");
  if (!membership.voters.some(({ id }) => id === state.self.id)) return refusal("LEADER_LEAVES");
  const firstIndex = logIndex(log.lastIndex + 1);
  const data = encodeMembership(membership);
  const entry: LogEntry = { index: firstIndex, term, kind: "membership", data };
  log.append([entry]);
  leadership.uncommittedBytes += entryBytes(entry);
  memberships.append(firstIndex, membership);
  syncProgress(state, leadership);
  return { ok: true, firstIndex, term };
}

function refusal(reason: RefusedReason): ProposeResult {
  return { ok: false, reason };
}
