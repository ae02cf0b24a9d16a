// The simulated network between nodes. Each direction of a link has its own state, messages of one
// priority class (lane) stay in order, and every fault that `PeerTransport` permits can occur.

import type { Random } from "../../../src/base/random.js";
import {
  type ClusterVersion,
  supportedVersions,
  supportsVersion,
} from "../../../src/model/cluster-version.js";
import type { ClusterId, NodeId } from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";
import { ackIntervalBytes } from "../../../src/platform/peer/bulk-window.js";
import type {
  Admission,
  ForeignPeer,
  PeerInfo,
  PeerLane,
  PeerMessage,
  PeerProcess,
  PeerTransport,
} from "../../../src/ports/peer-transport.js";
import type { Scheduler } from "./scheduler.js";
import type { SimProcess } from "./sim-process.js";

/** The facts that nodes send about themselves by default. */
export const thisRelease: PeerInfo = { versions: supportedVersions, holdsVersion: false };

/** The facts about nodes of the previous release, beside which this one runs during an upgrade. */
export const previousRelease: PeerInfo = {
  versions: { oldest: 1, newest: 10 },
  holdsVersion: false,
};

/** How healthy links behave; milliseconds and probabilities. */
export type NetworkConfig = {
  readonly delayMsMin: number;
  readonly delayMsMax: number;
  /** Sometimes a message takes up to this long. */
  readonly tailMs: number;
  readonly tailChance: number;
  readonly dropChance: number;
  /** Lease messages may be repeated without harm; the other cores rely on at-most-once. */
  readonly repeatLeaseChance: number;
};

/**
 * How a cut link treats messages: `drop` loses them silently, `hold` delivers them afterwards (as
 * TCP does after a short cut), `refuse` reports that there is no connection.
 */
export type CutMode = "drop" | "hold" | "refuse";

type InFlight = {
  readonly lane: PeerLane;
  readonly message: PeerMessage;
  readonly target: Endpoint;
};
type HeldMessage = InFlight & { readonly source: Endpoint };

type Endpoint = {
  readonly node: NodeId;
  /** The name of its end of a link: the node's, or that of a second process of the node. */
  readonly end: NodeId;
  readonly process: SimProcess;
  readonly facts: PeerInfo;
  readonly wall: (() => number) | undefined;
  /** The address for other nodes. */
  readonly address: string;
  /** The addresses that it dials for each peer. */
  readonly addresses: Map<NodeId, readonly string[]>;
  /** The cluster's version as this process knows it; 0 if it knows none. */
  version: ClusterVersion;
  /** Its cluster, once it knows one. */
  cluster: ClusterId | undefined;
  onForeignPeer: ((peer: ForeignPeer) => void) | undefined;
  onOutdatedPeer: ((peer: NodeId) => void) | undefined;
  /** When it dials each process again that has refused it. */
  readonly redialAt: Map<Endpoint, number>;
  handler: ((from: NodeId, message: PeerMessage, process: string) => void) | undefined;
  onLoss: ((peer: NodeId) => void) | undefined;
  /** The peers for which a call of `onLoss` is scheduled, and its time. */
  readonly lossDue: Map<NodeId, number>;
  /** Decides whether to admit a connecting process. */
  onPeerConnect: ((peer: PeerProcess, others: readonly PeerProcess[]) => Admission) | undefined;
  /** Receives the admission decisions of other processes. */
  onAdmission: ((by: NodeId, admission: Admission) => void) | undefined;
  /** The processes that have connected here, and when a rejected one may retry. */
  readonly inbound: Map<Endpoint, "connected" | "asking" | number>;
  /** The processes that it has reached, and those that have reached it. */
  readonly outbound: Set<Endpoint>;
  readonly announced: Set<Endpoint>;
};

type Link = {
  cut: CutMode | undefined;
  extraDelayMs: number;
  extraDropChance: number;
  /** The transmission time of replication traffic; 0 means unlimited bandwidth. */
  msPerByte: number;
  /** Until when the receiver reports that data arrives, and what it has not reported yet. */
  deliversUntil: number;
  unreportedBytes: number;
  /** Since when it has been healthy. */
  openSince: number;
  readonly lastArrival: Record<PeerLane | "farCalls", number>;
  held: HeldMessage[];
  heldBytes: number;
};

