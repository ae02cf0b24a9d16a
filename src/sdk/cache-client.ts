// `connect` and `CacheClient`, the entry point of the SDK. The client owns the connections, the
// shard map and the in-flight operations, and creates the namespace and admin clients.

import { setTimeout as delay } from "node:timers/promises";
import type { Client } from "@grpc/grpc-js";
import { CacheError } from "../model/cache-error.js";
import { IdentitySource } from "../model/identity-source.js";
import type { NodeId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { SlotSequences } from "../model/slot-sequences.js";
import { AdminClient } from "./admin/admin-client.js";
import { ChannelPool, type ChannelPoolDeps, channelTo } from "./call/channel-pool.js";
import { InFlightWrites } from "./call/in-flight-writes.js";
import { NodeHealth } from "./call/node-health.js";
import { NodeStreams } from "./call/node-streams.js";
import { ClusterReachability, runUnlessDown } from "./call/reachability.js";
import { RelayRoutes } from "./call/relay-routes.js";
import { dataBackoff, RetryBudget, slowBackoff } from "./call/retry-policy.js";
import { SecureChannels } from "./call/secure-channel.js";
import { Turn } from "./call/turn.js";
import { VerifiedPool } from "./call/verified-pool.js";
import { type Codec, codecOf } from "./codec.js";
import { type ClientEvents, type ClientStatus, Events } from "./events.js";
import { type ClientDeps, namespaceClient } from "./failover/failover-namespace.js";
import { RegionFailover } from "./failover/region-failover.js";
import { checkInvalidateOptions, type InvalidateOptions, Invalidator } from "./invalidator.js";
import { tagList } from "./item-fields.js";
import { KeyScanner } from "./key-scanner.js";
import { Fallback } from "./load/fallback.js";
import { MeasuredRegion, pingMs } from "./map/measured-region.js";
import { Router } from "./map/router.js";
import type { ClusterMap, ShardView } from "./map/shard-view.js";
import { TopologyWatcher } from "./map/topology.js";
import { checkMethodOptions } from "./method-options.js";
import type { NamespaceClient } from "./namespace-client.js";
import { NamespaceClients } from "./namespace-clients.js";
import { HotKeys, hotTickMs } from "./near/hot-keys.js";
import { KeyWatches } from "./near/key-watches.js";
import { NearCache, type NearSettings, type NearStats, nearTickMs } from "./near/near-cache.js";
import { nearConnections } from "./near/near-connection.js";
import { nextTick } from "./next-tick.js";
import {
  type ClientSettings,
  type ConnectOptions,
  fallbackOptions,
  resolveOptions,
} from "./options.js";
import { backgroundRequests, keepConnecting } from "./outage/background-requests.js";
import { dropReporter } from "./outage/drop-reporter.js";
import { Outages } from "./outage/outages.js";
import { everyNamespace } from "./outage/replayer.js";
import type { Receipt } from "./receipt.js";
import { Session } from "./session.js";
import { sharedClient, sharingKeyOf } from "./shared-clients.js";
import { invalidateEverywhere } from "./tags-everywhere.js";
import { CallWatch } from "./telemetry/call-watch.js";
import { Telemetry } from "./telemetry/telemetry.js";
import { checkOptions } from "./unknown-options.js";

const turn = new Turn();
const now = (): number => turn.now();

/** The clock is read again after this many near cache hits in one event loop turn. */
const nearHitsPerCheck = 64;

/** Memory for the hot keys of one namespace, if the application has no near cache. */
const hotBytes = 4 * 1024 * 1024;

/** An active client connects to every node in advance, in clusters up to this size. */
const preconnectMax = 32;
/** Milliseconds over which all clients spread their connections to a new node. */
const preconnectJitterMs = 2000;

/** The connection settings. @throws {CacheError} INVALID_ARGUMENT when a TLS file is unusable */
function connectionSettingsOf({
  proxy,
  security,
}: ClientSettings): Pick<ChannelPoolDeps, "make" | "socket"> {
  const secure = security && new SecureChannels(security);
  const socket: ChannelPoolDeps["socket"] = (address) => ({
    tls: secure?.securityFor(address),
    authorization: secure?.authorization(),
  });
  return {
    make: (address, signal) => channelTo(address, { proxy, secure, signal }),
    // Only gRPC can connect through the proxy named in the environment.
    socket: proxy ? undefined : socket,
  };
}

function nearCacheOf(
  settings: NearSettings,
  name: string,
  pool: VerifiedPool,
  router: Router,
  follows?: (shard: ShardView) => boolean,
): NearCache {
  let hits = 0;
  // A loop of near cache hits may never yield, but the cached time must still advance.
  const near = (): number => (++hits % nearHitsPerCheck === 0 ? turn.freshNow() : turn.now());
  return new NearCache({
    settings,
    clientId: name,
    router,
    connect: nearConnections(pool),
    now: near,
    ...(follows === undefined ? {} : { follows }),
  });
}

/** The ping timeout in milliseconds. */
const responseMsMax = 1000;

function keyWatchesOf(clientId: string, pool: VerifiedPool, router: Router): KeyWatches {
  return new KeyWatches({ clientId, router, now, connect: nearConnections(pool) });
}

async function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  // An abort ends the sleep early. The caller checks the signal itself.
  await delay(ms, undefined, signal === undefined ? {} : { signal }).catch(() => undefined);
}

