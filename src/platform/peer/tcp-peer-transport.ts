// Implements the `PeerTransport` interface with one bidirectional frame stream per pair of nodes
// (ADR 39). This file accepts connections; peer-link.ts sends.

import type { DetailedPeerCertificate } from "node:tls";
import { status } from "@grpc/grpc-js";
import type { cache } from "../../gen/messages.js";
import { coversNodeId, type NodeCertificateIdentity } from "../../model/certificate-identity.js";
import { type ClusterVersion, supportedVersions } from "../../model/cluster-version.js";
import { type ClusterId, isNodeId, type NodeId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Logger } from "../../ports/logger.js";
import type { Metrics } from "../../ports/metrics.js";
import type {
  Admission,
  CallQueue,
  ForeignPeer,
  PeerInfo,
  PeerLane,
  PeerMessage,
  PeerProcess,
  PeerTransport,
} from "../../ports/peer-transport.js";
import type { DialSecurity } from "../../protocol/stream/dialed-stream.js";
import type { FrameStream } from "../../protocol/stream/frame-stream.js";
import type { TlsMaterial } from "../tls-material.js";
import { messagesOf } from "./frame-compression.js";
import {
  awaitHello,
  type ConnectionEvents,
  type ConnectionOptions,
  PeerConnection,
} from "./peer-connection.js";
import { tlsOptionsFor } from "./peer-credentials.js";
import { encodePeerFrame, kindOf } from "./peer-frames.js";
import { Handshake, peerInfoOf } from "./peer-hello.js";
import { PeerLink } from "./peer-link.js";

export type TcpPeerTransportOptions = {
  readonly self: NodeId;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Default: without TLS. */
  readonly tls?: PeerTls | undefined;
  /** The limit on queued bytes per peer. Default: limits.peerQueueBytesMax. */
  readonly queueBytesMax?: number;
  /** The address of this node that is advertised to peers; empty means they know it. */
  readonly address?: string;
  /**
   * The information advertised to peers. Default: the versions of this release, and no request to
   * hold the version.
   */
  readonly facts?: PeerInfo;
};

export type PeerTls = {
  readonly material: TlsMaterial;
  /** Whether to also try plaintext, for nodes that have not enabled TLS yet. */
  readonly allowPlaintext: boolean;
};

type Handler = (from: NodeId, message: PeerMessage, process: string) => void;

/** The network of one node. It connects to a peer once the peer's address is set. */
export class TcpPeerTransport implements PeerTransport {
  readonly #options: TcpPeerTransportOptions;
  readonly #links = new Map<NodeId, PeerLink>();
  /** All established connections, inbound and outbound. */
  readonly #connections = new Set<PeerConnection>();
  /** Nodes in other regions. */
  readonly #remotePeers = new Set<NodeId>();
  #removed: ReadonlySet<NodeId> = new Set();
  /** How far each peer's wall clock is ahead of the local monotonic one. It outlasts the peer. */
  readonly #clockOffsets = new Map<NodeId, number>();
  /** The certificate of each peer that is being dialed, from the TLS handshake until its hello. */
  readonly #dialedCertificates = new Map<NodeId, DetailedPeerCertificate>();
  readonly #info: PeerInfo;
  readonly #handshake: Handshake;
  #handler: Handler | undefined;
  #admitPeer: Parameters<PeerTransport["onPeerConnect"]>[0] = () => "welcome";
  #admissionListener: ((by: NodeId, admission: Admission) => void) | undefined;
  #lossListener: ((peer: NodeId) => void) | undefined;
  #foreignListener: ((peer: ForeignPeer) => void) | undefined;
  #outdatedListener: ((peer: NodeId) => void) | undefined;
  #closed = false;
  #leaseMs = 0;

  constructor(options: TcpPeerTransportOptions) {
    this.#options = options;
    const { self, address = "" } = options;
    this.#info = options.facts ?? { versions: supportedVersions, holdsVersion: false };
    this.#handshake = new Handshake(self, this.#info, address);
  }

  send(to: NodeId, lane: PeerLane, message: PeerMessage): boolean {
    return this.#links.get(to)?.send(lane, message) ?? false;
  }

