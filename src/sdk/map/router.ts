// Chooses the node for each attempt: the primary of the key's shard, or another node when that
// fails. It only consults the shard map and does no I/O.

import { type Epoch, epoch, type NodeId, type Slot } from "../../model/ids.js";
import type { Member } from "../../model/shard-map.js";
import type { NodeHealth } from "../call/node-health.js";
import { type Key, slotOfKey } from "../item-fields.js";
import { type ClusterMap, emptyMap, isNewer, mapWithShards, type ShardView } from "./shard-view.js";

export type Route = {
  /** "host:port". */
  readonly address: string;
  /** The epoch in which this node is the primary; 0 if the route is not from the shard map. */
  readonly epoch: Epoch;
  /** The latest known epoch of the shard; 0 means unknown. */
  readonly latestEpoch: Epoch;
  /**
   * Whether the node is expected to respond immediately and locally. Attempts that must be
   * forwarded or held during a takeover are sent separately, so that they do not delay others.
   */
  readonly settled: boolean;
};

/** A node that failed an operation, and the shard's known epoch at that time. */
export type FailedAttempt = { readonly address: string; readonly epoch: Epoch };

/** Where this client runs. Nearby nodes are preferred. */
export type Locality = { readonly region: string; readonly zone: string };

/** After a fenced takeover, the shard counts as unsettled for this long, or until it responds. */
const failoverGraceMs = 2500;
/** How many failed nodes an operation avoids. After two other nodes, the primary is tried again. */
const failedNodesMax = 2;
/**
 * When only a different cluster has responded for this long, the client switches to it. The old
 * cluster was recreated at the same addresses, or recovered from one voter's data.
 */
const foreignClusterMs = 2000;
/** How many nodes must agree that a shard is unavailable, if that many respond. */
const witnessesMin = 3;
const noEpoch = epoch(0);

export class Router {
  /** Whether the cluster is behind this map. Requests then carry no epoch; see RollbackDetector. */
  isAhead = false;
  /** Whether a request has succeeded since that was determined. */
  hasResponse = false;
  #map: ClusterMap = emptyMap;
  readonly #endpoints: readonly string[];
  readonly #health: NodeHealth;
  #locality: Locality;
  /** Shards that recently failed over, and until when their attempts are sent separately. */
  readonly #unsettled = new Map<number, number>();
  #addresses: readonly string[];
  #remote: readonly string[] = [];
  /** The serving nodes that are nearest by region. */
  #nearestServing: readonly string[] = [];
  /** The number of known nodes in this client's region. Their addresses sort first. */
  #nearbyCount = 0;
  /** Addresses of fenced nodes, which are tried last. */
  #fenced: ReadonlySet<string> = new Set();
  /** The last foreign cluster to respond, and when it became the only one responding. */
  #foreignCluster: { readonly id: string; readonly since: number } | undefined;
  #roundRobin = 0;
  /** The cached direct route to each primary, indexed by the shard's position in the map. */
  #directRoutes: (Route | undefined)[] = [];

  constructor(endpoints: readonly string[], health: NodeHealth, locality: Locality) {
    this.#endpoints = endpoints;
    this.#health = health;
    this.#locality = locality;
    this.#addresses = endpoints;
  }

  /** This client's region; empty if unknown. */
  get region(): string {
    return this.#locality.region;
  }

  /** Changes the client's region after a latency measurement. */
  setRegion(region: string): void {
    this.#locality = { ...this.#locality, region };
    this.#addresses = this.#sortedAddresses();
  }

  /** The newest known map. */
  get map(): ClusterMap {
    return this.#map;
  }

  /** All known addresses: the nodes of the map, nearest first, then the configured endpoints. */
  get addresses(): readonly string[] {
    return this.#addresses;
  }

  /** The configured endpoints. */
  get endpoints(): readonly string[] {
    return this.#endpoints;
  }

  /** The known addresses in this client's region. */
  get nearby(): readonly string[] {
    return this.#addresses.slice(0, this.#nearbyCount);
  }

  /** The known addresses of nodes in other regions. */
  get elsewhere(): readonly string[] {
    return this.#remote;
  }

