// Prepares the data for a run's HTML report: operations by shard and key, faults and other events,
// the first consistency violation, and how long shards were unavailable.

import { utf8 } from "../../base/bytes.js";
import { slotOf } from "../../model/slot.js";
import type { ResourceSeries } from "../checkers/growth.js";
import { type History, type Operation, operationText, type Timing } from "../history/history.js";
import type { EpochEvent, FaultEvent, RunEvent, ServingEvent } from "../history/run-events.js";
import { aftermathMs, type Gap, gapsOf, type Quantiles, quantilesOf } from "./gaps.js";
import type { RunOutcome } from "./verdict.js";

export type ReportInput = {
  readonly title: string;
  readonly history: History;
  readonly events: readonly RunEvent[];
  /** Operations outside the history, which appear only in the charts. */
  readonly calls?: readonly Timing[];
  /** The samples of a soak test, which may cover more time than the history. */
  readonly resources?: ResourceSeries;
  readonly outcome: RunOutcome;
  /** The failures of the run. */
  readonly failures: readonly {
    readonly by: string;
    readonly message: string;
    /** Set if a checker that watches the running world stopped the run. */
    readonly at?: number | undefined;
  }[];
};

/** An operation as a bar. */
export type TimelineBar = {
  readonly id: number;
  readonly at: number;
  /** Null if it is unknown when or whether it took effect. */
  readonly until: number | null;
  readonly ending: Operation["ending"];
  readonly text: string;
};

/** The data of a page; times are milliseconds of the run. */
export type RunData = {
  readonly from: number;
  readonly to: number;
  readonly shards: readonly {
    /** −1 for operations without a shard. */
    readonly id: number;
    readonly keys: readonly {
      readonly name: string;
      readonly operations: readonly TimelineBar[];
    }[];
  }[];
  readonly faults: readonly FaultEvent[];
  readonly epochs: readonly EpochEvent[];
  readonly serving: readonly ServingEvent[];
  /** Operations that a failure names. */
  readonly named: readonly number[];
  readonly illegalAt: number | null;
  /** Its shard and key come first in `shards`. */
  readonly offender: Offender | null;
};

/** Where a failure occurred. Violations of internal invariants often name only a shard. */
type Offender = { readonly shard: number; readonly key: string | null };

export function runData({ history, events, calls = [], failures }: ReportInput): RunData {
  const { operations } = history;
  const times = [
    ...[...operations, ...calls].flatMap(({ invokedAt, endedAt }) => [invokedAt, endedAt]),
    ...events.map(({ at }) => at),
    ...failures.flatMap(({ at }) => at ?? []),
  ].filter(Number.isFinite);
  const named = failures.flatMap(({ message }) => namedIn(message));
  const epochs = events.filter((event) => event.kind === "epoch");
  const offender = offenderOf(failures[0]?.message ?? "", operations, epochs);
  const from = times.reduce((least, at) => Math.min(least, at), times[0] ?? 0);
  return {
    from,
    to: times.reduce((most, at) => Math.max(most, at), from + 1),
    shards: shardsOf(operations, epochs, offender),
    offender,
    faults: events.filter((event) => event.kind === "fault"),
    epochs,
    serving: events.filter((event) => event.kind === "serving"),
    named,
    illegalAt: illegalPoint(operations, failures),
  };
}

function offenderOf(
  message: string,
  operations: readonly Operation[],
  epochs: readonly EpochEvent[],
): Offender | null {
  const [firstLine = ""] = message.split("\n");
  const words = new Set(firstLine.split(/[:,;]?(?:\s|$)/));
  // Checkers of the replication log know a namespace only by its number.
  const recordKey = /\s\d+\/(\S+) at /.exec(firstLine)?.[1];
  const isMentioned = ({ namespace, key }: Operation): boolean =>
    key === recordKey || words.has(`${namespace}/${key}`);
  const culprit =
    namedIn(message)
      .flatMap((id) => operations[id] ?? [])
      .find(({ key }) => key !== "") ?? operations.findLast(isMentioned);
  if (culprit !== undefined) return { shard: shardOf(culprit, epochs), key: keyName(culprit) };
  const shard = /\bshard (\d+)/.exec(firstLine)?.[1];
  return shard === undefined ? null : { shard: Number(shard), key: null };
}

function keyName({ namespace, key }: Operation): string {
  return namespace === "" ? key : `${namespace}/${key}`;
}

