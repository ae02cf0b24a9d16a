// Keeps the shard map up to date. It fetches the topology once, then watches one node's change
// stream, and switches to another node if that one fails or stops responding.

import type { ClientReadableStream } from "@grpc/grpc-js";
import type { cache } from "../../gen/messages.js";
import { topologyServiceDefinition } from "../../gen/services.js";
import { CacheError } from "../../model/cache-error.js";
import { isSuccessor } from "../../model/ids.js";
import { unsentError } from "../call/call-failure.js";
import { queryPeers } from "../call/hedged.js";
import { type BackoffOptions, backoffDelay, nextDelay } from "../call/retry-policy.js";
import { type CallPool, callUnary } from "../call/unary-call.js";
import { EndpointHistory } from "./endpoint-history.js";
import { RollbackDetector } from "./rollback-detector.js";
import type { Router } from "./router.js";
import type { ClusterMap } from "./shard-view.js";
import { applyTopologyUpdate, mapOfReply } from "./wire-records.js";

export type TopologyDeps = {
  /** `unverified` defaults to the pool itself. */
  readonly pool: CallPool & { readonly unverified?: CallPool };
  readonly router: Router;
  readonly backoff: BackoffOptions;
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
  readonly sleep: (ms: number) => Promise<void>;
};

/** The delay before the request is hedged to another node. */
const hedgeMs = 300;
/** The timeout of one topology request in milliseconds. */
const requestTimeoutMs = 2000;
/** The timeout for a background request. */
const identifyTimeoutMs = 10_000;
/** The period over which a lost node's clients spread their reconnections. */
const reconnectJitterMs = 1000;
/** How long to wait for the stream to deliver a known change before fetching the map. */
const refreshAfterMs = 250;

export class TopologyWatcher {
  readonly #deps: TopologyDeps;
  readonly #history = new EndpointHistory();
  readonly #rollback: RollbackDetector;
  #stream: ClientReadableStream<cache.v1.WatchTopologyResponse> | undefined;
  #watchedAddress: string | undefined;
  /** The map according to the current stream. */
  #streamedMap: ClusterMap | undefined;
  #failures = 0;
  #closed = false;
  #reconnect: NodeJS.Timeout | undefined;
  #refresh: NodeJS.Timeout | undefined;
  #refreshing: Promise<void> | undefined;
  #newestObserved = 0;

  /** Called with every newer map. */
  onChange: (map: ClusterMap) => void = () => {};

