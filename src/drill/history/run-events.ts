// The cluster events of a test run: faults, epochs, serving nodes. Stored as JSON lines in their
// own file, so that the history's file holds only operations.

import type { DrillFacts } from "./drill-facts.js";

/** A fault, from its beginning until it was undone. */
export type FaultEvent = {
  readonly kind: "fault";
  readonly name: string;
  /** The affected nodes, links or shards, as text. */
  readonly whom: string;
  readonly at: number;
  /** Null if it lasted until the end of the run. */
  until: number | null;
};

/** A shard began an epoch. */
export type EpochEvent = {
  readonly kind: "epoch";
  readonly at: number;
  readonly shard: number;
  /** First and last slot. */
  readonly slots: readonly [number, number];
  readonly epoch: number;
  /** The primary's node id; empty if there is none. */
  readonly primary: string;
  /** The cause: `failover`, `hand-over`, `cold-start` (started empty), … */
  readonly how: string;
};

/** A node served a shard as its primary, with a lease. */
export type ServingEvent = {
  readonly kind: "serving";
  readonly shard: number;
  readonly epoch: number;
  readonly node: string;
  readonly at: number;
  until: number | null;
};

/** Marks the history of a drill, which has checks of its own. */
type DrillEvent = { readonly kind: "drill"; readonly at: number; readonly facts: DrillFacts };

/** Times are milliseconds of the run, as in its history. */
export type RunEvent = FaultEvent | EpochEvent | ServingEvent | DrillEvent;

/** The kinds of the cluster's history rows with which a shard begins an epoch. */
export const epochKinds: readonly string[] = [
  "failover",
  "hand-over",
  "hand-over-aborted",
  "cold-start",
  "promotion",
  "split",
  "merge",
];

/** When the shard of a slot started empty, or promoted its standby: any key may have been lost. */
export function coldStartsIn(events: readonly RunEvent[], slot: number): number[] {
  return events.flatMap((event) => {
    const isCold = event.kind === "epoch" && ["cold-start", "promotion"].includes(event.how);
    return isCold && event.slots[0] <= slot && slot <= event.slots[1] ? [event.at] : [];
  });
}

/** The name of the file of events that belongs to a history's file. */
export function eventsPathOf(historyPath: string): string {
  return `${historyPath.replace(/\.jsonl?$/, "")}.events.jsonl`;
}

export function eventsText(events: readonly RunEvent[]): string {
  const sorted = [...events].sort((a, b) => a.at - b.at);
  return sorted.map((event) => `${JSON.stringify(event)}\n`).join("");
}

/** Reads the output of {@link eventsText}. */
export function readEvents(text: string): RunEvent[] {
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  return lines.map((line) => JSON.parse(line) as RunEvent);
}