/**
 * The application API of {@link CacheClient}. `FakeCache` in `holdfast/testing` implements it too.
 */
export type Cache = AsyncDisposable &
  Pick<CacheClient, "namespace" | "invalidateTags" | "session" | "on" | "close">;

/** A client of one cluster, usually created by {@link connect}. Close it when you are done. */
export class CacheClient implements AsyncDisposable {
  readonly #settings: ClientSettings;
  readonly #health = new NodeHealth();
  readonly #pool: VerifiedPool;
  readonly #connectionSettings: Pick<ChannelPoolDeps, "make" | "socket">;
  readonly #events = new Events();
  readonly #router: Router;
  readonly #topology: TopologyWatcher;
  readonly #reachability: ClusterReachability;
  readonly #fallback = new Fallback();
  readonly #outages: Outages;
  readonly #measuredRegion: MeasuredRegion;
  readonly #ownWrites = new SlotSequences();
  readonly #inFlight = new InFlightWrites();
  /** The cluster that the sequence numbers of this client's own writes belong to. */
  #clusterId = "";
  readonly #streams: NodeStreams;
  readonly #deps: ClientDeps;
  readonly #namespaces = new NamespaceClients();
  /** The clients of the `fallback` clusters. */
  readonly #fallbacks: readonly CacheClient[];
  #isClosed = false;
  readonly #near: NearCache | undefined;
  readonly #hot: HotKeys;
  readonly #watches: KeyWatches;
  #hotTicks: NodeJS.Timeout | undefined;
  #nearTicks: NodeJS.Timeout | undefined;
  /** Addresses of all nodes in the latest map. */
  #memberAddresses: ReadonlySet<string> = new Set();
  /** Addresses with an open or pending connection. */
  readonly #preconnected = new Set<string>();
  /** The admin API: cluster status, nodes, shards, namespaces, users and history. */
  readonly admin: AdminClient;