  constructor(deps: TopologyDeps) {
    this.#deps = deps;
    this.#rollback = new RollbackDetector({
      router: deps.router,
      fetchMap: (address) => this.#fetchMapFrom(address, requestTimeoutMs),
    });
  }

  /**
   * Fetches the whole topology. The client switches to another cluster only if that has replaced
   * the current one at a configured endpoint, and no node of the current one responds.
   * @throws {CacheError} when no node responds within `timeoutMs`
   */
  async fetch(timeoutMs: number = requestTimeoutMs): Promise<void> {
    const { router, now } = this.#deps;
    const { endpoints, addresses } = router;
    const reported = new Map<string, ClusterMap>();
    const query = async (
      address: string,
      remainingMs: number,
      signal: AbortSignal,
    ): Promise<ClusterMap> => {
      const map = await this.#fetchMapFrom(address, remainingMs, signal);
      if (endpoints.includes(address)) reported.set(address, map);
      const { clusterId } = router.map;
      if (clusterId === "" || map.clusterId === clusterId) return map;
      throw unsentError(address, "it does not belong to this cluster");
    };
    try {
      // Without a cluster id, other addresses cannot be verified.
      const requested = router.map.clusterId === "" ? endpoints : addresses;
      this.#applyMap(await queryPeers(query, { addresses: requested, hedgeMs, timeoutMs, now }));
    } catch (error) {
      // A recovered cluster may coexist with surviving nodes of the lost one, which its id refers
      // to.
      const hasReplaced = ([at, { clusterId }]: [string, ClusterMap]): boolean =>
        isSuccessor(clusterId, router.map.clusterId) || this.#history.isSuccessor(at, clusterId);
      const [, other] = [...reported].find(hasReplaced) ?? [];
      if (other === undefined || this.#closed) throw error;
      const isUnanimous = endpoints.every((at) => reported.get(at)?.clusterId === other.clusterId);
      if (!this.#applyMap(other, isUnanimous)) throw error;
    }
    for (const [at, map] of reported) this.#history.record(at, map.clusterId, router.map.clusterId);
  }

  /** Like {@link fetch}, but concurrent callers share one request, and a failure is ignored. */
  refresh(): Promise<void> {
    this.#refreshing ??= this.fetch()
      .catch(() => undefined)
      .finally(() => {
        this.#refreshing = undefined;
      });
    return this.#refreshing;
  }

  /**
   * Like {@link fetch}, but keeps trying until `timeoutMs` is over, since the cluster may start
   * later than its clients.
   * @throws {CacheError} the last error, preferring any other to a timeout
   */
  async fetchWithRetry(timeoutMs: number): Promise<void> {
    const { now, sleep, backoff } = this.#deps;
    const deadline = now() + timeoutMs;
    const attemptsMax = Number.POSITIVE_INFINITY;
    let cause: unknown;
    for (let attempt = 1; ; attempt++) {
      try {
        await this.fetch(Math.max(1, deadline - now()));
        return;
      } catch (error) {
        const mayRetry = error instanceof CacheError && error.retryable && !this.#closed;
        const delay = nextDelay({ attempt, attemptsMax, now: now(), deadline }, backoff);
        // The last attempt may have had only a moment, so its timeout says less than a refusal did.
        const isTimeout = error instanceof CacheError && error.code === "DEADLINE_EXCEEDED";
        if (!isTimeout) cause = error;
        if (!mayRetry || delay === undefined) throw cause ?? error;
        await sleep(delay);
      }
    }
  }

  /** Subscribes to topology changes. */
  watch(): void {
    if (this.#closed || this.#stream !== undefined) return;
    const { pool, router, now } = this.#deps;
    const avoid = new Set(this.#watchedAddress === undefined ? [] : [this.#watchedAddress]);
    const address = router.pickAny(avoid, now());
    const { path, requestSerialize, responseDeserialize } = topologyServiceDefinition.watchTopology;
    const stream = pool
      .channel(address)
      .makeServerStreamRequest(path, requestSerialize, responseDeserialize, {
        mapVersion: router.map.mapVersion,
        clusterId: router.map.clusterId,
      });
    this.#stream = stream;
    this.#streamedMap = undefined;
    this.#watchedAddress = address;
    stream.on("data", (message: cache.v1.WatchTopologyResponse) => {
      this.#failures = 0;
      this.#onMessage(message, stream);
    });
    stream.on("error", () => this.#onStreamEnd(stream));
    stream.on("end", () => this.#onStreamEnd(stream));
  }

  /** Reports an unresponsive node. If it supplies the map stream, switches to another node. */
  avoid(address: string): void {
    if (this.#watchedAddress === address) this.#stream?.cancel();
  }

  /** Records a reply's map version, and fetches the map unless the stream delivers it soon. */
  observeVersion(version: number): void {
    if (version <= this.#newestObserved || version <= this.#deps.router.map.mapVersion) return;
    this.#newestObserved = version;
    // A new stream starts with the newest map anyway.
    if (this.#refresh !== undefined || this.#closed || this.#stream === undefined) return;
    this.#refresh = setTimeout(() => {
      this.#refresh = undefined;
      if (this.#closed || this.#deps.router.map.mapVersion >= this.#newestObserved) return;
      this.fetch().catch(() => {
        this.#newestObserved = 0;
      });
    }, refreshAfterMs);
    this.#refresh.unref();
  }

  close(): void {
    this.#closed = true;
    this.#rollback.close();
    clearTimeout(this.#reconnect);
    clearTimeout(this.#refresh);
    this.#stream?.cancel();
    this.#stream = undefined;
  }

  /**
   * Queries the endpoints whose cluster id is still unknown. Once this cluster is down, the client
   * can no longer tell that an endpoint always belonged to another.
   */
  #identifyEndpoints(): void {
    const { router } = this.#deps;
    const followed = router.map.clusterId;
    if (this.#closed) return;
    for (const endpoint of router.endpoints.filter((one) => !this.#history.has(one))) {
      this.#fetchMapFrom(endpoint, identifyTimeoutMs).then(
        ({ clusterId }) => this.#history.record(endpoint, clusterId, followed),
        () => undefined,
      );
    }
  }

  async #fetchMapFrom(
    address: string,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<ClusterMap> {
    const { pool, router } = this.#deps;
    const chosen = (router.endpoints.includes(address) && pool.unverified) || pool;
    const target = { pool: chosen, address, timeoutMs, signal };
    return mapOfReply(await callUnary(topologyServiceDefinition.getTopology, {}, target));
  }

  #onMessage(
    message: cache.v1.WatchTopologyResponse,
    stream: ClientReadableStream<cache.v1.WatchTopologyResponse>,
  ): void {
    if (this.#stream !== stream) return;
    try {
      this.#streamedMap = applyTopologyUpdate(this.#streamedMap, message);
      const ownClusterId = this.#deps.router.map.clusterId;
      if (ownClusterId === "" || this.#streamedMap.clusterId === ownClusterId)
        this.#applyMap(this.#streamedMap);
      else {
        // A proxy has kept the connection while the cluster behind it changed.
        stream.cancel();
        void this.refresh();
      }
    } catch {
      stream.cancel();
    }
  }

  #applyMap(map: ClusterMap, isUnanimous = false): boolean {
    const { router, now } = this.#deps;
    const before = router.map;
    const isSameCluster = router.updateMap(map, now(), isUnanimous);
    if (map.clusterId === router.map.clusterId && !this.#closed) this.#rollback.observe(map);
    if (router.map === before) return isSameCluster;
    if (router.map.clusterId !== before.clusterId) {
      this.#newestObserved = 0;
      // Deferred until `fetch` has recorded the endpoints that it queried.
      queueMicrotask(() => this.#identifyEndpoints());
    }
    this.onChange(router.map);
    return isSameCluster;
  }

  #onStreamEnd(stream: ClientReadableStream<cache.v1.WatchTopologyResponse>): void {
    if (this.#stream !== stream) return;
    this.#stream = undefined;
    if (this.#closed) return;
    this.#failures++;
    const { backoff } = this.#deps;
    const delay = backoffDelay(this.#failures, backoff) + reconnectJitterMs * backoff.random();
    this.#reconnect = setTimeout(() => this.watch(), delay);
  }
}
