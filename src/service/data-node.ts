// The interface through which the services that handle data requests access their node.

import type { Instant } from "../base/time.js";
import type { Origin } from "../core/control/origin/origin.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { memberCount } from "../core/control/state/registry.js";
import type { AgeDriver } from "../driver/age-driver.js";
import type { Background } from "../driver/background.js";
import type { NodeDriver } from "../driver/node.js";
import type { NodeWarnings } from "../driver/node-warnings.js";
import type { PeerCalls } from "../driver/peer-calls.js";
import type { CdcTargets } from "../driver/shard/cdc-targets.js";
import type { OpenRounds } from "../driver/shard/open-rounds.js";
import type { ShardDriver } from "../driver/shard/shard-driver.js";
import type { ShardTable } from "../driver/shard/shard-table.js";
import { TagFilterBuilder } from "../driver/shard/tag-skipping.js";
import type { NodeId, ShardId } from "../model/ids.js";
import type { ShardMap } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";
import type { Logger } from "../ports/logger.js";
import type { Metrics } from "../ports/metrics.js";
import type { Timers } from "../ports/timers.js";
import { ShardAvailability } from "./shard-availability.js";
import { TracedRequests } from "./traced-requests.js";

export type DataNode = {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly warnings: Pick<NodeWarnings, "raise">;
  readonly background: Pick<Background, "recordRequest">;
  readonly tagFilters: TagFilterBuilder;
  readonly timers: Timers;
  readonly metrics: Metrics;
  /** Logs requests with their trace ids. */
  readonly traced: Pick<TracedRequests, "log">;
  readonly calls: PeerCalls;
  readonly openRounds: OpenRounds;
  readonly cdcTargets: CdcTargets;
  /** 32 random hexadecimal digits, new in every process. */
  readonly bootId: string;
  readonly state: Pick<
    ControlState,
    | "appliedIndex"
    | "clusterId"
    | "clusterVersion"
    | "history"
    | "namespaces"
    | "nodes"
    | "settings"
    | "users"
  >;
  map(): ShardMap;
  shard(id: ShardId): ShardDriver | undefined;
  /** The local replicas, if this process's lease is valid for `forMs` after `now`. */
  leasedShards(now: Instant, forMs: number): ShardTable | undefined;
  /** Staleness proofs for the local replicas; undefined while there are none. */
  readonly ages: AgeDriver | undefined;
  /** The number of reads served by a local replica instead of the primary. */
  replicaReads: number;
  readonly availability: Omit<ShardAvailability, "tick">;
  /** Whether this node is partitioned from the cluster's majority. */
  isCutOff(): boolean;
  /** Whether this node has begun a graceful stop. */
  isLeaving(): boolean;
  /** Whether this node is partitioned from `node`. */
  isCutOffFrom(node: NodeId): boolean;
  /** The name of the connected process of a node; undefined if there is none. */
  processOf(node: NodeId): string | undefined;
  /** A namespace's origin load limit; undefined if it has none. */
  origin(namespace: string): Pick<Origin, "perSecond"> | undefined;
  /** Registers a listener for changes of shard ownership. */
  onProgress(listener: () => void): void;
  /** Registers a tick listener. Ticks are more frequent while it waits or returns "again". */
  onTick(listener: (now: Instant) => unknown, isWaiting?: () => boolean): void;
  onStop(listener: () => void): void;
};

export function dataNodeOf(node: NodeDriver): DataNode {
  const { clock, timers, metrics, logger, transport } = node.options.ports;
  const availability = new ShardAvailability(node);
  node.onTick((now) => availability.tick(now));
  return {
    self: node.self,
    availability,
    clock,
    logger,
    warnings: node.warnings,
    timers,
    background: node.background,
    tagFilters: new TagFilterBuilder(node.background),
    metrics,
    traced: new TracedRequests(logger, clock),
    calls: node.calls,
    openRounds: node.openRounds,
    cdcTargets: node.cdcTargets,
    bootId: node.bootId,
    get state() {
      return node.state;
    },
    map: () => node.map(),
    shard: (id) => node.shard(id),
    leasedShards: (now, forMs) => node.leasedShards(now, forMs),
    get ages() {
      return node.ages;
    },
    isCutOff: () => node.isCutOff(),
    isLeaving: () => node.leaving,
    isCutOffFrom: (other) => node.isCutOffFrom(other),
    processOf: (other) => {
      const facts = transport.peerInfo(other);
      return facts && (facts.process ?? "");
    },
    origin: (namespace) => {
      const origin = node.origin(namespace);
      const rate = node.state.namespaces.get(namespace)?.config.originRate ?? 0;
      if (origin?.perSecond || rate === 0 || node.servingShards().length > 0) return origin;
      // A node without primaries has no permits, but its clients need a limit for an outage too.
      return { perSecond: rate / Math.max(1, memberCount(node.state.nodes)) };
    },
    get replicaReads() {
      return node.replicaReads;
    },
    set replicaReads(reads: number) {
      node.replicaReads = reads;
    },
    onProgress: (listener) => node.onProgress(listener),
    onTick: (listener, isWaiting) => node.onTick(listener, isWaiting),
    onStop: (listener) => node.onStop(listener),
  };
}
