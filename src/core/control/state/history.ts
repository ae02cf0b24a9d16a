// The cluster's event history, with one row per event rather than per shard. It is informational.

import type { ShardId } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import type { HistoryRow } from "./control-state.js";

/** The kinds of events in `cachectl history`. */
export type HistoryKind =
  | "bootstrap"
  | "register"
  | "fence"
  | "unfence"
  | "drain"
  | "undrain"
  | "leave"
  | "install"
  | "failover"
  | "renewal"
  | "cold-start"
  | "promotion"
  | "restore"
  | "durable-loss"
  | "recovery-wait"
  | "operation-start"
  | "hand-over"
  | "hand-over-aborted"
  | "move"
  | "move-aborted"
  | "split"
  | "split-aborted"
  | "merge"
  | "merge-aborted"
  | "repair"
  | "renumber"
  | "loss"
  | "recovery"
  | "upgrade"
  | "settings"
  | "regions"
  | "leader"
  | "voters"
  | "raft-request"
  | "namespace-create"
  | "namespace-set"
  | "memory-move"
  | "namespace-flush"
  | "namespace-delete"
  | "user-create"
  | "user-delete"
  | "user-grant"
  | "user-revoke"
  | "user-token";

/** The reason that makes a failover to the current primary an epoch renewal. It must not change. */
export const renewalReason = "the epoch has used half of its sequence numbers";

/** The kind to report. Below cluster version 7, a renewal is stored as a failover. */
export function reportedKind({ kind, reason }: Pick<HistoryRow, "kind" | "reason">): string {
  return kind === "failover" && reason === renewalReason ? "renewal" : kind;
}

/**
 * There may be hundreds of these rows, so they are removed first. A rebalance writes most of them.
 * Every shard of a failed node reports its loss, which the loss table also records.
 */
const routineKinds: ReadonlySet<string> = new Set<HistoryKind>([
  "hand-over",
  "move",
  "install",
  "renewal",
  "loss",
  "memory-move",
]);

/**
 * Appends rows to the history. Beyond the limit the oldest routine rows go first while they fill
 * half of it, so that twenty minutes of moves do not push out last night's failover.
 */
export function appendHistory(
  history: readonly HistoryRow[],
  rows: readonly HistoryRow[],
): readonly HistoryRow[] {
  if (rows.length === 0) return history;
  const all = [...history, ...rows];
  const max = limits.historyRowsMax;
  let surplus = all.length - max;
  if (surplus <= 0) return all;
  let spare = all.filter(({ kind }) => routineKinds.has(kind)).length - max / 2;
  const retained = all.filter(({ kind }) => {
    if (surplus <= 0 || spare <= 0 || !routineKinds.has(kind)) return true;
    surplus--;
    spare--;
    return false;
  });
  return retained.slice(-max);
}

/** An upper bound of the log index at which a user last lost a role; 0 means never. */
export function lastRevocationIndex(history: readonly HistoryRow[], user: string): number {
  const last = history.findLast(({ kind, from, to }) => {
    return (kind === "user-revoke" && to === user) || (kind === "user-delete" && from === user);
  });
  const mayBeDropped = history.length >= limits.historyRowsMax;
  return (last ?? (mayBeDropped ? history[0] : undefined))?.index ?? 0;
}

/** A row without its position; `from` and `to` are node ids, or empty. */
export type HistoryNote = { readonly kind: HistoryKind } & Partial<
  Pick<HistoryRow, "shards" | "from" | "to" | "reason">
>;

/** Collects the rows of one command: notes with equal kind, from, to and reason become one row. */
export class HistoryNotes {
  readonly #rows = new Map<string, { note: HistoryNote; shards: ShardId[] }>();

  add(note: HistoryNote): void {
    const key = JSON.stringify([note.kind, note.from, note.to, note.reason]);
    const row = this.#rows.get(key);
    if (row === undefined) this.#rows.set(key, { note, shards: [...(note.shards ?? [])] });
    else row.shards.push(...(note.shards ?? []));
  }

  /** The rows in the order of their first notes. */
  rows(at: Pick<HistoryRow, "index" | "time" | "by">): HistoryRow[] {
    return [...this.#rows.values()].map(({ note, shards }) => {
      return { ...at, from: "", to: "", reason: "", ...note, shards };
    });
  }
}
