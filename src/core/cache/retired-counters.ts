// Retains the counters of dropped replicas, so that a node's totals stay monotonic.

import { getOrCreate } from "../../base/maps.js";
import type { NamespaceId, ShardId } from "../../model/ids.js";
import {
  countNames,
  type NamespaceStats,
  sumOfCounts,
} from "../../model/statistics/namespace-stats.js";

/** The sums by namespace and shard, without those that are all zero. */
export class RetiredCounters {
  readonly #byNamespace = new Map<NamespaceId, Map<ShardId, NamespaceStats>>();

  /** Adds the counters of a replica that is about to be emptied, but not its contents. */
  record(shard: ShardId, stats: readonly NamespaceStats[]): void {
    for (const one of stats) {
      const { namespace, name } = one;
      const counted = { ...one, items: 0, bytes: 0, shareBytes: 0 };
      if (countNames.every((count) => counted[count] === 0)) continue;
      const sums = getOrCreate(this.#byNamespace, namespace, () => new Map());
      const before = sums.get(shard);
      const sum = before === undefined ? counted : sumOfCounts(before, counted);
      sums.set(shard, { ...sum, namespace, name });
    }
  }

  /** Discards the counters of a deleted namespace. */
  remove(namespace: NamespaceId): void {
    this.#byNamespace.delete(namespace);
  }

  all(): { readonly shard: ShardId; readonly stats: readonly NamespaceStats[] }[] {
    return [...this.#byNamespace.values()].flatMap((sums) =>
      Array.from(sums, ([shard, stats]) => ({ shard, stats: [stats] })),
    );
  }
}
