// Finds the reads of a drill that lack an acknowledged write, and decides what allows each. Unlike
// the other checkers it does not stop at the first, since a cache may lose writes and its operator
// wants them counted. It relies on a key having one write at a time.

import { utf8 } from "../../base/bytes.js";
import { slotOf } from "../../model/slot.js";
import { type DrillFacts, type ReportedLoss, useOf } from "../history/drill-facts.js";
import { type Operation, operationText } from "../history/history.js";
import { isInvalidated } from "./invalidations.js";
import { countCheck, type InvariantName } from "./violation.js";

/**
 * Why a read may lack a write. With `unknown`, only an eviction can explain a missing item, and the
 * counter that would show it may be gone.
 */
export type Excuse = "write-concern" | "read-mode" | "replicas-lost" | "eviction" | "unknown";

export type MissedWrite = {
  readonly read: Operation;
  /** Whether it returned an older value, rather than none. */
  readonly isStale: boolean;
  /** The acknowledged sets and increments that the primary no longer had. */
  readonly lost: readonly Operation[];
} & (
  | { readonly excuse: Excuse; readonly violated?: undefined }
  | { readonly excuse?: undefined; readonly violated: InvariantName; readonly message: string }
);

/** One key's history, prepared for lookups. */
type KeyHistory = {
  readonly facts: DrillFacts;
  readonly losses: readonly ReportedLoss[];
  /** Acknowledged sets, deletes and increments, in order. */
  readonly writes: readonly Operation[];
  /** The position in `writes` of each value. */
  readonly positions: ReadonlyMap<string, number>;
  /** Acknowledged invalidations of its tag, in order. */
  readonly invalidations: readonly Operation[];
};

/** Clock rates may differ by 1%. */
const clockRateSlack = 1.02;

/** The loss records of a key's shard. */
export function lossesOfKey(key: string, { losses }: DrillFacts): ReportedLoss[] {
  const slot = slotOf(utf8(key));
  return losses.filter(({ slots: [lo, hi] }) => lo <= slot && slot <= hi);
}

/**
 * @param operations on one key, in the order in which they began
 * @param invalidations the acknowledged ones of the key's tag, of which one runs at a time
 */
export function missedWrites(
  operations: readonly Operation[],
  invalidations: readonly Operation[],
  facts: DrillFacts,
): MissedWrite[] {
  const key = operations[0]?.key ?? "";
  const succeeded = operations.filter(({ ending }) => ending === "ok");
  const writes = succeeded.filter(({ action }) => action.f !== "get");
  const positions = new Map(
    writes.flatMap(({ action }, at) => (action.f === "set" ? [[action.value, at] as const] : [])),
  );
  const history = { facts, losses: lossesOfKey(key, facts), writes, positions, invalidations };
  return succeeded.flatMap((read) => {
    if (useOf(key) === "counter") return checkCounter(read, history) ?? [];
    if (read.action.f !== "get") return [];
    const isHit = read.answer?.value !== undefined;
    return (isHit ? checkHit(read, history) : checkMiss(read, history)) ?? [];
  });
}

function checkHit(read: Operation, key: KeyHistory): MissedWrite | undefined {
  const { answer } = read;
  const position = key.positions.get(answer?.value ?? "");
  const source = key.writes[position ?? -1];
  // A write of unknown outcome may take effect at any time. So may a late attempt of a write that
  // was lost, which then gets another version.
  if (answer === undefined || position === undefined) return undefined;
  if (source?.answer?.version !== answer.version) return undefined;
  const later = key.writes.slice(position + 1, countBefore(key.writes, read));
  const invalidation = key.invalidations[countBefore(key.invalidations, read) - 1];
  const isCovered = invalidation && isInvalidated(read.key, answer, source, invalidation);
  if (!read.linearizable) return checkRelaxed(read, later, isCovered ? invalidation : null, key);
  countCheck(useOf(read.key) === "delete" || useOf(read.key) === "tag" ? "I23" : lossRule(source));
  const removal = isCovered ? invalidation : later.find(({ action }) => action.f === "delete");
  const lost = later.filter(({ action }) => action.f === "set");
  const stale = { read, isStale: true, lost };
  if (removal !== undefined) return { ...stale, ...violation("I23", read, removal) };
  const newest = later.at(-1);
  if (newest === undefined) return undefined;
  // `coherent` waits for the replicas if the primary has a value, which is certain only where
  // nothing removes it.
  const { writeConcern, evictions } = key.facts;
  const isOverwrite = useOf(read.key) === "set" && evictions !== "counted";
  const isReplicated = newest.insync || (writeConcern === "coherent" && isOverwrite);
  if (isReplicated) return { ...stale, ...violation("I10", read, newest) };
  const isReported = lossesBetween(newest, read, key).length > 0;
  return { ...stale, ...(isReported ? allowed("write-concern") : violation("I20", read, newest)) };
}

