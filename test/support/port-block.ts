// Port ranges for test clusters, exclusive across concurrent runs. A block is reserved by listening
// on its last port for the cluster's lifetime, even while its nodes are down.
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { busyAddresses } from "../../src/platform/free-ports.js";

/** Blocks lie below the ephemeral port range. */
const firstPort = 10_001;
const blockPorts = 200;
const blocks = 50;

/** A reserved block of ports. */
export class PortBlock implements AsyncDisposable {
  /** The first gRPC port. HTTP ports start at +100, and Redis ports at +50 and +150. */
  readonly base: number;
  readonly #guard: Server;

  private constructor(base: number, guard: Server) {
    this.base = base;
    this.#guard = guard;
  }

  /** Reserves a block in which the ports of this many nodes are free. */
  static async reserve(nodes: number): Promise<PortBlock> {
    for (let attempt = 0; attempt < 4 * blocks; attempt++) {
      const base = firstPort + ((process.pid * 7 + attempt) % blocks) * blockPorts;
      const guard = await listenOn(base + blockPorts - 1);
      if (guard === undefined) continue;
      const ports = Array.from({ length: nodes }, (_, i) =>
        [0, 50, 100, 150].map((offset) => base + offset + i),
      ).flat();
      const busy = await busyAddresses(ports.map((port) => `127.0.0.1:${port}`));
      if (busy.length === 0) return new PortBlock(base, guard);
      guard.close();
    }
    throw new Error("no block of ports is free");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#guard.close();
    await once(this.#guard, "close");
  }
}

/** A server that only occupies the port, or undefined if the port is in use. */
function listenOn(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", () => resolve(undefined));
    server.listen(port, "127.0.0.1", () => resolve(server.unref()));
  });
}

/** Ports already returned. The OS may offer one again before its test has bound it. */
const usedPorts = new Set<number>();

/** Returns a port that is currently unused. */
export async function freePort(): Promise<number> {
  const port = await ephemeralPort();
  if (usedPorts.has(port)) return freePort();
  usedPorts.add(port);
  return port;
}

function ephemeralPort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", reject);
    server.listen(0, "127.0.0.1", () => {
      const address = server.address();
      server.close(() => resolve(typeof address === "object" ? (address?.port ?? 0) : 0));
    });
  });
}
