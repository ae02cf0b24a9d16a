// Verifies that each connection leads to the right cluster before it carries a request. Behind a
// port forward or tunnel, an advertised address may be unreachable or belong to another cluster.
// Calls then go to a configured endpoint of the same node. If there is none, they go through
// another node, which relays or forwards them.

import { setTimeout as delay } from "node:timers/promises";
import { type ChannelInterface, Client, credentials } from "@grpc/grpc-js";
import { adminServiceDefinition } from "../../gen/services.js";
import { targetOf } from "../../protocol/stream/dialing.js";
import type { CloseStatus, FrameStream } from "../../protocol/stream/frame-stream.js";
import { unsentCloseStatus } from "../../protocol/stream/unsent.js";
import { relayedPaths, relayHeader } from "../../protocol/wire/relay.js";
import type { ClusterMap } from "../map/shard-view.js";
import { BufferedCall, BufferedStream, type RawCall } from "./buffered-calls.js";
import { errorOfCloseStatus } from "./call-failure.js";
import type { ChannelPool } from "./channel-pool.js";
import { Identities, type Identity } from "./identities.js";
import type { NodeHealth } from "./node-health.js";

export type VerifiedPoolDeps = {
  /** This pool takes ownership of it. */
  readonly pool: ChannelPool;
  readonly endpoints: readonly string[];
  /** Whether to connect only to the configured endpoints. */
  readonly endpointsOnly: boolean;
  readonly health: NodeHealth;
  /** The monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** The shard map. Every connection must report its cluster id. */
  readonly map: () => ClusterMap;
  /** Fetches the map, which may turn out to be another cluster's. Never rejects. */
  readonly refresh: () => Promise<void>;
};

/** The address to connect to, or why there is none. */
type Target = string | CloseStatus;

type Route = { readonly target: Target; readonly headers?: Readonly<Record<string, string>> };

type Search = {
  readonly target: Promise<Target>;
  /** Like the target, but fails after {@link holdMs} at an address that has never worked. */
  readonly timeLimited: Promise<Target>;
};

/** Milliseconds without a response from an advertised address until the endpoints are tried. */
const directMs = 250;
/** Milliseconds that a call waits for an advertised address that has never responded. */
const holdMs = 500;
/** Milliseconds between checks of the addresses that could not be used. */
const recheckMs = 5000;
/** How long to cache that an address belongs to another cluster. */
const foreignMs = 1000;

const statusPath = adminServiceDefinition.raftStatus.path;
const healthCheckPath = "/grpc.health.v1.Health/Check";

export class VerifiedPool {
  /** Used to query the cluster id at the configured endpoints. */
  readonly unverified: ChannelPool;
  readonly #deps: VerifiedPoolDeps;
  readonly #identities: Identities;
  readonly #clients = new Map<string, Client>();
  readonly #searches = new Map<string, Search>();
  /** Maps unusable advertised addresses to a configured endpoint of the same node. */
  readonly #aliases = new Map<string, string>();
  /** Addresses verified to belong to this cluster. A failure there is an ordinary outage. */
  readonly #verified = new Set<string>();
  readonly #foreign = new Map<string, { readonly identity: Identity; readonly until: number }>();
  /** Open request streams and their advertised addresses. */
  readonly #streams = new Map<BufferedStream, string>();
  #isSingleChannel = false;
  #recheck: NodeJS.Timeout | undefined;

  constructor(deps: VerifiedPoolDeps) {
    this.#deps = deps;
    this.unverified = deps.pool;
    this.#identities = new Identities(deps.pool);
  }

  /**
   * The channel to the node with this advertised address, or to this endpoint.
   * @throws {CacheError} SHUTTING_DOWN when the pool is closed
   */
  channel(address: string): Client {
    this.unverified.checkOpen();
    const client = this.#clients.get(address) ?? this.#clientOf(address, () => undefined);
    this.#clients.set(address, client);
    return client;
  }

  /** Returns the channel of a single-channel pool. Closing it closes the pool. */
  soleChannel(address: string): Client {
    this.#isSingleChannel = true;
    return this.#clientOf(address, () => this.close());
  }

