// The last hour of a node's traffic per namespace, in 20-second buckets and bounded memory. The
// console sums the histories of all nodes.

import { latencyBuckets } from "../../base/latencies.js";
import { counter, list, message, struct, text, type ValueOf } from "../../base/schema.js";
import { distantPast, type Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import { limits } from "../../model/limits.js";
import {
  type NamespaceCounts,
  noCounts,
  sumOfCounts,
} from "../../model/statistics/namespace-stats.js";
import { statsByRole } from "../admin/namespace-statistics.js";
import type { MeteredRequests, RequestMeter } from "./request-meter.js";

/** The length of an interval (slot). Intervals are numbered by wall time. */
export const slotMs = 20_000;
/** An hour. */
export const slotsMax = 180;

const row = struct({
  namespace: text(),
  /** Bucket, count, bucket, count, … of the requests that clients sent to this node. */
  latencies: list(counter()),
  failures: counter(),
  /** Local hits, including negative entries, and misses. */
  hits: counter(),
  misses: counter(),
  /** The totals of this node's primaries at the end of the slot. */
  items: counter(),
  bytes: counter(),
  /** The code of one of the failures; empty means none, or not known. */
  failureCode: text(),
});
export type TrafficRow = ValueOf<typeof row>;

const slot = struct({ at: counter(), rows: list(row) });
export type TrafficSlot = ValueOf<typeof slot>;

/** Requests all slots starting at `from`. */
export const trafficRequest = message(struct({ from: counter() }));
/** `present` is the current, incomplete interval. Intervals without changes are omitted. */
const responseShape = struct({ present: counter(), slots: list(slot) });
export type TrafficResponse = ValueOf<typeof responseShape>;
export const trafficResponse = message(responseShape);

/** Totals of a namespace since the node started. */
type Totals = {
  readonly latencies: Float64Array;
  failures: number;
  /** Failure counts by request kind. */
  readonly failed: Map<MeteredRequests, number>;
  readonly counts: NamespaceCounts;
};

export class TrafficHistory {
  readonly #node: NodeDriver;
  readonly #meter: RequestMeter;
  readonly #slots: TrafficSlot[] = [];
  /** The totals when the current slot began. */
  #baseline: ReadonlyMap<string, Totals>;
  #current: number;
  #checkAt: Instant = distantPast;

  constructor(node: NodeDriver, meter: RequestMeter) {
    this.#node = node;
    this.#meter = meter;
    this.#current = this.#slotNow();
    this.#baseline = this.#totals();
    node.calls.serve("traffic-with-codes", ({ payload, reply }) => {
      reply(trafficResponse.encode(this.since(trafficRequest.decode(payload).from)));
    });
    node.onTick((now) => {
      if (now < this.#checkAt) return;
      this.#checkAt = (now + 1000) as Instant;
      if (this.#slotNow() !== this.#current) this.#rotate();
    });
  }

  /** Returns the intervals starting at `from`, including the current partial one. */
  since(from: number): TrafficResponse {
    const slots = this.#slots.filter(({ at }) => at >= from);
    const present = this.#current;
    return { present, slots: [...slots, { at: present, rows: this.#rows(this.#totals()) }] };
  }

  #slotNow(): number {
    return Math.floor(this.#node.options.ports.clock.wall() / slotMs);
  }

  /** Closes the current slot. The wall clock may have jumped either way. */
  #rotate(): void {
    const totals = this.#totals();
    this.#slots.push({ at: this.#current, rows: this.#rows(totals) });
    this.#current = this.#slotNow();
    const oldest = this.#current - slotsMax;
    const retained = this.#slots.filter(({ at }) => at > oldest && at < this.#current);
    this.#slots.splice(0, this.#slots.length, ...retained);
    this.#baseline = totals;
    this.#meter.prune();
  }

  /** The traffic of each namespace since the current slot began. */
  #rows(totals: ReadonlyMap<string, Totals>): TrafficRow[] {
    const rows: TrafficRow[] = [];
    for (const [namespace, { latencies, failures, failed, counts }] of totals) {
      const before = this.#baseline.get(namespace);
      const { items, bytes } = counts;
      const sparse: number[] = [];
      for (const [bucket, count] of latencies.entries()) {
        const delta = count - (before?.latencies[bucket] ?? 0);
        if (delta > 0) sparse.push(bucket, delta);
      }
      const hits = totalHits(counts) - totalHits(before?.counts ?? noCounts);
      const misses = counts.misses - (before?.counts.misses ?? 0);
      if (sparse.length + items === 0 && hits <= 0 && misses <= 0) continue;
      const [failing] =
        [...failed].find(([kind, count]) => count !== before?.failed.get(kind)) ?? [];
      rows.push({
        namespace,
        latencies: sparse,
        failures: Math.max(0, failures - (before?.failures ?? 0)),
        hits: Math.max(0, hits),
        misses: Math.max(0, misses),
        items,
        bytes,
        failureCode: failing?.failureCode ?? "",
      });
    }
    if (rows.length <= limits.trafficNamespacesMax) return rows;
    const weight = ({ hits, misses, latencies }: TrafficRow) => hits + misses + latencies.length;
    rows.sort((a, b) => weight(b) - weight(a) || b.bytes - a.bytes);
    return rows.slice(0, limits.trafficNamespacesMax);
  }

  #totals(): ReadonlyMap<string, Totals> {
    const totals = new Map<string, Totals>();
    for (const { isPrimary, stats, times } of statsByRole(this.#node)) {
      const counts = isPrimary ? stats : { ...stats, items: 0, bytes: 0 };
      const existing = totals.get(stats.name);
      totals.set(stats.name, {
        latencies: existing?.latencies ?? new Float64Array(latencyBuckets),
        failures: 0,
        failed: new Map(),
        counts: sumOfCounts(existing?.counts ?? noCounts, counts, times),
      });
    }
    for (const kind of this.#meter.rows()) {
      const { namespace, latencies, failures } = kind;
      const total = totals.get(namespace);
      if (total === undefined) continue;
      total.failures += failures;
      if (failures > 0) total.failed.set(kind, failures);
      for (const [bucket, count] of latencies.counts.entries()) {
        if (count > 0) total.latencies[bucket] = (total.latencies[bucket] ?? 0) + count;
      }
    }
    return totals;
  }
}

/** Counts stale values and negative entries as hits. */
function totalHits({ hits, stale, negative }: NamespaceCounts): number {
  return hits + stale + negative;
}