/** A read in the namespace's own mode, which a replica may serve. */
function checkRelaxed(
  read: Operation,
  later: readonly Operation[],
  invalidation: Operation | null,
  key: KeyHistory,
): MissedWrite | undefined {
  const { readMode, maxStalenessMs } = key.facts;
  countCheck("I18");
  if (readMode === "bounded") countCheck("I19");
  const changes = invalidation === null ? later : [...later, invalidation];
  if (changes.length === 0) return undefined;
  const stale = { read, isStale: true, lost: [] };
  const isIntact = (change: Operation): boolean => lossesBetween(change, read, key).length === 0;
  const own = later.find((write) => write.client === read.client && isIntact(write));
  if (own !== undefined) return { ...stale, ...violation("I18", read, own) };
  const bound = read.invokedAt - maxStalenessMs * clockRateSlack;
  const old = changes.find((change) => change.endedAt < bound && isIntact(change));
  if (readMode === "bounded" && old) return { ...stale, ...violation("I19", read, old) };
  return { ...stale, ...allowed("read-mode") };
}

/** A late attempt of a delete or invalidation may remove any value, so their keys may miss. */
function checkMiss(read: Operation, key: KeyHistory): MissedWrite | undefined {
  const use = useOf(read.key);
  if (!read.linearizable || use === "delete" || use === "tag") return undefined;
  const newest = key.writes[countBefore(key.writes, read) - 1];
  return newest && missingItem(read, newest, key);
}

/** A counter that is too low may have restarted from 0, so it counts as a missing item. */
function checkCounter(read: Operation, key: KeyHistory): MissedWrite | undefined {
  const newest = key.writes[countBefore(key.writes, read) - 1];
  if (newest === undefined || !read.linearizable) return undefined;
  const own = read.action.f === "increment" ? read.action.delta : 0;
  countCheck(lossRule(newest));
  if (Number(read.answer?.value ?? 0) >= Number(newest.answer?.value) + own) return undefined;
  return missingItem(read, newest, key);
}

function missingItem(read: Operation, write: Operation, key: KeyHistory): MissedWrite {
  const missed = { read, isStale: false, lost: [write] };
  const losses = lossesBetween(write, read, key);
  const { evictions } = key.facts;
  if (losses.some(({ extent }) => extent === "total")) {
    return { ...missed, ...allowed("replicas-lost") };
  }
  if (losses.length > 0 && !write.insync) return { ...missed, ...allowed("write-concern") };
  if (evictions === "none") return { ...missed, ...violation("I20", read, write) };
  return { ...missed, ...allowed(evictions === "counted" ? "eviction" : "unknown") };
}

function lossRule({ insync }: Operation): InvariantName {
  return insync ? "I10" : "I20";
}

function lossesBetween(write: Operation, read: Operation, key: KeyHistory): ReportedLoss[] {
  return key.losses.filter(({ from, until }) => write.invokedAt <= until && from <= read.endedAt);
}

function allowed(excuse: Excuse): { excuse: Excuse } {
  return { excuse };
}

function violation(violated: InvariantName, read: Operation, change: Operation) {
  const kind = read.answer?.value === undefined ? "missing item" : "stale read";
  return { violated, message: `${kind}: ${operationText(read)}, after ${operationText(change)}` };
}

/** How many of these consecutive operations ended before the read began. */
function countBefore(operations: readonly Operation[], { invokedAt }: Operation): number {
  let [low, high] = [0, operations.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((operations[middle]?.endedAt ?? 0) < invokedAt) low = middle + 1;
    else high = middle;
  }
  return low;
}
