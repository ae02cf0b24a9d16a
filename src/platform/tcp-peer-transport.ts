// Implements the port `PeerTransport` with streams of PeerFrames. Each peer gets two outgoing
// streams, so that small messages do not wait behind large transfers. Peers open their own streams
// to this node.

import { status } from "@grpc/grpc-js";
import type { cache } from "../gen/messages.js";
import { type ClusterVersion, spokenVersions } from "../model/cluster-version.js";
import { type ClusterId, isNodeId, type NodeId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { Logger } from "../ports/logger.js";
import type { Metrics } from "../ports/metrics.js";
import type {
  Guest,
  PeerFacts,
  PeerLane,
  PeerMessage,
  PeerTransport,
  Reception,
} from "../ports/peer-transport.js";
import type { DialSecurity } from "../stream/dialed-stream.js";
import type { FrameStream } from "../stream/frame-stream.js";
import { messagesOf } from "./frame-compression.js";
import { securityFor } from "./peer-credentials.js";
import { decodePeerFrame, encodePeerFrame, kindOf, laneOf } from "./peer-frames.js";
import { factsOf, Greeter, type HelloFacts } from "./peer-hello.js";
import { PeerLink } from "./peer-link.js";
import type { TlsMaterial } from "./tls-material.js";

export type TcpPeerTransportOptions = {
  readonly self: NodeId;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Default: without TLS. */
  readonly tls?: PeerTls | undefined;
  /** The most bytes that may wait for one peer on both lanes. Default: limits.peerQueueBytesMax. */
  readonly queueBytesMax?: number;
  /** The address of this node that peers are told; empty = they know it. */
  readonly address?: string;
  /**
   * The facts that peers are told. Default: the versions of this release, and no wish to hold the
   * version.
   */
  readonly facts?: PeerFacts;
};

export type PeerTls = {
  readonly material: TlsMaterial;
  /** Whether to try nodes without TLS, too: they may not have been changed over yet. */
  readonly plainToo: boolean;
};

type Peer = Readonly<Record<PeerLane, PeerLink>>;
type Incoming = { readonly stream: FrameStream; readonly guest: Guest; readonly facts: HelloFacts };
type Handler = (from: NodeId, message: PeerMessage, process: string) => void;

/** The control lane's share of a peer's queue. Bulk gets the rest. */
const controlShare = 1 / 8;

/** The network of one node. It connects to a peer once the peer's address is set. */
export class TcpPeerTransport implements PeerTransport {
  readonly #options: TcpPeerTransportOptions;
  readonly #peers = new Map<NodeId, Peer>();
  /** Streams opened by peers, by process and lane. A newer stream replaces the older one. */
  readonly #incoming = new Map<string, Incoming>();
  /** Nodes in other regions. */
  readonly #far = new Set<NodeId>();
  readonly #facts: PeerFacts;
  readonly #hello: Greeter;
  #handler: Handler | undefined;
  #receiveGuest: Parameters<PeerTransport["onMeeting"]>[0] = () => "welcome";
  #hearReception: ((by: NodeId, reception: Reception) => void) | undefined;
  #closed = false;

  constructor(options: TcpPeerTransportOptions) {
    this.#options = options;
    const { self, address = "" } = options;
    this.#facts = options.facts ?? { versions: spokenVersions, holdsVersion: false };
    this.#hello = new Greeter(self, this.#facts, address);
  }

  send(to: NodeId, lane: PeerLane, message: PeerMessage): boolean {
    return this.#peers.get(to)?.[lane].send(message) ?? false;
  }

  onMessage(handler: Handler): void {
    this.#handler = handler;
  }

  onMeeting(receive: (guest: Guest, others: readonly Guest[]) => Reception): void {
    this.#receiveGuest = receive;
  }

  onReception(hear: (by: NodeId, reception: Reception) => void): void {
    this.#hearReception = hear;
  }

  setAddress(node: NodeId, ...addresses: readonly string[]): void {
    if (this.#closed || node === this.#options.self) return;
    const present = this.#peers.get(node);
    if (present === undefined) {
      const control = this.#link(node, addresses, "control");
      this.#peers.set(node, { control, bulk: this.#link(node, addresses, "bulk") });
      return;
    }
    present.control.look(addresses);
    present.bulk.look(addresses);
  }

  setFar(node: NodeId, isFar: boolean): void {
    if (isFar) this.#far.add(node);
    else this.#far.delete(node);
    const links = this.#peers.get(node);
    if (links === undefined) return;
    links.control.isFar = isFar;
    links.bulk.isFar = isFar;
  }

  sentBytesTo(node: NodeId): number {
    const links = this.#peers.get(node);
    return links === undefined ? 0 : links.control.sentBytes + links.bulk.sentBytes;
  }

  factsOf(node: NodeId): PeerFacts | undefined {
    if (node === this.#options.self) return this.#facts;
    return this.#peers.get(node)?.control.facts;
  }

  setVersion(version: ClusterVersion): void {
    this.#hello.version = version;
    this.#judge();
  }

  setCluster(id: ClusterId): void {
    this.#hello.cluster = id;
    this.#judge();
  }

  successor(): ClusterId | undefined {
    return this.#hello.successor;
  }

  /** Disconnects peers that this node must no longer talk to. */
  #judge(): void {
    for (const { control, bulk } of this.#peers.values()) {
      control.judge();
      bulk.judge();
    }
    for (const [name, { stream, guest, facts }] of this.#incoming) {
      const obstacle = this.#hello.obstacle(guest.node, facts);
      if (obstacle === undefined) continue;
      this.#incoming.delete(name);
      refuse(stream, obstacle);
    }
  }

  /** Brings the metrics of sent frames up to date. Call it before they are read. */
  measure(): void {
    for (const { control, bulk } of this.#peers.values()) {
      control.measure();
      bulk.measure();
    }
  }

  /** Whether both lanes to the peer are open. For tests and status. */
  isConnected(node: NodeId): boolean {
    const links = this.#peers.get(node);
    return links?.control.isOpen === true && links.bulk.isOpen;
  }

  /** @param proven the node that the caller's certificate names; undefined = none was asked for */
  accept(stream: FrameStream, proven?: NodeId): void {
    let incoming: Incoming | undefined;
    let name = "";
    let isFirst = true;
    const forget = (): void => {
      if (this.#incoming.get(name) === incoming) this.#incoming.delete(name);
    };
    const take = (frame: cache.v1.PeerFrame): void => {
      if (isFirst) {
        isFirst = false;
        incoming = this.#greet(stream, frame.hello, proven);
        if (incoming === undefined) return;
        const { node, process } = incoming.guest;
        name = `${node} ${process} ${frame.hello?.lane}`;
        this.#replaceIncoming(name, incoming);
        this.#hurryTo(node);
      } else if (incoming !== undefined && this.#incoming.get(name) === incoming) {
        this.#receive(incoming.guest, frame);
      }
    };
    stream.listen({
      frame: (bytes) => {
        const frame = decodePeerFrame(bytes);
        if (frame !== undefined) take(frame);
        else {
          isFirst = false;
          forget();
          refuse(stream, "a frame does not decode", status.INVALID_ARGUMENT);
        }
      },
      finished: () => {
        forget();
        stream.end();
      },
      closed: forget,
    });
  }

  /** Ends all connections. Nothing is sent or received afterwards. */
  close(): void {
    this.#closed = true;
    for (const { control, bulk } of this.#peers.values()) {
      control.close();
      bulk.close();
    }
    this.#peers.clear();
    for (const { stream } of this.#incoming.values()) stream.end();
    this.#incoming.clear();
  }

  #link(peer: NodeId, addresses: readonly string[], lane: PeerLane): PeerLink {
    const { logger, metrics } = this.#options;
    const bytes = this.#options.queueBytesMax ?? limits.peerQueueBytesMax;
    return new PeerLink({
      isFar: this.#far.has(peer),
      hello: this.#hello,
      peer,
      lane,
      addresses,
      security: (failures) => this.#securityFor(peer, failures / addresses.length),
      queueBytesMax: Math.floor(bytes * (lane === "control" ? controlShare : 1 - controlShare)),
      isHeard: () => [...this.#incoming.values()].some(({ guest }) => guest.node === peer),
      onReception: (reception) => this.#hearReception?.(peer, reception),
      logger,
      metrics,
    });
  }

  /** With TLS; without it in every second round if the peer may not have it yet. */
  #securityFor(peer: NodeId, rounds: number): DialSecurity | undefined {
    const { tls } = this.#options;
    const isPlain = tls === undefined || (tls.plainToo && Math.floor(rounds) % 2 === 1);
    return isPlain ? undefined : securityFor(tls.material, peer);
  }

  /** Answers a peer's hello, or refuses the stream. */
  #greet(
    stream: FrameStream,
    hello: cache.v1.PeerHello | null | undefined,
    proven: NodeId | undefined,
  ): Incoming | undefined {
    const trouble = this.#troubleOf(hello, proven);
    const lane = laneOf(hello?.lane);
    if (trouble !== undefined || !hello || !isNodeId(hello.from) || lane === undefined) {
      // A closing node will return. Any other problem stays until somebody fixes it.
      const code = this.#closed ? status.UNAVAILABLE : status.FAILED_PRECONDITION;
      refuse(stream, trouble ?? "no valid hello", code);
      return undefined;
    }
    const guest = { node: hello.from, process: hello.process, address: hello.address };
    const reception = this.#receiveGuest(guest, this.#othersLike(guest));
    if (typeof reception === "object") {
      refuse(stream, reception.refusal, status.ALREADY_EXISTS);
      return undefined;
    }
    if (reception === "later") {
      refuse(stream, `another process may be ${guest.node}`, status.ABORTED);
      return undefined;
    }
    if (reception === "welcome") this.#dismissOthers(guest);
    stream.write(encodePeerFrame({ hello: this.#hello.to(guest.node, lane) }), () => undefined);
    return { stream, guest, facts: factsOf(hello) };
  }

  /** Connected processes that call themselves by the guest's name, each of them once. */
  #othersLike({ node, process }: Guest): readonly Guest[] {
    const others = new Map<string, Guest>();
    for (const { guest } of this.#incoming.values()) {
      if (guest.node === node && guest.process !== process) others.set(guest.process, guest);
    }
    return [...others.values()];
  }

  #dismissOthers({ node, process }: Guest): void {
    for (const [name, { stream, guest }] of this.#incoming) {
      if (guest.node !== node || guest.process === process) continue;
      this.#incoming.delete(name);
      stream.end();
    }
  }

  /** A returning peer asks questions at once, and the answers must not wait for a backoff. */
  #hurryTo(peer: NodeId): void {
    const links = this.#peers.get(peer);
    links?.control.hurry();
    links?.bulk.hurry();
  }

  /** The newest stream of a sender and lane replaces older ones. */
  #replaceIncoming(name: string, incoming: Incoming): void {
    const older = this.#incoming.get(name);
    this.#incoming.set(name, incoming);
    older?.stream.end();
  }

  #troubleOf(
    hello: cache.v1.PeerHello | null | undefined,
    proven: NodeId | undefined,
  ): string | undefined {
    const { self } = this.#options;
    if (this.#closed) return `${self} is closing`;
    if (!hello) return "the first frame must be a hello";
    if (hello.to !== self) return `this is ${self}, not ${hello.to}`;
    if (!isNodeId(hello.from)) return "the sender has no valid node id";
    if (proven !== undefined && hello.from !== proven) {
      return `the sender calls itself ${hello.from}, but its certificate names ${proven}`;
    }
    const obstacle = this.#hello.obstacle(hello.from, factsOf(hello));
    if (obstacle !== undefined) return obstacle;
    return laneOf(hello.lane) === undefined ? `unknown lane ${hello.lane}` : undefined;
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
      return [];
    }
  }

  #receive({ node: from, process }: Guest, frame: cache.v1.PeerFrame): void {
    if (this.#closed) return;
    const links = this.#peers.get(from);
    links?.control.heard();
    links?.bulk.heard();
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

function refuse(stream: FrameStream, details: string, code = status.FAILED_PRECONDITION): void {
  stream.end({ code, details });
}
