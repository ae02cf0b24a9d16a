// A private PostgreSQL instance in a temporary directory, on a free local port. PostgreSQL refuses
// to run as root, so another user runs it in that case.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { freePort } from "../../support/port-block.js";

/** Installation directories, each with a subdirectory per version. */
const installDirs = ["/usr/lib/postgresql", "/usr/local/lib/postgresql", "/opt/homebrew/opt"];

/**
 * The server's bin directory: POSTGRES_BIN, or that of the newest installed version. Undefined if
 * PostgreSQL is not installed.
 */
export function postgresBinDir(): string | undefined {
  const { POSTGRES_BIN: chosen } = process.env;
  if (chosen) return chosen;
  const versions = installDirs.flatMap((home) => {
    if (!existsSync(home)) return [];
    const names = readdirSync(home).filter((name) => /^(?:postgresql@)?\d+$/.test(name));
    return names.map((name) => ({ version: Number(name.replace(/\D/g, "")), home, name }));
  });
  const newestFirst = versions.toSorted((a, b) => b.version - a.version);
  const folders = newestFirst.map(({ home, name }) => join(home, name, "bin"));
  const onPath = (process.env["PATH"] ?? "").split(":");
  return [...folders, ...onPath].find((folder) => existsSync(join(folder, "initdb")));
}

/** The message shown when the server is required but not installed. */
export const noPostgresMessage = "PostgreSQL is not installed (apt-get install postgresql)";

/** A pool that tolerates server crashes. Checked-out connections need their own error handler. */
export function crashTolerantPool(config: pg.PoolConfig): pg.Pool {
  const ignore = () => undefined;
  return new pg.Pool(config).on("error", ignore).on("connect", (one) => one.on("error", ignore));
}

/** The user that runs the server. */
export function serverUser(): { readonly uid: number; readonly gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined;
  for (const name of ["postgres", "nobody"]) {
    try {
      const id = (flag: string) => Number(execFileSync("id", [flag, name], { stdio: "pipe" }));
      return { uid: id("-u"), gid: id("-g") };
    } catch {
      // There is no such user.
    }
  }
  throw new Error("PostgreSQL does not run as root, and there is no user postgres or nobody");
}

export class TestPostgres implements AsyncDisposable {
  readonly port: number;
  readonly #binDir: string;
  readonly #folder: string;
  readonly #settings: Readonly<Record<string, string>>;
  #server: ChildProcess | undefined;
  #client: pg.Client | undefined;
  readonly #kill = (): void => void this.#server?.kill("SIGQUIT");

  private constructor(
    binDir: string,
    folder: string,
    port: number,
    settings: Readonly<Record<string, string>>,
  ) {
    this.#binDir = binDir;
    this.#folder = folder;
    this.port = port;
    this.#settings = settings;
  }

  /** @param settings for postgresql.conf; logical replication is already configured */
  static async start(settings: Readonly<Record<string, string>> = {}): Promise<TestPostgres> {
    const binDir = postgresBinDir();
    if (binDir === undefined) throw new Error(noPostgresMessage);
    const folder = mkdtempSync(join(tmpdir(), "holdfast-postgres-"));
    const user = serverUser();
    if (user !== undefined) chownSync(folder, user.uid, user.gid);
    const flags = ["-A", "trust", "-U", "holdfast", "-E", "UTF8", "--locale=C", "--no-sync"];
    execFileSync(join(binDir, "initdb"), ["-D", join(folder, "data"), ...flags], {
      ...user,
      cwd: folder,
      stdio: "pipe",
    });
    const server = new TestPostgres(binDir, folder, await freePort(), settings);
    await server.launch();
    return server;
  }

  /** Starts a streaming replica of this server. */
  async replica(settings: Readonly<Record<string, string>> = {}): Promise<TestPostgres> {
    const folder = mkdtempSync(join(tmpdir(), "holdfast-postgres-"));
    const user = serverUser();
    if (user !== undefined) chownSync(folder, user.uid, user.gid);
    const flags = ["-d", this.url, "-D", join(folder, "data"), "-R", "-c", "fast", "--no-sync"];
    const options = { ...user, cwd: folder, stdio: "pipe" } as const;
    execFileSync(join(this.#binDir, "pg_basebackup"), flags, options);
    const all = { hot_standby_feedback: "on", ...settings };
    const server = new TestPostgres(this.#binDir, folder, await freePort(), all);
    await server.launch();
    return server;
  }

  /** Restarts the server as a replica that receives no changes. */
  async demote(): Promise<void> {
    await this.sql("CHECKPOINT");
    await this.crash();
    writeFileSync(join(this.#folder, "data", "standby.signal"), "");
    await this.launch();
  }

  get pid(): number {
    return this.#server?.pid ?? 0;
  }

  /** The URL of the database. */
  get url(): string {
    return `postgres://holdfast@127.0.0.1:${this.port}/postgres`;
  }

  /** Starts the server on its existing data directory. */
  async launch(): Promise<void> {
    const settings = {
      listen_addresses: "127.0.0.1",
      port: `${this.port}`,
      unix_socket_directories: this.#folder,
      wal_level: "logical",
      max_slot_wal_keep_size: "1GB",
      fsync: "off",
      max_connections: "50",
      shared_buffers: "64MB",
      ...this.#settings,
    };
    const data = join(this.#folder, "data");
    const lines = Object.entries(settings).map(([name, value]) => `${name} = '${value}'\n`);
    writeFileSync(join(data, "postgresql.conf"), lines.join(""));
    this.#server = spawn(join(this.#binDir, "postgres"), ["-D", data], {
      ...serverUser(),
      cwd: this.#folder,
      stdio: ["ignore", "ignore", "pipe"],
    });
    // It must not outlive a program that exits abruptly.
    process.once("exit", this.#kill);
    let output = "";
    this.#server.stderr?.on("data", (text: Buffer) => {
      output = `${output}${text}`.slice(-4000);
    });
    for (;;) {
      // Until the server listens, another process on the port may never respond.
      const client = new pg.Client({ connectionString: this.url, connectionTimeoutMillis: 5000 });
      client.on("error", () => undefined);
      try {
        await client.connect();
        this.#client = client;
        return;
      } catch (error) {
        const { exitCode } = this.#server;
        if (exitCode !== null) throw new Error(`PostgreSQL ended: ${output}`, { cause: error });
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    }
  }

  /** Runs SQL. Without values, it may be several statements. */
  async sql<Row extends object>(text: string, values?: readonly unknown[]): Promise<Row[]> {
    if (this.#client === undefined) throw new Error("the server does not run");
    const { rows } = await this.#client.query<Row>(text, values && [...values]);
    return rows;
  }

  /** Opens a dedicated connection. */
  async connect(database = "postgres"): Promise<pg.Client> {
    const connectionString = this.url.replace(/postgres$/, database);
    const client = new pg.Client({ connectionString });
    client.on("error", () => undefined);
    await client.connect();
    return client;
  }

  /** Stops the server immediately, simulating a crash. */
  async crash(): Promise<void> {
    const server = this.#server;
    this.#client = undefined;
    this.#server = undefined;
    process.off("exit", this.#kill);
    if (server === undefined || server.exitCode !== null) return;
    server.kill("SIGQUIT");
    await once(server, "close");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Do not wait for a graceful close: stopping the server closes the connection.
    void this.#client?.end().catch(() => undefined);
    await this.crash();
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
