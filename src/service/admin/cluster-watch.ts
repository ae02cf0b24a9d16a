// Polls cluster-wide state for the web console, only while a console is open.

import { after, earlier, type Instant, longAgo } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import { CacheError } from "../../model/cache-error.js";
import type { ShardId } from "../../model/ids.js";
import { ClusterTraffic } from "../traffic/cluster-traffic.js";
import {
  slotsMax,
  type TrafficHistory,
  trafficCallOf,
  trafficRequest,
} from "../traffic/traffic-history.js";
import type { AdminService, StatusReport } from "./admin-service.js";
import type { HotKeyReport, HotKeyReports } from "./hot-key-reports.js";
import { queryNodes } from "./query-nodes.js";
import type { Resharding } from "./resharding.js";
import type { ShardReport } from "./transfer-report.js";

/** The latest known state. Its parts arrive separately. */
export type WatchedState = {
  readonly status: StatusReport | undefined;
  readonly traffic: ClusterTraffic;
  readonly hotKeys: readonly HotKeyReport[];
  /** Progress of transfers, while operations are in progress. */
  readonly reports: ReadonlyMap<ShardId, ShardReport>;
};

export type ClusterWatchParts = {
  readonly node: NodeDriver;
  readonly admin: Pick<AdminService, "status">;
  readonly resharding: Pick<Resharding, "reports">;
  readonly hotKeys: Pick<HotKeyReports, "query">;
  readonly history: TrafficHistory;
};

/** Milliseconds between polls of the cluster, and of its traffic. */
const statusMs = 1000;
const trafficMs = 2000;
/** The response timeout for other nodes. */
const responseMs = 1000;
/** The first cluster version that supports traffic queries. */
const neededVersion = 2;

export class ClusterWatch {
  readonly #parts: ClusterWatchParts;
  readonly #listeners = new Set<() => void>();
  #watched: WatchedState = initialState();
  #statusAt: Instant = longAgo;
  #trafficAt: Instant = longAgo;
  #isQuerying = false;

  constructor(parts: ClusterWatchParts) {
    this.#parts = parts;
    parts.node.onTick((now) => {
      if (this.#listeners.size > 0) this.#check(now);
      return this.#listeners.size > 0 && "again";
    });
  }

  get watched(): WatchedState {
    return this.#watched;
  }

  /**
   * Watches the cluster until the returned function is called.
   * @param listener called about once a second, after something may have changed
   */
  watch(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) this.#watched = initialState();
    };
  }

  #check(now: Instant): void {
    if (now >= this.#statusAt && !this.#isQuerying) {
      this.#statusAt = after(now, statusMs);
      this.#isQuerying = true;
      this.#parts.admin.status((status) => {
        this.#isQuerying = false;
        this.#update({ status });
      });
      if (this.#parts.node.state.inProgress.size > 0) this.#requestProgress(now);
    }
    if (now < this.#trafficAt) return;
    this.#trafficAt = after(now, trafficMs);
    this.#requestTraffic(now);
    this.#parts.hotKeys.query(after(now, responseMs), (response) => {
      this.#update({ hotKeys: response instanceof CacheError ? [] : response.keys });
    });
  }

  #requestProgress(now: Instant): void {
    this.#parts.resharding.reports(after(now, responseMs), (_state, reports) => {
      this.#update({ reports });
    });
  }

  #requestTraffic(now: Instant): void {
    const { node, history } = this.#parts;
    const { traffic } = this.#watched;
    const own = history.since(traffic.firstOpenSlot(node.self));
    traffic.take(node.self, own);
    traffic.forget(own.present - slotsMax);
    const { nodes, shards, clusterVersion } = node.state;
    if (clusterVersion < neededVersion) return;
    const { method, answer } = trafficCallOf(clusterVersion);
    traffic.countItemsOf(new Set(shards.map(({ primary }) => primary?.node)));
    for (const { id, state } of nodes.values()) {
      if (id === node.self || state === "GONE") continue;
      const request = {
        method,
        payload: trafficRequest.encode({ from: traffic.firstOpenSlot(id) }),
        deadline: earlier(after(now, responseMs), this.#trafficAt),
        decode: answer.decode,
      } as const;
      const take = traffic.take.bind(traffic);
      queryNodes(node.calls, [id], request, { take, done: () => undefined });
    }
  }

  #update(update: Partial<WatchedState>): void {
    if (this.#listeners.size === 0) return;
    this.#watched = { ...this.#watched, ...update };
    if (update.status !== undefined) for (const listener of [...this.#listeners]) listener();
  }
}

function initialState(): WatchedState {
  return { status: undefined, traffic: new ClusterTraffic(), hotKeys: [], reports: new Map() };
}
