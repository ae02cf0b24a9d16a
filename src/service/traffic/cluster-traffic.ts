// Aggregates the last hour of traffic from all nodes while a console is open.

import { latencyBuckets, latencyQuantile } from "../../base/latencies.js";
import { getOrCreate } from "../../base/maps.js";
import type { NodeId } from "../../model/ids.js";
import type { TrafficResponse, TrafficRow, TrafficSlot } from "./traffic-history.js";

/**
 * The traffic of one or more namespaces in a time slot. Latencies in milliseconds; null means no
 * requests.
 */
export type TrafficPoint = {
  readonly requests: number;
  readonly failures: number;
  readonly failureCode: string;
  readonly p50: number | null;
  readonly p99: number | null;
  readonly hits: number;
  readonly misses: number;
  readonly items: number;
  readonly bytes: number;
};

type Sum = Omit<TrafficPoint, "requests" | "p50" | "p99"> & { readonly latencies: Float64Array };
type ByNamespace = Map<string, Sum>;

export class ClusterTraffic {
  /** Totals of completed intervals, and the revision in which each last changed. */
  readonly #completed = new Map<number, { revision: number; readonly sums: ByNamespace }>();
  /** Each node's current, incomplete slot. */
  readonly #current = new Map<NodeId, TrafficSlot>();
  readonly #firstSlots = new Map<NodeId, number>();
  #revision = 0;

  /** Counts responses; see {@link changedSince}. */
  get revision(): number {
    return this.#revision;
  }

  /** The first slot that a node has not reported as complete. */
  firstOpenSlot(node: NodeId): number {
    return this.#current.get(node)?.at ?? 0;
  }

  /** The oldest slot that a node has reported; undefined if it has never responded. */
  firstSlot(node: NodeId): number | undefined {
    return this.#firstSlots.get(node);
  }

  addReport(node: NodeId, { present, slots }: TrafficResponse): void {
    if (!this.#firstSlots.has(node)) this.#firstSlots.set(node, slots[0]?.at ?? present);
    this.#revision++;
    for (const slot of slots) {
      if (slot.at === present) this.#current.set(node, slot);
      else if (slot.at < present) this.#close(slot);
    }
  }

  /** Only primaries count items. A dead primary's last report would duplicate its successors'. */
  countItemsOf(primaries: ReadonlySet<NodeId | undefined>): void {
    for (const [node, { at, rows }] of this.#current) {
      if (primaries.has(node)) continue;
      this.#current.set(node, { at, rows: rows.map((row) => ({ ...row, items: 0, bytes: 0 })) });
    }
  }

  /** Drops slots older than `before`. */
  dropBefore(before: number): void {
    for (const at of this.#completed.keys()) if (at < before) this.#completed.delete(at);
  }

  /**
   * The slots that changed after a revision, the oldest first.
   * @param isVisible whether to include a namespace
   */
  changedSince(
    revision: number,
    isVisible: (namespace: string) => boolean,
  ): { at: number; all: TrafficPoint; rows: ReadonlyMap<string, TrafficPoint> }[] {
    const open = new Set([...this.#current.values()].map(({ at }) => at));
    const changed = [...this.#completed].filter(([, slot]) => slot.revision > revision);
    const selected = new Set([...changed.map(([at]) => at), ...open]);
    return [...selected]
      .sort((a, b) => a - b)
      .map((at) => {
        const sums = [...this.#sumsAt(at)].filter(([namespace]) => isVisible(namespace));
        const all = sums.reduce((sum, [, one]) => addSums(sum, one), emptySum());
        return {
          at,
          all: pointOf(all),
          rows: new Map(sums.map(([name, one]) => [name, pointOf(one)])),
        };
      });
  }

  #close({ at, rows }: TrafficSlot): void {
    const slot = getOrCreate(this.#completed, at, () => ({ revision: 0, sums: new Map() }));
    slot.revision = this.#revision;
    addRows(slot.sums, rows);
  }

  #sumsAt(at: number): ByNamespace {
    const sums: ByNamespace = new Map(this.#completed.get(at)?.sums);
    for (const slot of this.#current.values()) if (slot.at === at) addRows(sums, slot.rows);
    return sums;
  }
}

function emptySum(): Sum {
  const latencies = new Float64Array(latencyBuckets);
  return { latencies, failures: 0, failureCode: "", hits: 0, misses: 0, items: 0, bytes: 0 };
}

function addRows(sums: ByNamespace, rows: readonly TrafficRow[]): void {
  for (const row of rows) {
    const latencies = new Float64Array(latencyBuckets);
    for (let at = 0; at + 1 < row.latencies.length; at += 2) {
      const bucket = Math.min(row.latencies[at] ?? 0, latencyBuckets - 1);
      latencies[bucket] = (latencies[bucket] ?? 0) + (row.latencies[at + 1] ?? 0);
    }
    sums.set(row.namespace, addSums(sums.get(row.namespace) ?? emptySum(), { ...row, latencies }));
  }
}

function addSums(a: Sum, b: Sum): Sum {
  return {
    latencies: a.latencies.map((count, at) => count + (b.latencies[at] ?? 0)),
    failures: a.failures + b.failures,
    failureCode: b.failureCode || a.failureCode,
    hits: a.hits + b.hits,
    misses: a.misses + b.misses,
    items: a.items + b.items,
    bytes: a.bytes + b.bytes,
  };
}

function pointOf({ latencies, ...sums }: Sum): TrafficPoint {
  const requests = latencies.reduce((sum, count) => sum + count, 0);
  const [p50, p99] = [
    latencyQuantile(0.5, latencies) ?? null,
    latencyQuantile(0.99, latencies) ?? null,
  ];
  return { requests, p50, p99, ...sums };
}
