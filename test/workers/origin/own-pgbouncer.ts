// A private PgBouncer. All its clients share one session of the server.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually } from "../../eventually.js";
import { freePort } from "../../support/port-block.js";
import { crashTolerantPool, serverUser, type TestPostgres } from "./own-postgres.js";

/** Undefined if PgBouncer is not installed. */
export const pgbouncerPath = ["/usr/sbin", ...(process.env["PATH"] ?? "").split(":")]
  .map((folder) => join(folder, "pgbouncer"))
  .find((path) => existsSync(path));

export type Pooler = AsyncDisposable & {
  readonly url: string;
  /** Runs SQL as another client of the pooler. */
  readonly sql: (text: string) => Promise<unknown[]>;
};

export async function startPgbouncer(
  postgres: TestPostgres,
  mode = "transaction",
): Promise<Pooler> {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-pgbouncer-"));
  chmodSync(folder, 0o755);
  const port = await freePort();
  const lines = [
    "[databases]",
    `postgres = host=127.0.0.1 port=${postgres.port} user=holdfast`,
    "[pgbouncer]",
    "listen_addr = 127.0.0.1",
    `listen_port = ${port}`,
    "unix_socket_dir =",
    "auth_type = any",
    `pool_mode = ${mode}`,
    "default_pool_size = 1",
    // Before version 1.23, a replication connection then gets the shared session.
    "ignore_startup_parameters = replication",
  ];
  const file = join(folder, "pgbouncer.ini");
  writeFileSync(file, `${lines.join("\n")}\n`);
  const child = spawn(pgbouncerPath ?? "pgbouncer", [file], { ...serverUser(), stdio: "ignore" });
  const closed = once(child, "close");
  const kill = (): void => void child.kill("SIGKILL");
  process.once("exit", kill);
  const url = `postgres://holdfast@127.0.0.1:${port}/postgres`;
  const pool = crashTolerantPool({ connectionString: url, max: 1 });
  await eventually(() => pool.query("SELECT"));
  return {
    url,
    sql: async (text) => (await pool.query(text)).rows,
    async [Symbol.asyncDispose]() {
      await pool.end();
      process.off("exit", kill);
      kill();
      await closed;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Stands in for PgBouncer 1.23: it forwards replication, and reports process ids of its own. */
export async function startReplicatingPooler(
  postgres: TestPostgres,
): Promise<Disposable & Pick<Pooler, "url">> {
  const backendKeyData = Buffer.from("K\0\0\0\x0c");
  const server = createServer({ noDelay: true }, (client) => {
    const backend = connect({ port: postgres.port, host: "127.0.0.1", noDelay: true });
    let isStarting = true;
    backend.on("data", (bytes: Buffer) => {
      const at = isStarting ? bytes.indexOf(backendKeyData) : -1;
      if (at >= 0) bytes.writeInt32BE(2 ** 30, at + backendKeyData.length);
      isStarting &&= at < 0;
    });
    client.pipe(backend).pipe(client);
    client.on("error", () => backend.destroy());
    backend.on("error", () => client.destroy());
  });
  const port = await freePort();
  await once(server.listen(port, "127.0.0.1"), "listening");
  const url = `postgres://holdfast@127.0.0.1:${port}/postgres`;
  return { url, [Symbol.dispose]: () => void server.close() };
}
