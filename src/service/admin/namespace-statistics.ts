// Aggregates namespace statistics from all nodes. Sizes and evictions come from primaries only, to
// avoid double counting. Reads are counted on whichever replica served them.

import {
  counter,
  flag,
  list,
  message,
  omittable,
  optional,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import { after, earlier, type Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import { unknownNamespace } from "../../driver/shard/refusals.js";
import type { CacheError } from "../../model/cache-error.js";
import type { NodeId, ShardId } from "../../model/ids.js";
import {
  type NamespaceCounts,
  type NamespaceStats,
  namespaceCounts,
  noCounts,
  sumOfCounts,
} from "../../model/statistics/namespace-stats.js";
import type { AdminService } from "./admin-service.js";
import { flagIfUnconfirmed, type StateAge } from "./control-reader.js";
import { queryNodes } from "./query-nodes.js";

const requestShape = struct({
  /** Empty means all namespaces. */
  namespace: text(),
  /** Whether to report each shard's counters, besides the sums. */
  byShard: flag,
});
type StatsRequest = ValueOf<typeof requestShape>;
export const statsRequest = message(requestShape);

const row = struct({
  namespace: text(),
  /** Undefined means the sum of the whole cluster. */
  shard: optional(counter<ShardId>()),
  counts: namespaceCounts,
  /** Write-behind changes that the origin lacks. */
  unflushed: omittable(optional(counter()), undefined),
});
export type StatsRow = ValueOf<typeof row>;
export const statsResponse = message(list(row));
const method = "namespace-stats-6";

/** Sorted by namespace and shard. Totals exclude unresponsive nodes. */
export type Statistics = {
  readonly rows: readonly StatsRow[];
  readonly silent: readonly NodeId[];
  readonly asOf: StateAge;
};

/** The response timeout for other nodes. */
const responseTimeoutMs = 1000;

export class NamespaceStatistics {
  readonly #node: NodeDriver;
  readonly #admin: Pick<AdminService, "read">;

  constructor(options: {
    readonly node: NodeDriver;
    readonly admin: Pick<AdminService, "read">;
  }) {
    this.#node = options.node;
    this.#admin = options.admin;
    this.#node.calls.serve(method, ({ payload, reply }) => {
      reply(statsResponse.encode(rowsOf(this.#node, statsRequest.decode(payload))));
    });
  }

  /**
   * Queries all nodes and responds within about a second. Fails with UNKNOWN_NAMESPACE if the
   * namespace does not exist.
   */
  query(
    request: StatsRequest,
    deadline: Instant,
    respond: (response: Statistics | CacheError) => void,
  ): void {
    this.#admin.read(deadline, (state, asOf) => {
      const { namespace } = request;
      if (namespace !== "" && !state.namespaces.has(namespace)) {
        const error = unknownNamespace(namespace);
        respond(flagIfUnconfirmed(error, asOf));
        return;
      }
      const { self, calls, options } = this.#node;
      const sums = new Map<string, StatsRow>();
      const take = (rows: readonly StatsRow[]): void => {
        for (const row of rows) add(sums, row);
      };
      take(rowsOf(this.#node, request));
      const others = [...state.nodes.values()]
        .filter((node) => node.id !== self && node.state !== "GONE")
        .map((node) => node.id);
      const call = {
        method,
        payload: statsRequest.encode(request),
        deadline: earlier(deadline, after(options.ports.clock.now(), responseTimeoutMs)),
        decode: statsResponse.decode,
      } as const;
      queryNodes(calls, others, call, {
        onResponse: (_from, rows) => take(rows),
        done: (silent) => {
          const rows = [...sums.values()].sort(byNamespaceAndShard);
          respond({ rows, silent, asOf });
        },
      });
    });
  }
}

/** The counters of a node since it started, including those of replicas that it no longer has. */
export function* replicaStats(
  node: NodeDriver,
  isExact = false,
): Iterable<{
  readonly shard: ShardId;
  readonly isPrimary: boolean;
  readonly stats: NamespaceStats;
}> {
  for (const { shard, store, replica } of node.shardDrivers()) {
    const isPrimary = replica.role() === "primary";
    for (const stats of store.stats(isExact)) yield { shard, isPrimary, stats };
  }
  const { namespaces } = node.state;
  for (const { shard, stats } of node.options.engine.retiredCounters()) {
    for (const one of stats) {
      // The counters of a deleted namespace do not count any more.
      if (namespaces.get(one.name)?.id === one.namespace)
        yield { shard, isPrimary: false, stats: one };
    }
  }
}

/**
 * A node's counters, summed over shards: `times` replicas with the same role have equal counters.
 */
export function* statsByRole(
  node: NodeDriver,
  isExact = false,
): Iterable<{
  readonly isPrimary: boolean;
  readonly stats: NamespaceStats;
  readonly times: number;
}> {
  const [primaries, others] = [
    new Map<NamespaceStats, number>(),
    new Map<NamespaceStats, number>(),
  ];
  for (const { isPrimary, stats } of replicaStats(node, isExact)) {
    // All replicas of an unused namespace share one object, and most replicas are unused.
    const seen = isPrimary ? primaries : others;
    seen.set(stats, (seen.get(stats) ?? 0) + 1);
  }
  for (const [stats, times] of primaries) yield { isPrimary: true, stats, times };
  for (const [stats, times] of others) yield { isPrimary: false, stats, times };
}

/** This node's part of the sums. Items count only at their primary. */
function rowsOf(node: NodeDriver, request: StatsRequest): readonly StatsRow[] {
  const sums = new Map<string, StatsRow>();
  const isSelected = ({ name }: Pick<NamespaceStats, "name">): boolean =>
    request.namespace === "" || request.namespace === name;
  // DBSIZE must count all keys of an atomic operation.
  for (const { isPrimary, stats, times } of statsByRole(node, true)) {
    if (!isSelected(stats)) continue;
    const row = { namespace: stats.name, shard: undefined, counts: countsOf(stats, isPrimary) };
    add(sums, row, times);
  }
  for (const { shard, store, replica } of node.shardDrivers()) {
    if (!store.hasDirty() || replica.role() !== "primary") continue;
    for (const id of store.dirtyNamespaces()) {
      const namespace = store.configOf(id);
      if (namespace === undefined || !isSelected(namespace)) continue;
      const row = { namespace: namespace.name, counts: noCounts, unflushed: store.dirtyCount(id) };
      add(sums, { shard: undefined, ...row });
      if (request.byShard) add(sums, { shard, ...row });
    }
  }
  if (!request.byShard) return [...sums.values()];
  for (const { shard, isPrimary, stats } of replicaStats(node)) {
    if (isSelected(stats))
      add(sums, { namespace: stats.name, shard, counts: countsOf(stats, isPrimary) });
  }
  return [...sums.values()];
}

function countsOf(stats: NamespaceStats, isPrimary: boolean): NamespaceCounts {
  return isPrimary ? stats : { ...stats, items: 0, bytes: 0, shareBytes: 0 };
}

function add(sums: Map<string, StatsRow>, row: StatsRow, times = 1): void {
  const rowKey = `${row.shard ?? ""}/${row.namespace}`;
  const sum = sums.get(rowKey);
  sums.set(rowKey, {
    namespace: row.namespace,
    shard: row.shard,
    counts: sumOfCounts(sum?.counts ?? noCounts, row.counts, times),
    unflushed: (sum?.unflushed ?? 0) + (row.unflushed ?? 0),
  });
}

function byNamespaceAndShard(a: StatsRow, b: StatsRow): number {
  if (a.namespace !== b.namespace) return a.namespace < b.namespace ? -1 : 1;
  return (a.shard ?? -1) - (b.shard ?? -1);
}
