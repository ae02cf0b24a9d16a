// Explains the rows of the history, each in one sentence for people who do not know the protocol.

import type { HistoryRow } from "../../control/state/control-state.js";
import type { HistoryKind } from "../../control/state/history.js";
import type { EventView } from "./view.js";

type EventText = Pick<EventView, "kind" | "text">;
type Row = Pick<HistoryRow, "shards" | "from" | "to" | "reason">;
type Telling = readonly [EventView["kind"], (row: Row, shards: string) => string];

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

const isOne = (row: Row): boolean => row.shards.length === 1;
const because = ({ reason }: Row): string => (reason === "" ? "" : `: ${reason}`);
const whose = (row: Row): string => (isOne(row) ? "its" : "their");

const tellings: Readonly<Record<HistoryKind, Telling>> = {
  bootstrap: ["cluster", ({ reason }) => `The cluster began with ${reason}.`],
  register: [
    "cluster",
    (row) =>
      `${row.to} ${row.from === "" ? "joined the cluster" : "started again"}${because(row)}.`,
  ],
  fence: [
    "failure",
    (row) => `${row.from} was shut out${because(row)}. What it led serves elsewhere.`,
  ],
  unfence: ["cluster", ({ to }) => `${to} came back and takes part again.`],
  drain: ["cluster", (row) => `${row.from || row.to} is being emptied${because(row)}.`],
  undrain: ["cluster", (row) => `${row.from || row.to} takes shards again${because(row)}.`],
  leave: ["cluster", (row) => `${row.from || row.to} left the cluster for good${because(row)}.`],
  install: [
    "cluster",
    (row, shards) => `${shards} got ${row.to || "a node"} as ${whose(row)} primary${because(row)}.`,
  ],
  failover: [
    "failure",
    (row, shards) =>
      `${shards} failed over from ${row.from || "a lost node"} to ${row.to}${because(row)}.`,
  ],
  "cold-start": [
    "failure",
    (row, shards) => `${shards} started empty on ${row.to}${because(row)}.`,
  ],
  promotion: [
    "failure",
    (row, shards) =>
      `${shards} went on from an older copy on ${row.to}, since no other was left${because(row)}.`,
  ],
  "hand-over": [
    "move",
    (row, shards) => `${row.from} handed ${shards.toLowerCase()} over to ${row.to}, without loss.`,
  ],
  "hand-over-aborted": [
    "move",
    (row, shards) => `${shards} stayed with ${row.from}${because(row)}.`,
  ],
  move: ["move", (row, shards) => `${shards} moved from ${row.from} to ${row.to}${because(row)}.`],
  "move-aborted": [
    "move",
    (row, shards) => `${shards} did not move from ${row.from} to ${row.to}${because(row)}.`,
  ],
  split: ["move", (row) => `Shard ${row.shards[0]} was split in two${because(row)}.`],
  "split-aborted": ["move", (row, shards) => `${shards} was not split${because(row)}.`],
  merge: ["move", (row) => `Shards ${row.shards.join(" and ")} became one${because(row)}.`],
  "merge-aborted": [
    "move",
    (row) => `Shards ${row.shards.join(" and ")} stay apart${because(row)}.`,
  ],
  renumber: ["move", ({ shards }) => `Shard ${shards[0]} is now shard ${shards[1]}.`],
  loss: ["failure", (row, shards) => `${shards} lost writes on ${row.from}${because(row)}.`],
  recovery: ["failure", (row) => `The cluster was recovered by hand${because(row)}.`],
  upgrade: ["cluster", ({ reason }) => `The cluster was upgraded to ${reason}.`],
  settings: ["policy", ({ reason }) => `Settings of the cluster changed: ${reason}.`],
  regions: [
    "failure",
    ({ from, to, reason }) =>
      to === ""
        ? `Writes survive the loss of a region again, with ${from.replaceAll(",", ", ")}.`
        : `In-sync writes go on without ${to.replaceAll(",", ", ")}: ${reason}.`,
  ],
  leader: ["cluster", ({ to }) => `${to || "A node"} leads the control plane.`],
  voters: ["cluster", ({ to }) => `These vote in the control plane: ${to.replaceAll(",", ", ")}.`],
  "namespace-create": ["policy", ({ to }) => `Namespace ${to} was created.`],
  "namespace-set": ["policy", (row) => `The policy of ${row.to} changed${because(row)}.`],
  "memory-move": ["policy", (row) => `Memory moved from ${row.from} to ${row.to}${because(row)}.`],
  "namespace-flush": ["policy", ({ to }) => `All items of ${to} were dropped.`],
  "namespace-delete": ["policy", ({ from }) => `Namespace ${from} was deleted.`],
  "user-create": ["user", (row) => `User ${row.to} was created${because(row)}.`],
  "user-delete": ["user", ({ from }) => `User ${from} was deleted.`],
  "user-grant": ["user", (row) => `User ${row.to} got a role${because(row)}.`],
  "user-revoke": ["user", (row) => `User ${row.to} lost access${because(row)}.`],
  "user-token": ["user", (row) => `User ${row.to} got a token.`],
};

/** A row that a later release wrote may be of a kind that this one does not know. */
export function eventText(row: HistoryRow): EventText {
  const telling = Object.hasOwn(tellings, row.kind) ? tellings[row.kind as HistoryKind] : undefined;
  if (telling === undefined) return { kind: "cluster", text: `${row.kind}${because(row)}.` };
  const [kind, tell] = telling;
  return { kind, text: tell(row, shardsText(row.shards)) };
}
