// Opens a frame stream to a node on a raw socket, and falls back to a gRPC call if a proxy
// responds. Frames are queued until the transport is chosen, so none is sent twice.

import { connect, isIP, type LookupFunction, type Socket } from "node:net";
import { connect as connectSecurely, type PeerCertificate, type SecureContext } from "node:tls";
import { status } from "@grpc/grpc-js";
import type { DirectWrite } from "./descriptor.js";
import type { CloseStatus, FrameListener, FrameStream } from "./frame-stream.js";
import { decodeAcceptance, encodeOpening, type Opening } from "./packets.js";
import { type ConnectionLoss, SocketStream, type Timeouts } from "./socket-stream.js";

/** The certificate that a TLS connection presents, and the peers that it accepts. */
export type DialSecurity = {
  readonly secureContext: SecureContext;
  readonly checkServerIdentity: (host: string, certificate: PeerCertificate) => Error | undefined;
};

export type DialOptions = Omit<Opening, "authorization"> & {
  /** The value of the header. If it rejects, the stream uses the gRPC call, which reports why. */
  readonly authorization?: Promise<string> | undefined;
  /** "host:port". */
  readonly address: string;
  /** Undefined means no TLS. */
  readonly tls: DialSecurity | undefined;
  /** The longest frame that the node may send. */
  readonly frameBytesMax: number;
  /**
   * The time after which a silent peer is assumed to be a proxy. By default it is assumed to be a
   * busy node.
   */
  readonly responseMsMax?: number | undefined;
  /**
   * Opens the same stream as a gRPC call; undefined means the stream ends unsent.
   * @param wasConnected false if the connection was never established
   * @param ip the address that it reached
   */
  readonly fallBack: (wasConnected: boolean, ip?: string) => FrameStream | undefined;
  /**
   * Whether the socket is connected to the right cluster. If not, frames use the gRPC call.
   * Defaults to true.
   * @param clusterId the id that the node sent on the socket; empty if it has joined no cluster
   */
  readonly verify?: ((clusterId: string) => boolean) | undefined;
  /** See {@link SocketStream}. */
  readonly direct?: DirectWrite;
  /** Opens a connection without TLS. Default: `net.connect`. */
  readonly connect?: (target: { host: string; port: number }, onConnect: () => void) => Socket;
  /** Default: `dns.lookup`. */
  readonly lookup?: LookupFunction;
  /** Called when a node has accepted the stream on the socket. */
  readonly onAccepted?: () => void;
  /** Called when an accepted socket is lost without an orderly close. */
  readonly onLost?: () => void;
};

/** The dialing side pings and times out first, since it can fail over to other nodes. */
const timeouts: Timeouts = { pingTicks: 2, silentTicksMax: 4 };

type Write = { readonly frame: Buffer; readonly onWritten: () => void };

export class DialedStream implements FrameStream {
  readonly #options: DialOptions;
  /** Undefined while the authorization is pending. */
  #socket: SocketStream | undefined;
  /** The underlying transport: the accepted socket or the gRPC call. */
  #transport: FrameStream | undefined;
  #listener: FrameListener | undefined;
  #waiting: Write[] = [];
  #timer: NodeJS.Timeout | undefined;
  #wasConnected = false;
  #ip: string | undefined;
  #isOpening = true;
  #isPaused = false;
  #isEnded = false;

  /** @throws {Error} when the address has no valid port */
  constructor(options: DialOptions) {
    this.#options = options;
    if (options.authorization === undefined) this.#open(undefined);
    else {
      const closed = { code: status.CANCELLED, details: "the stream was not opened" };
      options.authorization
        .then((header) => (this.#isEnded ? this.#onSocketClosed(closed) : this.#open(header)))
        .catch(() => this.#onSocketClosed(closed));
    }
  }

  #open(authorization: string | undefined): void {
    const options = this.#options;
    const socket: Socket = dial(options, () => this.#onConnected(socket));
    const stream = new SocketStream(socket, timeouts, options.frameBytesMax, options.direct);
    this.#socket = stream;
    stream.listen({
      frame: (bytes) =>
        this.#transport ? this.#listener?.frame(bytes) : this.#onAccepted(stream, bytes),
      received: (bytes, isPartial) => this.#listener?.received?.(bytes, isPartial),
      closed: (closeStatus) => this.#onSocketClosed(closeStatus),
    });
    stream.write(encodeOpening({ ...options, authorization }), () => undefined);
  }

  listen(listener: FrameListener): void {
    this.#listener = listener;
  }

  write(frame: Buffer, onWritten: () => void): void {
    if (this.#transport === undefined) this.#waiting.push({ frame, onWritten });
    else this.#transport.write(frame, onWritten);
  }

  pause(): void {
    this.#isPaused = true;
    this.#transport?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#transport?.resume();
  }

  end(): void {
    this.#isEnded = true;
    this.#socket?.destroy();
    this.#transport?.end();
  }

  #onConnected({ remoteAddress }: Socket): void {
    this.#ip = remoteAddress;
    this.#wasConnected = true;
    const { responseMsMax } = this.#options;
    if (responseMsMax === undefined) return;
    const giveUp = (): void => {
      if (this.#transport === undefined) this.#socket?.destroy();
    };
    // If the event loop was delayed, process any pending response before timing out.
    this.#timer = setTimeout(() => setImmediate(giveUp), responseMsMax).unref();
  }

  #onAccepted(socket: SocketStream, acceptance: Buffer): void {
    if (!this.#isOpening) return;
    this.#isOpening = false;
    const { onAccepted, verify } = this.#options;
    onAccepted?.();
    if (verify?.(decodeAcceptance(acceptance)) ?? true) this.#setTransport(socket);
    else socket.destroy();
  }

  #setTransport(transport: FrameStream): void {
    clearTimeout(this.#timer);
    this.#transport = transport;
    if (this.#isPaused) transport.pause();
    for (const { frame, onWritten } of this.#waiting) transport.write(frame, onWritten);
    this.#waiting = [];
  }

  #onSocketClosed(closeStatus: CloseStatus | ConnectionLoss): void {
    clearTimeout(this.#timer);
    this.#isOpening = false;
    const loss = "loss" in closeStatus ? closeStatus.loss : undefined;
    if (this.#transport !== undefined || this.#isEnded) {
      if (loss !== undefined && !this.#isEnded) this.#options.onLost?.();
      this.#listener?.closed(closeStatus);
      return;
    }
    // A node that refuses explicitly would refuse the call, too, and a timeout is no evidence that
    // gRPC would work. But a refusal on a socket that is not verified may be another cluster's.
    const isUnverified = loss === undefined && this.#options.verify !== undefined;
    const isForeign = isUnverified || loss === "broken" || closeStatus.code === status.CANCELLED;
    const call = isForeign ? this.#options.fallBack(this.#wasConnected, this.#ip) : undefined;
    if (call === undefined) {
      this.#listener?.closed({ ...closeStatus, isUnsent: true });
      return;
    }
    if (this.#listener !== undefined) call.listen(this.#listener);
    this.#setTransport(call);
  }
}

function dial(options: DialOptions, onConnect: () => void): Socket {
  const { address, tls, lookup } = options;
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
  const target = { host, port: Number(address.slice(colon + 1)), lookup };
  // The TLS server name must not be an IP address.
  const servername = isIP(host) === 0 ? host : "holdfast";
  const socket =
    tls === undefined
      ? (options.connect ?? connect)(target, onConnect)
      : connectSecurely({ ...target, ...tls, servername }, onConnect);
  return socket.setNoDelay(true);
}
