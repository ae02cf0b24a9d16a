// Asks the primaries whether they hold the data that a request would lose. A shard that no primary
// reports on may hold any, so the request is refused then too.

import { counter, enumOf, list, message, struct, type ValueOf } from "../../base/schema.js";
import { after, earlier, type Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { hasItemsIn } from "../../core/control/state/durable-namespaces.js";
import type { NodeDriver } from "../../driver/node.js";
import { CacheError } from "../../model/cache-error.js";
import type { Epoch, NamespaceId, ShardId } from "../../model/ids.js";
import {
  type Holdings,
  itemScopes,
  lossChecksSince,
  lossRefusal,
  lossText,
  type Risk,
} from "../../model/item-loss.js";
import type { NamespaceStatistics } from "./namespace-statistics.js";
import { queryNodes } from "./query-nodes.js";

const requestShape = list(struct({ id: counter<NamespaceId>(), scope: enumOf(itemScopes) }));
type HoldingsRequest = ValueOf<typeof requestShape>;
const holdingsRequest = message(requestShape);

const shardShape = struct({
  shard: counter<ShardId>(),
  epoch: counter<Epoch>(),
  /** Omits the namespaces that have nothing at risk. */
  rows: list(struct({ id: counter<NamespaceId>(), items: counter(), unflushed: counter() })),
});
type ShardHoldings = ValueOf<typeof shardShape>;
const holdingsResponse = message(list(shardShape));
const method = "holdings";

/** The response timeout for other nodes. The refusal must arrive before the caller's timeout. */
const responseTimeoutMs = 1000;
/** How many items a node examines for one request, which takes a few milliseconds. */
const visitsMax = 100_000;
/** The maximum number of namespaces per refusal, which must fit into a gRPC trailer. */
const listedMax = 3;

type CheckOptions = { readonly deadline: Instant; readonly acceptLoss?: boolean | undefined };

export class LossCheck {
  readonly #node: NodeDriver;
  readonly #statistics: Pick<NamespaceStatistics, "query">;

  constructor(options: {
    readonly node: NodeDriver;
    readonly statistics: Pick<NamespaceStatistics, "query">;
  }) {
    this.#node = options.node;
    this.#statistics = options.statistics;
    this.#node.calls.serve(method, ({ payload, reply }) => {
      reply(holdingsResponse.encode(localHoldings(this.#node, holdingsRequest.decode(payload))));
    });
  }

  /** Responds within about a second, with the refusal if any of the data may exist. */
  check(
    risks: readonly Risk[],
    { deadline, acceptLoss }: CheckOptions,
    done: (refusal: CacheError | undefined) => void,
  ): void {
    if (risks.length === 0 || acceptLoss === true) {
      done(undefined);
      return;
    }
    const decide = (holdingsOf: ((risk: Risk) => Holdings) | CacheError): void => {
      if (holdingsOf instanceof CacheError) {
        done(holdingsOf);
        return;
      }
      const losses = risks.flatMap((risk) => lossText(risk, holdingsOf(risk)) ?? []);
      const more = losses.length - listedMax;
      const listed = losses.slice(0, listedMax);
      if (more > 0) listed.push(`${more} more namespaces would lose data`);
      done(losses.length === 0 ? undefined : lossRefusal(listed.join("; "), acceptLoss));
    };
    if (this.#node.state.clusterVersion < lossChecksSince) this.#estimate(deadline, decide);
    else this.#count(risks, deadline, decide);
  }

  #count(
    risks: readonly Risk[],
    deadline: Instant,
    respond: (holdingsOf: (risk: Risk) => Holdings) => void,
  ): void {
    const { self, calls, options, state } = this.#node;
    const request = risks.flatMap(({ namespace, items: scope }) => {
      const id = state.namespaces.get(namespace)?.id;
      return id === undefined ? [] : { id, scope };
    });
    const reports = new Map<ShardId, ShardHoldings>();
    const take = (shards: readonly ShardHoldings[]): void => {
      // A report from another epoch may cover other slots.
      for (const one of shards)
        if (state.shards[one.shard]?.epoch === one.epoch) reports.set(one.shard, one);
    };
    take(localHoldings(this.#node, request));
    const primaries = new Set(state.shards.flatMap(({ primary }) => primary?.node ?? []));
    primaries.delete(self);
    const call = {
      method,
      payload: holdingsRequest.encode(request),
      deadline: earlier(deadline, after(options.ports.clock.now(), responseTimeoutMs)),
      decode: holdingsResponse.decode,
    } as const;
    queryNodes(calls, [...primaries], call, {
      onResponse: (_from, shards) => take(shards),
      done: () => respond((risk) => sumOf(risk, state, reports)),
    });
  }

  /** Nodes of the previous release report only totals, which include dead and evictable items. */
  #estimate(
    deadline: Instant,
    respond: (holdingsOf: ((risk: Risk) => Holdings) | CacheError) => void,
  ): void {
    this.#statistics.query({ namespace: "", byShard: false }, deadline, (stats) => {
      if (stats instanceof CacheError) {
        respond(stats);
        return;
      }
      const isClosed = this.#node.state.shards.some((one) => !one.primary || one.recovery);
      respond(({ namespace }) => {
        const row = stats.rows.find((one) => one.namespace === namespace);
        const isPartial = isClosed || stats.silent.length > 0;
        return { items: row?.counts.items ?? 0, unflushed: row?.unflushed ?? 0, isPartial };
      });
    });
  }
}

function sumOf(
  risk: Risk,
  { namespaces, shards }: ControlState,
  reports: ReadonlyMap<ShardId, ShardHoldings>,
): Holdings {
  const sum = { items: 0, unflushed: 0, isPartial: false };
  const namespace = namespaces.get(risk.namespace);
  for (const { id, slots, recovery } of shards) {
    if (namespace === undefined || !hasItemsIn(namespace, slots)) continue;
    const report = reports.get(id);
    // A recovering shard's durable items are still in the journals.
    // ⚑ unexamined-shard-may-hold-data
    if (report === undefined || (risk.isDurable && recovery !== undefined)) sum.isPartial = true;
    const row = report?.rows.find((one) => one.id === namespace.id);
    sum.items += row?.items ?? 0;
    sum.unflushed += row?.unflushed ?? 0;
  }
  return sum;
}

function localHoldings(node: NodeDriver, request: HoldingsRequest): ShardHoldings[] {
  const now = node.options.ports.clock.now();
  const served = [...node.shardDrivers()].filter((driver) => driver.mayServe());
  const visits = Math.ceil(visitsMax / Math.max(1, served.length * request.length));
  return served.flatMap(({ shard, store, replica, record }) => {
    const time = replica.shardTime(now);
    const rows = request
      .map(({ id, scope }) => {
        const items = store.countAtMost(id, { scope, visits }, time);
        return { id, items, unflushed: store.dirtyCount(id) };
      })
      .filter(({ items, unflushed }) => items + unflushed > 0);
    return record === undefined ? [] : { shard, epoch: record.epoch, rows };
  });
}
