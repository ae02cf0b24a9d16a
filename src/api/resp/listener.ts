// A node's Redis listeners. On the cluster port, clients route requests themselves, as with Redis
// Cluster; on the proxy port, this node forwards requests to the right primary.

import { createServer, type Server, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { Random } from "../../base/random.js";
import type { NodeDriver } from "../../driver/node.js";
import type { AllowedNamespaces } from "../../model/access.js";
import { denialReason } from "../../model/access.js";
import type { ShardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { findUser } from "../../model/user.js";
import { onCertificateEnding } from "../../platform/certificate-watch.js";
import { openFilesMax, sparingDescriptors } from "../../platform/descriptor-watch.js";
import type { OnSocket } from "../../platform/tls-listener.js";
import type { Clock } from "../../ports/clock.js";
import type { Logger } from "../../ports/logger.js";
import { ReplyWriter } from "../../protocol/resp/reply-writer.js";
import { keysOf } from "../../redis/commands/command.js";
import { CommandIndex } from "../../redis/commands/command-index.js";
import { type Args, bytesOf, textOf } from "../../redis/types/args.js";
import type { AdminService } from "../../service/admin/admin-service.js";
import { type NamespaceStatistics, statsByRole } from "../../service/admin/namespace-statistics.js";
import type { RunForwarder } from "../../service/batch/run-forwarder.js";
import type { ClientCache } from "../../service/client-cache.js";
import type { FastPath } from "../../service/fast-path.js";
import { saturatedError } from "../../service/forward-pacer.js";
import type { ImportGate } from "../../service/import/import-gate.js";
import type { InvalidationService } from "../../service/invalidation/invalidation.js";
import type { KeyScan } from "../../service/key-scan.js";
import type { SingleSlotNamespaces } from "../../service/single-slot-namespaces.js";
import { ClientMemory } from "../admission/client-memory.js";
import { ConnectedClients } from "../admission/connected-clients.js";
import type { AccessGuard } from "../admission/guard.js";
import type { RateLimiters } from "../admission/rate-limiter.js";
import { TurnBudget } from "../admission/turn-budget.js";
import { allCommands } from "./all-commands.js";
import { BatchExecutor } from "./batch/batch-executor.js";
import { CommandBatch } from "./batch/command-batch.js";
import { DeferredReplies } from "./batch/deferred-replies.js";
import { JoinedWrites } from "./batch/joined-writes.js";
import type { Client, Services } from "./client.js";
import { clientLines } from "./client-list.js";
import { ClusterView } from "./cluster-view.js";
import { CommandDispatcher } from "./command-dispatch.js";
import { CommandStats } from "./command-stats.js";
import { Completion } from "./completion.js";
import { Connection } from "./connection.js";
import type { SharedDeps } from "./connection-options.js";
import { type Database, Databases } from "./databases.js";
import { directSocket } from "./direct-socket.js";
import { HoldRequests } from "./hold-requests.js";
import { Keyspace } from "./keyspace.js";
import type { MaybeAsync } from "./maybe-async.js";
import { NamespaceMetaCache } from "./namespace-meta.js";
import { awaitedKeys, NodeInfo } from "./node-info.js";
import { type PeerRequest, Peers, type PubSubMessage } from "./peers.js";
import { ExpiryReports } from "./push/expiry-reports.js";
import { Notifications, notificationKey } from "./push/notifications.js";
import { PubSub } from "./push/pubsub.js";
import { Tracking } from "./push/tracking.js";
import { TrackingFeed } from "./push/tracking-feed.js";
import { Readiness } from "./readiness.js";
import { Rejections } from "./rejections.js";
import { type BackgroundCheck, ScriptStore } from "./script-store.js";
import { liveSettings, Settings } from "./settings.js";
import type { Transport, TunneledClient } from "./transport.js";

export type RedisListenerOptions = {
  readonly node: NodeDriver;
  readonly cache: ClientCache;
  readonly plain: FastPath;
  readonly forwarder: RunForwarder;
  readonly invalidations: Pick<InvalidationService, "invalidate" | "polls">;
  readonly keys: Pick<KeyScan, "scan">;
  readonly imports: ImportGate;
  readonly slots: SingleSlotNamespaces;
  readonly statistics: Pick<NamespaceStatistics, "query">;
  readonly admin: Pick<AdminService, "change" | "read">;
  readonly guard: AccessGuard;
  readonly limiters: RateLimiters;
  /** Wraps connections in TLS. If absent, they are plaintext. */
  readonly secured?: ((onSocket: OnSocket) => OnSocket) | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The version of this release. */
  readonly version: string;
  /** The advertised "host:port" of the cluster port; empty if there is none. */
  readonly advertised: string;
  readonly isReady: () => boolean;
  readonly checkLargeScript?: BackgroundCheck;
};

type PortKind = "cluster" | "proxy";

/** The idle time after which a keepalive probe is sent. */
const keepAliveMs = 60_000;
/** File descriptors reserved for the rest of the node. */
const reservedFiles = 2048;

export class RedisListener {
  readonly #options: RedisListenerOptions;
  readonly #services: Services;
  readonly #peers: Peers;
  readonly #rejections: Rejections;
  readonly #clients = new Map<number, Connection>();
  readonly #clientsMax: number;
  readonly #servers: Server[] = [];
  readonly #openPorts = new Set<PortKind>();
  readonly #deferred = new DeferredReplies();
  readonly #shared: SharedDeps;
  readonly #connections = { accepted: 0, rejected: 0 };
  /** Starts at a random value, since CLIENT LIST on the proxy port merges all nodes' clients. */
  #lastId: number;
  #isClosing = false;

  constructor(options: RedisListenerOptions) {
    const { limiters, plain, guard, logger, forwarder } = options;
    const writer = new ReplyWriter();
    const random = new Random(options.node.options.seed);
    this.#lastId = random.between(1, 4095) * 2 ** 28;
    this.#options = options;
    const executor = new BatchExecutor(plain, random, () => Date.now(), options.node.errors);
    forwarder.executor = executor;
    this.#shared = {
      limiters,
      guard,
      logger,
      isSecure: options.secured !== undefined,
      errors: options.node.errors,
      writer,
      forwarder,
      batch: new CommandBatch(executor, forwarder, writer),
      joins: new JoinedWrites(),
      index: new CommandIndex(allCommands),
      traffic: { bytesIn: 0, bytesOut: 0 },
      share: new TurnBudget(),
      memory: new ClientMemory(options.clock),
    };
    const files = openFilesMax() ?? Number.POSITIVE_INFINITY;
    const usable = Math.max(Math.floor(files / 2), files - reservedFiles);
    this.#clientsMax = Math.min(limits.respClientsMax, usable);
    this.#rejections = new Rejections({ ...options, metrics: options.node.options.ports.metrics });
    this.#peers = this.#createPeers();
    this.#services = this.#createServices();
    guard.onAccessChange(() => {
      for (const client of this.#clients.values()) client.recheckAccess();
    });
  }

  /** Listens on "host:port". @throws {Error} when the address cannot be bound */
  listen(kind: PortKind, address: string): Promise<void> {
    const colon = address.lastIndexOf(":");
    const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
    const accept = (socket: Socket): void => this.#accept(socket, kind, address);
    const secure = this.#options.secured?.(accept);
    const keepAlive = { keepAlive: true, keepAliveInitialDelay: keepAliveMs };
    const options = {
      noDelay: true,
      allowHalfOpen: true,
      pauseOnConnect: secure === undefined,
      ...keepAlive,
    };
    const server = createServer(options, sparingDescriptors(secure ?? accept));
    return new Promise((resolve, reject) => {
      server.once("error", reject);
      server.listen({ host, port: Number(address.slice(colon + 1)), backlog: 1024 }, () => {
        server.off("error", reject);
        this.#servers.push(server);
        this.#openPorts.add(kind);
        resolve();
      });
    });
  }

  /**
   * Ends all connections. Every request that has started gets its reply first, so a client may
   * resend the others. Active clients get a grace period, in which they are redirected to other
   * nodes.
   */
  async close(): Promise<void> {
    this.#isClosing = true;
    for (const server of this.#servers.splice(0)) server.close();
    const startedAt = performance.now();
    const arrivals = new Map<Connection, number>();
    while (this.#clients.size > 0) {
      const ms = performance.now() - startedAt;
      for (const client of this.#clients.values()) {
        const limitMs = client.isRunning ? limits.defaultDeadlineMs : drainMs;
        if (ms > drainMs + limitMs) client.destroy();
        else if (ms > drainMs || arrivals.get(client) === client.chunksReceived) client.end();
        arrivals.set(client, client.chunksReceived);
      }
      await delay(idleMs);
      if (ms > drainMs + limits.defaultDeadlineMs) return;
    }
  }

  /** The clients' time budget per turn. HTTP requests queue for it. */
  get share(): TurnBudget {
    return this.#shared.share;
  }

  /** The buffers of all clients, including those of the other listeners. */
  get memory(): ClientMemory {
    return this.#shared.memory;
  }

  /** For the console and `cachectl`, which inspect items, clients and the slow log. */
  get services(): Pick<
    Services,
    "clients" | "otherClients" | "dispatcher" | "databases" | "pubsub" | "stats"
  > {
    return this.#services;
  }

  /**
   * Cluster-wide counts by reason of last hour's rejections that Redis might have accepted.
   * @param visible the namespaces to count; undefined means all
   */
  async rejections(visible: AllowedNamespaces | undefined): Promise<Record<string, number>> {
    const namespaces = this.#services.databases.namespaces().filter((name) => visible?.has(name));
    const viewer = visible && { user: "", namespaces };
    const rows = await this.#peers.rows({ of: "rejection", names: [], viewer });
    return Object.fromEntries(rows.map(({ name, count }) => [textOf(name), count]));
  }

  /** Whether there is a command of this name. */
  hasCommand(name: string): boolean {
    const bytes = bytesOf(name);
    return this.#shared.index.find(bytes, 0, bytes.length) !== undefined;
  }

  /** @throws {CacheError} OVERLOADED if a command that may write needs an overloaded link */
  checkLinks(namespace: string, args: Args): void {
    const { forwarder, slots } = this.#options;
    const [name = bytesOf("")] = args;
    const command = this.#shared.index.find(name, 0, name.length);
    if (command?.writes !== true) return;
    for (const key of keysOf(command, args)) {
      const peer = forwarder.pacer.peerOf(slots.slotsOf(namespace)(key));
      if (peer !== undefined && forwarder.pacer.isOverloaded(peer)) throw saturatedError(peer);
    }
  }

  /** Whether any write is waiting for a link. */
  get isPacing(): boolean {
    return this.#options.forwarder.pacer.isPacing;
  }

  /** The database with this number. @throws {CommandError} when there is none */
  database(number: string): Database {
    return this.#services.databases.parseIndex(bytesOf(number), "proxy");
  }

  /** Whether replicas may serve reads in the namespace. */
  isReadNearby(namespace: string): boolean {
    return this.#services.keyspace.isReadNearby(namespace);
  }

  /**
   * Serves a client of another listener, which supplies RESP requests and receives the replies.
   * Returns the error text if the client is rejected.
   */
  open(wire: Transport, localAddress: string, tunnel: TunneledClient): Connection | string {
    if (this.#isClosing) return "LOADING this node is stopping";
    if (this.#clients.size >= this.#clientsMax) return "ERR max number of clients reached";
    const id = ++this.#lastId;
    const options = { id, kind: "proxy", localAddress, services: this.#services, tunnel } as const;
    return this.#register(wire, new Connection(wire, options, this.#shared));
  }

  #accept(socket: Socket, kind: PortKind, localAddress: string): void {
    // A client that disconnects midway is not a server error.
    socket.on("error", () => undefined);
    if (this.#clients.size >= this.#clientsMax) {
      this.#connections.rejected++;
      socket.end("-ERR max number of clients reached\r\n", () => socket.destroy());
      return;
    }
    const wire =
      this.#options.secured === undefined ? directSocket(socket, this.#deferred) : socket;
    const connection = this.serve(wire, kind, localAddress);
    onCertificateEnding(socket, () => connection.end());
  }

  /** Serves a client that has connected to one of the ports. */
  serve(wire: Transport, kind: PortKind, address: string): Connection {
    this.#openPorts.add(kind);
    const options = { id: ++this.#lastId, kind, localAddress: address, services: this.#services };
    return this.#register(wire, new Connection(wire, options, this.#shared));
  }

  #register(wire: Transport, connection: Connection): Connection {
    this.#connections.accepted++;
    this.#clients.set(connection.id, connection);
    wire.once("close", () => {
      this.#clients.delete(connection.id);
      connection.closed();
    });
    return connection;
  }

  #createPeers(): Peers {
    const { node, advertised, clock } = this.#options;
    return new Peers({
      self: node.self,
      calls: node.calls,
      clock,
      timers: node.options.ports.timers,
      map: () => node.map(),
      // Do not redirect clients to a port that could not be bound.
      address: () => (this.#openPorts.has("cluster") ? advertised : ""),
      isConnected: (id) => node.options.ports.transport.peerInfo(id) !== undefined,
      holdsLease: () => node.holdsLease(),
      leader: () => node.leader,
      receive: (request) => this.#receive(request),
      rows: ({ of, names, viewer }) => {
        if (of === "rejection") {
          const counts = this.#rejections.recent(viewer?.namespaces);
          return counts.map(([name, count]) => ({ name: bytesOf(name), count }));
        }
        if (of !== "client") return this.#services.pubsub.rows(of, names, viewer);
        return clientLines(this.#services, viewer).map((line) => ({
          name: bytesOf(line),
          count: 1,
        }));
      },
    });
  }

  #createServices(): Services {
    const { node, cache, admin, clock, slots } = this.#options;
    const { advertised, version, imports, plain } = this.#options;
    const { self, calls, bootId } = node;
    const map = () => node.map();
    const shared = { self, calls, clock, map };
    const peers = this.#peers;
    node.onTick((now) => peers.tick(now));
    const cluster = this.#createClusterView();
    const readiness = new Readiness(node, this.#clients);
    node.onTick((now) => readiness.tick(now));
    const pubsub = this.#createPubSub(cluster);
    const databases = new Databases({ node, admin, clock });
    const { tracking, notifications } = this.#createNotifiers(pubsub, databases);
    const stats = new CommandStats(this.#rejections);
    const publish = (message: PubSubMessage): void => void pubsub.send([message]);
    const completion = new Completion({ stats, meter: plain.meter, notifications, publish });
    const dispatcher = new CommandDispatcher({
      completion,
      ...shared,
      engine: node.options.engine,
      cache,
      databases,
      imports,
      meta: new NamespaceMetaCache({
        state: () => node.state,
        databases,
        imports,
        slots,
        hasEventSubscribers: () => pubsub.remote.hasEventSubscribers(),
      }),
      holds: new HoldRequests(node, clock),
      leaseWaitMs: () => node.state.settings.leaseWaitMs,
      leads: (slot) => plain.leads(slot),
      processName: `wait-${bootId}`,
      slots,
      tracking,
      addressOf: (id) => peers.addressOf(id),
      isThrottled: () => node.isThrottled,
      primaryOf: (slot) => {
        const { shards, slotTable } = map();
        const shard = shards[slotTable[slot] ?? -1];
        return shard?.primary?.node === self ? node.shard(shard.id) : undefined;
      },
    });
    const keyspace = new Keyspace({ ...this.#options, cluster, databases });
    const port = Number(advertised.slice(advertised.lastIndexOf(":") + 1)) || 0;
    const scripts = new ScriptStore(peers, this.#options.checkLargeScript);
    const parts = { databases, tracking, scripts, stats, pubsub };
    const snapshot = () => this.#snapshot();
    const info = new NodeInfo({ ...parts, version, port, notifications, runId: bootId, snapshot });
    node.onTick((now) => info.tick(now));
    return {
      ...parts,
      dispatcher,
      fastPath: plain,
      completion,
      keyspace,
      cluster,
      readiness,
      info,
      settings: new Settings(liveSettings(stats, tracking)),
      commands: allCommands,
      clients: this.#clients as ReadonlyMap<number, Client>,
      otherClients: new ConnectedClients(stats, () => ++this.#lastId),
    };
  }

  #createNotifiers(
    pubsub: PubSub,
    databases: Databases,
  ): { tracking: Tracking; notifications: Notifications } {
    const { node, invalidations, clock, slots } = this.#options;
    const { timers } = node.options.ports;
    const source = {
      self: node.self,
      map: () => node.map(),
      clock,
      timers,
      polls: invalidations.polls,
    };
    const tracking = new Tracking(
      slots,
      (consumer) => new TrackingFeed(source, consumer),
      pubsub.remote,
    );
    const expiries = new ExpiryReports({
      recipients: pubsub.remote.expiryRecipients,
      send: (to, keys) => this.#peers.reportExpired(to, keys),
    });
    const notifications = new Notifications({ databases, slots, pubsub, expiries });
    node.options.engine.listen(notifications);
    return { tracking, notifications };
  }

  #createClusterView(): ClusterView {
    const { node } = this.#options;
    const { self } = node;
    const map = () => node.map();
    const isServed = (id: number): boolean => {
      const shard = map().shards[id];
      if (shard?.primary?.node === self) return node.shard(shard.id)?.confirmServing() === true;
      return shard?.primary !== undefined;
    };
    const cluster = new ClusterView({ self, map, peers: this.#peers, isServed });
    node.onTick(() => {
      if (this.#openPorts.has("cluster")) cluster.generation();
    });
    return cluster;
  }

  #createPubSub(cluster: ClusterView): PubSub {
    const { node, slots } = this.#options;
    const pubsub = new PubSub(this.#peers, (name, namespace) => {
      const user = findUser(node.state.users, name);
      return (
        user !== undefined &&
        denialReason({ kind: "user", name, grants: user.grants }, "read", namespace) === undefined
      );
    });
    node.onTick((now) => pubsub.remote.tick(now));
    pubsub.isForOtherNode = (published) => {
      const key =
        node.state.settings.redisEvents === "node" ? notificationKey(published) : undefined;
      if (key === undefined) return false;
      const shard = node.map().slotTable[slots.slotsOf(published.namespace ?? "")(key)];
      return !cluster.advertises(shard as ShardId);
    };
    return pubsub;
  }

  /** Executes a request from another node's listener. */
  #receive(request: PeerRequest): MaybeAsync<number> {
    const { pubsub, scripts } = this.#services;
    switch (request.kind) {
      case "address":
      case "unused-1":
      case "unused-4":
        return 0;
      case "messages":
        return pubsub.deliver(request.messages);
      case "subscribers":
        pubsub.remote.receive(request);
        return 0;
      case "table-lease":
        return pubsub.remote.grantLease(request).then(Number);
      case "expired":
        this.#services.tracking.onExpired(request.keys);
        return 0;
      case "script":
        scripts.pin(request.source);
        return 0;
      case "forget-scripts":
        scripts.flush();
        return 0;
    }
  }

  #snapshot(): ReturnType<ConstructorParameters<typeof NodeInfo>[0]["snapshot"]> {
    const { node, isReady } = this.#options;
    const items = new Map<string, number>();
    const sums = { hits: 0, misses: 0, evicted: 0, expired: 0 };
    for (const { isPrimary, stats, times } of statsByRole(node)) {
      sums.hits += stats.hits * times;
      sums.misses += stats.misses * times;
      sums.evicted += stats.evictedForBytes * times;
      sums.expired += stats.expirations * times;
      if (isPrimary) items.set(stats.name, (items.get(stats.name) ?? 0) + stats.items * times);
    }
    return {
      ...sums,
      items,
      ...this.#connections,
      clients: this.#clients.size,
      waiting: [...this.#clients.values()].filter((one) => one.waits.isWaiting).length,
      clientsMax: this.#clientsMax,
      clientBytes: this.#shared.memory.bytes,
      subscribers: [...this.#clients.values()].filter((one) => one.isSubscriber).length,
      ...awaitedKeys(this.#clients.values()),
      watching: [...this.#clients.values()].filter((one) => one.watched.length > 0).length,
      ...this.#shared.traffic,
      memoryUsed: node.options.engine.bytesUsed(),
      memoryMax: node.options.memoryBytes,
      isReady: isReady(),
    };
  }
}

/** The time for busy clients to receive their last replies and move to another node. */
const drainMs = 500;
/** A client that has sent nothing for this long counts as idle. */
const idleMs = 15;
