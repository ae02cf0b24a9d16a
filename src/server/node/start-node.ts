// Assembles one node process: it opens the store, starts the driver, and puts gRPC and HTTP in
// front of the services.

import { randomBytes } from "node:crypto";
import type { BufferAccounting } from "../../api/admission/client-memory.js";
import type { AccessGuard } from "../../api/admission/guard.js";
import { RateLimiters } from "../../api/admission/rate-limiter.js";
import { RequestQueue } from "../../api/admission/request-queue.js";
import { TokenUses } from "../../api/admission/token-uses.js";
import { TurnBudget } from "../../api/admission/turn-budget.js";
import type { Console } from "../../api/console/console.js";
import { createConsole } from "../../api/console/create-console.js";
import { ApiCalls } from "../../api/grpc/api-calls.js";
import type { RelayBackend } from "../../api/grpc/node-relay.js";
import { GrpcServer } from "../../api/grpc/server.js";
import { RestApi } from "../../api/http/rest-api.js";
import { HttpServer } from "../../api/http/server.js";
import { visibleClients } from "../../api/resp/client-list.js";
import { ItemInspector } from "../../api/resp/item-inspector.js";
import { RedisListener, type RedisListenerOptions } from "../../api/resp/listener.js";
import { Latencies } from "../../base/latencies.js";
import { createCacheEngine } from "../../core/cache/cache-engine.js";
import type { ArenaOptions } from "../../core/cache/memory/arena.js";
import { defaultRaftConfig, timingForLease } from "../../core/raft/config.js";
import { NodeDriver } from "../../driver/node.js";
import type { NodeOptions } from "../../driver/node-options.js";
import type { NodeStart } from "../../driver/raft/start-decision.js";
import type { StopRequest, StopResult } from "../../driver/shutdown.js";
import type { cache as messages } from "../../gen/messages.js";
import { supportedVersions } from "../../model/cluster-version.js";
import type { LinkHealth } from "../../model/links.js";
import { settingsForLease } from "../../model/settings.js";
import { watchDescriptors } from "../../platform/descriptor-watch.js";
import { AddressInUseError, busyAddresses } from "../../platform/free-ports.js";
import { JournalDirectory } from "../../platform/journal-directory.js";
import type { OpenLogStore } from "../../platform/level-log-store.js";
import { nodeTimers } from "../../platform/node-timers.js";
import { TcpPeerTransport } from "../../platform/peer/tcp-peer-transport.js";
import { openPinoLogger, type PinoLogger } from "../../platform/pino-logger.js";
import { PrometheusMetrics } from "../../platform/prometheus-metrics.js";
import { randomIdentity } from "../../platform/random-identity.js";
import { releaseVersion } from "../../platform/release.js";
import { Reload } from "../../platform/reload.js";
import { systemClock } from "../../platform/system-clock.js";
import { timedLogStore } from "../../platform/timed-log-store.js";
import { utilizationMeter } from "../../platform/utilization-meter.js";
import type { DelayMeter } from "../../service/admin/delay-meter.js";
import { ShardExports } from "../../service/admin/shard-exports.js";
import type { CacheService } from "../../service/cache-service.js";
import { createNodeServices, type NodeServices } from "../../service/node-services.js";
import type { Flushes } from "../../service/origin/flushes.js";
import type { RequestMeter } from "../../service/traffic/request-meter.js";
import { advertisedListener } from "../config/address.js";
import type { NodeConfig } from "../config/node-config.js";
import {
  createGuard,
  openTls,
  requireTlsForUsers,
  securityWarning,
} from "../config/node-security.js";
import { StepEngine } from "../step-engine.js";
import { adaptLeases } from "./adaptive-lease.js";
import { ClusterGauges } from "./cluster-gauges.js";
import { watchDiskRoom } from "./disk-room.js";
import { ExclusionDetector } from "./exclusion-detector.js";
import { joinAddressesOf, refreshAddresses } from "./join-cluster.js";
import { measureFlushes, measureLinks, measureNode } from "./node-gauges.js";
import { openRedisListeners, redisStatus } from "./open-redis-listeners.js";
import { openNodeStore } from "./open-store.js";
import { prepareStart } from "./prepare-start.js";
import { notReadyReason, servesStale, unhealthyReason } from "./readiness.js";
import { RequestGauges } from "./request-gauges.js";
import { CheckpointRetention } from "./set-aside/checkpoint-retention.js";
import { CurrentCheckpoint } from "./set-aside/current-checkpoint.js";
import { OldCheckpoints } from "./set-aside/old-checkpoints.js";
import { makeRoomForStart } from "./set-aside/room.js";
import { StartUp } from "./start-up.js";
import { warnOfIgnoredFlags } from "./start-warnings.js";