  /**
   * Opens a request stream. Its socket is a new connection, which is verified separately.
   * @throws {CacheError} SHUTTING_DOWN when the pool is closed
   */
  requestStream(address: string): FrameStream {
    const pool = this.unverified;
    pool.checkOpen();
    if (this.#isTrusted(address)) return pool.requestStream(address);
    const stream = new BufferedStream(() => this.#streams.delete(stream));
    this.#streams.set(stream, address);
    const channel = (): Client => this.channel(address);
    void this.#search(address).timeLimited.then((target) => {
      if (typeof target !== "string") stream.fail(target);
      else if (pool.isClosed) stream.end();
      else
        stream.release(() =>
          pool.requestStream(target, channel, (id) => id === this.#deps.map().clusterId),
        );
    });
    return stream;
  }

  /** Call with every map. @param isOtherCluster whether the client has switched clusters */
  onMapChange(isOtherCluster: boolean): void {
    const { health, endpointsOnly } = this.#deps;
    if (isOtherCluster) {
      for (const address of [...health.excluded]) health.include(address);
      for (const state of [this.#aliases, this.#verified, this.#foreign]) state.clear();
      for (const stream of this.#streams.keys()) stream.end();
    }
    if (!endpointsOnly) return;
    for (const address of this.#untriedAddresses()) {
      this.#exclude(address);
      this.#search(address);
    }
  }

  /** Drops the state of a node that has left the cluster. */
  forget(address: string): void {
    const states = [this.#clients, this.#aliases, this.#verified, this.#foreign];
    for (const state of states) state.delete(address);
    this.#deps.health.include(address);
    this.unverified.forget(address);
  }

  get headers(): ChannelPool["headers"] {
    return this.unverified.headers;
  }

  get isClosed(): boolean {
    return this.unverified.isClosed;
  }

  trackCall(call: { cancel(): void }): void {
    this.unverified.trackCall(call);
  }

  untrackCall(call: { cancel(): void }): void {
    this.unverified.untrackCall(call);
  }

  close(): void {
    clearTimeout(this.#recheck);
    this.unverified.close();
  }

  #clientOf(address: string, close: () => void): Client {
    const createCall: ChannelInterface["createCall"] = (...args) => this.#call(address, args);
    // These are the only channel methods that a client needs to make calls.
    const channelOverride = { createCall, close } as ChannelInterface;
    return new Client(targetOf(address), credentials.createInsecure(), { channelOverride });
  }

  #call(address: string, args: Parameters<ChannelInterface["createCall"]>): RawCall {
    const [method, deadline] = args;
    const pool = this.unverified;
    const open = (target: string): RawCall =>
      pool
        .channel(target)
        .getChannel()
        .createCall(...args);
    const resolved = this.#aliases.get(address) ?? address;
    if (!pool.isClosed && this.#mayCarry(address, resolved, method)) return open(resolved);
    const call = new BufferedCall(deadline);
    void this.#routeOf(address, method).then(({ target, headers }) => {
      if (pool.isClosed) call.fail(unsentCloseStatus("this client is closed"));
      else if (typeof target === "string") call.release(() => open(target), headers);
      else call.fail(target);
    });
    return call;
  }

  async #routeOf(address: string, method: string): Promise<Route> {
    const isForNode = relayedPaths.has(method);
    // Only the shard map associates an address with a node id.
    if (isForNode && this.#isTrusted(address)) await this.#deps.refresh();
    const search = this.#search(address);
    const found = await search.timeLimited;
    if (isForNode && typeof found === "string") return this.#routeToNode(address, found);
    const isFinal = typeof found === "string" || this.isClosed;
    if (isFinal || (!isForNode && method !== healthCheckPath)) return { target: found };
    // Operators need the Raft status of a node that has lost its state, and it changes nothing.
    if (method === statusPath && this.#identityAt(address)?.clusterId === "")
      return { target: address };
    // In an ordinary outage, all clients would make the endpoints dial the dead node.
    const mayRelay = isForNode && this.#deps.health.excluded.has(address);
    const node = mayRelay ? this.#nodesAt(address)[0] : undefined;
    const relays = node === undefined ? [] : this.#endpointsWith((identity) => identity.relays);
    const target = await firstAddress([search.target, ...relays]);
    return isForNode && typeof target === "string"
      ? this.#routeToNode(address, target)
      : { target };
  }

  /** The route of a call that only the node at `address` can serve. `target` is in this cluster. */
  async #routeToNode(address: string, target: string): Promise<Route> {
    const [node] = this.#nodesAt(address);
    if (node === undefined || this.isClosed) return { target };
    const identity = this.#identities.get(target) ?? (await this.#identities.query(target));
    if (!("node" in identity)) return { target: identity };
    const isTargetNode = (one: Identity): boolean => this.#nodesAt(address).includes(one.node);
    if (isTargetNode(identity)) return { target };
    // A direct endpoint also works for callers whose requests are not relayed.
    const mismatch = unsentCloseStatus(
      `the address leads to node ${identity.node} instead of ${node}`,
    );
    const directEndpoint = firstAddress([
      Promise.resolve(mismatch),
      ...this.#endpointsWith(isTargetNode),
    ]);
    const found = await (identity.relays
      ? Promise.race([directEndpoint, pause(directMs)])
      : directEndpoint);
    if (typeof found === "string" || !identity.relays) return { target: found ?? mismatch };
    return { target, headers: { [relayHeader]: node } };
  }

  #isEndpoint(address: string): boolean {
    return this.#deps.endpoints.includes(address);
  }

  /** Until a cluster id is known, the endpoints define the cluster. */
  #isTrusted(address: string): boolean {
    return this.#deps.map().clusterId === "" && this.#isEndpoint(address);
  }

  /** Whether the current connection to `target` may carry this call for `address`. */
  #mayCarry(address: string, target: string, method: string): boolean {
    const isForNode = relayedPaths.has(method);
    // The Raft status names its node, and is needed when there is no map.
    if (this.#isTrusted(address)) return !isForNode || method === statusPath;
    const identity = this.#identityAt(target);
    if (identity?.clusterId !== this.#deps.map().clusterId) return false;
    if (target === address && !isForNode) return true;
    const nodes = this.#nodesAt(address);
    return nodes.includes(identity.node) || (target === address && nodes.length === 0);
  }

  #identityAt(address: string): Identity | undefined {
    const isAllowed = !this.#deps.endpointsOnly || this.#isEndpoint(address);
    return isAllowed ? this.#identities.get(address) : undefined;
  }

  /** The ids of the nodes that advertise this address. */
  #nodesAt(address: string): string[] {
    const nodes = [...this.#deps.map().nodes.values()];
    return nodes.flatMap((one) => (one.address === address && one.state !== "GONE" ? one.id : []));
  }

  /** Advertised addresses that have not been tried yet. */
  #untriedAddresses(): string[] {
    const { map, health } = this.#deps;
    return [...map().nodes.values()].flatMap(({ address, state }) => {
      const isTried = this.#verified.has(address) || this.#aliases.has(address);
      const isExcluded = state === "GONE" || address === "" || health.excluded.has(address);
      return isTried || isExcluded || this.#isEndpoint(address) ? [] : address;
    });
  }