/** Gets every message that arrives; for the trace. */
export type DeliveryObserver = (delivery: {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: PeerMessage;
}) => void;

/** One message in flight, as a directed scenario sees it. */
export type SentMessage = {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly lane: PeerLane;
  readonly message: PeerMessage;
};

/** Virtual milliseconds until a rejected process retries. */
const retryMs = 100;
/** Virtual milliseconds until a process notices a reset connection, and one that is silent. */
const resetMs = 20;
const silenceMs = 1500;

/** All links of one cluster. */
export class SimNetwork {
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #config: NetworkConfig;
  readonly #observer: DeliveryObserver;
  readonly #distanceMs: (from: NodeId, to: NodeId) => number;
  /** The processes of each node that can be reached: usually one, each at its own address. */
  readonly #endpoints = new Map<NodeId, readonly Endpoint[]>();
  readonly #links = new Map<NodeId, Map<NodeId, Link>>();
  #lost = 0;
  #lossReports = 0;
  /** Disables random drops, duplicates and delays. */
  faultsDisabled = false;
  /** Set by a directed scenario. If it returns true, the message is not delivered. */
  intercept: ((sent: SentMessage) => boolean) | undefined;

  constructor(options: {
    readonly scheduler: Scheduler;
    readonly random: Random;
    readonly config: NetworkConfig;
    readonly observer: DeliveryObserver;
    /** The time that every message needs between two nodes, in addition to the usual delay. */
    readonly distanceMs?: (from: NodeId, to: NodeId) => number;
  }) {
    this.#distanceMs = options.distanceMs ?? (() => 0);
    this.#scheduler = options.scheduler;
    this.#random = options.random;
    this.#config = options.config;
    this.#observer = options.observer;
  }

  /** How often a process was told that its calls may be lost, which makes it resend them. */
  get lossReports(): number {
    return this.#lossReports;
  }

  /** Messages that were lost by a fault or by chance. */
  get lost(): number {
    return this.#lost;
  }

