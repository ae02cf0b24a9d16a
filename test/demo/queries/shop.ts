// The environment of `npm run demo:queries`: a private PostgreSQL instance with ten tables, a
// cluster, a worker, and an application whose queries go through Kysely.

import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Kysely, PostgresDialect } from "kysely";
import pg from "pg";
import { holdfastCache, type QueryCacheOptions } from "../../../src/adapters/kysely.js";
import { type CacheClient, connect, json } from "../../../src/sdk/index.js";
import {
  boardKey,
  databaseIdQuery,
  positionKey,
  type QueryBoard,
  queriesNamespace,
} from "../../../src/sdk/query-contract.js";
import { ProcessCluster } from "../../support/cluster.js";
import { log, removeOnExit } from "../../support/command-line.js";
import { postgresBinDir, TestPostgres } from "../../workers/origin/own-postgres.js";
import { WorkerProgram } from "../origins/worker-program.js";

/** Every row has a version, `turn`, which only increases. */
type Rows = { readonly id: number; readonly turn: number; readonly page: number };
export type ShopTables = Readonly<Record<string, Rows>>;

/** Tables that are changed by UPDATE. */
export const plainTables = "users posts comments tags votes products stores notes".split(" ");
/** Rows of `lines` are deleted with their order. */
export const allTables = [...plainTables, "orders", "lines"];
export const pages = 20;
const rows = 2000;
const timeoutMs = 60_000;

const columns = "id int PRIMARY KEY, turn int, page int";
const setup = `
  ${plainTables.map((table) => `CREATE TABLE ${table} (${columns})`).join(";")};
  CREATE TABLE orders (id int PRIMARY KEY, turn int, page int);
  CREATE TABLE lines (id int PRIMARY KEY, turn int, page int, order_id int REFERENCES orders
    ON DELETE CASCADE);
  ${plainTables
    .map(
      (table) =>
        `INSERT INTO ${table} SELECT i, 0, i % ${pages} FROM generate_series(1, ${rows}) i`,
    )
    .join(";")};
  CREATE PUBLICATION holdfast FOR ALL TABLES`;

export class Shop implements AsyncDisposable {
  readonly postgres: TestPostgres;
  readonly cluster: ProcessCluster;
  db: Kysely<ShopTables>;
  /** The same without a cache. */
  readonly direct: Kysely<ShopTables>;
  /** The number of queries that cache-enabled connections sent to the database. */
  asked = 0;
  readonly #client: CacheClient;
  readonly #worker: WorkerProgram;
  readonly #id: string;

  private constructor(parts: {
    readonly postgres: TestPostgres;
    readonly cluster: ProcessCluster;
    readonly client: CacheClient;
    readonly worker: WorkerProgram;
    readonly id: string;
  }) {
    this.postgres = parts.postgres;
    this.cluster = parts.cluster;
    this.#client = parts.client;
    this.#worker = parts.worker;
    this.#id = parts.id;
    this.db = this.open({});
    this.direct = this.open(undefined);
  }