  /** Resolves an advertised address to a usable one. Concurrent calls share one lookup. */
  #search(address: string): Search {
    const running = this.#searches.get(address);
    if (running !== undefined) return running;
    let timer: NodeJS.Timeout | undefined;
    const target = this.#find(address).then((found) => {
      clearTimeout(timer);
      this.#searches.delete(address);
      const { health, now } = this.#deps;
      // An error of this cluster, such as UNAUTHENTICATED, does not mean that the address is wrong.
      if (typeof found !== "string") {
        if (found.error === undefined) this.#onFailure(address);
      } else if (health.include(address)) health.recordResponse(address, now());
      return found;
    });
    const timedOut = new Promise<Target>((resolve) => {
      const giveUp = (): void => {
        if (this.#searches.get(address) !== search || this.#isKnownGood(address)) return;
        this.#onFailure(address);
        resolve(unsentCloseStatus("it does not respond"));
      };
      // After an event loop stall, read any pending response first.
      const waitMs = this.#deps.health.excluded.has(address) ? 0 : holdMs;
      timer = setTimeout(() => setImmediate(giveUp), waitMs).unref();
    });
    const search = { target, timeLimited: Promise.race([target, timedOut]) };
    this.#searches.set(address, search);
    return search;
  }

  /** Whether a failure at this address is an outage of its node, rather than a wrong address. */
  #isKnownGood(address: string): boolean {
    return (
      (this.#verified.has(address) || this.#isEndpoint(address)) && !this.#foreign.has(address)
    );
  }

  #onFailure(address: string): void {
    if (this.isClosed) return;
    const { health, now } = this.#deps;
    if (this.#isKnownGood(address)) {
      health.recordUnreachable(address, now());
      return;
    }
    this.#exclude(address);
    // The other advertised addresses probably fail too. Check them now, before calls time out on
    // each.
    if (this.#isSingleChannel || health.excluded.size > 1) return;
    for (const other of this.#untriedAddresses()) this.#search(other);
  }

  #exclude(address: string): void {
    this.#deps.health.exclude(address);
    this.#recheckLater();
  }

  #recheckLater(): void {
    if (this.#recheck !== undefined || this.isClosed) return;
    this.#recheck = setTimeout(() => {
      this.#recheck = undefined;
      const addresses = [...this.#deps.health.excluded, ...this.#aliases.keys()];
      for (const address of addresses) this.#search(address);
      if (addresses.length > 0) this.#recheckLater();
    }, recheckMs).unref();
  }

  async #find(address: string): Promise<Target> {
    const { map, refresh, endpointsOnly } = this.#deps;
    if (this.#isEndpoint(address)) return this.#tryDirect(address);
    if (map().clusterId === "") await refresh();
    const direct = endpointsOnly
      ? Promise.resolve(
          unsentCloseStatus("it is not a configured endpoint, and endpointsOnly is set"),
        )
      : this.#tryDirect(address);
    // An endpoint may be a load balancer, so the node's own address is preferred.
    const early = await Promise.race([direct, this.#aliases.has(address) || pause(directMs)]);
    if (typeof early === "string") return early;
    const aliases = this.#endpointsWith(({ node }) => this.#nodesAt(address).includes(node));
    const found = await firstAddress([direct, ...aliases]);
    if (typeof found !== "string") this.#aliases.delete(address);
    else if (found !== address) {
      this.#aliases.set(address, found);
      this.#recheckLater();
    }
    return found;
  }

  /** For each endpoint: its address, if it belongs to this cluster and passes the test. */
  #endpointsWith(test: (identity: Identity) => boolean): Promise<Target>[] {
    return this.#deps.endpoints.map(async (endpoint) => {
      const identity = await this.#identities.query(endpoint);
      const isSameCluster = "node" in identity && identity.clusterId === this.#deps.map().clusterId;
      return isSameCluster && test(identity) ? endpoint : unsentCloseStatus("another node");
    });
  }

  async #tryDirect(address: string): Promise<Target> {
    const { map, now, refresh } = this.#deps;
    const recent = this.#foreign.get(address);
    const isRecent = recent !== undefined && now() < recent.until;
    const identity = isRecent ? recent.identity : await this.#identities.query(address);
    if (!("node" in identity)) return this.#attributeError(address, identity);
    const { clusterId } = map();
    if (identity.clusterId === clusterId) {
      this.#verified.add(address);
      this.#foreign.delete(address);
      // Streams that went through an endpoint reopen at the node itself.
      if (this.#aliases.delete(address)) {
        for (const [stream, to] of this.#streams) if (to === address && stream.isOpen) stream.end();
      }
      return address;
    }
    if (identity.clusterId === "") return unsentCloseStatus("the node has not joined a cluster");
    if (!isRecent) this.#foreign.set(address, { identity, until: now() + foreignMs });
    // The cluster at the endpoints may have been recovered or recreated.
    if (this.#isEndpoint(address)) void refresh();
    const ids = `${identity.clusterId} instead of ${clusterId || "none"}`;
    return unsentCloseStatus(`the address leads to another cluster (${ids})`);
  }

  /**
   * A node's error, such as UNAUTHENTICATED, may be another cluster's. It applies to the waiting
   * calls only at an endpoint, or at a verified address while no endpoint accepts this client.
   */
  async #attributeError(address: string, failure: CloseStatus): Promise<CloseStatus> {
    if (failure.error === undefined || this.#isEndpoint(address)) return failure;
    if (this.#verified.has(address)) {
      const accepting = firstAddress(this.#endpointsWith(() => true));
      if (typeof (await Promise.race([accepting, pause(holdMs)])) !== "string") return failure;
      this.#verified.delete(address);
    }
    return unsentCloseStatus(
      `its cluster cannot be verified: ${errorOfCloseStatus(failure, address).message}`,
    );
  }
}

function pause(ms: number): Promise<undefined> {
  return delay(ms, undefined, { ref: false });
}

/** The first address that is found, or else the failure of the first search. */
function firstAddress(searches: readonly Promise<Target>[]): Promise<Target> {
  return new Promise((resolve) => {
    const each = searches.map(async (search) => {
      const target = await search;
      if (typeof target === "string") resolve(target);
      return target;
    });
    void Promise.all(each).then(([first]) => first !== undefined && resolve(first));
  });
}
