// The environment of `npm run demo:origins`: a private PostgreSQL instance, a cluster, two workers
// and a few clients with near caches.

import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import pg from "pg";
import { type CacheClient, connect, json } from "../../../src/sdk/index.js";
import { ProcessCluster } from "../../support/cluster.js";
import { log, removeOnExit } from "../../support/command-line.js";
import { TestPostgres } from "../../workers/origin/own-postgres.js";
import { WorkerProgram } from "./worker-program.js";

/** A row that clients load themselves (cache-aside). */
export type User = { readonly id: number; readonly org_id: number; readonly name: string };

/** The namespace of table users, which clients fill, and of table accounts, which workers fill. */
export const usersName = "users";
export const accountsName = "accounts";
/** The write-behind namespace of the table `counters`. */
export const countersName = "counters";

const clientCount = 4;
/** The time allowed for the workers to process the WAL. */
const caughtUpMsMax = 10 * 60_000;

export class Scene implements AsyncDisposable {
  readonly postgres: TestPostgres;
  readonly cluster: ProcessCluster;
  readonly rows: pg.Pool;
  /** Each has a near cache. The cluster's own client has none. */
  readonly clients: readonly CacheClient[];
  readonly workers: readonly WorkerProgram[];

  private constructor(
    postgres: TestPostgres,
    cluster: ProcessCluster,
    clients: readonly CacheClient[],
    config: string,
  ) {
    this.postgres = postgres;
    this.cluster = cluster;
    this.clients = clients;
    this.rows = new pg.Pool({ connectionString: postgres.url, max: clientCount });
    this.rows.on("error", () => undefined);
    this.workers = ["a", "b"].map((name) => new WorkerProgram(config, name));
  }

  /**
   * @param leaseMs overrides the default lease duration, which may be too short for a busy machine
   */
  static async start(basePort: number, rows: number, leaseMs?: number): Promise<Scene> {
    log(`starting PostgreSQL with ${rows} rows, 3 nodes and 2 workers`);
    const postgres = await TestPostgres.start({
      max_slot_wal_keep_size: "8GB",
      max_wal_size: "4GB",
    });
    await postgres.sql(`
      CREATE TABLE users (id int PRIMARY KEY, org_id int, name text);
      ALTER TABLE users REPLICA IDENTITY FULL;
      CREATE TABLE accounts (id int PRIMARY KEY, turn int, note text);
      CREATE TABLE counters (id int PRIMARY KEY, n bigint NOT NULL);
      CREATE PUBLICATION holdfast FOR TABLE users, accounts`);
    const fill = "INSERT INTO users SELECT i, i % 100, 'first' FROM generate_series(1, $1) i";
    await postgres.sql(fill, [rows]);
    const cluster = await ProcessCluster.start({ nodes: 3, basePort, leaseMs });
    const { admin } = cluster.client;
    await admin.createNamespace(usersName, { max_bytes: "32mb" });
    const through = { origin: "read_through", write_policy: "write_through" };
    await admin.createNamespace(accountsName, { max_bytes: "32mb", ...through });
    const behind = { origin: "read_through", write_policy: "write_behind" };
    await admin.createNamespace(countersName, { max_bytes: "32mb", ...behind });
    const endpoints = [...cluster.addresses];
    const near = { maxBytes: "16mb" };
    const clients = await Promise.all(
      Array.from({ length: clientCount }, () => connect({ endpoints, near, shared: false })),
    );
    const folder = mkdtempSync(join(tmpdir(), "holdfast-origin-"));
    removeOnExit(folder);
    const config = join(folder, "origin.yaml");
    // JSON is YAML, too.
    const tables = {
      users: { namespace: usersName, key: "{id}", tags: ["org:{org_id}"] },
      accounts: { namespace: accountsName, key: "{id}" },
      counters: { namespace: countersName, key: "{id}", value: "n", follow: false },
    };
    writeFileSync(config, JSON.stringify({ cache: endpoints, postgres: postgres.url, tables }));
    const scene = new Scene(postgres, cluster, clients, config);
    await scene.untilCaughtUp();
    await scene.untilWorkersReady();
    return scene;
  }

  /** Waits until a worker has processed the whole WAL. */
  async untilCaughtUp(): Promise<void> {
    const [end] = await this.postgres.sql<{ at: string }>("SELECT pg_current_wal_lsn() AS at");
    for (const startedAt = performance.now(); ; ) {
      if (performance.now() - startedAt > caughtUpMsMax) throw new Error("no worker catches up");
      const [slot] = await this.postgres.sql<{ done: boolean }>(
        `SELECT confirmed_flush_lsn >= $1::pg_lsn AS done FROM pg_replication_slots
         WHERE NOT temporary AND active`,
        [end?.at],
      );
      if (slot?.done) return;
      await delay(50);
    }
  }

  /** Waits until all workers serve requests from the nodes. */
  async untilWorkersReady(): Promise<void> {
    const { admin } = this.cluster.client;
    for (const startedAt = performance.now(); performance.now() - startedAt < caughtUpMsMax; ) {
      const workers = await admin.originWorkers().catch(() => []);
      const ready = workers.filter(({ writesFor }) => writesFor.length > 0);
      if (ready.length === this.workers.length) return;
      await delay(100);
    }
    throw new Error("a worker did not come back");
  }

  /** Reads a row through a client's near cache, the cluster and the database. */
  read(client: CacheClient, id: number): Promise<User | undefined> {
    const users = client.namespace(usersName, { codec: json<User>() });
    return users.getOrLoad(`${id}`, async () => {
      const { rows } = await this.rows.query<User>("SELECT * FROM users WHERE id = $1", [id]);
      return rows[0];
    });
  }

  /** Counts cached users that differ from their current row. */
  async countStale(ids: readonly number[]): Promise<number> {
    const result = await this.rows.query<User>("SELECT * FROM users WHERE id = ANY($1)", [ids]);
    const names = new Map(result.rows.map(({ id, name }) => [id, name]));
    let wrong = 0;
    for (const client of this.clients) {
      const users = client.namespace(usersName, { codec: json<User>() });
      const items = await users.getMany(ids.map(String));
      for (const item of items) if (item && names.get(item.id) !== item.name) wrong++;
    }
    return wrong;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const worker of this.workers) worker.stop();
    for (const client of this.clients) await client.close();
    await this.rows.end();
    await this.cluster[Symbol.asyncDispose]();
    await this.postgres[Symbol.asyncDispose]();
  }
}