  onMessage(handler: Handler): void {
    this.#handler = handler;
  }

  onLoss(listener: (peer: NodeId) => void): void {
    this.#lossListener = listener;
  }

  /** Deferred, because the node itself may be ending the connection in the middle of a turn. */
  #reportLoss(peer: NodeId): void {
    process.nextTick(() => {
      if (!this.#closed) this.#lossListener?.(peer);
    });
  }

  onPeerConnect(
    listener: (peerProcess: PeerProcess, others: readonly PeerProcess[]) => Admission,
  ): void {
    this.#admitPeer = listener;
  }

  onAdmission(listener: (by: NodeId, admission: Admission) => void): void {
    this.#admissionListener = listener;
  }

  setAddress(node: NodeId, ...addresses: readonly string[]): void {
    if (this.#closed || node === this.#options.self) return;
    const link = this.#links.get(node);
    if (link === undefined) this.#links.set(node, this.#createLink(node, addresses));
    else link.setAddresses(addresses);
  }

  setRemoved(nodes: ReadonlySet<NodeId>): void {
    const before = this.#removed;
    this.#removed = nodes;
    for (const node of before) if (!nodes.has(node)) this.#links.get(node)?.reconnectNow();
  }

  setLease(ms: number): void {
    this.#leaseMs = ms;
  }

  setRemote(node: NodeId, isRemote: boolean): void {
    if (isRemote) this.#remotePeers.add(node);
    else this.#remotePeers.delete(node);
    const link = this.#links.get(node);
    if (link !== undefined) link.isRemote = isRemote;
  }

  sentBytesTo(node: NodeId): number {
    return this.#links.get(node)?.sentBytes ?? 0;
  }

  callQueue(node: NodeId): CallQueue | undefined {
    return this.#links.get(node)?.callQueue;
  }

  hasRecentTraffic(node: NodeId, withinMs: number): boolean {
    const since = performance.now() - withinMs;
    // Over gRPC, each direction has its own connection.
    return [...this.#connections].some(
      ({ peerProcess, deliveredAt }) => deliveredAt >= since && peerProcess.node === node,
    );
  }

  peerInfo(node: NodeId): PeerInfo | undefined {
    return node === this.#options.self ? this.#info : this.#links.get(node)?.facts;
  }

  peerWall(node: NodeId): number | undefined {
    const offset = this.#clockOffsets.get(node);
    return offset === undefined ? undefined : Math.round(offset + performance.now());
  }

  setVersion(version: ClusterVersion): void {
    this.#handshake.version = version;
    this.#disconnectRejected();
  }

  setCluster(id: ClusterId): void {
    this.#handshake.cluster = id;
    this.#disconnectRejected();
  }

  onForeignPeer(listener: (peer: ForeignPeer) => void): void {
    this.#foreignListener = listener;
  }

  onOutdatedPeer(listener: (peer: NodeId) => void): void {
    this.#outdatedListener = listener;
  }

  /** Disconnects peers whose cluster or version is no longer compatible. */
  #disconnectRejected(): void {
    for (const connection of [...this.#connections]) {
      const details = this.#handshake.rejectionReason(
        connection.peerProcess.node,
        connection.facts,
      );
      if (details !== undefined) connection.end({ code: status.FAILED_PRECONDITION, details });
    }
  }

