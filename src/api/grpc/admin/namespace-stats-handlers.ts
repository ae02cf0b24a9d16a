// AdminService handler for per-namespace statistics.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { cache } from "../../../gen/messages.js";
import { CacheError } from "../../../model/cache-error.js";
import type { NamespaceStatistics, StatsRow } from "../../../service/admin/namespace-statistics.js";
import type { RegionRow, RegionStatistics } from "../../../service/admin/region-statistics.js";
import { type CallContext, unary } from "../unary.js";
import { asOfMessage } from "./admin-messages.js";

export type StatsBackend = {
  readonly statistics: NamespaceStatistics;
  readonly regions: RegionStatistics;
  readonly self: string;
};

type Response = cache.v1.GetNamespaceStatsResponse.$Properties;

export function namespaceStatsHandlers(
  context: CallContext,
  { statistics, regions, self }: StatsBackend,
): UntypedServiceImplementation {
  return {
    getNamespaceStats: unary<cache.v1.GetNamespaceStatsRequest, Response>(
      context,
      ({ name, byShard }, deadline, reply) => {
        statistics.query({ namespace: name, byShard }, deadline, (response) => {
          if (response instanceof CacheError) reply.fail(response);
          else {
            const { rows, silent, asOf } = response;
            const stats = rows.map(statsMessage);
            regions.query(deadline, (byRegion) => {
              const response = {
                stats,
                silentNodes: [...silent],
                regions: byRegion.map(regionMessage),
              };
              reply.ok({ ...response, asOf: asOfMessage(asOf, self) });
            });
          }
        });
      },
    ),
  };
}

function regionMessage(row: RegionRow): cache.v1.RegionStats.$Properties {
  const { region, nodes, copyReads, stalenessMs, sentBytes } = row;
  return { region, nodes, copyReads, stalenessMs: stalenessMs ?? null, sentBytes };
}

function statsMessage(row: StatsRow): cache.v1.NamespaceStats.$Properties {
  const { shareBytes: budgetBytes, ...counts } = row.counts;
  const { namespace, shard = null, unflushed = null } = row;
  return { namespace, shard, unflushed, budgetBytes, ...counts };
}
