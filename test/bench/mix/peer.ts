// Starts Redis or Valkey in Holdfast's topology: one server for one node, and otherwise as many
// primaries as nodes, each with a replica, behind twemproxy.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { RedisProcess } from "../../support/redis-server.js";
import { RespClient } from "./resp-client.js";

/** twemproxy's program, which Debian installs outside a user's PATH; undefined if not installed. */
export const proxyProgram = ["nutcracker", "/usr/sbin/nutcracker"].find(
  (program) => spawnSync(program, ["--version"]).error === undefined,
);
/** Six servers, the proxy and its statistics. */
export const portsPerPeer = 8;
const startMsMax = 30_000;

type Process = AsyncDisposable & { readonly pid: number };

export class Peer implements AsyncDisposable {
  readonly primaries: RedisProcess[] = [];
  /** The port that serves all keys; undefined if twemproxy is required but missing. */
  port: number | undefined;
  readonly #processes: Process[] = [];

  get pids(): number[] {
    return this.#processes.map(({ pid }) => pid);
  }

  async start(program: string, firstPort: number, nodes: number): Promise<void> {
    for (let at = 0; at < nodes; at++) {
      const primary = await RedisProcess.start({ program, port: firstPort + 2 * at });
      this.primaries.push(primary);
      this.#processes.push(primary);
      if (nodes > 1) this.#processes.push(await primary.startReplica(primary.port + 1));
    }
    if (nodes === 1) this.port = firstPort;
    else if (proxyProgram !== undefined)
      await this.#startProxy(proxyProgram, firstPort + 2 * nodes);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of this.#processes.toReversed()) await one[Symbol.asyncDispose]();
  }

  async #startProxy(program: string, port: number): Promise<void> {
    const file = join(this.primaries[0]?.folder ?? "", "proxy.yml");
    const servers = this.primaries.map((one) => ` - 127.0.0.1:${one.port}:1`);
    const settings = ["redis: true", "hash: murmur", "distribution: modula", "servers:"];
    writeFileSync(
      file,
      ["mix:", `listen: 127.0.0.1:${port}`, ...settings, ...servers].join("\n  "),
    );
    const args = ["--conf-file", file, "--stats-addr", "127.0.0.1", "--stats-port", `${port + 1}`];
    const child = spawn(program, args, { stdio: "ignore" });
    const kill = () => child.kill("SIGKILL");
    process.once("exit", kill);
    const exited = once(child, "exit");
    this.#processes.push({
      pid: child.pid ?? 0,
      async [Symbol.asyncDispose]() {
        process.off("exit", kill);
        kill();
        await exited;
      },
    });
    for (const deadline = performance.now() + startMsMax; this.port === undefined; ) {
      await delay(50);
      if (child.exitCode !== null || performance.now() > deadline) {
        throw new Error(`${program} did not start on ports ${port} and ${port + 1}`);
      }
      using client = await RespClient.open(port).catch(() => undefined);
      if (client !== undefined) this.port = port;
    }
  }
}
