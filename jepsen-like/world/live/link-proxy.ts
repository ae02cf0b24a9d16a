// A TCP proxy on loopback for the connections from one real node to another. Tests inject network
// faults by changing how it forwards bytes, at any moment.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";

/** How a link treats its connections. */
export type LinkShape =
  | { readonly kind: "open" }
  /** Resets open connections and refuses new ones. */
  | { readonly kind: "cut" }
  /** Holds everything in both directions, including connection closes, and delivers it later. */
  | { readonly kind: "blackhole" }
  /** Holds traffic from the connecting side, but forwards responses. */
  | { readonly kind: "half-open" }
  /** Forwards traffic from the connecting side, but holds responses. */
  | { readonly kind: "unanswered" }
  /** `returnDelayMs` applies to bytes towards the opening side; default `delayMs`. */
  | { readonly kind: "delay"; readonly delayMs: number; readonly returnDelayMs?: number }
  | { readonly kind: "throttle"; readonly bytesPerSecond: number };

/** Bytes that wait in one direction of a connection before its source is no longer read. */
const waitingBytesMax = 1024 * 1024;

export class LinkProxy {
  readonly #server: Server;
  readonly #target: number;
  readonly #connections = new Set<Connection>();
  #shape: LinkShape = { kind: "open" };

  private constructor(server: Server, target: number) {
    this.#server = server;
    this.#target = target;
    server.on("connection", (inside: Socket) => this.#accept(inside));
  }

  /** Listens on `port` of loopback and connects to `target`, another port there. */
  static async listen(port: number, target: number): Promise<LinkProxy> {
    const server = createServer();
    const proxy = new LinkProxy(server, target);
    server.listen(port, "127.0.0.1");
    await once(server, "listening");
    // From now on a failed accept concerns one connection and not the proxy.
    server.on("error", () => undefined);
    return proxy;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get shape(): LinkShape {
    return this.#shape;
  }

  /** Changes the link, including its open connections. */
  setShape(shape: LinkShape): void {
    this.#shape = shape;
    for (const connection of this.#connections) {
      if (shape.kind === "cut") connection.reset();
      else connection.pump();
    }
  }

  /**
   * Holds everything on the open connections, as when a firewall has forgotten them. New ones work.
   * Returns a function that delivers what was held.
   */
  silence(): () => void {
    const silent = [...this.#connections];
    for (const connection of silent) connection.isSilent = true;
    return () => {
      for (const connection of silent) {
        connection.isSilent = false;
        connection.pump();
      }
    };
  }

  close(): void {
    this.#server.close();
    for (const connection of this.#connections) connection.reset();
  }

  #accept(inside: Socket): void {
    if (this.#shape.kind === "cut") {
      inside.on("error", () => undefined);
      inside.resetAndDestroy();
      return;
    }
    const outside = connect(this.#target, "127.0.0.1");
    const connection = new Connection(inside, outside, () => this.#shape);
    this.#connections.add(connection);
    connection.onEnded(() => this.#connections.delete(connection));
  }
}

/** One connection through the proxy. */
class Connection {
  isSilent = false;
  readonly #inside: Socket;
  readonly #outside: Socket;
  readonly #pipes: readonly Pipe[];

  constructor(inside: Socket, outside: Socket, linkShape: () => LinkShape) {
    const shape = (): LinkShape => (this.isSilent ? { kind: "blackhole" } : linkShape());
    this.#inside = inside;
    this.#outside = outside;
    for (const socket of [inside, outside]) {
      socket.setNoDelay(true);
      // `close` follows every error, so handling that is enough.
      socket.on("error", () => undefined);
    }
    this.#pipes = [
      new Pipe(inside, outside, () => shapeOf(shape(), true)),
      new Pipe(outside, inside, () => shapeOf(shape(), false)),
    ];
  }

  onEnded(ended: () => void): void {
    let open = 2;
    const closed = (): void => {
      if (--open === 0) ended();
    };
    this.#inside.once("close", closed);
    this.#outside.once("close", closed);
  }

  pump(): void {
    for (const pipe of this.#pipes) pipe.pump();
  }

  reset(): void {
    for (const pipe of this.#pipes) pipe.drop();
    this.#inside.resetAndDestroy();
    this.#outside.resetAndDestroy();
  }
}

/** How one direction of a connection is treated. */
type PipeShape = { readonly held: boolean; readonly delayMs: number; readonly msPerByte: number };

function shapeOf(shape: LinkShape, outward: boolean): PipeShape {
  const delayMs = shape.kind === "delay" ? shape.delayMs : 0;
  return {
    held: shape.kind === "blackhole" || shape.kind === (outward ? "half-open" : "unanswered"),
    delayMs: shape.kind === "delay" && !outward ? (shape.returnDelayMs ?? delayMs) : delayMs,
    msPerByte: shape.kind === "throttle" ? 1000 / shape.bytesPerSecond : 0,
  };
}

/** A chunk in flight. One without bytes marks the end of the connection. */
type Chunk = { readonly bytes: Buffer | undefined; readonly due: number };

/** One direction of a connection. */
class Pipe {
  readonly #source: Socket;
  readonly #sink: Socket;
  readonly #shape: () => PipeShape;
  readonly #chunks: Chunk[] = [];
  #waitingBytes = 0;
  #freeAt = 0;
  #blocked = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(source: Socket, sink: Socket, shape: () => PipeShape) {
    this.#source = source;
    this.#sink = sink;
    this.#shape = shape;
    source.on("data", (bytes: Buffer) => this.#push(bytes));
    source.once("close", () => this.#push(undefined));
  }

  /** Drops the waiting chunks. */
  drop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#chunks.length = 0;
  }

  /** Sends everything that may pass now. */
  pump(): void {
    if (this.#timer !== undefined || this.#blocked) return;
    for (;;) {
      const [chunk] = this.#chunks;
      const { held, msPerByte } = this.#shape();
      if (chunk === undefined || held) return;
      const wait = Math.max(chunk.due, this.#freeAt) - performance.now();
      if (wait > 0) {
        this.#later(wait);
        return;
      }
      this.#chunks.shift();
      this.#freeAt = performance.now() + msPerByte * (chunk.bytes?.length ?? 0);
      if (!this.#pass(chunk)) return;
    }
  }

  #push(bytes: Buffer | undefined): void {
    this.#chunks.push({ bytes, due: performance.now() + this.#shape().delayMs });
    this.#waitingBytes += bytes?.length ?? 0;
    if (this.#waitingBytes > waitingBytesMax) this.#source.pause();
    this.pump();
  }

  /** Returns false if the sink is full or closed. */
  #pass({ bytes }: Chunk): boolean {
    if (bytes === undefined) {
      this.#sink.destroySoon();
      return false;
    }
    this.#waitingBytes -= bytes.length;
    if (this.#waitingBytes <= waitingBytesMax && this.#source.isPaused()) this.#source.resume();
    if (this.#sink.destroyed) return true;
    if (this.#sink.write(bytes)) return true;
    this.#blocked = true;
    const resume = (): void => {
      this.#sink.off("drain", resume).off("close", resume);
      this.#blocked = false;
      this.pump();
    };
    this.#sink.on("drain", resume).on("close", resume);
    return false;
  }

  #later(ms: number): void {
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.pump();
    }, Math.ceil(ms));
  }
}
