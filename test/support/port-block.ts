// Free ports for all tests and fault runs: a block for a cluster, or a single one for a server. A
// block is reserved by listening on its last port, so it stays reserved while its nodes are down,
// and the system frees it however the process ends.
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { busyAddresses } from "../../src/platform/free-ports.js";

export const blockPorts = 200;

/** Consecutive blocks. Ranges that overlap must begin a multiple of `blockPorts` apart. */
export type PortRange = { readonly firstPort: number; readonly blocks: number };

/** Below the ephemeral ports. */
const testRange: PortRange = { firstPort: 10_000, blocks: 50 };

/** A reserved block of ports. */
export class PortBlock implements AsyncDisposable {
  /** The first gRPC port. HTTP ports start at +100, and Redis ports at +50 and +150. */
  readonly base: number;
  readonly #guard: Server;

  private constructor(base: number, guard: Server) {
    this.base = base;
    this.#guard = guard;
  }

  /** Reserves a block whose ports are all free. @throws {Error} when there is none */
  static async reserve({ firstPort, blocks }: PortRange = testRange): Promise<PortBlock> {
    for (let attempt = 0; attempt < 4 * blocks; attempt++) {
      const base = firstPort + ((process.pid * 7 + attempt) % blocks) * blockPorts;
      const guard = await listenOn(base + blockPorts - 1);
      if (guard === undefined) continue;
      const others = Array.from({ length: blockPorts - 1 }, (_, at) => `127.0.0.1:${base + at}`);
      if ((await busyAddresses(others)).length === 0) return new PortBlock(base, guard);
      guard.close();
    }
    const last = firstPort + blocks * blockPorts - 1;
    throw new Error(`no block of ports between ${firstPort} and ${last} is free`);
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
