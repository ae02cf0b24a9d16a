// Connects to one peer, retrying with jittered backoff until the peer is removed. Every node dials
// every other, since only that verifies which node is at an address (PROTOCOL R10).

import { status } from "@grpc/grpc-js";
import { pauseAfter } from "../../base/backoff.js";
import type { cache } from "../../gen/messages.js";
import type { NodeId } from "../../model/ids.js";
import { rejectingCluster } from "../../model/released-texts.js";
import type { Logger } from "../../ports/logger.js";
import type { Admission, ForeignPeer } from "../../ports/peer-transport.js";
import type { DialSecurity } from "../../protocol/stream/dialed-stream.js";
import type { CloseStatus, FrameStream } from "../../protocol/stream/frame-stream.js";
import { awaitHello, type ConnectionOptions, type PeerConnection } from "./peer-connection.js";
import { dialPeer } from "./peer-dialing.js";
import { encodePeerFrame } from "./peer-frames.js";
import { type Handshake, peerInfoOf } from "./peer-hello.js";

/** The timeout for the peer to respond to the hello, or to close a retiring connection. */
const helloMsMax = 1000;
const retireMsMax = 3000;
/** The initial and maximum delay between attempts. */
const backoffMs = { first: 50, max: 1000 };
/** Milliseconds of inbound-only connectivity to a peer before a warning is logged. */
const oneWayMs = 3000;
/** The retry delay while a node is still deciding whether to admit a process. */
const retryMs = 100;

export type PeerDialerOptions = {
  readonly hello: Handshake;
  readonly peer: NodeId;
  /** Possible addresses of the peer, the likeliest first. */
  readonly addresses: readonly string[];
  readonly hasTls: boolean;
  /** The TLS options after this many consecutive failures; undefined means plaintext. */
  readonly security: (failures: number) => DialSecurity | undefined;
  /** Creates a connection from a stream that has completed the handshake. */
  readonly open: (options: Omit<ConnectionOptions, "events">) => PeerConnection;
  /** Returns this node's admission decision for the peer process. */
  readonly admit: (connection: PeerConnection) => Admission;
  /** Whether the peer has left the cluster. */
  readonly isRemoved: () => boolean;
  /** Whether the peer is connected to this node. */
  readonly hasInbound: () => boolean;
  /** Called with the peer's response to the hello. */
  readonly onAdmission: (admission: Admission) => void;
  readonly onForeignPeer: (peer: ForeignPeer) => void;
  readonly logger: Logger;
};

export class PeerDialer {
  readonly #options: PeerDialerOptions;
  readonly #onChange: () => void;
  /** The stream during the handshake, then the connection. Neither is set during backoff. */
  #stream: FrameStream | undefined;
  #connection: PeerConnection | undefined;
  #timer: NodeJS.Timeout | undefined;
  #failures = 0;
  /** When the peer became unreachable. */
  #lostAt = 0;
  #isOneWayReported = false;
  /** The last reported reason for rejecting the connection. */
  #lastRejection: string | undefined;
  /** Tried round-robin until the peer responds. */
  #addresses: readonly string[];
  #addressIndex = 0;

  /** @param onChange called when the peer was reached, or an attempt has failed */
  constructor(options: PeerDialerOptions, onChange: () => void) {
    this.#options = options;
    this.#onChange = onChange;
    this.#addresses = options.addresses;
    this.#connect();
  }

  /** The connection to the process that responded at `address`. */
  get connection(): PeerConnection | undefined {
    return this.#connection;
  }

  get address(): string {
    return this.#addresses[this.#addressIndex % this.#addresses.length] ?? "";
  }

  /** Whether an attempt is in progress, and none has failed before. */
  get mayConnectSoon(): boolean {
    return this.#stream !== undefined && this.#failures === 0;
  }