  /**
   * The transport of a new process of a node. It takes the place of an earlier one at the same
   * address: messages in flight to that one are lost.
   */
  connect(
    node: NodeId,
    process: SimProcess,
    {
      address,
      facts = thisRelease,
      end = node,
      wall,
    }: Pick<Endpoint, "address"> & Partial<Pick<Endpoint, "facts" | "end" | "wall">>,
  ): PeerTransport {
    const dialled = new Map<NodeId, readonly string[]>();
    const clockOffsets = new Map<NodeId, number>();
    const endpoint: Endpoint = {
      node,
      end,
      process,
      facts,
      wall,
      address,
      addresses: dialled,
      version: 0,
      cluster: undefined,
      onForeignPeer: undefined,
      onOutdatedPeer: undefined,
      redialAt: new Map(),
      handler: undefined,
      onLoss: undefined,
      lossDue: new Map(),
      onPeerConnect: undefined,
      onAdmission: undefined,
      inbound: new Map(),
      outbound: new Set(),
      announced: new Set(),
    };
    const elsewhere = this.#processesOf(node).filter((one) => {
      return one.process.alive && one.address !== address;
    });
    this.#endpoints.set(node, [...elsewhere, endpoint]);
    process.onExit = () => {
      for (const peer of endpoint.inbound.keys()) {
        const afterMs = this.#isOpenBetween(peer, endpoint) ? resetMs : silenceMs;
        this.#reportLoss(peer, node, afterMs);
      }
    };
    return {
      send: (to, lane, { kind, payload }) =>
        process.alive && this.#send(endpoint, to, lane, { kind, payload: new Uint8Array(payload) }),
      onMessage: (handler) => {
        endpoint.handler = handler;
      },
      onLoss: (listener) => {
        endpoint.onLoss = listener;
      },
      setAddress: (peer, ...addresses) => {
        dialled.set(peer, addresses);
      },
      setCluster: (id) => {
        endpoint.cluster = id;
      },
      onForeignPeer: (listener) => {
        endpoint.onForeignPeer = listener;
      },
      onOutdatedPeer: (listener) => {
        endpoint.onOutdatedPeer = listener;
      },
      onPeerConnect: (receive) => {
        endpoint.onPeerConnect = receive;
      },
      onAdmission: (receive) => {
        endpoint.onAdmission = receive;
      },
      peerInfo: (peer) => {
        if (peer === node) return facts;
        const other = this.#connectedPeer(endpoint, peer);
        return other && { ...other.facts, address: other.address, cluster: other.cluster ?? "" };
      },
      peerWall: (peer) => {
        const reported = this.#connectedPeer(endpoint, peer)?.wall?.();
        if (reported !== undefined) clockOffsets.set(peer, reported - this.#scheduler.now);
        const offset = clockOffsets.get(peer);
        return offset === undefined ? undefined : offset + this.#scheduler.now;
      },
      hasRecentTraffic: (peer, withinMs) => this.#hasRecentTraffic(endpoint, peer, withinMs),
      setVersion: (raised) => {
        endpoint.version = Math.max(raised, endpoint.version);
      },
    };
  }

  /** The greatest difference between the wall clocks of the nodes' latest processes. */
  get clockSpreadMs(): number {
    const times = [...this.#endpoints.values()].flat().flatMap((one) => one.wall?.() ?? []);
    return Math.max(...times) - Math.min(...times);
  }

  #hasRecentTraffic(source: Endpoint, to: NodeId, withinMs: number): boolean {
    const target = this.#endpointOf(source, to);
    if (target === undefined || !this.#isOpenBetween(source, target)) return false;
    const links = [this.#link(source.end, target.end), this.#link(target.end, source.end)];
    return links.some(({ deliversUntil }) => this.#scheduler.now - deliversUntil <= withinMs);
  }

  #processesOf(node: NodeId): readonly Endpoint[] {
    return this.#endpoints.get(node) ?? [];
  }

  /** Resolves a node id to the process at the first reachable address that the source knows. */
  #endpointOf(source: Endpoint, to: NodeId): Endpoint | undefined {
    const alive = this.#processesOf(to).filter(({ process }) => process.alive);
    if (alive.length === 1) return alive.find((one) => dials(source, one));
    const matches = (source.addresses.get(to) ?? []).flatMap((address) => {
      return alive.find((one) => one.address === address) ?? [];
    });
    return matches.find((one) => this.#isOpenBetween(source, one)) ?? matches[0];
  }

  /** The process at the other end, if a connection to it is possible. */
  #connectedPeer(source: Endpoint, to: NodeId): Endpoint | undefined {
    const target = this.#endpointOf(source, to);
    if (target === undefined || !areCompatible(source, target)) return undefined;
    return this.#isOpenBetween(source, target) && this.#isAdmitted(source, target)
      ? target
      : undefined;
  }

  #isOpenBetween(one: Endpoint, other: Endpoint): boolean {
    return this.isOpen(one.end, other.end) && this.isOpen(other.end, one.end);
  }

  /**
   * Whether the target admits this process. With duplicate node IDs, the decision is briefly
   * deferred.
   */
  #isAdmitted(source: Endpoint, target: Endpoint): boolean {
    const { inbound } = target;
    const status = inbound.get(source);
    if (status === "connected") return true;
    const ofNode = this.#processesOf(source.node);
    const duplicateIds = ofNode.filter(({ process, end }) => process.alive && end !== source.end);
    // One that was replaced at its own address cannot be reached any more, but can still send.
    if (duplicateIds.length === 0 || !ofNode.includes(source)) {
      this.#connect(source, target);
      return true;
    }
    if (!this.#isOpenBetween(source, target)) return false;
    if (status === "asking" || (status ?? 0) > this.#scheduler.now) return false;
    inbound.set(source, "asking");
    const others = duplicateIds.filter((one) => {
      return inbound.get(one) === "connected" && this.#isOpenBetween(one, target);
    });
    this.#scheduler.after(2 * this.#config.delayMsMax, () => {
      target.process.run("call", () => this.#admit(source, target, others));
    });
    return false;
  }

  #admit(source: Endpoint, target: Endpoint, others: readonly Endpoint[]): void {
    const { inbound } = target;
    const admission = target.onPeerConnect?.(peerOf(source), others.map(peerOf)) ?? "welcome";
    const isAdmitted = admission === "welcome" || admission === "beside";
    if (admission === "welcome") for (const other of others) inbound.delete(other);
    target.announced.add(source);
    source.process.run("answer", () => {
      if (isAdmitted) this.#connect(source, target);
      else {
        inbound.set(source, this.#scheduler.now + retryMs);
        source.onAdmission?.(target.node, admission);
      }
    });
  }

  #connect(source: Endpoint, target: Endpoint): void {
    target.inbound.set(source, "connected");
    if (source.outbound.has(target)) return;
    source.outbound.add(target);
    source.onAdmission?.(target.node, "welcome");
  }

  /** Delivers an intercepted message to the current process of its target. */
  deliver({ from, to, lane, message }: SentMessage): void {
    const target = this.#processesOf(to).at(-1);
    const source = this.#processesOf(from).at(-1);
    if (target === undefined || source === undefined) return;
    this.#transmit(source, { link: this.#link(from, to), lane, message, target });
  }

  /** Reports an intercepted message to its sender as lost. */
  discard({ from, to, message }: SentMessage): void {
    if (!isCall(message)) return;
    for (const source of this.#processesOf(from)) this.#reportLoss(source, to, resetMs);
  }

  #reportLoss(at: Endpoint, peer: NodeId, afterMs: number): void {
    const due = this.#scheduler.now + afterMs + this.#distanceMs(peer, at.node);
    if ((at.lossDue.get(peer) ?? Number.POSITIVE_INFINITY) <= due) return;
    at.lossDue.set(peer, due);
    this.#scheduler.at(due, () => {
      if (at.lossDue.get(peer) !== due) return;
      at.lossDue.delete(peer);
      this.#lossReports++;
      at.process.run("answer", () => at.onLoss?.(peer));
    });
  }

  cut(from: NodeId, to: NodeId, mode: CutMode): void {
    this.#link(from, to).cut = mode;
  }

  /** The time since which this direction has been healthy; Infinity if it is not. */
  openSince(from: NodeId, to: NodeId): number {
    const { cut, extraDelayMs, extraDropChance, openSince } = this.#link(from, to);
    const isHealthy = cut === undefined && extraDelayMs + extraDropChance === 0;
    return isHealthy ? openSince : Number.POSITIVE_INFINITY;
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.#link(from, to).cut !== undefined;
  }

  /** Restores one direction; held messages arrive now, in order. */
  reconnect(from: NodeId, to: NodeId): void {
    const link = this.#link(from, to);
    if (link.cut !== undefined) link.openSince = this.#scheduler.now;
    link.cut = undefined;
    const { held } = link;
    link.held = [];
    link.heldBytes = 0;
    for (const one of held) this.#transmit(one.source, { ...one, link });
  }

  /** Makes one direction slow and lossy; zeros make it healthy again. */
  degrade(from: NodeId, to: NodeId, extra: { delayMs: number; dropChance: number }): void {
    const link = this.#link(from, to);
    if (link.extraDelayMs + link.extraDropChance > 0) link.openSince = this.#scheduler.now;
    link.extraDelayMs = extra.delayMs;
    link.extraDropChance = extra.dropChance;
  }

  /** Limits the replication traffic in one direction. Other messages do not queue behind it. */
  throttle(from: NodeId, to: NodeId, bytesPerSecond: number): void {
    this.#link(from, to).msPerByte = 1000 / bytesPerSecond;
  }

  /** Makes other messages wait for the replication traffic in flight, as full socket buffers do. */
  queueBehindBulk(from: NodeId, to: NodeId): void {
    const { lastArrival } = this.#link(from, to);
    lastArrival.control = Math.max(lastArrival.control, lastArrival.bulk);
  }

  /** Restores everything and makes every link healthy. */
  heal(): void {
    const ends = new Set([...this.#endpoints.values()].flat().map(({ end }) => end));
    for (const from of ends) {
      for (const to of ends) {
        if (from === to) continue;
        this.degrade(from, to, { delayMs: 0, dropChance: 0 });
        this.throttle(from, to, Number.POSITIVE_INFINITY);
        this.reconnect(from, to);
      }
    }
  }

  /** Whether messages in this direction get through. */
  isOpen(from: NodeId, to: NodeId): boolean {
    return this.#link(from, to).cut === undefined;
  }

  #send(source: Endpoint, to: NodeId, lane: PeerLane, message: PeerMessage): boolean {
    const target = to === source.node ? undefined : this.#endpointOf(source, to);
    if (target === undefined) return false;
    const link = this.#link(source.end, target.end);
    // The caller's end of the connection is closed too.
    if (link.cut === "refuse" && message.kind === "answer") {
      this.#reportLoss(target, source.node, resetMs);
    }
    if (areForeign(source, target)) this.#reportForeign(source, target);
    else if (isOutdated(source, target)) this.#reportOutdated(source, target);
    if (link.cut === "refuse" || !areCompatible(source, target)) return false;
    if (!this.#isAdmitted(source, target)) return false;
    if (this.intercept?.({ from: source.node, to, lane, message }) === true) return true;
    if (link.cut === "drop" || this.#shouldDrop(link)) {
      this.#lost++;
      if (!isCall(message)) return true;
      // Only the sender notices a single loss, which is the least that the interface promises.
      this.#reportLoss(source, to, link.cut === "drop" ? silenceMs : resetMs);
      if (link.cut === "drop") this.#reportLoss(target, source.node, silenceMs);
      return true;
    }
    if (link.cut === "hold") {
      const bytes = message.payload.length;
      if (link.heldBytes + bytes > limits.peerQueueBytesMax) return false;
      link.heldBytes += bytes;
      link.held.push({ source, lane, message, target });
      return true;
    }
    this.#transmit(source, { link, lane, message, target });
    const { repeatLeaseChance } = this.#config;
    if (
      !this.faultsDisabled &&
      message.kind === "lease" &&
      this.#random.chance(repeatLeaseChance)
    ) {
      this.#transmit(source, { link, lane, message, target });
    }
    return true;
  }

  /** Whether a refused process dials the target again now, and reaches it. */
  #redials(source: Endpoint, target: Endpoint): boolean {
    const { now } = this.#scheduler;
    if (now < (source.redialAt.get(target) ?? 0) || !this.#isOpenBetween(source, target))
      return false;
    source.redialAt.set(target, now + retryMs);
    return true;
  }

  #reportOutdated(source: Endpoint, target: Endpoint): void {
    if (!this.#redials(source, target)) return;
    this.#scheduler.after(2 * this.#config.delayMsMax, () => {
      target.process.run("call", () => target.onOutdatedPeer?.(source.node));
    });
  }

  #reportForeign(source: Endpoint, target: Endpoint): void {
    if (!this.#redials(source, target)) return;
    const caller = { node: source.node, cluster: source.cluster ?? "" };
    const dialed = { node: target.node, cluster: target.cluster ?? "", address: target.address };
    this.#scheduler.after(2 * this.#config.delayMsMax, () => {
      target.process.run("call", () => target.onForeignPeer?.(caller));
      source.process.run("answer", () => source.onForeignPeer?.(dialed));
    });
  }

  #transmit(source: Endpoint, sent: InFlight & { readonly link: Link }): void {
    const { link, lane, message, target } = sent;
    const from = source.node;
    const distanceMs = this.#distanceMs(from, target.node);
    const delay = this.#delay(link) + distanceMs;
    const queue = isCall(message) && distanceMs > 0 ? "farCalls" : lane;
    const transmitMs = queue === "bulk" ? message.payload.length * link.msPerByte : 0;
    const arrival = Math.max(this.#scheduler.now + delay, link.lastArrival[queue]) + transmitMs;
    link.lastArrival[queue] = arrival;
    // A message arrives whole here, but a real receiver also reports its parts.
    if (transmitMs > delay) link.deliversUntil = arrival;
    this.#scheduler.at(arrival, () => {
      // Lost if the target process has died; a paused one gets it later.
      if (!target.process.alive || !this.#processesOf(target.node).includes(target)) {
        if (isCall(message)) this.#reportLoss(source, target.node, resetMs);
        return;
      }
      this.#observer({ from, to: target.node, message });
      target.process.run(message.kind, () => {
        this.#announce(source, target);
        this.#countDelivery(link, message.payload.length);
        const payload = new Uint8Array(message.payload);
        target.handler?.(from, { kind: message.kind, payload }, source.facts.process ?? "");
        // The bytes were only borrowed. Code that retained them now fails.
        payload.fill(0xee);
      });
    });
  }

  #countDelivery(link: Link, bytes: number): void {
    link.unreportedBytes += bytes;
    if (link.unreportedBytes < ackIntervalBytes.min) return;
    link.unreportedBytes = 0;
    link.deliversUntil = Math.max(link.deliversUntil, this.#scheduler.now);
  }

  /** The first message of a process also contains its address. */
  #announce(source: Endpoint, target: Endpoint): void {
    if (target.announced.has(source)) return;
    target.announced.add(source);
    target.onPeerConnect?.(peerOf(source), []);
  }

  #shouldDrop(link: Link): boolean {
    const chance = (this.faultsDisabled ? 0 : this.#config.dropChance) + link.extraDropChance;
    return chance > 0 && this.#random.chance(chance);
  }

  #delay(link: Link): number {
    const { delayMsMin, delayMsMax, tailMs, tailChance } = this.#config;
    const usual = delayMsMin + this.#random.float() * (delayMsMax - delayMsMin);
    const tail =
      !this.faultsDisabled && this.#random.chance(tailChance) ? this.#random.float() * tailMs : 0;
    return usual + tail + link.extraDelayMs * (0.5 + this.#random.float());
  }

  #link(from: NodeId, to: NodeId): Link {
    const outgoing = this.#links.get(from) ?? new Map<NodeId, Link>();
    let link = outgoing.get(to);
    if (link === undefined) {
      link = {
        cut: undefined,
        extraDelayMs: 0,
        extraDropChance: 0,
        msPerByte: 0,
        deliversUntil: Number.NEGATIVE_INFINITY,
        unreportedBytes: 0,
        openSince: 0,
        lastArrival: { control: 0, bulk: 0, farCalls: 0 },
        held: [],
        heldBytes: 0,
      };
      this.#links.set(from, outgoing.set(to, link));
    }
    return link;
  }
}

