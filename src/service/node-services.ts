// Assembles the services of one node on top of its driver. Production and the simulator both call
// this, so the fault suite tests the stack that ships.

import { Random } from "../base/random.js";
import { useShapeCompiler } from "../base/schema.js";
import { shapeCompiler } from "../base/shape-compiler.js";
import type { NodeDriver } from "../driver/node.js";
import type { LinkHealth } from "../model/links.js";
import { AdminService } from "./admin/admin-service.js";
import { AutoSplit } from "./admin/auto-split.js";
import { ChangePropagation } from "./admin/change-propagation.js";
import { ClusterAdmin } from "./admin/cluster-admin.js";
import { HotKeyReports } from "./admin/hot-key-reports.js";
import { HotNodeOffload } from "./admin/hot-node-offload.js";
import { LossCheck } from "./admin/loss-check.js";
import { NamespaceStatistics } from "./admin/namespace-statistics.js";
import { Policies } from "./admin/policies.js";
import { RegionStatistics } from "./admin/region-statistics.js";
import { Resharding } from "./admin/resharding.js";
import { ShardVerifications } from "./admin/shard-verification.js";
import { RunForwarder } from "./batch/run-forwarder.js";
import { CacheService } from "./cache-service.js";
import type { ClientCache } from "./client-cache.js";
import { ClientConnection } from "./client-connection.js";
import { type DataNode, dataNodeOf } from "./data-node.js";
import { FastPath } from "./fast-path.js";
import { HealthWatch } from "./health/health-watch.js";
import { ImportGate } from "./import/import-gate.js";
import { ImportedCache, importedInvalidations, importedKeys } from "./import/imported-cache.js";
import { withMissedFlushes } from "./import/missed-flushes.js";
import { InvalidationService } from "./invalidation/invalidation.js";
import { withInvalidatorLimits } from "./invalidation/invalidator-limits.js";
import { hasKeys, KeyScan } from "./key-scan.js";
import { IncomingLinks } from "./link/incoming-links.js";
import { MemoryBalancer } from "./memory/memory-balancer.js";
import { MemoryReports } from "./memory/memory-reports.js";
import { OneSlotCache } from "./one-slot-cache.js";
import { OrderedRequests } from "./ordered-requests.js";
import { Flushes } from "./origin/flushes.js";
import { OriginCache } from "./origin/origin-cache.js";
import { OriginWorkers, type WorkerView } from "./origin/origin-workers.js";
import { RequestBatch } from "./request-batch.js";
import { SingleSlotNamespaces } from "./single-slot-namespaces.js";
import { MeteredCache, meteredInvalidations } from "./traffic/metered-cache.js";
import { RequestMeter } from "./traffic/request-meter.js";

export type NodeServicesOptions = {
  /** The process id that status reports show. */
  readonly pid: number;
  /** Splits shards that are this many times above the mean, even without `auto_split`. */
  readonly splitAbove?: number | undefined;
};

/** @template Worker what origin workers report about themselves */
export type NodeServices<Worker extends WorkerView = WorkerView> = ReturnType<
  typeof createNodeServices<Worker>
>;

/**
 * A client's request passes the meter, an import's relay, the origin and the hash tag of a
 * single-slot namespace before it reaches the shards. Requests that other nodes forward have passed
 * these already, and go straight to `shards`.
 */
