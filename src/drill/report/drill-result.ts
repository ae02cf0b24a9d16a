// Checks a finished drill, and sums up its findings as the verdict. This is also the JSON output of
// `cachectl drill`.

import { checkDrill, type Failure } from "../checkers/drill-checks.js";
import type { Excuse, MissedWrite } from "../checkers/missed-writes.js";
import { takeCheckCounts } from "../checkers/violation.js";
import { type DrillFacts, useOf } from "../history/drill-facts.js";
import type { History, Operation } from "../history/history.js";
import type { EpochEvent, RunEvent } from "../history/run-events.js";
import { type ClusterEvent, eventLines, faultsIn, primariesIn } from "./cluster-events.js";
import { disruptionsIn } from "./disruptions.js";
import { counted } from "./verdict.js";

/** Everything that a drill has recorded. */
export type DrillRecord = {
  readonly namespace: string;
  /** Unix time in milliseconds. All other times count from it. */
  readonly startedAt: number;
  readonly durationMs: number;
  readonly minInSync: number;
  readonly eviction: string;
  readonly leaseMs: number;
  readonly history: History;
  readonly facts: DrillFacts;
  readonly events: readonly ClusterEvent[];
  readonly epochs: readonly EpochEvent[];
  /** Whether the Raft leader confirmed the loss records up to the end, and none was missed. */
  readonly hasAllRecords: boolean;
  /** The number of keys that could not be read at the end. */
  readonly unreadKeys: number;
};

/** Counts by what allows them; nothing allows those under `violation`. */
export type Tally = Partial<Record<Excuse | "violation", number>>;

export type DrillResult = ReturnType<typeof drillResult>;

const violationsMax = 10;

export function drillResult(record: DrillRecord) {
  const { namespace, startedAt, history, facts, events, leaseMs, minInSync, eviction } = record;
  const { operations } = history;
  takeCheckCounts();
  const { missed, staleLoads, failures } = checkDrill(history, facts);
  const staleReads = tallyOf(missed.filter(({ isStale }) => isStale));
  if (staleLoads > 0) staleReads.violation = (staleReads.violation ?? 0) + staleLoads;
  const lostWrites = tallyOf(firstByLostWrite(missed));
  const doubts = doubtsAbout(record, lostWrites);
  const undecided = doubts.length > 0 ? "inconclusive" : "passed";
  return {
    verdict: failures.length > 0 ? ("failed" as const) : (undecided as "inconclusive" | "passed"),
    namespace,
    settings: { writeConcern: facts.writeConcern, minInSync, readMode: facts.readMode, eviction },
    startedAt,
    durationMs: Math.round(record.durationMs),
    operations: operations.length,
    errors: operations.filter(({ ending }) => ending !== "ok").length,
    staleReads,
    lostWrites,
    unchangedItems: unchangedItemsIn(operations),
    /** The number of keys with a violation, and the violations of some. */
    violatedKeys: failures.length,
    violations: oneOfEachFirst(failures).slice(0, violationsMax),
    doubts,
    faults: faultsIn(events, leaseMs).map(({ name, whom, at, until }) => {
      return { name, node: whom, fromMs: Math.round(at), untilMs: until && Math.round(until) };
    }),
    ...disruptionsIn(operations, eventLines(events)),
    checks: takeCheckCounts(),
  };
}

/** The events for the timeline, and for the file beside the history. */
export function runEventsOf({ facts, events, epochs, leaseMs }: DrillRecord): RunEvent[] {
  const drill = { kind: "drill", at: 0, facts } as const;
  return [drill, ...faultsIn(events, leaseMs), ...epochs, ...primariesIn(epochs)];
}

/** Why the drill proves nothing, even without a violation. */
function doubtsAbout(record: DrillRecord, lostWrites: Tally): string[] {
  const { history, unreadKeys, hasAllRecords } = record;
  const changing = history.operations.filter(
    ({ key, ending }) => ending === "ok" && useOf(key) !== "unchanged" && useOf(key) !== "load",
  );
  const acknowledged = new Set(
    changing.flatMap(({ action }) => (action.f === "set" ? action.value : [])),
  );
  const hasReadBack = changing.some(({ answer }) => acknowledged.has(answer?.value ?? ""));
  const { unknown = 0 } = lostWrites;
  return [
    !hasReadBack && "no write of the workload was acknowledged and read back",
    unreadKeys > 0 && `${counted(unreadKeys, "key")} could not be read at the end`,
    !hasAllRecords && "some of the cluster's loss records could not be read",
    unknown > 0 && `no loss record or eviction counter explains ${counted(unknown, "lost write")}`,
  ].filter((doubt) => doubt !== false);
}

/** Several reads may lack the same write, and one read several writes. */
function firstByLostWrite(missed: readonly MissedWrite[]): MissedWrite[] {
  const byWrite = new Map<Operation, MissedWrite>();
  for (const one of missed) {
    for (const write of one.lost) if (!byWrite.has(write)) byWrite.set(write, one);
  }
  return [...byWrite.values()];
}

function tallyOf(missed: readonly MissedWrite[]): Tally {
  const tally: Tally = {};
  for (const { excuse } of missed) {
    const cause = excuse ?? "violation";
    tally[cause] = (tally[cause] ?? 0) + 1;
  }
  return tally;
}

/** Counts those that were stored at the start and read at the end. */
function unchangedItemsIn(operations: readonly Operation[]): { kept: number; total: number } {
  const succeeded = operations.filter(
    ({ key, ending }) => ending === "ok" && useOf(key) === "unchanged",
  );
  const stored = new Set(succeeded.flatMap(({ action, key }) => (action.f === "set" ? key : [])));
  const reads = succeeded.filter(({ action, key }) => action.f === "get" && stored.has(key));
  const kept = reads.filter(({ answer }) => answer?.value !== undefined);
  return { kept: kept.length, total: reads.length };
}

/** So that a shortened list still names every violated guarantee. */
function oneOfEachFirst(failures: readonly Failure[]): Failure[] {
  const kinds = [...new Set(failures.map(({ by }) => by))];
  const firsts = kinds.flatMap((kind) => failures.find(({ by }) => by === kind) ?? []);
  return [...new Set([...firsts, ...failures])];
}
