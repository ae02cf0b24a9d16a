// A real Redis or Valkey to import from. OLD_REDIS_SERVERS names more programs than `redis-server`,
// with colons between them.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis, type RedisOptions } from "ioredis";
import { eventually } from "../eventually.js";
import { freePort } from "../server/one-node.js";

type ClientOptions = Omit<RedisOptions, "replyMapping">;

/** The installed ones, each with its name and version. */
export const oldPrograms = ["redis-server", ...(process.env["OLD_REDIS_SERVERS"] ?? "").split(":")]
  .filter((program) => program !== "")
  .flatMap((program) => {
    try {
      const said = String(execFileSync(program, ["--version"]));
      const [, maker, version = ""] = /^(\w+) server v=(\S+)/.exec(said) ?? [];
      return { program, name: `${maker} ${version}`, major: Number.parseInt(version, 10) };
    } catch {
      return [];
    }
  });

export const hasRedis = oldPrograms.some(({ program, major }) => {
  return program === "redis-server" && major >= 7;
});

export class OldRedis implements AsyncDisposable {
  readonly port: number;
  readonly folder = mkdtempSync(join(tmpdir(), "holdfast-old-"));
  readonly #server: ChildProcess;
  readonly #clients: Redis[] = [];

  private constructor(program: string, port: number, flags: readonly string[]) {
    this.port = port;
    const location = [
      "--port",
      `${port}`,
      "--bind",
      "127.0.0.1",
      "--dir",
      this.folder,
      "--save",
      "",
    ];
    this.#server = spawn(program, [...location, ...flags], { stdio: ["ignore", "pipe", "ignore"] });
  }

  static async start(flags: readonly string[] = [], program = "redis-server"): Promise<OldRedis> {
    const old = new OldRedis(program, await freePort(), flags);
    let log = "";
    old.#server.stdout?.on("data", (data) => {
      log += data;
    });
    await eventually(() => {
      const isOver = old.#server.exitCode !== null;
      if (!isOver && !/ready to accept/i.test(log)) throw new Error(log);
    });
    if (old.#server.exitCode !== null) throw new Error(log);
    return old;
  }

  get url(): string {
    return `redis://127.0.0.1:${this.port}`;
  }

  /** It is closed with the server. */
  client(options: ClientOptions = {}): Redis {
    const client = new Redis(this.port, "127.0.0.1", options);
    client.on("error", () => undefined);
    this.#clients.push(client);
    return client;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.disconnect();
    if (this.#server.kill("SIGKILL")) await once(this.#server, "exit");
    rmSync(this.folder, { recursive: true, force: true });
  }
}