export type RunningNode = {
  readonly node: NodeDriver;
  readonly logger: PinoLogger;
  /** Hands over, stops serving, and writes the checkpoint. A second call waits for the first. */
  shutDown(request: Omit<StopRequest, "drainClients">): Promise<StopResult>;
  /** Stops everything. A second call waits for the first. */
  stop(): Promise<void>;
};

/** The number of memory pages of a node, and the limits on their size. */
const pagesMin = 1024;
const pageBytesMin = 32 * 1024;
const pageBytesMax = 256 * 1024;

type StartConfig = NodeConfig & {
  /** Whether to reserve address space for all items now, at the cost of a full collection. */
  readonly preallocates?: boolean;
  /** Receives the lines for the operator's terminal: warnings, and what the node waits for. */
  readonly print?: (line: string) => void;
};

type OpenDirectory = OpenLogStore & {
  readonly start: NodeStart;
  readonly checkpoint: CurrentCheckpoint;
};

/**
 * Starts a node.
 * @param onFatal called when the node has stopped by itself and its process should end
 * @param fields reads the configuration again, for `Reload`. By default it never changes
 * @throws {DataDirectoryError} when the data directory is in use or cannot be used
 * @throws {CacheError} CORRUPT when the store is damaged
 * @throws {UsageError} when the flags contradict the data directory, or joining fails
 * @throws {AddressInUseError} when an address cannot be bound
 */
export async function startNode(
  given: StartConfig,
  onFatal: NodeOptions["onFatal"],
  fields: () => ReadonlyMap<string, string> = () => new Map(),
): Promise<RunningNode> {
  const deletions = await makeRoomForStart(given.data, (line) => given.print?.(line));
  for (const line of deletions) given.print?.(line);
  const opened = await openNodeStore(given.data, (line) => given.print?.(line));
  try {
    const checkpoint = await CurrentCheckpoint.open(given.data);
    const prepared = await prepareStart(given, opened, (line) => given.print?.(line));
    const config = { ...given, ...prepared.config };
    requireTlsForUsers(config, opened);
    const metrics = new PrometheusMetrics();
    const logger = openPinoLogger({
      level: config.logLevel,
      ...(config.log === undefined ? {} : { file: config.log }),
      fields: { node: config.id },
      onLost: (lines) => metrics.count("holdfast_log_lines_lost_total", lines),
    });
    await requireFreePorts(config);
    const reload = new Reload(fields, logger);
    const directory = { ...opened, start: prepared.start, checkpoint };
    return await compose(config, directory, { logger, metrics, reload, deletions }, onFatal);
  } catch (error) {
    await opened.close();
    throw error;
  }
}

/** Checked first, so that one error names all addresses that are taken. */
async function requireFreePorts({ listen, http }: NodeConfig): Promise<void> {
  const busy = await busyAddresses(http === "" ? [listen] : [listen, http]);
  if (busy.length === 0) return;
  const flags = busy.map((address) => (address === listen ? "--listen" : "--http"));
  const text =
    `cannot listen on ${busy.join(", ")}: in use, or not a local address; ` +
    `choose another with ${flags.join(" and ")}`;
  throw new AddressInUseError(text);
}

const { pid: ownPid } = process;

/** Shared by all nodes of this process. */
const machinePorts = { clock: systemClock, timers: nodeTimers, identity: randomIdentity };

type NodeParts = {
  readonly logger: PinoLogger;
  readonly metrics: PrometheusMetrics;
  readonly reload: Reload;
  /** Reports of the old checkpoints that were deleted for this start. */
  readonly deletions: readonly string[];
};

