// Adds history rows for leader elections and voter changes, which Raft makes without a command.

import type { NodeId, Term } from "../../../model/ids.js";
import type { ControlState } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import type { CommandResult, NoteChange, NoteRequest } from "./command.js";
import { done } from "./outcome.js";

/** The leader and voters of the control plane, as the leader sees them. */
export type RaftLeadership = {
  readonly leader: NodeId;
  readonly term: Term;
  /** Not sampled during a membership change. */
  readonly voters: readonly NodeId[];
};

/** The next row that the history lacks; undefined means up to date. */
export function missingHistoryRow(
  state: ControlState,
  leadership: RaftLeadership,
): NoteChange | undefined {
  const { leader, term } = leadership;
  const reason = `elected in term ${term}`;
  const last = (kind: string) => state.history.findLast((row) => row.kind === kind);
  if (last("leader")?.reason !== reason) {
    return { kind: "note-change", of: "leader", to: leader, reason };
  }
  const voters = leadership.voters.toSorted().join(",");
  if (last("voters")?.to === voters) return undefined;
  return { kind: "note-change", of: "voters", to: voters, reason: "" };
}

/** Adds the row; nothing else depends on it. */
export function applyNoteChange(draft: Draft, { of, to, reason }: NoteChange): CommandResult {
  const from = draft.history.findLast((row) => row.kind === of)?.to ?? "";
  draft.record({ kind: of, from, to, reason });
  return done(draft);
}

/** Adds the row that names the user. The change itself gets its row once it has happened. */
export function applyNoteRequest(draft: Draft, { reason, repair }: NoteRequest): CommandResult {
  if (repair === undefined) draft.record({ kind: "raft-request", reason });
  else draft.record({ kind: "repair", shards: [repair.shard], to: repair.node, reason });
  return done(draft);
}