/**
 * Whether two processes are compatible: they are not in different clusters, and each supports the
 * other's cluster version.
 */
function areCompatible(one: Endpoint, other: Endpoint): boolean {
  if (areForeign(one, other) || isOutdated(one, other) || isOutdated(other, one)) return false;
  const version = Math.max(advertisedVersion(one), advertisedVersion(other));
  return (
    supportsVersion(one.facts.versions, version) && supportsVersion(other.facts.versions, version)
  );
}

function advertisedVersion({ version, facts }: Endpoint): ClusterVersion {
  return Math.max(version, facts.versions.oldest);
}

/** Whether `observer` has yet to migrate its log, and `peer` may still run at such a version. */
function isOutdated(peer: Endpoint, observer: Endpoint): boolean {
  const version = Math.max(observer.version, advertisedVersion(peer));
  const hasCluster = peer.cluster !== undefined || observer.cluster !== undefined;
  return hasCluster && version < observer.facts.versions.oldest;
}

function areForeign({ cluster: ours }: Endpoint, { cluster: theirs }: Endpoint): boolean {
  return ours !== undefined && theirs !== undefined && ours !== theirs;
}

function dials(source: Endpoint, { node, address }: Endpoint): boolean {
  return source.addresses.get(node)?.includes(address) === true;
}

function isCall({ kind }: PeerMessage): boolean {
  return kind === "call" || kind === "answer";
}

function peerOf({ node, address, facts }: Endpoint): PeerProcess {
  return { node, address, process: facts.process ?? "" };
}