  /** Creates an unconnected client; call {@link start} next. Prefer {@link connect}. */
  // tidy: wiring, it only constructs the client's parts
  constructor(options: ConnectOptions = {}) {
    const settings = resolveOptions(options);
    this.#settings = settings;
    this.#fallbacks = fallbackOptions(options).map((one) => new CacheClient(one));
    const telemetry = settings.telemetry && new Telemetry(settings.telemetry);
    this.#connectionSettings = connectionSettingsOf(settings);
    const pool = this.#verifiedPool(this.#channels(telemetry), this.#health);
    this.#pool = pool;
    const router = new Router(settings.endpoints, this.#health, settings);
    const topology = new TopologyWatcher({ pool, router, backoff: slowBackoff, now, sleep });
    this.#health.onSuspect = (address) => {
      topology.avoid(address);
      this.#events.emit("suspect", { address });
    };
    topology.onChange = (map) => this.#onMapChange(map);
    const identities = new IdentitySource(settings.clientId);
    this.#streams = new NodeStreams({
      pool,
      health: this.#health,
      turn,
      tryTimeoutMs: settings.tryTimeoutMs,
      takesHints: settings.hotKeys,
      ackedUpTo: () => identities.ackedUpTo,
      onMapVersion: (version) => topology.observeVersion(version),
    });
    this.#router = router;
    this.#topology = topology;
    this.#near = settings.near && nearCacheOf(settings.near, settings.name, pool, router);
    this.#hot = this.#hotKeysOf(pool, router);
    this.#watches = keyWatchesOf(settings.name, pool, router);
    const relays = new RelayRoutes({ now, ping: this.#ping });
    const reachability = this.#reachabilityOf(relays);
    this.#reachability = reachability;
    this.#outages = this.#outagesOf(telemetry);
    const onRegion = (region: string) => router.setRegion(region);
    this.#measuredRegion = new MeasuredRegion({
      ping: (address) => pingMs({ pool, now }, address),
      now,
      configured: settings.region,
      onRegion,
    });
    const shared = { pool, router, settings, now, sleep, reachability };
    const deps: ClientDeps = {
      router,
      settings,
      now,
      near: this.#near,
      hot: settings.hotKeys ? this.#hot : undefined,
      streams: this.#streams,
      identities,
      events: this.#events,
      telemetry,
      watch: new CallWatch(this.#events, telemetry),
      budget: new RetryBudget({ now: now() }),
      reachability,
      relays,
      own: this.#ownWrites,
      backoff: dataBackoff,
      fallback: this.#fallback,
      outages: this.#outages,
      inFlight: this.#inFlight,
      invalidator: new Invalidator({
        ...shared,
        streams: this.#streams,
        trace: telemetry && (() => telemetry.current?.trace),
        relays,
        backoff: slowBackoff,
      }),
      keys: new KeyScanner({ ...shared, backoff: slowBackoff }),
    };
    this.admin = new AdminClient({ ...shared, backoff: slowBackoff, onFlushed: this.#onFlushed });
    this.#deps = { failover: this.#failoverOf(deps, telemetry), ...deps };
  }

  readonly #onFlushed = (namespace: string): void => this.#deps.failover?.recordFlush(namespace);

  readonly #ping = async (address: string): Promise<boolean> =>
    (await pingMs({ pool: this.#pool, now }, address, responseMsMax)) !== undefined;

  #reachabilityOf(relays: RelayRoutes): ClusterReachability {
    return new ClusterReachability({
      health: this.#health,
      nodes: this.#router,
      pingAny: () => this.#topology.fetch(),
      onChange: () => this.#outages.refresh(),
      now,
      ping: this.#ping,
      relays,
    });
  }

  #outagesOf(telemetry: Telemetry | undefined): Outages {
    const reportDropped = dropReporter(this.#events);
    for (const client of this.#fallbacks) client.on("invalidationDropped", reportDropped);
    return new Outages({
      ...backgroundRequests(() => this.#deps),
      now,
      router: this.#router,
      settings: this.#settings,
      reachability: this.#reachability,
      fallback: this.#fallback,
      inFlight: this.#inFlight,
      onStatus: (event) => this.#events.emit("status", event),
      onDropped: (event) => {
        const { namespace, keys, tags, reason } = event;
        telemetry?.recordDropped(namespace, keys.length + tags.length, reason);
        reportDropped(event);
      },
    });
  }

  #channels(telemetry: Telemetry | undefined): ChannelPool {
    return new ChannelPool({
      trace: telemetry && (() => telemetry.current?.trace),
      health: this.#health,
      now,
      isMember: (address) => this.#memberAddresses.size === 0 || this.#memberAddresses.has(address),
      ...this.#connectionSettings,
    });
  }

  #failoverOf(own: ClientDeps, telemetry: Telemetry | undefined): RegionFailover | undefined {
    if (this.#fallbacks.length === 0) return undefined;
    const clusters = [this, ...this.#fallbacks].map((client: CacheClient) => ({
      parts: client === this ? own : { ...client.#deps, events: this.#events, isFallback: true },
      pool: client.#pool,
      health: client.#health,
      admin: client.admin,
      open: (timeoutMs: number) => client.#open(client.#topology.fetch(timeoutMs)),
    }));
    const use = (active: number): void => {
      for (const [at, client] of this.#fallbacks.entries()) client.#near?.pause(at + 1 !== active);
    };
    use(0);
    return new RegionFailover(clusters, {
      onSwitch: ({ from, to, reason }) => {
        use(to);
        if (this.map.clusterId === "") this.#handOverQueue();
        telemetry?.recordFailover(to, reason);
        this.#events.emit("failover", { from, to, reason });
      },
      onDegraded: (event) => {
        telemetry?.recordDegraded(event.namespace, event.isDegraded);
        this.#events.emit("degraded", event);
      },
    });
  }

  /**
   * Fetches the shard map and subscribes to its changes. {@link connect} calls this for you.
   * @param options `retry` keeps trying for `timeoutMs` while no endpoint is reachable, since the
   * cluster may still be starting. Default: true
   * @throws {CacheError} NO_PRIMARY if no endpoint is reachable
   */
  async start(options: { readonly retry?: boolean | undefined } = {}): Promise<void> {
    checkOptions("start", options, { retry: true });
    const { retry = true } = options;
    const { timeoutMs, lazy } = this.#settings;
    if (lazy) return this.#startLazily();
    const fetching = retry
      ? this.#topology.fetchWithRetry(timeoutMs)
      : this.#topology.fetch(timeoutMs);
    const opening = this.#open(fetching);
    await (this.#deps.failover?.start(opening) ?? opening);
  }

  #startLazily(): void {
    const connecting = keepConnecting(this.#outages, async () => {
      await this.#open(this.#topology.fetch());
      if (this.map.clusterId === "") throw new CacheError("NO_PRIMARY", "the cluster is starting");
    });
    void this.#deps.failover?.start(connecting);
  }

  /** Until it has connected or failed over, a lazy client cannot tell which calls are linked. */
  #handOverQueue(): void {
    const { failover } = this.#deps;
    for (const { terms, entries } of this.#outages.replayer.queue.groups) {
      const kind = terms.kind === "tags" ? "tags" : "keys";
      const [soft, isGlobal] = [terms.soft, terms.kind !== "sets" && !terms.local];
      for (const namespace of failover?.linkedNamespaces ?? []) {
        if (terms.namespace !== namespace && terms.namespace !== everyNamespace) continue;
        failover?.recordUnsent({ namespace, kind, names: [...entries.keys()], soft, isGlobal });
      }
    }
  }

  async #open(fetching: Promise<void>): Promise<void> {
    await fetching;
    this.#topology.watch();
    const near = this.#near;
    if (near === undefined || this.#nearTicks !== undefined || this.#isClosed) return;
    near.reconcile();
    this.#nearTicks = setInterval(() => near.tick(), nearTickMs);
    this.#nearTicks.unref();
  }

  #verifiedPool(pool: ChannelPool, health: NodeHealth): VerifiedPool {
    const { endpoints, endpointsOnly } = this.#settings;
    const map = (): ClusterMap => this.#router.map;
    const refresh = (): Promise<void> => this.#topology.refresh();
    return new VerifiedPool({ pool, endpoints, endpointsOnly, health, now, map, refresh });
  }

  /**
   * Opens a verified channel to this advertised address, on a dedicated connection. The caller
   * closes it.
   * @internal
   */
  dial(address: string): Client {
    const health = new NodeHealth();
    const channels = new ChannelPool({
      health,
      now,
      isMember: () => false,
      ...this.#connectionSettings,
    });
    return this.#verifiedPool(channels, health).soleChannel(address);
  }

  /**
   * Resolves when the key may have changed, at the latest after `timeoutMs`.
   * @internal
   */
  nextChange(namespace: string, key: string, timeoutMs: number): Promise<void> {
    return this.#watches.nextChange(namespace, key, timeoutMs);
  }

  #onMapChange(map: ClusterMap): void {
    const isOtherCluster = this.#clusterId !== "" && this.#clusterId !== map.clusterId;
    this.#pool.onMapChange(isOtherCluster);
    this.#near?.reconcile();
    this.#hot.reconcile();
    if (isOtherCluster) this.#ownWrites.clear();
    this.#clusterId = map.clusterId;
    this.#measuredRegion.follow(map);
    this.#syncConnections(map);
    this.#outages.refresh();
    this.#events.emit("topology", { map });
  }

  #hotKeysOf(pool: VerifiedPool, router: Router): HotKeys {
    return new HotKeys({
      near: this.#near,
      open: (namespace, follows) => {
        const own = { maxBytes: hotBytes, maxStalenessMs: limits.nearStalenessMs };
        const nearSettings = { ...own, namespaces: [namespace] };
        return nearCacheOf(nearSettings, this.#settings.name, pool, router, follows);
      },
      report: (slot, reads) => {
        const address = router.primaryAddress(router.shardOf(slot));
        if (address !== undefined) this.#streams.report(address, reads);
      },
      onHot: (namespace, { key, isKept }) => {
        this.#events.emit("hotKey", { namespace, key, isKept });
        this.#startHotKeyTimer();
      },
      now,
      random: Math.random,
    });
  }

  /** Runs the hot key timer while there are hot keys. */
  #startHotKeyTimer(): void {
    if (this.#hotTicks !== undefined) return;
    this.#hotTicks = setInterval(() => {
      this.#hot.tick();
      if (!this.#hot.isIdle) return;
      clearInterval(this.#hotTicks);
      this.#hotTicks = undefined;
    }, hotTickMs);
    this.#hotTicks.unref();
  }

  /** Drops connections to nodes that have left, and connects to all that may serve a shard. */
  #syncConnections({ nodes }: ClusterMap): void {
    const present = new Set<string>();
    for (const { address, state } of nodes.values()) if (state !== "GONE") present.add(address);
    for (const address of this.#memberAddresses) {
      if (present.has(address)) continue;
      this.#pool.forget(address);
      this.#preconnected.delete(address);
    }
    this.#memberAddresses = present;
    this.#streams.prune((one) => present.has(one) || this.#router.endpoints.includes(one));
    if (present.size > preconnectMax || !this.#streams.hasStreams) return;
    for (const address of present) {
      if (this.#preconnected.has(address)) continue;
      this.#preconnected.add(address);
      const prepare = (): void => {
        // Verifying the stream connects the channel too.
        if (this.#memberAddresses.has(address)) this.#streams.prepare(address);
      };
      setTimeout(prepare, Math.random() * preconnectJitterMs).unref();
    }
  }

  /** Whether the cache is available, as far as this client's calls have shown. */
  get status(): ClientStatus {
    return this.#outages.status;
  }

  /** The near cache's statistics; undefined if the near cache is disabled. */
  get near(): NearStats | undefined {
    return (this.#fallbacks[this.activeCluster - 1] ?? this).#near?.stats();
  }

  /** The cluster that serves linked namespaces: 0 is the client's own, 1 the first `fallback`. */
  get activeCluster(): number {
    return this.#deps.failover?.active ?? 0;
  }

  /** The configured endpoints, from the options or the environment. */
  get endpoints(): readonly string[] {
    return this.#settings.endpoints;
  }

  /** The client's current shard map. */
  get map(): ClusterMap {
    return this.#router.map;
  }

  /** Subscribes to a client event. Returns a function that unsubscribes. */
  on<Name extends keyof ClientEvents>(
    name: Name,
    listener: (event: ClientEvents[Name]) => void,
  ): () => void {
    return this.#events.on(name, listener);
  }

  /** Returns a node's address, "host:port", or undefined if the node is not in the shard map. */
  addressOf(node: string): string | undefined {
    return this.#router.map.nodes.get(node as NodeId)?.address;
  }

  /** Returns a client for a namespace with byte values. Sends no request and creates nothing. */
  namespace(name: string): NamespaceClient<Uint8Array>;
  /** Returns a client for a namespace whose values are serialized by `codec`. */
  namespace<Value>(name: string, options: { readonly codec: Codec<Value> }): NamespaceClient<Value>;
  namespace<Value>(
    name: string,
    options?: { readonly codec: Codec<Value> },
  ): NamespaceClient<Value> | NamespaceClient<Uint8Array> {
    const codec = codecOf(options);
    return this.#namespaces.get(name, codec, () => namespaceClient(name, codec, this.#deps));
  }

  /**
   * Invalidates every item that has one of these tags, wherever the user may invalidate.
   * For one namespace, use `namespace(name).invalidateTags`. The receipt lists the `namespaces`
   * covered, reports others by `skipped` and `hasHidden`, and its `id` traces only one namespace.
   * @throws {CacheError} PERMISSION_DENIED if that is nowhere, or if one of these denies it
   * @throws {CacheError} INDETERMINATE if the invalidation may be partial; repeat the call
   */
  async invalidateTags(tags: readonly string[], options: InvalidateOptions = {}): Promise<Receipt> {
    checkMethodOptions("invalidateTags", options);
    checkInvalidateOptions(options);
    tagList(tags, Number.POSITIVE_INFINITY);
    const { timeoutMs = this.#settings.timeoutMs, signal } = options;
    const deadline = now() + timeoutMs;
    const guard = { reachability: this.#reachability, now, sleep };
    const query = () => this.admin.namespaceNames({ timeoutMs, signal });
    const invalidate = (name: string, given: InvalidateOptions): Promise<Receipt> => {
      const left = Math.max(1, deadline - now());
      return this.namespace(name).invalidateTags(tags, { ...given, timeoutMs: left });
    };
    const linked = this.#deps.failover?.linkedNamespaces ?? [];
    const send = () => runUnlessDown(guard, signal, query);
    const list = async () =>
      tags.length === 0
        ? { names: [], unwritable: [] }
        : this.#outages.invalidate(everyNamespace, { keys: [], tags: [...tags] }, options, send);
    return invalidateEverywhere({ linked, list, invalidate }, options);
  }

  /**
   * Creates a session, which gives one user read-your-writes and monotonic reads from any replica.
   * @param token the token of an earlier session to resume. Default: a new session
   * @throws {CacheError} INVALID_ARGUMENT if the token is malformed
   */
  session(token?: string): Session {
    return new Session(this.#deps, token);
  }

  /**
   * Waits up to 3 seconds for in-flight writes and queued invalidations, then closes all
   * connections. Operations that are still running fail with SHUTTING_DOWN.
   */
  close(): Promise<void> {
    return this.#inFlight.drain()?.then(() => this.#shutDown()) ?? this.#shutDown();
  }

  async #shutDown(): Promise<void> {
    this.#isClosed = true;
    const hasWarned = this.#outages.close();
    this.#deps.failover?.close();
    clearInterval(this.#nearTicks);
    this.#near?.close();
    clearInterval(this.#hotTicks);
    this.#hot.close();
    this.#watches.close();
    this.#reachability.close();
    this.#measuredRegion.close();
    this.#topology.close();
    this.#streams.close();
    this.#pool.close();
    await Promise.all(this.#fallbacks.map((client) => client.close()));
    // Node.js prints a warning on the next tick, which a `process.exit` after this call precedes.
    if (hasWarned) await new Promise<void>((resolve) => nextTick(resolve));
  }

  /** Calls {@link close}; supports `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/**
 * Connects to a cluster and resolves once the shard map is known. Retries for `timeoutMs` while no
 * endpoint is reachable, so an application may start before the cluster does. With `lazy`, it
 * resolves at once.
 * @throws {CacheError} INVALID_ARGUMENT if an option is invalid
 * @throws {CacheError} NO_PRIMARY if no endpoint is reachable
 */
export async function connect(options: ConnectOptions = {}): Promise<CacheClient> {
  // A shared client would otherwise hide an invalid option that its key omits.
  resolveOptions(options);
  const name = sharingKeyOf(options);
  const connectOne = () => connectClient(options);
  return name === undefined ? connectOne() : sharedClient(name, connectOne);
}

async function connectClient(options: ConnectOptions): Promise<CacheClient> {
  const client = new CacheClient(options);
  try {
    await client.start();
    return client;
  } catch (error) {
    await client.close();
    throw error;
  }
}
