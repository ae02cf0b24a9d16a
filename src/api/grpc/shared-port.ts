// Serves both HTTP/2 and raw frames on one port. The first byte of a connection, after any TLS
// handshake, selects the protocol.

import { lookup } from "node:dns/promises";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { sparingDescriptors } from "../../platform/descriptor-watch.js";
import type { OnSocket, TlsListener } from "../../platform/tls-listener.js";
import { preface } from "../../protocol/stream/packets.js";

/** Milliseconds in which a caller must send its first byte. */
const firstByteMsMax = 10_000;

export type PortProtocols = { readonly http2: OnSocket; readonly frames: OnSocket };

export class SharedPort {
  readonly #protocols: PortProtocols;
  readonly #listeners: Server[] = [];
  /** Connections that have sent nothing yet. */
  readonly #pending = new Set<Socket>();
  #isClosed = false;

  constructor(protocols: PortProtocols) {
    this.#protocols = protocols;
  }

  /**
   * Listens on "host:port", on every local address that the host resolves to. Returns the port,
   * which the system chooses for port 0.
   * @param tls wraps connections in TLS; by default they are plaintext
   * @throws {Error} when no address can be bound
   */
  async listen(address: string, tls?: Pick<TlsListener, "wrap">): Promise<number> {
    const dispatch: OnSocket = (socket) => this.#dispatch(socket);
    const accept = sparingDescriptors(tls?.wrap(dispatch, ["h2"]) ?? dispatch);
    const colon = address.lastIndexOf(":");
    const hosts = await lookup(address.slice(0, colon).replace(/^\[|\]$/g, ""), { all: true });
    let port = Number(address.slice(colon + 1));
    let failure: unknown;
    for (const { address: host } of hosts) {
      const listener = createServer({ noDelay: true }, accept);
      try {
        port = await bind(listener, host, port);
        this.#listeners.push(listener);
      } catch (error) {
        failure ??= error;
      }
    }
    if (this.#listeners.length === 0) throw failure;
    return port;
  }

  /** Stops accepting connections. Connections already passed to a server stay open. */
  close(): void {
    this.#isClosed = true;
    for (const listener of this.#listeners) listener.close();
    for (const socket of this.#pending) socket.destroy();
  }

  #dispatch(socket: Socket): void {
    // The socket's reader receives the close event.
    socket.on("error", () => undefined);
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    const timer = setTimeout(() => socket.destroy(), firstByteMsMax);
    const untrack = (): void => {
      clearTimeout(timer);
      this.#pending.delete(socket);
    };
    this.#pending.add(socket);
    socket.once("close", untrack);
    socket.once("data", (first: Buffer) => {
      untrack();
      socket.pause();
      socket.unshift(first);
      this.#protocols[first[0] === preface[0] ? "frames" : "http2"](socket);
    });
  }
}

function bind(listener: Server, host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    // Later errors are failures to accept one connection, after which the listener continues.
    listener.on("error", reject);
    listener.listen(port, host, () => resolve((listener.address() as AddressInfo).port));
  });
}
