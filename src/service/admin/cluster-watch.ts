// Polls cluster-wide state for the web console, only while a console is open.

import { after, distantPast, earlier, type Instant } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import type { ShardId } from "../../model/ids.js";
import { ClusterTraffic } from "../traffic/cluster-traffic.js";
import {
  slotsMax,
  type TrafficHistory,
  trafficRequest,
  trafficResponse,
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
  readonly busiestKeys: readonly HotKeyReport[];
  /** Progress of transfers, while operations are in progress. */
  readonly reports: ReadonlyMap<ShardId, ShardReport>;
};

export type ClusterWatchDeps = {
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
const responseTimeoutMs = 1000;

export class ClusterWatch {
  readonly #deps: ClusterWatchDeps;
  readonly #listeners = new Set<() => void>();
  #watched: WatchedState = initialState();
  #nextStatusAt: Instant = distantPast;
  #nextTrafficAt: Instant = distantPast;
  #isQuerying = false;

  constructor(deps: ClusterWatchDeps) {
    this.#deps = deps;
    deps.node.onTick((now) => {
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
    if (now >= this.#nextStatusAt && !this.#isQuerying) {
      this.#nextStatusAt = after(now, statusMs);
      this.#isQuerying = true;
      this.#deps.admin.status((status) => {
        this.#isQuerying = false;
        this.#update({ status });
      });
      if (this.#deps.node.state.inProgress.size > 0) this.#requestProgress(now);
    }
    if (now < this.#nextTrafficAt) return;
    this.#nextTrafficAt = after(now, trafficMs);
    this.#requestTraffic(now);
    const [{ hotKeys }, deadline] = [this.#deps, after(now, responseTimeoutMs)];
    hotKeys.query(deadline, ({ keys }) => this.#update({ hotKeys: keys }));
    hotKeys.query(deadline, ({ keys }) => this.#update({ busiestKeys: keys }), true);
  }

  #requestProgress(now: Instant): void {
    this.#deps.resharding.reports(after(now, responseTimeoutMs), (_state, reports) => {
      this.#update({ reports });
    });
  }

  #requestTraffic(now: Instant): void {
    const { node, history } = this.#deps;
    const { traffic } = this.#watched;
    const local = history.since(traffic.firstOpenSlot(node.self));
    traffic.addReport(node.self, local);
    traffic.dropBefore(local.present - slotsMax);
    const { nodes, shards } = node.state;
    traffic.countItemsOf(new Set(shards.map(({ primary }) => primary?.node)));
    for (const { id, state } of nodes.values()) {
      if (id === node.self || state === "GONE") continue;
      const request = {
        method: "traffic-with-codes",
        payload: trafficRequest.encode({ from: traffic.firstOpenSlot(id) }),
        deadline: earlier(after(now, responseTimeoutMs), this.#nextTrafficAt),
        decode: trafficResponse.decode,
      } as const;
      const onResponse = traffic.addReport.bind(traffic);
      queryNodes(node.calls, [id], request, { onResponse, done: () => undefined });
    }
  }

  #update(update: Partial<WatchedState>): void {
    if (this.#listeners.size === 0) return;
    this.#watched = { ...this.#watched, ...update };
    if (update.status !== undefined) for (const listener of [...this.#listeners]) listener();
  }
}

function initialState(): WatchedState {
  const traffic = new ClusterTraffic();
  return { status: undefined, traffic, hotKeys: [], busiestKeys: [], reports: new Map() };
}
