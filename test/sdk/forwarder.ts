// A port on loopback that behaves like a tunnel, a closed port or a firewall that drops packets.
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { preface } from "../../src/protocol/stream/packets.js";
import { freePort } from "../support/port-block.js";

/** "host:port" to forward to, or what happens to connections instead. */
export type Behaviour = "refuse" | "drop" | (string & {});

export class Forwarder implements Disposable {
  readonly address: string;
  /** Connections accepted since the last {@link set}. */
  connections = 0;
  /** Those connections that use the frame protocol. */
  readonly frameSockets: Socket[] = [];
  readonly #port: number;
  readonly #sockets = new Set<Socket>();
  #server: Server | undefined;
  #behaviour: Behaviour = "refuse";

  private constructor(port: number) {
    this.#port = port;
    this.address = `127.0.0.1:${port}`;
  }

  static async start(behaviour: Behaviour = "refuse"): Promise<Forwarder> {
    const forwarder = new Forwarder(await freePort());
    await forwarder.set(behaviour);
    return forwarder;
  }

  /** Ends all connections, as a process that takes over the port would. */
  async set(behaviour: Behaviour): Promise<void> {
    this.#behaviour = behaviour;
    this.connections = 0;
    this.frameSockets.length = 0;
    for (const socket of this.#sockets) socket.destroy();
    if (behaviour === "refuse") {
      this.#server?.close();
      this.#server = undefined;
    } else if (this.#server === undefined) {
      this.#server = createServer({ noDelay: true }, (socket) => this.#accept(socket));
      await once(this.#server.listen(this.#port, "127.0.0.1"), "listening");
    }
  }

  /** Changes the target of new connections and ends only those with plain frames. */
  repoint(target: string): void {
    this.#behaviour = target;
    for (const socket of this.frameSockets.splice(0)) socket.destroy();
  }

  [Symbol.dispose](): void {
    void this.set("refuse");
  }

  #accept(socket: Socket): void {
    this.connections++;
    const ends = [socket];
    if (this.#behaviour === "drop") socket.resume();
    else {
      const port = Number(this.#behaviour.split(":")[1]);
      const target = connect({ port, host: "127.0.0.1", noDelay: true });
      socket.once(
        "data",
        (first: Buffer) => first[0] === preface[0] && this.frameSockets.push(socket),
      );
      socket.pipe(target);
      target.pipe(socket);
      ends.push(target);
    }
    for (const end of ends) {
      this.#sockets.add(end);
      end.on("error", () => undefined);
      end.on("close", () => {
        this.#sockets.delete(end);
        for (const other of ends) other.destroy();
      });
    }
  }
}
