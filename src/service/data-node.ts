// The interface through which the services that handle data requests access their node.

import type { Instant } from "../base/time.js";
import type { Origin } from "../control/origin/origin.js";
import type { ControlState } from "../control/state/control-state.js";
import type { AgeDriver } from "../driver/age-driver.js";
import type { NodeDriver } from "../driver/node.js";
import type { PeerCalls } from "../driver/peer-calls.js";
import type { ShardDriver } from "../driver/shard/shard-driver.js";
import type { ShardTable } from "../driver/shard/shard-table.js";
import type { NodeId, ShardId } from "../model/ids.js";
import type { ShardMap } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";
import type { Metrics } from "../ports/metrics.js";
import type { Timers } from "../ports/timers.js";
import { TracedRequests } from "./traced-requests.js";

export type DataNode = {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly metrics: Metrics;
  /** Names the traces of requests in the log. */
  readonly traced: Pick<TracedRequests, "log">;
  readonly calls: PeerCalls;
  /** 32 random hexadecimal digits, new in every process. */
  readonly bootId: string;
  readonly state: Pick<
    ControlState,
    "clusterId" | "clusterVersion" | "namespaces" | "nodes" | "settings"
  >;
  map(): ShardMap;
  shard(id: ShardId): ShardDriver | undefined;
  /** The replicas here, if this process has a lease for this many milliseconds from `now` on. */
  leased(now: Instant, forMs: number): ShardTable | undefined;
  /** Staleness proofs for the local replicas; undefined while there are none. */
  readonly ages: AgeDriver | undefined;
  /** The number of reads served by a local replica instead of the primary. */
  copyReads: number;
  /** Whether this node is partitioned from the cluster's majority. */
  isCutOff(): boolean;
  /** Whether it is partitioned from this node. */
  isCutOffFrom(node: NodeId): boolean;
  /** The name of the connected process of a node; undefined if there is none. */
  processOf(node: NodeId): string | undefined;
  /** The origin of a namespace, by its name; undefined if it has no budget. */
  origin(namespace: string): Pick<Origin, "perSecond"> | undefined;
  /** Sets the listener for changes of shard ownership. */
  onProgress(listener: () => void): void;
  /** Sets a listener for ticks; they come more often while it is waiting or returns "again". */
  onTick(listener: (now: Instant) => unknown, isWaiting?: () => boolean): void;
  onStop(listener: () => void): void;
};

export function dataNodeOf(node: NodeDriver): DataNode {
  const { clock, timers, metrics, logger, transport } = node.options.ports;
  return {
    self: node.self,
    clock,
    timers,
    metrics,
    traced: new TracedRequests(logger, clock),
    calls: node.calls,
    bootId: node.bootId,
    get state() {
      return node.state;
    },
    map: () => node.map(),
    shard: (id) => node.shard(id),
    leased: (now, forMs) => node.leased(now, forMs),
    get ages() {
      return node.ages;
    },
    isCutOff: () => node.isCutOff(),
    isCutOffFrom: (other) => node.isCutOffFrom(other),
    processOf: (other) => {
      const facts = transport.factsOf(other);
      return facts && (facts.process ?? "");
    },
    origin: (namespace) => {
      const origin = node.origin(namespace);
      const rate = node.state.namespaces.get(namespace)?.config.originRate ?? 0;
      if (origin?.perSecond || rate === 0 || node.servingShards().length > 0) return origin;
      // A node without primaries has no permits, but its clients need a limit for an outage too.
      return { perSecond: rate / Math.max(1, node.state.nodes.size) };
    },
    get copyReads() {
      return node.copyReads;
    },
    set copyReads(reads: number) {
      node.copyReads = reads;
    },
    onProgress: (listener) => node.onProgress(listener),
    onTick: (listener, isWaiting) => node.onTick(listener, isWaiting),
    onStop: (listener) => node.onStop(listener),
  };
}