  /**
   * Adopts a newer map and ignores an older one. Returns false for another cluster's map, which is
   * adopted only once no other node responds.
   * @param isUnanimous whether every configured endpoint has reported this map's cluster
   */
  updateMap(map: ClusterMap, now: number, isUnanimous = false): boolean {
    const clusterId = this.#map.clusterId;
    if (clusterId !== "" && map.clusterId !== clusterId) {
      if (map.clusterId === "") return true;
      if (!isUnanimous && !this.#isSoleResponder(map.clusterId, now)) return false;
      this.#map = emptyMap;
    }
    this.#foreignCluster = undefined;
    if (map.mapVersion >= this.#map.mapVersion) this.#updateMap(map, now);
    return true;
  }

  /** Whether this other cluster has been the only one to respond for long enough. */
  #isSoleResponder(id: string, now: number): boolean {
    if (this.#foreignCluster?.id !== id) this.#foreignCluster = { id, since: now };
    return now - this.#foreignCluster.since >= foreignClusterMs;
  }

  #updateMap(map: ClusterMap, now: number): void {
    const before = this.#map;
    for (const shard of map.shards) this.#trackTakeover(before.shards[shard.id], shard, now);
    const ahead = before.shards.filter((shard) => isNewer(shard, map.shards[shard.id]));
    const newer = ahead.filter((shard) => map.shards[shard.id] !== undefined);
    this.#setMap(mapWithShards(map, newer));
    this.#addresses = this.#sortedAddresses();
    const fenced = [...map.nodes.values()].filter((node) => node.state === "FENCED");
    this.#fenced = new Set(fenced.map((node) => node.address));
    this.#nearestServing = this.#activeNearby();
  }

  /** Adopts one shard's record from a rejection. Returns whether it was newer. */
  updateShard(shard: ShardView, now: number): boolean {
    const before = this.#map.shards[shard.id];
    // A shard that predates the map but is missing from it must have been merged.
    const isGone = before === undefined && shard.epoch <= this.#map.mapVersion;
    if (isGone || !isNewer(shard, before)) return false;
    this.#trackTakeover(before, shard, now);
    this.#setMap(mapWithShards(this.#map, [shard]));
    return true;
  }

  /** Records a response from the slot's primary, which shows that its takeover is complete. */
  markSettled(slot: Slot): void {
    this.hasResponse = true;
    if (this.#unsettled.size === 0) return;
    const shard = this.shardOf(slot);
    if (shard !== undefined) this.#unsettled.delete(shard.id);
  }

  /** The shard that owns the slot, or undefined while no map is known. */
  shardOf(slot: Slot): ShardView | undefined {
    const index = this.#map.slotTable[slot];
    return index === undefined ? undefined : this.#map.shards[index];
  }

  /** The slot that stores a key. In a single-slot namespace, that is not the key's own. */
  storedSlot(namespace: string, key: Key): Slot {
    return (this.#map.rules.get(namespace)?.homeSlot as Slot | undefined) ?? slotOfKey(key);
  }

  /**
   * The next node to ask after others have reported a shard unavailable; undefined if enough have.
   * All its responsive replicas are asked, since one of them would be its new primary.
   */
  nextWitness(slot: Slot, asked: ReadonlySet<string>, now: number): string | undefined {
    const replicas = (this.shardOf(slot)?.inSync ?? []).flatMap(
      ({ node }) => this.addressOf(node) ?? [],
    );
    const others = asked.size < witnessesMin ? rotated(this.#addresses, this.#roundRobin++) : [];
    return [...replicas, ...others].find(
      (one) => !asked.has(one) && !this.#fenced.has(one) && !this.#health.isSuspect(one, now),
    );
  }

  /** Whether the primary of the slot's shard is in another region than this client. */
  isRemote(slot: Slot): boolean {
    const primary = this.shardOf(slot)?.primary;
    return this.#map.nodes.get(primary?.node ?? ("" as NodeId))?.region !== this.#locality.region;
  }

  /** The known epoch of the slot's shard; 0 means unknown. */
  epochOf(slot: Slot): Epoch {
    return this.shardOf(slot)?.epoch ?? noEpoch;
  }

  /**
   * Chooses the destination of the next attempt for a slot.
   * @param failed nodes that already failed this operation, oldest first
   */
  route(slot: Slot, failed: readonly FailedAttempt[], now: number): Route {
    if (failed.length === 0 && this.#unsettled.size === 0 && !this.#health.anySuspect(now)) {
      const direct = this.#directRoutes[this.#map.slotTable[slot] ?? -1];
      if (direct !== undefined) return direct;
    }
    const shard = this.shardOf(slot);
    const current = shard?.epoch ?? noEpoch;
    const tried = new Set<string>();
    for (const one of failed.slice(-failedNodesMax)) {
      if (one.epoch === current) tried.add(one.address);
    }
    const primary = this.primaryAddress(shard);
    if (primary !== undefined && !tried.has(primary) && this.#health.admits(primary, now)) {
      const settled = this.#isSettled(shard, now);
      return { address: primary, epoch: current, latestEpoch: current, settled };
    }
    const address = this.#pickUntried(shard, tried, now);
    return { address, epoch: noEpoch, latestEpoch: current, settled: false };
  }

  /**
   * The nearest replica of a slot's shard, for reads that any replica may serve. Undefined if none
   * is nearer than the primary, or if this operation has already failed once.
   */
  nearest(slot: Slot, failed: readonly FailedAttempt[], now: number): Route | undefined {
    const shard = this.shardOf(slot);
    if (shard?.primary === undefined || failed.length > 0) return undefined;
    let best: Member | undefined;
    let distance = this.#distance(shard.primary.node);
    for (const member of [...shard.inSync, ...(shard.followers ?? [])]) {
      const address = this.addressOf(member.node);
      if (address === undefined || this.#health.isSuspect(address, now)) continue;
      if (this.#distance(member.node) >= distance) continue;
      best = member;
      distance = this.#distance(member.node);
    }
    const address = best === undefined ? undefined : this.addressOf(best.node);
    const { epoch } = shard;
    return address === undefined
      ? undefined
      : { address, epoch, latestEpoch: epoch, settled: true };
  }

  /**
   * The less busy of two random nodes, for hot key reads that any node may serve. This balances
   * load almost as well as comparing all nodes (Mitzenmacher 2001). Nodes without a replica briefly
   * cache the primary's response. Undefined as for {@link nearest}.
   * @param busy the number of this client's requests in flight at a node
   */
  pickLessBusy(
    slot: Slot,
    failed: readonly FailedAttempt[],
    now: number,
    busy: (address: string) => number,
    random: () => number = Math.random,
  ): Route | undefined {
    const shard = this.shardOf(slot);
    const nodes = this.#nearestServing;
    if (shard?.primary === undefined || failed.length > 0 || nodes.length < 2) return undefined;
    const first = Math.floor(random() * nodes.length);
    const other = (first + 1 + Math.floor(random() * (nodes.length - 1))) % nodes.length;
    const [a = "", b = ""] = [nodes[first], nodes[other]];
    if (this.#health.isSuspect(a, now) || this.#health.isSuspect(b, now)) return undefined;
    const address = busy(b) < busy(a) ? b : a;
    const { epoch } = shard;
    return { address, epoch, latestEpoch: epoch, settled: address === this.primaryAddress(shard) };
  }

  #setMap(map: ClusterMap): void {
    this.#map = map;
    this.#directRoutes = map.shards.map((shard) => {
      const address = this.primaryAddress(shard);
      const { epoch } = shard;
      return address === undefined
        ? undefined
        : { address, epoch, latestEpoch: epoch, settled: true };
    });
  }

  /**
   * The node to which this region's clients send the tag invalidations of a slot, so that they
   * share rounds. A local node reports a partition at once, whereas a remote one times out.
   */
  coordinatorOf(slot: Slot, now: number): string {
    const { address } = this.route(slot, [], now);
    const { nearby } = this;
    if (nearby.length === 0 || nearby.includes(address)) return address;
    const replica = this.nearest(slot, [], now)?.address ?? "";
    const isUsable = nearby.includes(replica) && !this.#fenced.has(replica);
    return isUsable ? replica : this.pickAny(new Set(), now);
  }

  /** Picks an untried node in round-robin order, for requests without a slot. */
  pickAny(tried: ReadonlySet<string>, now: number): string {
    return this.#pickUntried(undefined, tried, now);
  }

  /**
   * An untried node. In-sync replicas come first, since one of them will be promoted. After a node
   * in another region, a local one comes first, since it knows whether the region is partitioned.
   */
  #pickUntried(shard: ShardView | undefined, tried: ReadonlySet<string>, now: number): string {
    const replicas = (shard?.inSync ?? [])
      .map(({ node }) => this.addressOf(node))
      .filter((address) => address !== undefined);
    const turn = this.#roundRobin++;
    const near = rotated(this.nearby, turn);
    const rest = [...near, ...rotated(this.#addresses.slice(this.#nearbyCount), turn)];
    const isRemote = [...tried].some((address) => !near.includes(address));
    const order = isRemote ? [...near, ...replicas, ...rest] : [...replicas, ...rest];
    const untried = order.filter((address) => !tried.has(address));
    const healthy = (address: string) =>
      !this.#fenced.has(address) && !this.#health.isSuspect(address, now);
    // Prefer a node that has just failed to an address that is known to be unusable.
    const usable = (address: string) => !this.#health.excluded.has(address);
    const next =
      untried.find(healthy) ?? untried.find(usable) ?? rest.find(healthy) ?? rest.find(usable);
    return next ?? untried[0] ?? rest[0] ?? "";
  }

  /** The address of a shard's primary, or undefined when it is not known. */
  primaryAddress(shard: ShardView | undefined): string | undefined {
    return primaryAddressIn(this.#map, shard);
  }

  /** A node's address, or undefined when it is not known. */
  addressOf(node: string): string | undefined {
    const address = this.#map.nodes.get(node as NodeId)?.address;
    return address === "" ? undefined : address;
  }

  #activeNearby(): readonly string[] {
    const { region } = this.#locality;
    const nodes = [...this.#map.nodes.values()].filter((node) => {
      return node.state === "ACTIVE" && node.address !== "";
    });
    const near = nodes.filter((node) => node.region === region);
    return (near.length > 0 ? near : nodes).map((node) => node.address);
  }

  #sortedAddresses(): readonly string[] {
    const nodes = [...this.#map.nodes.values()]
      .filter((node) => node.state !== "GONE" && node.address !== "")
      .sort((a, b) => this.#distance(a.id) - this.#distance(b.id));
    this.#nearbyCount = nodes.filter((node) => node.region === this.#locality.region).length;
    // The configured endpoints may repeat local nodes.
    this.#remote = nodes.slice(this.#nearbyCount).map((node) => node.address);
    return [...new Set([...nodes.map((node) => node.address), ...this.#endpoints])];
  }

  #distance(id: NodeId): number {
    const node = this.#map.nodes.get(id);
    const far = node?.region === this.#locality.region ? 0 : 2;
    return far + (node?.zone === this.#locality.zone ? 0 : 1);
  }

  #trackTakeover(before: ShardView | undefined, after: ShardView, now: number): void {
    if (before === undefined || after.epoch <= before.epoch) return;
    if (after.takeover === "fenced") this.#unsettled.set(after.id, now + failoverGraceMs);
    else this.#unsettled.delete(after.id);
  }

  #isSettled(shard: ShardView | undefined, now: number): boolean {
    if (shard === undefined || this.#unsettled.size === 0) return true;
    const until = this.#unsettled.get(shard.id);
    if (until === undefined) return true;
    if (until > now) return false;
    this.#unsettled.delete(shard.id);
    return true;
  }
}

function rotated<T>(values: readonly T[], by: number): readonly T[] {
  if (values.length === 0) return values;
  const start = by % values.length;
  return [...values.slice(start), ...values.slice(0, start)];
}

/** The address of a shard's primary, or undefined when it is not known. */
export function primaryAddressIn(
  map: ClusterMap,
  shard: ShardView | undefined,
): string | undefined {
  if (shard?.primary === undefined) return undefined;
  const node = map.nodes.get(shard.primary.node);
  const current = node !== undefined && node.incarnation >= shard.primary.incarnation;
  if (current && node.address !== "") return node.address;
  return shard.primaryAddress || node?.address || undefined;
}
