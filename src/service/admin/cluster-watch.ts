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
  trafficQuestion,
} from "../traffic/traffic-history.js";
import type { AdminService, StatusReport } from "./admin-service.js";
import { askNodes } from "./ask-nodes.js";
import type { HotKeyReport, HotKeyReports } from "./hot-key-reports.js";
import type { Resharding } from "./resharding.js";
import type { ShardReport } from "./transfer-report.js";

/** The present knowledge. Its parts arrive one after the other. */
export type Watched = {
  readonly status: StatusReport | undefined;
  readonly traffic: ClusterTraffic;
  readonly hotKeys: readonly HotKeyReport[];
  /** Progress of transfers, while operations are under way. */
  readonly reports: ReadonlyMap<ShardId, ShardReport>;
};

export type ClusterWatchParts = {
  readonly node: NodeDriver;
  readonly admin: Pick<AdminService, "status">;
  readonly resharding: Pick<Resharding, "reports">;
  readonly hotKeys: Pick<HotKeyReports, "ask">;
  readonly history: TrafficHistory;
};

/** Milliseconds between two looks at the cluster, and at its traffic. */
const statusMs = 1000;
const trafficMs = 2000;
/** Milliseconds that other nodes have to answer. */
const answerMs = 1000;
/** Before this cluster version, other nodes cannot be asked for their traffic. */
const neededVersion = 2;

export class ClusterWatch {
  readonly #parts: ClusterWatchParts;
  readonly #listeners = new Set<() => void>();
  #watched: Watched = unseen();
  #statusAt: Instant = longAgo;
  #trafficAt: Instant = longAgo;
  #isAsking = false;

  constructor(parts: ClusterWatchParts) {
    this.#parts = parts;
    parts.node.onTick((now) => {
      if (this.#listeners.size > 0) this.#look(now);
      return this.#listeners.size > 0 && "again";
    });
  }

  get watched(): Watched {
    return this.#watched;
  }

  /**
   * Follows the cluster until the returned function is called.
   * @param listener called about once a second, after something may have changed
   */
  watch(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) this.#watched = unseen();
    };
  }

  #look(now: Instant): void {
    if (now >= this.#statusAt && !this.#isAsking) {
      this.#statusAt = after(now, statusMs);
      this.#isAsking = true;
      this.#parts.admin.status((status) => {
        this.#isAsking = false;
        this.#learn({ status });
      });
      if (this.#parts.node.state.underWay.size > 0) this.#askForProgress(now);
    }
    if (now < this.#trafficAt) return;
    this.#trafficAt = after(now, trafficMs);
    this.#askForTraffic(now);
    this.#parts.hotKeys.ask(after(now, answerMs), (answer) => {
      this.#learn({ hotKeys: answer instanceof CacheError ? [] : answer.keys });
    });
  }

  #askForProgress(now: Instant): void {
    this.#parts.resharding.reports(after(now, answerMs), (_state, reports) => {
      this.#learn({ reports });
    });
  }

  #askForTraffic(now: Instant): void {
    const { node, history } = this.#parts;
    const { traffic } = this.#watched;
    const own = history.since(traffic.wantedOf(node.self));
    traffic.take(node.self, own);
    traffic.forget(own.present - slotsMax);
    const { nodes, shards, clusterVersion } = node.state;
    if (clusterVersion < neededVersion) return;
    const { method, answer } = trafficCallOf(clusterVersion);
    traffic.countItemsOf(new Set(shards.map(({ primary }) => primary?.node)));
    for (const { id, state } of nodes.values()) {
      if (id === node.self || state === "GONE") continue;
      const question = {
        method,
        payload: trafficQuestion.encode({ from: traffic.wantedOf(id) }),
        deadline: earlier(after(now, answerMs), this.#trafficAt),
        decode: answer.decode,
      } as const;
      const take = traffic.take.bind(traffic);
      askNodes(node.calls, [id], question, { take, done: () => undefined });
    }
  }

  #learn(news: Partial<Watched>): void {
    if (this.#listeners.size === 0) return;
    this.#watched = { ...this.#watched, ...news };
    if (news.status !== undefined) for (const listener of [...this.#listeners]) listener();
  }
}

function unseen(): Watched {
  return { status: undefined, traffic: new ClusterTraffic(), hotKeys: [], reports: new Map() };
}
