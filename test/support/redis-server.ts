// The launcher of Redis and Valkey servers for tests, benchmarks and demos. Servers listen on
// loopback and persist nothing by default.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Redis, type RedisOptions } from "ioredis";
import { removeOnExit } from "./command-line.js";
import { firstLineOf } from "./machine.js";
import { freePort } from "./port-block.js";

const defaultProgram = "redis-server";
const startMsMax = 300_000;

/** The installed servers among `redis-server` and the colon-separated OLD_REDIS_SERVERS. */
export function redisPrograms(): { program: string; name: string; major: number }[] {
  const others = (process.env["OLD_REDIS_SERVERS"] ?? "").split(":").filter(Boolean);
  return [defaultProgram, ...others].flatMap((program) => {
    const [, maker, version] = versionLine(program) ?? [];
    if (version === undefined) return [];
    return { program, name: `${maker} ${version}`, major: Number.parseInt(version, 10) };
  });
}

/** The newest of those servers that is Redis itself. */
export function newestRedis(): { program: string; name: string; major: number } | undefined {
  const servers = redisPrograms().filter(({ name }) => name.startsWith("Redis"));
  return servers.sort((a, b) => b.major - a.major)[0];
}

/** The version of `redis-server`, such as "7.0.15"; undefined when it is not installed. */
export function redisVersion(): string | undefined {
  return versionLine(defaultProgram)?.[2];
}

/** Whether `redis-server` is version 7 or newer. */
export function hasRedis7(): boolean {
  return Number.parseInt(redisVersion() ?? "0", 10) >= 7;
}

function versionLine(program: string): RegExpExecArray | null {
  return /^(\w+) server v=(\S+)/.exec(firstLineOf(program, ["--version"]) ?? "");
}

export type RedisProcessOptions = {
  /** Default: a free port. */
  readonly port?: number;
  readonly flags?: readonly string[];
  /** Default: `redis-server`. */
  readonly program?: string | undefined;
};

/** One running server. It is killed when it is disposed of, or when this process exits. */
export class RedisProcess implements AsyncDisposable {
  readonly port: number;
  readonly folder = mkdtempSync(join(tmpdir(), "holdfast-redis-"));
  readonly #options: RedisProcessOptions;
  readonly #clients: Redis[] = [];
  #child: ChildProcess | undefined;

  private constructor(port: number, options: RedisProcessOptions) {
    this.port = port;
    this.#options = options;
    removeOnExit(this.folder);
  }

  /**
   * Starts a server and waits until it accepts connections.
   * @throws {Error} with the server's log if it exits, for example because the port is in use
   */
  static async start(options: RedisProcessOptions = {}): Promise<RedisProcess> {
    const server = new RedisProcess(options.port ?? (await freePort()), options);
    await server.#spawn();
    return server;
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  get url(): string {
    return `redis://127.0.0.1:${this.port}`;
  }

  /** A client that is closed with the server. */
  client(options: Omit<RedisOptions, "replyMapping"> = {}): Redis {
    const client = new Redis(this.port, "127.0.0.1", options);
    client.on("error", () => undefined);
    this.#clients.push(client);
    return client;
  }

  /** Starts a replica of this server and waits until it is connected. */
  async startReplica(port: number): Promise<RedisProcess> {
    const client = this.client();
    await client.config("SET", "repl-diskless-sync-delay", "0");
    const flags = ["--replicaof", "127.0.0.1", `${this.port}`];
    const replica = await RedisProcess.start({ ...this.#options, port, flags });
    const deadline = performance.now() + startMsMax;
    while (!(await client.info("replication")).includes(`port=${port},`)) {
      if (performance.now() > deadline) throw new Error(`the replica on ${port} did not connect`);
      await delay(50);
    }
    client.disconnect();
    return replica;
  }

  /** Waits for the server to exit after a SHUTDOWN, and starts it again on the same folder. */
  async restart(): Promise<void> {
    await this.#exited();
    await this.#spawn();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.disconnect();
    this.#child?.kill("SIGKILL");
    await this.#exited();
    rmSync(this.folder, { recursive: true, force: true });
  }

  async #exited(): Promise<void> {
    const child = this.#child;
    if (child?.exitCode === null && child.signalCode === null) await once(child, "exit");
  }

  /** Readiness is read from the log, because another server might respond on the port. */
  #spawn(): Promise<void> {
    const { program = defaultProgram, flags = [] } = this.#options;
    const location = ["--port", `${this.port}`, "--bind", "127.0.0.1", "--dir", this.folder];
    const args = [...location, "--save", "", "--appendonly", "no", ...flags];
    const child = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"] });
    this.#child = child;
    const kill = () => child.kill("SIGKILL");
    process.once("exit", kill);
    const timeout = setTimeout(kill, startMsMax);
    return new Promise<void>((resolve, reject) => {
      let log = "";
      const read = (data: Buffer): void => {
        log = (log + data).slice(-8192);
        if (/ready to accept/i.test(log)) resolve();
      };
      child.stdout.on("data", read);
      child.stderr.on("data", read);
      child.once("error", reject).once("close", () => {
        process.off("exit", kill);
        reject(new Error(`${program} did not start on port ${this.port}:\n${log}`));
      });
    }).finally(() => clearTimeout(timeout));
  }
}