  /** A database object with its own pool. @param options undefined disables the cache */
  open<Tables>(options: QueryCacheOptions | undefined): Kysely<Tables> {
    const count = options && (() => void this.asked++);
    const dialect = new PostgresDialect({ pool: countingPool(this.postgres.url, 10, count) });
    return new Kysely({
      dialect: options ? holdfastCache(this.#client, dialect, options) : dialect,
    });
  }

  /** Replaces `db`, which may still bypass statements that rarely hit in the last workload. */
  async restartApplication(): Promise<void> {
    await this.db.destroy();
    this.db = this.open({});
  }

  /** @param moreTables SQL that creates the tables of other workloads */
  static async start(
    basePort: number,
    leaseMs: number | undefined,
    moreTables: string,
  ): Promise<Shop> {
    log("starting PostgreSQL, 3 nodes and a worker");
    const postgres = await TestPostgres.start();
    await postgres.sql(`${moreTables}; ${setup}`);
    const cluster = await ProcessCluster.start({ nodes: 3, basePort, leaseMs });
    const endpoints = [...cluster.addresses];
    const near = { maxBytes: "64mb", namespaces: [queriesNamespace] };
    const client = await connect({ endpoints, near, shared: false });
    const folder = mkdtempSync(join(tmpdir(), "holdfast-queries-"));
    removeOnExit(folder);
    const config = join(folder, "origin.yaml");
    // JSON is YAML, too.
    const settings = { cache: endpoints, postgres: postgres.url, queries: true };
    writeFileSync(config, JSON.stringify(settings));
    const worker = new WorkerProgram(config, "a");
    const [row] = await postgres.sql<Record<string, string>>(databaseIdQuery);
    const id = Object.values(row ?? {})[0] ?? "";
    const shop = new Shop({ postgres, cluster, client, worker, id });
    while ((await shop.position().catch(() => undefined)) === undefined) {
      await postgres.sql("INSERT INTO orders VALUES (0, 0, 0); DELETE FROM orders");
      await delay(100);
    }
    return shop;
  }

  /** The application's query, the same for each page of each table. */
  page(from: Kysely<ShopTables>, table: string, page: number): Promise<{ turn: number | null }[]> {
    return from
      .selectFrom(table)
      .select((eb) => [eb.fn.min("turn").as("turn"), eb.fn.countAll().as("rows")])
      .where("page", "=", page)
      .where("id", "<=", pages)
      .execute();
  }

  /** The WAL position up to which the worker has invalidated all changes. */
  async position(): Promise<string | undefined> {
    const items = this.cluster.client.namespace(queriesNamespace, { codec: json<string>() });
    return items.get(positionKey(this.#id));
  }

  /** Whether the worker skips the table's changes; undefined while it publishes nothing. */
  async isUnread(table: string): Promise<boolean | undefined> {
    const items = this.cluster.client.namespace(queriesNamespace, { codec: json<QueryBoard>() });
    const board = await items.get(boardKey(this.#id));
    return board && `public.${table}` in board.uncached;
  }

  /** Waits until the worker has invalidated everything up to a WAL position. */
  async untilInvalidated(end: string, pollMs: number): Promise<void> {
    const position = async () => (await this.position().catch(() => undefined)) ?? "0/0";
    const deadline = performance.now() + timeoutMs;
    while (parseLsn(await position()) < parseLsn(end)) {
      if (performance.now() > deadline) throw new Error(`the worker does not reach ${end}`);
      await delay(pollMs);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.db.destroy();
    await this.direct.destroy();
    this.#worker.stop();
    await this.#client.close();
    await this.cluster[Symbol.asyncDispose]();
    await this.postgres[Symbol.asyncDispose]();
  }
}

/** An interactive `psql` session in its own process. */
export class Psql {
  readonly #child: ChildProcess;

  constructor(url: string) {
    const program = join(postgresBinDir() ?? "", "psql");
    this.#child = spawn(program, ["--quiet", "--no-psqlrc", url], {
      stdio: ["pipe", "ignore", "inherit"],
    });
    process.once("exit", () => this.#child.kill());
  }

  run(sql: string): void {
    this.#child.stdin?.write(`${sql};\n`);
  }

  end(): void {
    this.#child.stdin?.end();
  }
}

function countingPool(connectionString: string, max: number, onQuery?: () => void): pg.Pool {
  const pool = new pg.Pool({ connectionString, max });
  pool.on("error", () => undefined);
  pool.on("connect", (client) => {
    const query = client.query.bind(client) as (...args: unknown[]) => unknown;
    client.query = ((...args: unknown[]) => {
      onQuery?.();
      return query(...args);
    }) as typeof client.query;
  });
  return pool;
}

/** Parses an LSN, which PostgreSQL formats as two hexadecimal numbers. */
function parseLsn(position: string): number {
  const [high = "0", low = "0"] = position.split("/");
  return Number.parseInt(high, 16) * 2 ** 32 + Number.parseInt(low, 16);
}
