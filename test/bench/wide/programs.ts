// Starts the programs of the benchmark, and kills those that are left when it ends.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { dirname, join } from "node:path";
import { newestRedis } from "../../support/redis-server.js";
import { familyOf, hasEnded, profilerOptions } from "./cpu.js";
import { host, type Servers, until } from "./job.js";

const outputMax = 20_000;
const running = new Set<Program>();

export class Program {
  readonly #child: ChildProcess;
  #output = "";

  constructor(path: string, words: readonly string[], env: object = {}) {
    const child = spawn(path, words, { env: { ...process.env, ...env } });
    this.#child = child;
    child.stdin.end();
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (data) => {
        if (this.#output.length < outputMax) this.#output += data;
      });
    }
    running.add(this);
    child.on("exit", () => running.delete(this));
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  expectRunning(): void {
    if (!running.has(this)) throw new Error(this.#output);
  }

  untilPrinted(text: string): Promise<void> {
    return until(`"${text}"`, () => {
      this.expectRunning();
      return this.#output.includes(text);
    });
  }

  async finished(): Promise<void> {
    const [code] = await once(this.#child, "close");
    if (code !== 0) throw new Error(this.#output.slice(-500));
  }

  async stop(): Promise<void> {
    this.#child.kill("SIGTERM");
    await once(this.#child, "exit");
  }
}

/** Starts a Node.js program that can be profiled. */
export function startNode(words: readonly string[]): Program {
  return new Program(process.execPath, [...profilerOptions(), ...words]);
}

export function cachectl({ build, port, credentials }: Servers, words: string[]): Promise<void> {
  const options = ["--endpoints", `${host}:${port}`, "--timeout", "60s"];
  const env = credentials && { HOLDFAST_CA: credentials.caFile, HOLDFAST_TOKEN: credentials.token };
  const path = `${build}/dist/cli/cachectl.js`;
  return new Program(process.execPath, [path, ...options, ...words], env).finished();
}

export function redisCli({ port }: Servers, words: string[]): Promise<void> {
  const path = join(dirname(newestRedis()?.program ?? ""), "redis-cli");
  return new Program(path, ["-h", host, "-p", `${port}`, ...words]).finished();
}

function killAll(): number[] {
  const pids = [...running].flatMap(({ pid }) => familyOf(pid));
  for (const pid of pids) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // It has ended with its parent.
    }
  }
  return pids;
}

export async function endPrograms(): Promise<void> {
  const pids = killAll();
  await until("the servers to end", () => running.size === 0 && pids.every(hasEnded));
}

process.on("exit", killAll);