  /** Brings the metrics of sent frames up to date. Call it before they are read. */
  measure(): void {
    for (const link of this.#links.values()) link.updateMetrics();
  }

  /** Whether messages to the peer can be sent. For tests and status. */
  isConnected(node: NodeId): boolean {
    return this.#links.get(node)?.facts !== undefined;
  }

  /** @param identity the node ID in the caller's certificate; undefined if none was required */
  accept(stream: FrameStream, identity?: NodeCertificateIdentity): void {
    awaitHello(stream, (hello) => this.#acceptHello(stream, hello, identity));
  }

  /** Ends all connections. Nothing is sent or received afterwards. */
  close(): void {
    this.#closed = true;
    const links = [...this.#links.values()];
    this.#links.clear();
    for (const link of links) link.close();
    for (const connection of [...this.#connections]) connection.end();
  }

  #createLink(peer: NodeId, addresses: readonly string[]): PeerLink {
    const { self, tls, logger, metrics, queueBytesMax = limits.peerQueueBytesMax } = this.#options;
    const link = new PeerLink({
      hello: this.#handshake,
      peer,
      addresses,
      hasTls: tls !== undefined,
      security: (failures) => this.#securityFor(peer, failures / addresses.length),
      open: (options) => this.#open(options),
      admit: (connection) => this.#admitDialed(connection),
      prefersInbound: peer < self,
      inboundConnections: () => {
        return this.#inboundFrom(peer).filter((one) => {
          return !one.isDialed && one.canSend && !one.isRetiring;
        });
      },
      queueBytesMax,
      onLoss: () => this.#reportLoss(peer),
      leaseMs: () => this.#leaseMs,
      isRemoved: () => this.#removed.has(peer),
      hasInbound: () => this.#inboundFrom(peer).length > 0,
      onAdmission: (admission) => this.#admissionListener?.(peer, admission),
      onForeignPeer: (foreign) => this.#foreignListener?.(foreign),
      logger,
      metrics,
    });
    link.isRemote = this.#remotePeers.has(peer);
    return link;
  }

  readonly #events: ConnectionEvents = {
    onFrame: ({ peerProcess }, frame) => this.#listener(peerProcess, frame),
    onWritable: (connection) =>
      this.#links.get(connection.peerProcess.node)?.onWritable(connection),
    onRetired: ({ peerProcess }) => {
      for (const one of this.#inboundFrom(peerProcess.node)) {
        if (one.isDialed && one.peerProcess.process === peerProcess.process) one.isSuccessor = true;
      }
    },
    onClosed: (connection, closeStatus) => {
      this.#connections.delete(connection);
      this.#links.get(connection.peerProcess.node)?.onConnectionClosed(connection, closeStatus);
      const isDrained = connection.isRetiring && closeStatus.code === status.OK;
      if (!isDrained) this.#reportLoss(connection.peerProcess.node);
    },
  };

  #open(options: Omit<ConnectionOptions, "events">): PeerConnection {
    const connection = new PeerConnection({ ...options, events: this.#events });
    this.#connections.add(connection);
    const { peer, hello, isDialed } = options;
    if (isDialed) this.#watchCertificate(peer, connection);
    if (hello.wallMs > 0 && this.#links.has(peer)) {
      this.#clockOffsets.set(peer, hello.wallMs - performance.now());
    }
    return connection;
  }

  /** The listener does the same for accepted connections. */
  #watchCertificate(peer: NodeId, connection: PeerConnection): void {
    const certificate = this.#dialedCertificates.get(peer);
    this.#dialedCertificates.delete(peer);
    if (certificate === undefined) return;
    const end = (): void => connection.end();
    const isOpen = (): boolean => this.#connections.has(connection);
    this.#options.tls?.material.connections.add(certificate, { isOpen, drain: end, close: end });
  }

  /** The connections on which messages from this node ID are accepted. */
  #inboundFrom(node: NodeId): readonly PeerConnection[] {
    return [...this.#connections].filter(({ peerProcess, admission }) => {
      return peerProcess.node === node && admission !== undefined;
    });
  }

  /** Uses TLS, alternating with plaintext if the peer may not have enabled TLS yet. */
  #securityFor(peer: NodeId, rounds: number): DialSecurity | undefined {
    const { tls } = this.#options;
    const isPlain = tls === undefined || (tls.allowPlaintext && Math.floor(rounds) % 2 === 1);
    this.#dialedCertificates.delete(peer);
    if (isPlain) return undefined;
    return tlsOptionsFor(tls.material, peer, (one) => this.#dialedCertificates.set(peer, one));
  }

  /** Responds to a peer's hello, or rejects the stream. */
  #acceptHello(
    stream: FrameStream,
    hello: cache.v1.PeerHello | undefined,
    identity: NodeCertificateIdentity | undefined,
  ): PeerConnection | undefined {
    const problem = this.#validateHello(hello, identity);
    if (problem !== undefined || !hello || !isNodeId(hello.from)) {
      // Shutdown is temporary. Any other problem persists until an operator fixes it.
      const code = this.#closed ? status.UNAVAILABLE : status.FAILED_PRECONDITION;
      stream.end({ code, details: problem ?? "no valid peer handshake received" });
      return undefined;
    }
    const { from: peer, process, address } = hello;
    const admission = this.#admit({ node: peer, process, address });
    if (typeof admission === "object") {
      stream.end({ code: status.ALREADY_EXISTS, details: admission.refusal });
      return undefined;
    }
    if (admission === "later") {
      stream.end({ code: status.ABORTED, details: `another process may be using node ID ${peer}` });
      return undefined;
    }
    stream.write(encodePeerFrame({ hello: this.#handshake.helloFor(peer) }), () => undefined);
    // A process dials again only when it has lost its connection, or the one that replaced it.
    for (const older of this.#inboundFrom(peer)) {
      const isReplaced = older.isSuccessor || !older.isDialed;
      if (isReplaced && older.peerProcess.process === process) older.end();
    }
    // A node with TLS sends nothing to an unauthenticated caller.
    const isBidirectional = this.#options.tls === undefined || identity !== undefined;
    const connection = this.#open({ stream, peer, hello, isDialed: false, isBidirectional });
    connection.admission = admission;
    // A returning peer sends requests at once, and the responses must not wait for a backoff.
    this.#links.get(peer)?.reconnectNow();
    return connection;
  }

  #admitDialed(connection: PeerConnection): Admission {
    const admission = this.#admit(connection.peerProcess);
    if (admission === "welcome" || admission === "beside") connection.admission = admission;
    return admission;
  }

  /**
   * Runs the admission check for a process. An accepted process displaces others with the same node
   * ID.
   */
  #admit(peerProcess: PeerProcess): Admission {
    const others = this.#inboundFrom(peerProcess.node).filter(
      (one) => one.peerProcess.process !== peerProcess.process,
    );
    const processes = new Map(others.map((one) => [one.peerProcess.process, one.peerProcess]));
    const admission = this.#admitPeer(peerProcess, [...processes.values()]);
    if (admission === "welcome") for (const other of others) other.end();
    return admission;
  }

  #validateHello(
    hello: cache.v1.PeerHello | undefined,
    identity: NodeCertificateIdentity | undefined,
  ): string | undefined {
    const { self } = this.#options;
    if (this.#closed) return `${self} is shutting down`;
    if (!hello) return "the first frame must be a handshake";
    const isForeign = this.#handshake.isForeign(hello.clusterId);
    // A recovered cluster may have given this address to a node with another ID.
    if (hello.to !== self && !isForeign) {
      return `connected to the wrong node: this is ${self}, not ${hello.to}`;
    }
    if (!isNodeId(hello.from)) return "the sender has no valid node id";
    if (identity !== undefined && !coversNodeId(identity, hello.from)) {
      return `the sender claims to be ${hello.from}, but its certificate names ${identity.name}`;
    }
    if (isForeign && hello.to === self) {
      this.#foreignListener?.({ node: hello.from, cluster: hello.clusterId });
    }
    const remote = peerInfoOf(hello);
    if (!isForeign && this.#handshake.isOutdated(remote)) this.#outdatedListener?.(hello.from);
    return this.#handshake.rejectionReason(hello.from, remote);
  }

  #messagesOf(from: NodeId, frame: cache.v1.PeerFrame): readonly cache.v1.PeerMessage[] {
    try {
      return messagesOf(frame);
    } catch (error) {
      this.#options.metrics.count("holdfast_malformed_messages_total", 1, { from });
      this.#options.logger.warn("dropped a frame that does not decompress", {
        from,
        reason: String(error),
      });
      this.#reportLoss(from);
      return [];
    }
  }

  #listener({ node: from, process }: PeerProcess, frame: cache.v1.PeerFrame): void {
    if (this.#closed) return;
    this.#links.get(from)?.recordContact();
    for (const { kind, payload } of this.#messagesOf(from, frame)) {
      const peerKind = kindOf(kind);
      if (peerKind === undefined) {
        this.#options.logger.warn("message of unknown kind dropped", { from, kind });
        continue;
      }
      this.#handler?.(from, { kind: peerKind, payload }, process);
    }
  }
}