  /**
   * Sets the peer's possible addresses. New ones are tried at once, but an open connection is
   * replaced only for a new likeliest address.
   */
  setAddresses(addresses: readonly string[]): void {
    const [current, before] = [this.address, this.#addresses];
    this.#addresses = addresses;
    const isMoved = addresses[0] !== before[0];
    const newIndex = addresses.findIndex((address) => !before.includes(address));
    const isOpen = this.#connection !== undefined;
    const keepsAddress = !isMoved && (newIndex < 0 || isOpen) && addresses.includes(current);
    this.#addressIndex = keepsAddress
      ? addresses.indexOf(current)
      : isMoved
        ? 0
        : Math.max(0, newIndex);
    if (current === this.address) return;
    this.disconnect();
    this.#failures = 0;
    this.#connect();
  }

  /** Skips the backoff. Call it when the peer is known to be alive. */
  reconnectNow(): void {
    if (this.#stream !== undefined || this.#connection !== undefined) return;
    clearTimeout(this.#timer);
    this.#connect();
  }

  /** Starts retiring the connection in favor of one that the same process has opened. */
  retire(): void {
    clearTimeout(this.#timer);
    this.#connection?.retire();
    const giveUp = (): void => {
      // Without the peer's confirmation, messages may have been lost.
      if (this.#connection !== undefined) this.#connection.isRetiring = false;
      this.#reconnectLater("timed out waiting for the peer to close a connection");
    };
    this.#timer = setTimeout(giveUp, retireMsMax);
  }

  /**
   * Called when a connection to the peer closes.
   * @param successor the same process's connection that replaces a retired one
   */
  onConnectionClosed(
    connection: PeerConnection,
    closeStatus: CloseStatus,
    successor: PeerConnection | undefined,
  ): void {
    if (connection !== this.#connection) return;
    clearTimeout(this.#timer);
    this.#connection = successor;
    if (successor === undefined) this.#onClosed(closeStatus);
  }

  /** Cancels the attempt or the backoff, or closes the connection. */
  disconnect(): void {
    clearTimeout(this.#timer);
    const open = this.#stream ?? this.#connection;
    this.#stream = undefined;
    this.#connection = undefined;
    open?.end();
  }

  #connect(): void {
    const { hello, peer, security, hasTls, isRemoved, hasInbound } = this.#options;
    if (isRemoved() && !hasInbound()) return;
    const tls = security(this.#failures);
    const isVerified = tls !== undefined || !hasTls;
    let carrier: "socket" | "grpc" = "socket";
    const stream = dialPeer(this.address, tls, () => {
      carrier = "grpc";
      this.#timer?.refresh();
    });
    this.#stream = stream;
    awaitHello(
      stream,
      (response) => {
        if (this.#stream !== stream || !this.#validateHello(response)) return undefined;
        this.#options.logger.debug("peer connected", { peer, carrier });
        const isBidirectional = carrier === "socket" && isVerified;
        const parts = { stream, peer, hello: response, isDialed: true, isBidirectional };
        return this.#onConnected(this.#options.open(parts));
      },
      (closeStatus) => {
        if (this.#stream !== stream) return;
        const foreign = {
          node: peer,
          address: this.address,
          cluster: rejectingCluster(closeStatus.details),
        };
        this.#onClosed(closeStatus);
        if (isVerified && hello.isForeign(foreign.cluster)) this.#options.onForeignPeer(foreign);
      },
    );
    this.#timer = setTimeout(() => this.#reconnectLater("no answer"), helloMsMax);
    stream.write(encodePeerFrame({ hello: hello.helloFor(peer) }), () => undefined);
  }

  /** Validates the peer's hello, and aborts the attempt if it is unacceptable. */
  #validateHello(response: cache.v1.PeerHello | undefined): response is cache.v1.PeerHello {
    const { hello, peer } = this.#options;
    const reason =
      response?.from === peer
        ? hello.rejectionReason(peer, peerInfoOf(response))
        : `the response is not a handshake from ${peer}`;
    if (reason !== undefined) this.#refuse(reason);
    return reason === undefined;
  }

  #onConnected(connection: PeerConnection): PeerConnection {
    clearTimeout(this.#timer);
    this.#stream = undefined;
    this.#connection = connection;
    this.#lastRejection = undefined;
    this.#failures = 0;
    this.#isOneWayReported = false;
    if (connection.isBidirectional) this.#admitInbound(connection);
    this.#onChange();
    this.#options.onAdmission("welcome");
    return connection;
  }

  /** Applies the same admission check as for an inbound connection. */
  #admitInbound(connection: PeerConnection): void {
    const admission = this.#options.admit(connection);
    if (this.#connection !== connection || typeof admission === "object") return;
    if (admission !== "later") connection.announceListening();
    else this.#timer = setTimeout(() => this.#admitInbound(connection), retryMs);
  }

  #onClosed({ code, details }: CloseStatus): void {
    const why = code === status.OK ? "the peer ended the stream" : details;
    if (code === status.FAILED_PRECONDITION) {
      this.#refuse(why);
      return;
    }
    this.#reconnectLater(why, code === status.ABORTED ? retryMs : undefined);
    if (code === status.ABORTED) this.#options.onAdmission("later");
    if (code === status.ALREADY_EXISTS) this.#options.onAdmission({ refusal: why });
  }

  /** Disconnects, and logs the reason once: only an operator can fix it. */
  #refuse(reason: string): void {
    const { logger, peer } = this.#options;
    const isNew = reason !== this.#lastRejection;
    if (isNew) logger.warn("peer handshake failed", { peer, why: reason });
    this.#lastRejection = reason;
    this.#reconnectLater(reason);
  }

  #reconnectLater(why: string, pauseMs?: number): void {
    if (this.#failures === 0) {
      this.#lostAt = performance.now();
      this.#options.logger.info("peer connection lost", { peer: this.#options.peer, why });
    }
    this.#reportOneWay(why);
    this.disconnect();
    // A peer that asked for a retry is at this address, so do not rotate to the next.
    if (pauseMs === undefined) this.#addressIndex++;
    const backoffCapMs = pauseAfter(++this.#failures, backoffMs);
    const pause = pauseMs ?? backoffCapMs * (0.5 + Math.random() / 2);
    this.#timer = setTimeout(() => this.#connect(), pause);
    this.#onChange();
  }

  /** The peer can connect to this node, but not the reverse. Only an operator can fix that. */
  #reportOneWay(why: string): void {
    const { hasInbound, logger, peer } = this.#options;
    const isShort = performance.now() - this.#lostAt < oneWayMs;
    if (isShort || this.#isOneWayReported || !hasInbound()) return;
    this.#isOneWayReported = true;
    const hint = "a firewall may be open in one direction only, or the peer's address is wrong";
    const fields = { peer, address: this.address, why, hint };
    logger.warn("one-way connectivity: cannot reach a peer that reaches this node", fields);
  }
}