/** The operations that the first line of a message names: `#17`. */
function namedIn(message: string): number[] {
  const [first = ""] = message.split("\n");
  return [...first.matchAll(/#(\d+)/g)].map(([, id]) => Number(id));
}

/**
 * The time of the first violation: when a checker stopped the run, or when the illegal operation
 * ended.
 */
function illegalPoint(
  operations: readonly Operation[],
  failures: ReportInput["failures"],
): number | null {
  const points = failures.flatMap(({ by, message, at }) => {
    const ends = namedIn(message).flatMap((id) => {
      const operation = operations[id];
      if (operation === undefined) return [];
      return Number.isFinite(operation.endedAt) ? operation.endedAt : operation.invokedAt;
    });
    // The linearizability search lists every stuck operation; other checkers list the culprit
    // first.
    const [first] = by === "linearizability" ? ends.sort((a, b) => a - b) : ends;
    return first ?? at ?? [];
  });
  return points.length === 0 ? null : Math.min(...points);
}

function shardsOf(
  operations: readonly Operation[],
  epochs: readonly EpochEvent[],
  offender: Offender | null,
): RunData["shards"] {
  const shards = new Map<number, Map<string, TimelineBar[]>>();
  for (const { shard } of epochs) shards.set(shard, new Map());
  for (const operation of operations) {
    const id = shardOf(operation, epochs);
    const keys = shards.get(id) ?? new Map<string, TimelineBar[]>();
    shards.set(id, keys);
    const name = keyName(operation);
    const shown = keys.get(name) ?? [];
    keys.set(name, shown);
    shown.push(timelineBar(operation));
  }
  return (
    [...shards]
      // Operations without a shard come last.
      .sort(([a], [b]) => Number(a < 0) - Number(b < 0) || a - b)
      .sort(([a], [b]) => Number(b === offender?.shard) - Number(a === offender?.shard))
      .map(([id, keys]) => ({
        id,
        keys: [...keys]
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .sort(([a], [b]) => Number(b === offender?.key) - Number(a === offender?.key))
          .map(([name, of]) => {
            return { name, operations: of };
          }),
      }))
  );
}

function shardOf({ answer, key }: Operation, epochs: readonly EpochEvent[]): number {
  if (key === "") return -1;
  if (epochs.length === 0) return answer?.shard ?? -1;
  const slot = slotOf(utf8(key));
  return epochs.find(({ slots: [lo, hi] }) => lo <= slot && slot <= hi)?.shard ?? -1;
}

function timelineBar(operation: Operation): TimelineBar {
  const { id, invokedAt, endedAt, ending } = operation;
  const until = Number.isFinite(endedAt) ? endedAt : null;
  return { id, at: invokedAt, until, ending, text: operationText(operation) };
}

/** The effect of a kind of fault on availability; milliseconds. */
export type FaultAvailability = {
  readonly name: string;
  readonly times: number;
  /** The longest time from a blocked call to the next success on its shard. */
  readonly longestGapMs: number;
  /** The same, for the first success after each failover. */
  readonly failovers: Quantiles | undefined;
};

/** How long shards were not served, by fault and over the whole run. */
export function availabilityOfRun({ history, events }: ReportInput): {
  readonly faults: readonly FaultAvailability[];
  readonly failovers: Quantiles | undefined;
} {
  const epochs = events.filter((event) => event.kind === "epoch");
  const spans = events.filter((event) => event.kind === "fault");
  const gaps = shardGaps(history.operations, epochs);
  const failovers = (some: readonly ShardGap[]): Quantiles | undefined =>
    quantilesOf(some.filter(({ isFailover }) => isFailover).map(({ ms }) => ms));
  const names = [...new Set(spans.map(({ name }) => name))].sort();
  const faults = names.map((name) => {
    const matching = spans.filter((span) => span.name === name);
    const hit = gaps.filter(({ from }) =>
      matching.some(({ at, until }) => {
        return from >= at && from <= (until ?? Number.POSITIVE_INFINITY) + aftermathMs;
      }),
    );
    const longestGapMs = Math.round(hit.reduce((most, { ms }) => Math.max(most, ms), 0));
    return { name, times: matching.length, longestGapMs, failovers: failovers(hit) };
  });
  return { faults, failovers: failovers(gaps) };
}

type ShardGap = Gap & { readonly isFailover: boolean };

function shardGaps(operations: readonly Operation[], epochs: readonly EpochEvent[]): ShardGap[] {
  const shards = new Map<number, Operation[]>();
  for (const operation of operations) {
    if (!operation.linearizable) continue;
    const id = shardOf(operation, epochs);
    const previous = shards.get(id);
    if (previous === undefined) shards.set(id, [operation]);
    else previous.push(operation);
  }
  shards.delete(-1);
  const failoverEpochs = new Set(
    epochs.flatMap(({ how, shard, epoch }) => (how === "failover" ? [`${shard} ${epoch}`] : [])),
  );
  return [...shards].flatMap(([id, matching]) =>
    gapsOf(matching).map((gap) => ({
      ...gap,
      isFailover: failoverEpochs.has(`${id} ${gap.epoch}`),
    })),
  );
}
