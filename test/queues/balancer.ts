// A round-robin TCP load balancer in front of the proxy ports. A connection closes when its node
// closes it.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

export class Balancer implements AsyncDisposable {
  /** The loopback ports of the backends. */
  ports: readonly number[];
  readonly #server = createServer({ noDelay: true }, (client) => void this.#forward(client));
  readonly #clients = new Set<Socket>();
  #next = 0;

  private constructor(ports: readonly number[]) {
    this.ports = ports;
  }

  static async start(ports: readonly number[]): Promise<Balancer> {
    const balancer = new Balancer(ports);
    await once(balancer.#server.listen(0, "127.0.0.1"), "listening");
    return balancer;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  async #forward(client: Socket): Promise<void> {
    this.#clients.add(client);
    client.on("error", () => undefined).once("close", () => this.#clients.delete(client));
    const first = this.#next++ % this.ports.length;
    for (const port of [...this.ports.slice(first), ...this.ports.slice(0, first)]) {
      const node = connect({ host: "127.0.0.1", port, noDelay: true });
      try {
        await once(node, "connect");
      } catch {
        continue;
      }
      node.on("error", () => client.destroy());
      if (client.destroyed) node.destroy();
      client
        .once("close", () => node.destroy())
        .pipe(node)
        .pipe(client);
      return;
    }
    client.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.destroy();
    await once(this.#server.close(), "close");
  }
}