// tidy: wiring, one statement per part of the node
async function compose(
  config: StartConfig,
  opened: OpenDirectory,
  { logger, metrics, reload, deletions }: NodeParts,
  onFatal: NodeOptions["onFatal"],
): Promise<RunningNode> {
  const { id: self, advertise: address } = config;
  const process = randomIdentity.unique();
  const { storeId } = opened;
  const facts = {
    versions: supportedVersions,
    holdsVersion: !config.autoUpgrade,
    process,
    storeId,
  };
  const tls = await openTls(config, { logger, metrics });
  const transport = new TcpPeerTransport({ self, address, facts, logger, metrics, tls });
  const syncs = new Latencies();
  const { retention, ...disk } = openDiskPorts(config, opened, syncs, () => node);
  const ports = { ...machinePorts, ...disk, transport, logger, metrics };
  const steps = new StepEngine(config.memoryBytes);
  const options = nodeOptions(config, opened, { ports, steps }, onFatal);
  const node: NodeDriver = new NodeDriver({ ...options, process });
  const serviceOptions = { pid: ownPid, splitAbove: config.splitAbove };
  const services = createNodeServices<messages.v1.OriginWorker>(node, serviceOptions);
  const { shards: cache, origins, backend, meter, data } = services;
  const guard = createGuard(tls, node, { logger, metrics });
  const limiters = new RateLimiters(config.rates, systemClock);
  const startUp = new StartUp(node);
  const common = { guard, limiters, logger };
  const redis = redisListener(config, services, { ...common, node, startUp, tls, steps });
  steps.subscribers = (audience) => redis.services.pubsub.subscribers(audience);
  const inspector = new ItemInspector({ ...services, data: redis.services.dispatcher });
  const local = { inspector, exports: new ShardExports(node), reload: () => reload.run() };
  const connections = () => visibleClients(redis.services, undefined);
  const tokenUses = new TokenUses({ node, guard, connections });
  const grpc = new GrpcServer({
    context: {
      ...common,
      clock: systemClock,
      errors: node.errors,
      queue: queueOf(backend.admin),
      hasOriginLimit: (namespace) => node.origin(namespace) !== undefined,
    },
    transport,
    clients: redis.services.otherClients,
    memory: redis.memory,
    cache: { keys: data.keys, region: config.region, map: () => node.map() },
    services,
    topology: topologyOf(node),
    admin: { tokenUses, ...backend, ...local, ...redisStatus(redis, config, tls !== undefined) },
    origins,
    imports: { gate: data.imports, redis },
    relay: relayOf(node, config, tls?.material),
  });
  const items = { ...data, inspector };
  const webUi = createConsole({ node, backend, meter, guard, items, redis, isSecure: !!tls });
  const meters = { transport, metrics, meter, syncs, byNamespace: config.namespaceMetrics };
  const links = services.linkHealth;
  const sources = { cache, flushes: origins.flushes, links, admin: backend.admin, ...meters };
  const commands = restApiOf(node, grpc, backend.admin, { redis, guard, limiters });
  const buffers = { memory: redis.memory, logger };
  const http = httpServer(node, { ...sources, buffers, guard, console: webUi, commands, startUp });
  await grpc.listen(config.listen, tls?.tlsListener);
  if (config.http !== "")
    await http.listen(config.http, tls && ((listener) => tls.tlsListener.wrap(listener)));
  const stopRetries = await openRedisListeners(redis, config, logger);
  node.onTick(() =>
    grpc.health.set(notReadyReason(node, startUp) ? "NOT_SERVING" : "SERVING", servesStale(node)),
  );
  node.start();
  retention.start(deletions);
  const unwatch = watchDescriptors(logger);
  const unwatchDisk = watchDiskRoom(node, config.data);
  const stopAdaptingLeases = adaptLeases(node, backend.admin, systemClock);
  logStart(config, logger);
  reconcileFlags(node, config, tls?.material);
  const stop = async (): Promise<void> => {
    unwatch();
    unwatchDisk();
    stopAdaptingLeases();
    stopRetries();
    // Close the listeners first, while the node can still forward their requests.
    await Promise.all([grpc.close(), http.close(), redis.close()]);
    node.stop();
    transport.close();
    tls?.material[Symbol.dispose]();
    await opened.close();
    logger.info("node stopped");
    logger.flush();
  };
  return { node, logger, ...stopSteps(node, { grpc, redis }, stop) };
}

function logStart(config: NodeConfig, logger: NodeParts["logger"]): void {
  const warning = securityWarning(config);
  if (warning !== undefined) logger.warn(warning);
  logger.info("node started", { listen: config.listen, http: config.http });
}

