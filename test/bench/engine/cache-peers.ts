// redis-server and memcached as baselines. They run on loopback without persistence and are filled
// over one pipelined connection. Their memory use is read from the kernel.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { busyAddresses } from "../../../src/platform/free-ports.js";
import { firstLineOf, residentBytes } from "../../support/machine.js";
import { RedisProcess } from "../../support/redis-server.js";
import { keyLength, valueLength, writeKey } from "./workload.js";

type Server = AsyncDisposable & { readonly pid: number };

/** How to start and query one of the comparison servers. */
type ServerSpec = {
  readonly program: string;
  readonly version: RegExp;
  readonly start: (port: number) => Promise<Server>;
  /** A set command with a TTL of one day and a placeholder for the key. */
  readonly set: string;
  /** The command that counts items, and how to parse its reply. */
  readonly count: string;
  readonly countPattern: RegExp;
};

const keyPart = "?".repeat(keyLength);
const value = "v".repeat(valueLength);
const memoryMib = 8192;

const kinds = {
  redis: {
    program: "redis-server",
    version: /v=([\d.]+)/,
    start: (port) => RedisProcess.start({ port }),
    set: `*5\r\n$3\r\nSET\r\n$16\r\n${keyPart}\r\n$64\r\n${value}\r\n$2\r\nEX\r\n$5\r\n86400\r\n`,
    count: "DBSIZE\r\n",
    countPattern: /:(\d+)\r\n$/,
  },
  memcached: {
    program: "memcached",
    version: /([\d.]+)/,
    start: startMemcached,
    set: `set ${keyPart} 0 86400 64 noreply\r\n${value}\r\n`,
    count: "stats\r\n",
    countPattern: /STAT curr_items (\d+)\r\n(?:.*\r\n)*END\r\n$/,
  },
} as const satisfies Record<string, ServerSpec>;

async function startMemcached(port: number): Promise<Server> {
  const location = ["-l", "127.0.0.1", "-p", String(port), "-U", "0", "-u", "nobody"];
  // Slabs that grow by a tenth hold these items with the least waste.
  const memory = ["-m", String(memoryMib), "-f", "1.1"];
  const child = spawn("memcached", [...location, ...memory], { stdio: "ignore" });
  process.once("exit", () => child.kill("SIGKILL"));
  return {
    pid: child.pid ?? 0,
    async [Symbol.asyncDispose]() {
      if (child.kill("SIGKILL")) await once(child, "exit");
    },
  };
}

/** The peers by name. */
export type PeerName = keyof typeof kinds;

/** Set commands per socket write. */
const batchMax = 1000;
const startMsMax = 10_000;
const replyMsMax = 60_000;

/** The server's version, or undefined when it is not installed. */
export function peerVersion(name: PeerName): string | undefined {
  const { program, version } = kinds[name];
  return firstLineOf(program, ["--version"])?.match(version)?.[1];
}

/** A running peer with one connection to it. */
export class CachePeer implements AsyncDisposable {
  readonly #spec: ServerSpec;
  readonly #server: Server;
  readonly #socket: Socket;
  #filled = 0;
  /** The most recently received output. */
  #output = "";

  private constructor(kind: ServerSpec, server: Server, socket: Socket) {
    this.#spec = kind;
    this.#server = server;
    this.#socket = socket;
    socket.on("data", (bytes) => {
      this.#output = (this.#output + bytes.toString("latin1")).slice(-8192);
    });
  }

  /** Starts the server on the first free port at or above `basePort`. */
  static async start(name: PeerName, basePort: number): Promise<CachePeer> {
    const kind: ServerSpec = kinds[name];
    let port = basePort;
    while ((await busyAddresses([`127.0.0.1:${port}`])).length > 0) port++;
    const server = await kind.start(port);
    const deadline = performance.now() + startMsMax;
    while (performance.now() < deadline) {
      const socket = connect({ host: "127.0.0.1", port, noDelay: true });
      const isOpen = await Promise.race([
        once(socket, "connect").then(() => true),
        once(socket, "error").then(() => false),
      ]).catch(() => false);
      if (isOpen) return new CachePeer(kind, server, socket);
      await delay(50);
    }
    await server[Symbol.asyncDispose]();
    throw new Error(`${name} did not listen on port ${port} within ${startMsMax} ms`);
  }

  residentBytes(): number {
    return residentBytes(this.#server.pid);
  }

  /** Sets items until the given count is reached, and resolves once they are counted. */
  async fill(items: number): Promise<void> {
    const { set, count, countPattern } = this.#spec;
    const index = set.indexOf(keyPart);
    const batch = Buffer.from(set.repeat(batchMax), "latin1");
    while (this.#filled < items) {
      const size = Math.min(batchMax, items - this.#filled);
      for (let at = 0; at < size; at++) {
        const from = at * set.length + index;
        writeKey(batch.subarray(from, from + keyLength), this.#filled++);
      }
      await this.#send(batch.subarray(0, size * set.length));
    }
    await this.#send(Buffer.from(count));
    const deadline = performance.now() + replyMsMax;
    for (;;) {
      const present = this.#output.match(countPattern)?.[1];
      if (present !== undefined) {
        this.#output = "";
        if (Number(present) === items) return;
        throw new Error(`${this.#spec.program} holds ${present} of ${items} items`);
      }
      if (performance.now() > deadline) throw new Error(`${this.#spec.program} is silent`);
      await delay(20);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.destroy();
    await this.#server[Symbol.asyncDispose]();
  }

  /** Resolves once the bytes are written and the buffer can be reused. */
  #send(bytes: Buffer): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#socket.write(bytes, (error) => (error ? reject(error) : resolve()));
    });
  }
}
