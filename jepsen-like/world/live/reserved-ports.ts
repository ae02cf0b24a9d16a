// Ports of a live cluster: a block that no other run takes meanwhile. It is reserved by listening
// on its last port while the run lives, so the system frees it however the process ends.

import { createServer, type Server } from "node:net";
import { busyAddresses } from "../../../src/platform/free-ports.js";

const blockPorts = 200;
const blocks = 5;

/** The first port of live runs by default, and the number of their ports. */
export const defaultBasePort = 12_000;
export const portsOfRuns = blocks * blockPorts;

/** Distances from the gRPC ports. The launcher puts the HTTP ports at 100. */
const redisOffsets = { proxy: 110, cluster: 120 } as const;
const linksOffset = 10;
/** Nodes that fit a block with a link between any two of them and one to clients. */
const nodesMax = 7;

export class ReservedPorts implements Disposable {
  /** gRPC port of the first node. */
  readonly base: number;
  readonly #guard: Server;

  private constructor(base: number, guard: Server) {
    this.base = base;
    this.#guard = guard;
  }

  /**
   * Reserves the ports for a number of nodes.
   * @param firstPort the first of those that runs share
   * @throws {Error} when no block is free
   */
  static async reserve(nodes: number, firstPort = defaultBasePort): Promise<ReservedPorts> {
    if (nodes > nodesMax) throw new Error(`a live cluster has at most ${nodesMax} nodes`);
    for (let turn = 0; turn < blocks; turn++) {
      const base = firstPort + ((process.pid + turn) % blocks) * blockPorts;
      const guard = await listenOn(base + blockPorts - 1);
      if (guard === undefined) continue;
      const ports = new ReservedPorts(base, guard);
      const wanted = Array.from({ length: redisOffsets.cluster + nodesMax }, (_, at) => base + at);
      const busy = await busyAddresses(wanted.map((port) => `127.0.0.1:${port}`));
      if (busy.length === 0) return ports;
      ports[Symbol.dispose]();
    }
    const last = firstPort + portsOfRuns - 1;
    throw new Error(`no block of ports between ${firstPort} and ${last} is free: see --base-port`);
  }

  /** gRPC port of a node, by its position. */
  node(at: number): number {
    return this.base + at;
  }

  redis(at: number, kind: keyof typeof redisOffsets): number {
    return this.base + redisOffsets[kind] + at;
  }

  /** The port on which `from` reaches `to`. */
  link(from: number, to: number): number {
    return this.base + linksOffset + from * nodesMax + to;
  }

  /** The port on which clients reach a node: no node links to itself, so the diagonal is free. */
  clientLink(to: number): number {
    return this.link(to, to);
  }

  [Symbol.dispose](): void {
    this.#guard.close();
  }
}

function listenOn(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", () => resolve(undefined));
    server.listen(port, "127.0.0.1", () => resolve(server.unref()));
  });
}
