// Turns each entry of the cluster's event history into one sentence for the web console.

import type { HistoryRow } from "../../core/control/state/control-state.js";
import type { HistoryKind } from "../../core/control/state/history.js";
import type { EventView } from "./view.js";

type EventText = Pick<EventView, "kind" | "text">;
type Row = Pick<HistoryRow, "shards" | "from" | "to" | "reason">;
type Formatter = readonly [EventView["kind"], (row: Row, shards: string) => string];

/** `12–14, 20`, at most six parts. */
export function rangesOf(values: readonly number[]): string {
  const sorted = [...values].sort((a, b) => a - b);
  const parts: string[] = [];
  let from = 0;
  for (const [at, value] of sorted.entries()) {
    if (sorted[at + 1] === value + 1) continue;
    parts.push(from === at ? `${value}` : `${sorted[from]}–${value}`);
    from = at + 1;
  }
  return parts.slice(0, 6).join(", ") + (parts.length > 6 ? ", …" : "");
}

/** `Shard 3`, or `21 shards (0–20)`: the beginning of a sentence. */
export function shardsText(shards: readonly number[]): string {
  if (shards.length === 1) return `Shard ${shards[0]}`;
  return `${shards.length} shards (${rangesOf(shards)})`;
}

const because = ({ reason }: Row): string => (reason === "" ? "" : `: ${reason}`);

const formatters: Readonly<Record<HistoryKind, Formatter>> = {
  bootstrap: ["cluster", ({ reason }) => `The cluster was bootstrapped with ${reason}.`],
  register: [
    "cluster",
    (row) => `${row.to} ${row.from === "" ? "joined the cluster" : "restarted"}${because(row)}.`,
  ],
  fence: [
    "failure",
    (row) => `${row.from} was fenced${because(row)}. Its shards fail over to other nodes.`,
  ],
  unfence: ["cluster", ({ to }) => `${to} rejoined the cluster.`],
  drain: ["cluster", (row) => `${row.from || row.to} is draining${because(row)}.`],
  undrain: ["cluster", (row) => `${row.from || row.to} was reactivated${because(row)}.`],
  leave: ["cluster", (row) => `${row.from || row.to} was removed from the cluster${because(row)}.`],
  install: [
    "cluster",
    (row, shards) =>
      `${row.to || "A node"} became primary of ${shards.toLowerCase()}${because(row)}.`,
  ],
  failover: [
    "failure",
    (row, shards) =>
      `${shards} failed over from ${row.from || "a lost node"} to ${row.to}${because(row)}.`,
  ],
  renewal: ["cluster", ({ to }, shards) => `${shards} began a new epoch on ${to}.`],
  "cold-start": [
    "failure",
    (row, shards) => `${shards} started empty on ${row.to}${because(row)}.`,
  ],
  restore: [
    "failure",
    (row, shards) => `${shards} recovered from the journal on ${row.to}${because(row)}.`,
  ],
  "durable-loss": ["failure", (row, shards) => `${shards} reopened empty${because(row)}.`],
  "recovery-wait": ["cluster", ({ reason }) => `Namespace ${reason}.`],
  promotion: [
    "failure",
    (row, shards) =>
      `${shards} failed over to a stale replica on ${row.to}; no other was left${because(row)}.`,
  ],
  "operation-start": ["move", ({ reason }) => `A ${reason} was requested.`],
  "hand-over": [
    "move",
    (row, shards) => `${shards} switched primary from ${row.from} to ${row.to} without loss.`,
  ],
  "hand-over-aborted": ["move", (row, shards) => `${shards} stayed on ${row.from}${because(row)}.`],
  move: ["move", (row, shards) => `${shards} moved from ${row.from} to ${row.to}${because(row)}.`],
  "move-aborted": [
    "move",
    (row, shards) => `${shards} did not move from ${row.from} to ${row.to}${because(row)}.`,
  ],
  split: ["move", (row) => `Shard ${row.shards[0]} was split in two${because(row)}.`],
  "split-aborted": ["move", (row, shards) => `${shards} was not split${because(row)}.`],
  merge: ["move", (row) => `Shards ${row.shards.join(" and ")} were merged${because(row)}.`],
  "merge-aborted": [
    "move",
    (row) => `Shards ${row.shards.join(" and ")} were not merged${because(row)}.`,
  ],
  renumber: ["move", ({ shards }) => `Shard ${shards[0]} is now shard ${shards[1]}.`],
  loss: ["failure", (row, shards) => `${shards} lost writes on ${row.from}${because(row)}.`],
  recovery: ["failure", (row) => `The cluster was recovered manually${because(row)}.`],
  upgrade: ["cluster", ({ reason }) => `The cluster was upgraded to ${reason}.`],
  settings: ["policy", ({ reason }) => `Cluster settings changed: ${reason}.`],
  regions: [
    "failure",
    ({ from, to, reason }) =>
      to === ""
        ? `Writes survive the loss of a region again (now in sync: ${from.replaceAll(",", ", ")}).`
        : `In-sync writes no longer wait for ${to.replaceAll(",", ", ")}: ${reason}.`,
  ],
  leader: ["cluster", ({ to }) => `${to || "A node"} became the Raft leader.`],
  repair: ["cluster", (row) => `${shardsText(row.shards)} is rebuilt on ${row.to}${because(row)}.`],
  "raft-request": ["cluster", ({ reason }) => `A ${reason} was requested.`],
  voters: ["cluster", ({ to }) => `The Raft voters are now ${to.replaceAll(",", ", ")}.`],
  "namespace-create": ["policy", (row) => `Namespace ${row.to} was created${because(row)}.`],
  "namespace-set": ["policy", (row) => `Settings of ${row.to} changed${because(row)}.`],
  "memory-move": ["policy", (row) => `Memory moved from ${row.from} to ${row.to}${because(row)}.`],
  "namespace-flush": ["policy", ({ to }) => `Namespace ${to} was flushed.`],
  "namespace-delete": ["policy", ({ from }) => `Namespace ${from} was deleted.`],
  "user-create": ["user", (row) => `User ${row.to} was created${because(row)}.`],
  "user-delete": ["user", ({ from }) => `User ${from} was deleted.`],
  "user-grant": ["user", (row) => `User ${row.to} was granted a role${because(row)}.`],
  "user-revoke": ["user", (row) => `Access of user ${row.to} was revoked${because(row)}.`],
  "user-token": ["user", (row) => `A token was created for user ${row.to}.`],
};

/** Tolerates unknown kinds, which a newer release may have written. */
export function eventText(row: HistoryRow): EventText {
  const formatter = Object.hasOwn(formatters, row.kind)
    ? formatters[row.kind as HistoryKind]
    : undefined;
  if (formatter === undefined) return { kind: "cluster", text: `${row.kind}${because(row)}.` };
  const [kind, format] = formatter;
  return { kind, text: format(row, shardsText(row.shards)) };
}
