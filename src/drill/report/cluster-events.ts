// Turns the cluster's history during a drill into what its report shows: the faults that the events
// imply, each shard's primaries, and one line for each group of events.

import type { HistoryView } from "../../sdk/index.js";
import type { EpochEvent, FaultEvent, ServingEvent } from "../history/run-events.js";

/** A row of the cluster's history, at a time of the drill. */
export type ClusterEvent = Omit<HistoryView, "time"> & { readonly at: number };

export type EventLine = { readonly at: number; readonly kind: string; readonly text: string };

/** Rows of one kind and node are one event unless they are further apart. */
const groupMs = 2000;
/** The time that the leader takes to act on an expired lease, roughly. */
const detectionMs = 250;

/** A node that returns as the same process was paused or partitioned; the cluster cannot tell. */
export function faultsIn(events: readonly ClusterEvent[], leaseMs: number): FaultEvent[] {
  const faults: FaultEvent[] = [];
  const downSince = new Map<string, number>();
  for (const { kind, from, to, at } of events) {
    const failedAt = Math.max(0, at - leaseMs - detectionMs);
    if (kind === "fence") downSince.set(from, failedAt);
    const isRestart = kind === "register" && from === to;
    if (!isRestart && kind !== "unfence") continue;
    const name = isRestart ? "node restarted" : "node paused or partitioned";
    faults.push({ kind: "fault", name, whom: to, at: downSince.get(to) ?? failedAt, until: at });
    downSince.delete(to);
  }
  for (const [whom, at] of downSince) {
    faults.push({ kind: "fault", name: "node down", whom, at, until: null });
  }
  return faults.sort((a, b) => a.at - b.at);
}

/** The primaries according to the shard map. */
export function primariesIn(epochs: readonly EpochEvent[]): ServingEvent[] {
  const latest = new Map<number, ServingEvent>();
  return epochs.flatMap(({ shard, epoch, primary: node, at }) => {
    const previous = latest.get(shard);
    if (previous !== undefined) previous.until = at;
    const span: ServingEvent = { kind: "serving", shard, epoch, node, at, until: null };
    latest.set(shard, span);
    return node === "" ? [] : span;
  });
}

/** The cluster records a row for each shard; a reader wants one for each failover. */
export function eventLines(events: readonly ClusterEvent[]): EventLine[] {
  const groups: ClusterEvent[][] = [];
  const open = new Map<string, ClusterEvent[]>();
  for (const event of events) {
    const name = event.shards.length > 0 ? `${event.kind} ${event.from}` : `${event.index}`;
    let group = open.get(name);
    if (group === undefined || event.at - (group.at(-1)?.at ?? 0) > groupMs) {
      group = [];
      groups.push(group);
      open.set(name, group);
    }
    group.push(event);
  }
  return groups.map(lineOf);
}

function lineOf(group: readonly ClusterEvent[]): EventLine {
  const { at, kind, from, reason } = group[0] as ClusterEvent;
  const targets = [...new Set(group.map(({ to }) => to))].filter((to) => to !== "" && to !== from);
  const shards = [...new Set(group.flatMap((event) => event.shards))];
  const nodes = [from, targets.join(", ")].filter(Boolean).join(" → ");
  const count = shards.length === 1 ? `shard ${shards[0]}` : `${shards.length} shards`;
  const subject = [nodes, shards.length > 0 && count].filter(Boolean).join(", ");
  // The reason of one row may hold its own figures. It may also be another user's text.
  const isCommon = group.every((event) => event.reason === reason);
  const detail = isCommon ? reason.replace(/\p{Cc}/gu, " ") : "";
  return { at, kind, text: [subject, detail].filter(Boolean).join(": ") };
}
