// Redis as the data plane's peer: one server without persistence, as fast as it gets, and one that
// replicates it where a backup is asked for.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { removeOnExit } from "./command-line.js";
import { firstLineOf } from "./machine.js";

const startMsMax = 20_000;

/** "7.0.15", or undefined when Redis is not installed. */
export function redisVersion(): string | undefined {
  const line = firstLineOf("redis-server", ["--version"]);
  return line === undefined ? undefined : (/v=(\S+)/.exec(line)?.[1] ?? line);
}

/** A running Redis. */
export class RedisPeer implements AsyncDisposable {
  readonly port: number;
  readonly #servers: ChildProcess[] = [];

  private constructor(port: number) {
    this.port = port;
  }

  /** Starts it on a port, with `replicas` on those that follow, and waits until all are in step. */
  static async start(port: number, replicas: number): Promise<RedisPeer> {
    const peer = new RedisPeer(port);
    for (let at = 0; at <= replicas; at++) {
      const dir = mkdtempSync(join(tmpdir(), "holdfast-redis-"));
      removeOnExit(dir);
      const lone = ["--port", `${port + at}`, "--save", "", "--appendonly", "no"];
      const master = at === 0 ? [] : ["--replicaof", `127.0.0.1 ${port}`];
      const location = ["--bind", "127.0.0.1", "--dir", dir];
      const words = [...lone, ...location, "--repl-diskless-sync-delay", "0", ...master];
      peer.#servers.push(spawn("redis-server", words, { stdio: "ignore" }));
    }
    process.once("exit", () => peer.#kill());
    const deadline = performance.now() + startMsMax;
    while (!(await peer.#isWhole())) {
      const ended = peer.#servers.findIndex(({ exitCode }) => exitCode !== null);
      if (ended >= 0) throw new Error(`Redis ended at once: is port ${port + ended} in use?`);
      if (performance.now() > deadline) throw new Error("Redis did not start");
      await delay(50);
    }
    return peer;
  }

  /** The processes: the master, then its replicas. */
  get pids(): number[] {
    return this.#servers.map(({ pid = 0 }) => pid);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ends = this.#servers.map((server) =>
      server.exitCode === null && server.signalCode === null ? once(server, "exit") : undefined,
    );
    this.#kill();
    await Promise.all(ends);
  }

  /** Whether the master answers, no other server at its port, and has all replicas. */
  async #isWhole(): Promise<boolean> {
    const server = await asked(this.port, "INFO server");
    if (!server.includes(`process_id:${this.pids[0]}\r`)) return false;
    const copies = await asked(this.port, "INFO replication");
    return copies.includes(`connected_slaves:${this.#servers.length - 1}\r`);
  }

  #kill(): void {
    for (const server of this.#servers) server.kill("SIGKILL");
  }
}

/** The first part of the answer to an inline command; empty when nobody listens. */
function asked(port: number, command: string): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1", () => socket.write(`${command}\r\n`));
    const end = (text: string) => {
      socket.destroy();
      resolve(text);
    };
    socket.once("data", (data) => end(data.toString()));
    socket.once("error", () => end(""));
  });
}