export function createNodeServices<Worker extends WorkerView>(
  node: NodeDriver,
  { pid, splitAbove }: NodeServicesOptions,
) {
  useShapeCompiler(shapeCompiler);
  const { clock, timers, transport } = node.options.ports;
  const dataNode = dataNodeOf(node);
  const namespaces = () => node.state.namespaces;
  const map = () => node.map();
  const slots = new SingleSlotNamespaces(namespaces);
  const linkHealth = (): LinkHealth[] => [
    ...outgoingLinks.localStatus().map((link) => ({ isIncoming: false, ...link })),
    ...incomingLinks.health(),
  ];
  const admin: AdminService = new AdminService({
    node,
    pid,
    hasKeys: (...request) => hasKeys(keys, ...request),
    checkLoss: (...request) => backend.losses.check(...request),
    links: linkHealth,
  });
  const shards = new CacheService(dataNode, admin, transport);
  const shardInvalidations = new InvalidationService(dataNode, shards, admin);
  const outgoingLinks = shardInvalidations.subscriptions.links;
  const incomingLinks = new IncomingLinks(dataNode, admin);
  node.options.engine.setLinkSources({
    linkLagMs: (name) => incomingLinks.lagMs(name),
    forwardsWrites: (name) => dataNode.state.namespaces.get(name)?.config.link === "writes",
  });
  const ordered = new OrderedRequests(dataNode, shards, shards.pacer);
  const origins = createOriginServices<Worker>(node, new OneSlotCache(ordered, slots));
  const { jobs } = new HealthWatch({ node, admin, flushes: origins.flushes });
  const withOrigins = new OriginCache({ ...origins, clock }, namespaces);
  node.onTick(() => withOrigins.tick());
  const backend = createAdminServices(node, admin, splitAbove);
  const keys: KeyScan = new KeyScan({ cache: shards, slots, clock, map });
  const gateDeps = { workers: origins.workers, clock, timers, namespaces };
  const gate = new ImportGate({ cache: new OneSlotCache(shards, slots), ...gateDeps });
  const policies = new Policies({ ...backend, hasKeys: (...query) => hasKeys(keys, ...query) });
  const imported = { gate, clock, timers, map };
  const cache = new ImportedCache(withOrigins, imported);
  const relayed = importedInvalidations(shardInvalidations, gate);
  const invalidations = withInvalidatorLimits(
    withMissedFlushes(relayed, { node, admin, gate }),
    node,
  );
  const meter = new RequestMeter((namespace) => namespaces().has(namespace));
  return {
    forwarder: new RunForwarder(dataNode, shards.pacer),
    slots,
    shards,
    incomingLinks,
    linkHealth,
    origins: { ...origins, jobs, warnings: node.warnings },
    backend: { ...backend, policies },
    meter,
    data: { cache, imports: gate, invalidations, keys: importedKeys(keys, imported) },
    connect: (): ClientConnection => new ClientConnection(shards, slots, admin.delays),
    ...listenerPaths(cache, shards, dataNode, meter),
    invalidationsFor: (listener: string) =>
      meteredInvalidations(invalidations, meter.forListener(listener), clock),
  };
}

/** The whole stack and its fast path, with requests counted under the name of a listener. */
function listenerPaths(
  cache: ClientCache,
  shards: CacheService,
  node: DataNode,
  meter: RequestMeter,
) {
  const cacheFor = (listener: string): ClientCache =>
    new MeteredCache(cache, meter.forListener(listener), node.clock);
  const fastPathFor = (listener: string): FastPath =>
    new FastPath(node, meter.forListener(listener), shards.pacer);
  const batchesFor = (listener: string): (() => RequestBatch) => {
    const paths = { cache: cacheFor(listener), fastPath: fastPathFor(listener) };
    const deps = { self: node.self, recover: shards.recover, isForClients: true, ...paths };
    return () => new RequestBatch(deps);
  };
  return { cacheFor, fastPathFor, batchesFor };
}

function createOriginServices<Worker extends WorkerView>(node: NodeDriver, cache: ClientCache) {
  const { clock, logger } = node.options.ports;
  const workers = new OriginWorkers<Worker>(clock, (listener) => node.onTick(listener));
  const flushes = new Flushes({
    workers,
    clock,
    warnings: node.warnings,
    shardDrivers: () => node.shardDrivers(),
    areReplicasIdle: () => node.areReplicasIdle,
    namespaces: () => node.state.namespaces,
    onTick: (listener) => node.onTick(listener),
    onProblem: (namespace, problem) => {
      if (problem === undefined) logger.info("write-behind flush resumed", { namespace });
      else logger.warn("write-behind flush stalled", { namespace, reason: problem });
    },
  });
  // Inverted, because the driver's generator uses the same seed.
  const random = new Random(~node.options.seed);
  const namespaces = () => node.state.namespaces;
  return { workers, flushes, cache, random, namespaces, map: () => node.map() };
}

function createAdminServices(node: NodeDriver, admin: AdminService, above: number | undefined) {
  const resharding = new Resharding({ node, admin });
  const hotKeys = new HotKeyReports({ node, admin });
  const memory = new MemoryReports({ node, admin });
  new MemoryBalancer({ node, admin, memory });
  new HotNodeOffload({ node, admin, resharding, hotKeys });
  new AutoSplit({ node, admin, resharding, hotKeys, above });
  const statistics = new NamespaceStatistics({ node, admin });
  return {
    admin,
    resharding,
    verifications: new ShardVerifications({ node, admin }),
    statistics,
    losses: new LossCheck({ node, statistics }),
    regions: new RegionStatistics(node),
    hotKeys,
    memory,
    cluster: new ClusterAdmin({ node, admin }),
    users: new ChangePropagation({ node, admin }),
    machine: node.machine,
    self: node.self,
    raftStatus: () => node.raftStatus(),
    state: () => node.state,
  };
}
