// The report of `npm run bench -- sdk`: a row for each load and client, and ratios to the peers.

import { table } from "../../../cli/output/table.js";
import { median, rounded } from "../../support/samples.js";
import type { NearRow } from "./near.js";
import type { Load, LoadResult, SubjectKind } from "./subject.js";

/** A load generator, and the result of each of its runs. */
export type Row = {
  readonly kind: SubjectKind;
  readonly load: Load;
  readonly runs: LoadResult[];
  /** The servers' processes. */
  readonly servers: readonly number[];
  /** For each run: microseconds of CPU time per operation, at each server and the client. */
  readonly processorUs: number[][];
};

export const targets = {
  gets512: 2.6,
  gets64: 2,
  p50At1: 2.5,
  p50At1VsEcho: 1,
  sets64: 1.5,
  sets512: 2.5,
  insync64: 5,
  mixed64: 1.5,
  loads64: 0.9,
  nearVsLruCache: 0.5,
};
/** Lower is better for times, and higher for throughput. */
const latencyTargets: ReadonlySet<string> = new Set(["p50At1", "p50At1VsEcho"]);

const opsOf = ({ runs }: Row): number => median(runs.map((run) => run.opsPerSecond));
const p50Of = ({ runs }: Row): number => median(runs.map((run) => run.p50Us));
/** CPU time of an operation at servers and client together. */
const cpuOf = ({ processorUs }: Row): number =>
  median(processorUs.map((parts) => parts.reduce((sum, us) => sum + us, 0)));

const isRedis = (kind: SubjectKind): boolean => kind.startsWith("ioredis");

/** The rows of an operation that were measured at all. */
function rowsFor(rows: readonly Row[], operation: string, inFlight: number): readonly Row[] {
  return rows.filter(
    ({ load, runs }) =>
      runs.length > 0 && load.operation === operation && load.inFlight === inFlight,
  );
}

/**
 * Holdfast's CPU time relative to the most efficient peer; lower is better, null if not measured.
 */
export function cpuRatiosOf(rows: readonly Row[]): Record<string, number | null> {
  const ratio = (operation: string, inFlight: number): number | null => {
    const measurement = rowsFor(rows, operation, inFlight);
    const ours = measurement.filter(({ kind }) => kind === "holdfast").map(cpuOf)[0];
    const theirs = measurement.filter(({ kind }) => isRedis(kind)).map(cpuOf);
    return ours === undefined || theirs.length === 0 ? null : rounded(ours / Math.min(...theirs));
  };
  return {
    gets64: ratio("get", 64),
    gets512: ratio("get", 512),
    sets64: ratio("set", 64),
    sets512: ratio("set", 512),
    insync64: ratio("insync", 64),
    mixed64: ratio("mixed", 64),
  };
}

/** Holdfast's figures relative to the best peer's; null if not measured or the peer is missing. */
export function ratiosOf(rows: readonly Row[]) {
  const find = (operation: string, inFlight: number, isPeer: (kind: SubjectKind) => boolean) =>
    rowsFor(rows, operation, inFlight).filter(({ kind }) => isPeer(kind));
  const ratio = (ours: number | undefined, theirs: number | undefined) =>
    ours === undefined || theirs === undefined ? null : rounded(ours / theirs);
  const own = (operation: string, inFlight: number) =>
    find(operation, inFlight, (kind) => kind === "holdfast").map(opsOf)[0];
  const ops = (operation: string, inFlight: number) => {
    const best = find(operation, inFlight, isRedis).map(opsOf);
    return ratio(own(operation, inFlight), best.length === 0 ? undefined : Math.max(...best));
  };
  const p50 = (isPeer: (kind: SubjectKind) => boolean) => {
    const [ours] = find("get", 1, (kind) => kind === "holdfast").map(p50Of);
    const best = find("get", 1, isPeer).map(p50Of);
    return ratio(ours, best.length === 0 ? undefined : Math.min(...best));
  };
  return {
    gets512: ops("get", 512),
    gets64: ops("get", 64),
    p50At1: p50(isRedis),
    p50At1VsEcho: p50((kind) => kind === "echo"),
    sets64: ops("set", 64),
    sets512: ops("set", 512),
    insync64: ops("insync", 64),
    mixed64: ops("mixed", 64),
    loads64: ratio(own("load", 64), own("get", 64)),
  };
}

/** The full report. CPU times come first, since other load distorts them least. */
export function reportText(
  rows: readonly Row[],
  near: readonly NearRow[],
  ratios: Record<keyof typeof targets, number | null>,
  cpuRatios: Record<string, number | null>,
): string {
  const cells = Object.entries(cpuRatios).map(([name, ratio]) => [name, ratio ?? notMeasured]);
  const cpu = table([{ head: "PROCESSOR TIME / PEER'S" }, right("RATIO")], cells);
  const parts = [cpu, "", ...rowLines(rows), ...nearLines(near), "", ...ratioLines(ratios)];
  return parts.join("\n");
}

const notMeasured = "not measured";
const right = (head: string) => ({ head, align: "right" as const });

function rowLines(rows: readonly Row[]): string[] {
  const cells = rows.flatMap((row) => {
    const { kind, load, runs } = row;
    if (runs.length === 0) return [[kind, load.operation, load.inFlight, notMeasured, "", "", 0]];
    const p50 = load.inFlight === 1 ? p50Of(row) : "";
    const ops = Math.round(opsOf(row));
    return [[kind, load.operation, load.inFlight, ops, p50, cpuText(row), runs.length]];
  });
  const heads = ["IN FLIGHT", "OPS/S", "P50 µs", "CPU µs/OP", "RUNS"].map(right);
  if (cells.length === 0) return [];
  return [table([{ head: "CLIENT" }, { head: "WHAT" }, ...heads], cells)];
}

/** The primary's, the backup's and the client's CPU time of an operation. */
function cpuText({ processorUs: times }: Row): string {
  const parts = (times[0] ?? []).map((_, at) => median(times.map((run) => run[at] ?? 0)));
  return parts.map((us) => us.toFixed(1)).join(" + ");
}

function nearLines(rows: readonly NearRow[]): string[] {
  if (rows.length === 0) return [];
  const cells = rows.map(({ kind, awaited, runs }) => {
    const hits = runs.length === 0 ? notMeasured : Math.round(median(runs));
    return [kind, awaited ? "awaited" : "called", hits, runs.length];
  });
  const heads = ["HITS/S", "RUNS"].map(right);
  return ["", table([{ head: "NEAR" }, { head: "GET" }, ...heads], cells)];
}

function ratioLines(ratios: Record<keyof typeof targets, number | null>): string[] {
  const cells = Object.entries(targets).map(([name, target]) => {
    const ratio = ratios[name as keyof typeof targets];
    const isTime = latencyTargets.has(name);
    const met = ratio === null ? "" : (isTime ? ratio <= target : ratio >= target) ? "yes" : "NO";
    return [name, ratio ?? notMeasured, `${isTime ? "≤" : "≥"} ${target}`, met];
  });
  const heads = [right("RATIO"), right("TARGET"), { head: "MET" }];
  return [table([{ head: "HOLDFAST / PEER" }, ...heads], cells)];
}