/** Reports the flags that do not apply, and takes the addresses that `--join` can supply. */
function reconcileFlags(
  node: NodeDriver,
  config: StartConfig,
  material: RelayBackend["material"],
): void {
  const { start, ports } = node.options;
  const warn = (line: string): void => {
    ports.logger.warn(line);
    config.print?.(line);
  };
  for (const line of start.warnings) warn(line);
  warnOfIgnoredFlags(node, config, warn);
  if (start.kind !== "member") return;
  refreshAddresses(node, { config, material }, warn).catch((error: unknown) => {
    warn(`cannot query the cluster for its addresses: ${String(error)}`);
  });
}

function queueOf(
  { delays }: { readonly delays: DelayMeter },
  share = new TurnBudget(),
): RequestQueue {
  return new RequestQueue({ share, delays, clock: systemClock });
}

function restApiOf(
  node: NodeDriver,
  grpc: GrpcServer,
  admin: { readonly delays: DelayMeter },
  parts: {
    readonly redis: RedisListener;
    readonly guard: AccessGuard;
    readonly limiters: RateLimiters;
  },
): RestApi {
  const nodes = () => [...node.state.nodes.values()].filter(({ state }) => state !== "GONE");
  const queue = queueOf(admin, parts.redis.share);
  const clients = parts.redis.services.otherClients;
  return new RestApi({ ...parts, clients, nodes, queue, calls: new ApiCalls(grpc.httpServices) });
}

function relayOf(
  node: NodeDriver,
  { id: self, peers }: NodeConfig,
  material: RelayBackend["material"],
): RelayBackend {
  const addressOf: RelayBackend["addressOf"] = (id) => {
    const member = node.state.nodes.get(id);
    if (member === undefined || member.state === "GONE") return undefined;
    return peers.get(id) ?? member.address;
  };
  return { self, clusterId: () => node.state.clusterId ?? "", addressOf, material };
}

function topologyOf(node: NodeDriver): ConstructorParameters<typeof GrpcServer>[0]["topology"] {
  const { self, machine } = node;
  return { self, state: () => node.state, onState: (listener) => machine.listen(listener) };
}

function openDiskPorts(
  { data }: NodeConfig,
  { store, checkpoint }: OpenDirectory,
  syncs: Latencies,
  node: () => NodeDriver,
) {
  const journalFiles = new JournalDirectory(data);
  const retention = new CheckpointRetention({
    files: new OldCheckpoints(data),
    current: checkpoint,
    node,
    onSetAside: () => journalFiles.refreshSetAside(),
  });
  const { checkpoints } = retention;
  return {
    logStore: timedLogStore(store, systemClock, syncs),
    checkpoints,
    journalFiles,
    retention,
  };
}

function httpServer(
  node: NodeDriver,
  {
    cache,
    flushes,
    links,
    guard,
    metrics,
    meter,
    syncs,
    console,
    commands,
    buffers,
    byNamespace,
    transport,
    startUp,
    admin,
  }: {
    readonly admin: { readonly delays: DelayMeter };
    readonly startUp: StartUp;
    readonly transport: Pick<TcpPeerTransport, "measure">;
    readonly commands: RestApi;
    readonly buffers: BufferAccounting;
    readonly byNamespace: boolean;
    readonly flushes: Flushes;
    readonly links: () => readonly LinkHealth[];
    readonly syncs: Latencies;
    readonly meter: RequestMeter;
    readonly console: Console;
    readonly cache: CacheService;
    readonly guard: AccessGuard;
    readonly metrics: PrometheusMetrics;
  },
): HttpServer {
  const requests = new RequestGauges(meter, byNamespace);
  metrics.addDurations("holdfast_request_seconds", () => requests.durations());
  metrics.addDurations("holdfast_raft_sync_seconds", () => [{ labels: {}, latencies: syncs }]);
  const journalSyncs = [{ labels: {}, latencies: node.disk.journalSyncs }];
  metrics.addDurations("holdfast_journal_sync_seconds", () => journalSyncs);
  const cluster = new ClusterGauges(node, admin.delays);
  const exclusion = new ExclusionDetector(node);
  metrics.gauge("holdfast_build_info", 1, { version: releaseVersion(), node: node.self });
  return new HttpServer({
    errors: node.errors,
    guard,
    console,
    commands,
    buffers,
    notReady: () => notReadyReason(node, startUp),
    unhealthy: (isLate) => unhealthyReason(node, isLate),
    metricsType: metrics.contentType,
    isOutside: () => exclusion.isExcluded,
    metrics: async (seen) => {
      await measureNode(node, { cache, metrics, byNamespace });
      measureFlushes(flushes, metrics);
      measureLinks(links(), metrics);
      transport.measure();
      cluster.measure(metrics);
      requests.measure(metrics);
      return metrics.render(seen);
    },
  });
}

