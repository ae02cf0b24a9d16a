// The network of a test against real processes: a proxy for every directed link between two nodes,
// and one from clients to every node.

import { LinkProxy, type LinkShape } from "./link-proxy.js";
import type { LivePorts } from "./live-ports.js";

export class LiveNetwork implements Disposable {
  readonly #nodes: readonly string[];
  readonly #ports: LivePorts;
  readonly #links = new Map<string, LinkProxy>();

  private constructor(nodes: readonly string[], ports: LivePorts) {
    this.#nodes = nodes;
    this.#ports = ports;
  }

  /** Opens all links between nodes of these ids. */
  static async open(nodes: readonly string[], ports: LivePorts): Promise<LiveNetwork> {
    const network = new LiveNetwork(nodes, ports);
    for (const [from, source] of nodes.entries()) {
      for (const [to, sink] of nodes.entries()) {
        const port = ports.link(from, to);
        const proxy = await LinkProxy.listen(port, ports.node(to));
        network.#links.set(nameOf(from === to ? "clients" : source, sink), proxy);
      }
    }
    return network;
  }

  /** The addresses of a node's peers: the `peers` of its config. */
  peersOf(node: string): Record<string, string> {
    const from = this.#nodes.indexOf(node);
    const peers = this.#nodes.filter((peer) => peer !== node);
    return Object.fromEntries(
      peers.map((peer) => [peer, `127.0.0.1:${this.#ports.link(from, this.#nodes.indexOf(peer))}`]),
    );
  }

  /** The address of a node for clients. */
  clientAddressOf(node: string): string {
    return `127.0.0.1:${this.#ports.clientLink(this.#nodes.indexOf(node))}`;
  }

  /** Stops what `from` sends to `to`, also on a connection that `to` has opened. */
  cutOneWay(from: string, to: string, cut: LinkShape): void {
    this.#setLink(from, to, cut);
    this.#setLink(to, from, { kind: "unanswered" });
  }

  /** Delays what `from` sends to `to`, whichever of them opened the connection. */
  delayOneWay(from: string, to: string, delayMs: number): void {
    this.#setLink(from, to, { kind: "delay", delayMs, returnDelayMs: 0 });
    this.#setLink(to, from, { kind: "delay", delayMs: 0, returnDelayMs: delayMs });
  }

  /** Changes both links between two nodes. */
  setPair(one: string, other: string, shape: LinkShape): void {
    this.#setLink(one, other, shape);
    this.#setLink(other, one, shape);
  }

  setClientLink(to: string, shape: LinkShape): void {
    this.#setLink("clients", to, shape);
  }

  /** Silences the open connections of clients. Returns a function that ends the silence. */
  silenceClients(): () => void {
    const ends = this.#nodes.map((to) => this.#links.get(nameOf("clients", to))?.silence());
    return () => {
      for (const end of ends) end?.();
    };
  }

  /** Changes the connections that `from` opens to `to`. */
  #setLink(from: string, to: string, shape: LinkShape): void {
    const link = this.#links.get(nameOf(from, to));
    if (link === undefined) throw new Error(`there is no link from ${from} to ${to}`);
    link.setShape(shape);
  }

  heal(): void {
    for (const link of this.#links.values()) {
      if (link.shape.kind !== "open") link.setShape({ kind: "open" });
    }
  }

  [Symbol.dispose](): void {
    for (const link of this.#links.values()) link.close();
  }
}

function nameOf(from: string, to: string): string {
  return `${from}→${to}`;
}
