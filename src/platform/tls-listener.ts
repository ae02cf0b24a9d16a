// TLS termination for all listeners of a node. `wrap` wraps a connection handler and calls it after
// the handshake, so that servers need no TLS code.

import { constants } from "node:crypto";
import type { Socket } from "node:net";
import { createServer, type Server } from "node:tls";
import type { Logger } from "../ports/logger.js";
import { announceCertificateEnding } from "./certificate-watch.js";
import { HandshakeQueue } from "./handshake-queue.js";
import type { TlsMaterial } from "./tls-material.js";

export type OnSocket = (socket: Socket) => void;

export type TlsListenerOptions = {
  readonly material: TlsMaterial;
  /** Whether connections without TLS are accepted, too. */
  readonly allowPlaintext: boolean;
  readonly logger?: Logger;
};

/** The handshake timeout. */
const handshakeMsMax = 5000;
/** The first byte of every TLS connection. No supported plaintext protocol begins with it. */
const handshakeByte = 0x16;

/** Adds TLS to servers' connections. */
export class TlsListener {
  readonly #options: TlsListenerOptions;
  readonly #handshakes = new HandshakeQueue();

  constructor(options: TlsListenerOptions) {
    this.#options = options;
  }

  /**
   * Wraps a connection listener, such as the one passed to `net.createServer`. It then receives TLS
   * sockets, with the peer's certificate if one was presented.
   * @param protocols the ALPN protocols to offer, such as `h2`; none by default
   */
  wrap(onSocket: OnSocket, protocols: readonly string[] = []): OnSocket {
    const server = this.#createServer(onSocket, protocols);
    return (socket) => {
      socket.on("error", ignoreError);
      // A plaintext client may stay idle, as in a connection pool.
      const timeout = this.#options.allowPlaintext
        ? undefined
        : setTimeout(() => socket.destroy(), handshakeMsMax).unref();
      socket.once("readable", () => {
        clearTimeout(timeout);
        const first = socket.read() as Buffer | null;
        if (first === null) {
          socket.destroy();
          return;
        }
        socket.unshift(first);
        if (first[0] !== handshakeByte && this.#options.allowPlaintext) onSocket(socket);
        else this.#handshakes.add(socket, () => server.emit("connection", socket));
      });
    };
  }

  #createServer(onSocket: OnSocket, protocols: readonly string[]): Server {
    const { material, logger } = this.#options;
    const server = createServer({
      ...material.options,
      ...(protocols.length === 0 ? {} : { ALPNProtocols: [...protocols] }),
      // A certificate is one way to authenticate. The guard decides whether that is enough.
      requestCert: true,
      rejectUnauthorized: false,
      // A resumed TLS session would keep a certificate that may no longer be accepted.
      secureOptions: constants.SSL_OP_NO_TICKET,
      handshakeTimeout: handshakeMsMax,
    });
    material.onChange((options) => {
      server.setSecureContext({ ...options, secureOptions: constants.SSL_OP_NO_TICKET });
    });
    server.on("secureConnection", (socket) => {
      socket.on("error", ignoreError);
      if (socket.authorized) {
        material.connections.add(socket.getPeerCertificate(true), {
          isOpen: () => !socket.destroyed,
          drain: () => announceCertificateEnding(socket),
          close: () => socket.destroy(),
        });
      }
      onSocket(socket);
    });
    server.on("tlsClientError", (error, socket) => {
      logger?.debug("TLS handshake failed", { why: error.message });
      socket.destroy();
    });
    return server;
  }
}

/** The socket's reader receives the close event. */
function ignoreError(): void {}