function redisListener(
  config: NodeConfig,
  { forwarder, data, slots, backend, fastPathFor }: NodeServices<messages.v1.OriginWorker>,
  {
    startUp,
    tls,
    steps,
    ...parts
  }: Pick<RedisListenerOptions, "limiters" | "guard" | "logger" | "node"> & {
    readonly startUp: StartUp;
    readonly tls: Awaited<ReturnType<typeof openTls>>;
    readonly steps: StepEngine;
  },
): RedisListener {
  return new RedisListener({
    ...parts,
    ...data,
    slots,
    plain: fastPathFor("redis"),
    checkLargeScript: steps.checkLargeScript,
    forwarder,
    statistics: backend.statistics,
    admin: backend.admin,
    secured: tls && ((listener) => tls.tlsListener.wrap(listener)),
    clock: systemClock,
    version: releaseVersion(),
    advertised: config.redis === "" ? "" : advertisedListener(config.redis, config.advertise),
    isReady: () => !startUp.isLoading,
  });
}

function stopSteps(
  node: NodeDriver,
  { grpc, redis }: { readonly grpc: GrpcServer; readonly redis: RedisListener },
  stop: () => Promise<void>,
): Pick<RunningNode, "shutDown" | "stop"> {
  let result: Promise<StopResult> | undefined;
  let stopped: Promise<void> | undefined;
  const drainClients = (done: () => void): void => void redis.close().then(done, done);
  return {
    shutDown: (request) => {
      grpc.health.set("NOT_SERVING");
      // When the whole cluster stops, the clients have nowhere else to go.
      const steps = request.handsOver ? { ...request, drainClients } : request;
      result ??= new Promise((done) => node.shutDown(steps, done));
      return result;
    },
    stop: () => {
      stopped ??= stop();
      return stopped;
    },
  };
}

function nodeOptions(
  config: StartConfig,
  { start }: OpenDirectory,
  {
    ports,
    steps,
  }: { readonly ports: Omit<NodeOptions["ports"], "stepRunner">; readonly steps: StepEngine },
  onFatal: NodeOptions["onFatal"],
): NodeOptions {
  return {
    self: start.self,
    address: config.advertise,
    listen: config.listen,
    httpAddress: config.http === "" ? "" : advertisedListener(config.http, config.advertise),
    region: config.region,
    zone: config.zone,
    memoryBytes: config.witness ? 0 : config.memoryBytes,
    trustsOutages: config.trustsOutages,
    joined: joinAddressesOf(config).length > 0,
    peers: config.peers,
    // A voter that never registered has no address that the cluster could give to joining nodes.
    firstAddresses: new Map(
      [...config.voters, ...config.founders].map(({ id, address }) => [id, address]),
    ),
    expectedNodes: config.nodes,
    settings: {
      ...settingsForLease(config.leaseMs),
      ...(config.oneSlot && { oneSlotDatabases: true }),
    },
    shardCount: config.shards,
    raftConfig: { ...defaultRaftConfig, ...timingForLease(config.leaseMs) },
    seed: randomBytes(4).readUInt32LE(),
    busyShare: utilizationMeter(),
    engine: createCacheEngine({
      memory: memoryFor(config),
      steps: steps.program,
    }),
    start,
    ports: { ...ports, stepRunner: steps.runner },
    onFatal,
  };
}

/** Pages must be small: each size class may leave one half empty. */
function memoryFor({ memoryBytes: bytesMax, preallocates = false }: StartConfig): ArenaOptions {
  const pageBytes = 2 ** Math.floor(Math.log2(bytesMax / pagesMin));
  return {
    bytesMax,
    pageBytes: Math.min(pageBytesMax, Math.max(pageBytesMin, pageBytes)),
    // Smaller regions may come from memory that the system's allocator has to clear.
    preallocates: preallocates && pageBytes >= pageBytesMax,
  };
}
