// The browser's buffer of the last hour of traffic statistics. The node sends only time slots that
// are new or have changed.

import type { TrafficRow, TrafficView } from "../api/console/view.js";

/** A chart's time range in slots: one hour, or less until enough data has arrived. */
const slotsMax = 180;
const slotsMin = 15;

export type Series = {
  /** Requests per second and latency in milliseconds; null if idle or unknown. */
  readonly rate: readonly (number | null)[];
  readonly p50: readonly (number | null)[];
  readonly p99: readonly (number | null)[];
  readonly hitRatio: readonly (number | null)[];
  readonly bytes: readonly (number | null)[];
  readonly items: number;
  readonly failures: number;
  /** The time of the last failure, such as "5 min ago (NO_PRIMARY)"; empty if none. */
  readonly failedWhen: string;
  /** Milliseconds between values. */
  readonly stepMs: number;
};

/** Rows are sent as tuples, which are smaller. */
function namedFields(row: TrafficRow) {
  const [namespace, requests, failures, p50, p99, hits, misses, items, bytes, failureCode] = row;
  return { namespace, requests, failures, p50, p99, hits, misses, items, bytes, failureCode };
}

type Row = ReturnType<typeof namedFields>;

export class TrafficLog {
  readonly #slots = new Map<number, ReadonlyMap<string, Row>>();
  #last: Omit<TrafficView, "slots"> = {
    present: 0,
    passedMs: 0,
    slotMs: 20_000,
  };

  take({ slots, ...last }: TrafficView): void {
    this.#last = last;
    for (const { at, rows } of slots) {
      const next = new Map(rows.map(namedFields).map((row) => [row.namespace, row]));
      const [known, total] = [this.#slots.get(at)?.get(""), next.get("")];
      // After a failover, the new node lacks the history of the one that failed.
      if (!isMoreComplete(known, total, last.present - at)) this.#slots.set(at, next);
    }
    for (const at of this.#slots.keys()) if (at <= last.present - slotsMax) this.#slots.delete(at);
  }

  get missingNodes(): readonly string[] {
    return this.#last.missingNodes ?? [];
  }

  /** A namespace's hit ratio over all slots; undefined without reads. */
  hitRatioOf(namespace: string): number | undefined {
    const rows = [...this.#slots.values()].flatMap((slot) => slot.get(namespace) ?? []);
    const hits = rows.reduce((sum, row) => sum + row.hits, 0);
    const reads = rows.reduce((sum, row) => sum + row.misses, hits);
    return reads === 0 ? undefined : hits / reads;
  }

  /** A namespace's series, oldest first. An empty name selects the total. */
  of(namespace: string): Series {
    const { present, passedMs, slotMs } = this.#last;
    const first = Math.min(...this.#slots.keys(), present);
    const from = Math.min(first, present - slotsMin + 1);
    const rows = Array.from({ length: present - from + 1 }, (_, at) => {
      return this.#slots.get(from + at)?.get(namespace);
    });
    const isKnown = (at: number): boolean => from + at >= first;
    const seriesOf = (read: (row: Row) => number | null, idle: number | null) =>
      rows.map((row, at) => (row === undefined ? (isKnown(at) ? idle : null) : read(row)));
    const rate = seriesOf((row) => (1000 * row.requests) / slotMs, 0);
    rate[rate.length - 1] = currentRate(rows, { isFirst: first === present, passedMs, slotMs });
    const bytes = seriesOf((row) => row.bytes, 0);
    // Nodes report an interval shortly after it starts, so carry the previous size forward.
    if (!this.#slots.has(present)) bytes[bytes.length - 1] = bytes.at(-2) ?? null;
    const last = rows.at(-1) ?? rows.at(-2);
    return {
      rate,
      p50: seriesOf((row) => row.p50, null),
      p99: seriesOf((row) => row.p99, null),
      hitRatio: seriesOf(
        ({ hits, misses }) => (hits + misses === 0 ? null : hits / (hits + misses)),
        null,
      ),
      bytes,
      items: last?.items ?? 0,
      failures: rows.reduce((sum, row) => sum + (row?.failures ?? 0), 0),
      failedWhen: lastFailure(rows, slotMs),
      stepMs: slotMs,
    };
  }
}

/** @param age in slots. Memory may still shrink in the current slot and the one before it */
function isMoreComplete(known: Row | undefined, next: Row | undefined, age: number): boolean {
  if (known === undefined || next === undefined || age <= 0) return false;
  if (known.requests !== next.requests) return known.requests > next.requests;
  return age > 1 && known.bytes > next.bytes;
}

function lastFailure(rows: readonly (Row | undefined)[], slotMs: number): string {
  const at = rows.findLastIndex((row) => (row?.failures ?? 0) > 0);
  const code = rows[at]?.failureCode;
  return at < 0 ? "" : ageText(rows, at, slotMs) + (code ? ` (${code})` : "");
}

/** The last interval is incomplete, so the remainder is taken from the previous interval. */
function currentRate(
  rows: readonly (Row | undefined)[],
  { isFirst, passedMs, slotMs }: { isFirst: boolean; passedMs: number; slotMs: number },
): number {
  const before = rows.at(-2)?.requests ?? 0;
  const now = rows.at(-1)?.requests ?? 0;
  if (isFirst) return (1000 * now) / Math.max(1000, passedMs);
  return (1000 * (now + before * (1 - passedMs / slotMs))) / slotMs;
}

/** The latest value that is known. */
export function latest(values: readonly (number | null)[]): number | null {
  return values[latestIndex(values)] ?? null;
}

/** Returns the index of the latest known value, or the last index if there is none. */
export function latestIndex(values: readonly (number | null)[]): number {
  const index = values.findLastIndex((value) => value !== null);
  return index < 0 ? values.length - 1 : index;
}

/** Describes a value's age. The last value covers the current, incomplete interval. */
export function ageText(values: readonly unknown[], at: number, stepMs: number): string {
  const seconds = Math.round(((values.length - 1 - at) * stepMs) / 1000);
  if (seconds === 0) return "now";
  return seconds < 60 ? `${seconds} s ago` : `${Math.round(seconds / 60)} min ago`;
}
