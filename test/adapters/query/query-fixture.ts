// The query cache fixture: PostgreSQL, a node, a worker that tracks all tables, and each query's
// outcome.
import { expect } from "vitest";
import type { Explained, QueryCacheOptions } from "../../../src/adapters/query/query-types.js";
import { parseLsn } from "../../../src/core/changes/log-position.js";
import { type CacheClient, connect, json } from "../../../src/sdk/index.js";
import {
  boardKey,
  databaseIdQuery,
  type Heartbeat,
  heartbeatKey,
  positionKey,
  type QueryBoard,
  queriesNamespace,
} from "../../../src/sdk/query-contract.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { TestPostgres } from "../../workers/origin/own-postgres.js";

export class QueryFixture implements AsyncDisposable {
  readonly postgres: TestPostgres;
  readonly node: OneNode;
  readonly cache: CacheClient;
  readonly explanations: Explained[] = [];
  #maxStaleness = "";
  #worker: OriginWorker | undefined;

  private constructor(postgres: TestPostgres, node: OneNode, cache: CacheClient) {
    this.postgres = postgres;
    this.node = node;
    this.cache = cache;
  }

  /**
   * @param schema creates all tables; the worker follows those of the publication
   * @param maxStaleness by default so long that a busy machine causes no bypass
   */
  static async start(schema: string, maxStaleness = "1m"): Promise<QueryFixture> {
    const [postgres, node] = await Promise.all([TestPostgres.start(), startOneNode()]);
    const cache = await connect({ endpoints: [node.address] });
    const fixture = new QueryFixture(postgres, node, cache);
    fixture.#maxStaleness = maxStaleness;
    const all = "FOR ALL TABLES WITH (publish_via_partition_root = true)";
    await postgres.sql(`${schema}; CREATE PUBLICATION holdfast ${all}`);
    await fixture.startWorker();
    return fixture;
  }

  /** Starts the worker, and waits until applications can discover it. */
  async startWorker(): Promise<void> {
    const { address } = this.node;
    const options = { cache: address, postgres: this.postgres.url, queries: true };
    this.#worker = await OriginWorker.start({ ...options, max_staleness: this.#maxStaleness });
    await eventually(async () => expect(await this.board()).toBeDefined());
  }

  /** The worker's published table metadata, if the current heartbeat refers to it. */
  async board(): Promise<QueryBoard | undefined> {
    const board = await this.#readPublished<QueryBoard>(boardKey);
    return (await this.#readPublished<Heartbeat>(heartbeatKey))?.board === board?.id
      ? board
      : undefined;
  }

  /** Runs SQL without the adapters, and waits until it is invalidated. */
  async change(sql: string): Promise<void> {
    await this.postgres.sql(sql);
    const [end] = await this.postgres.sql<{ at: string }>("SELECT pg_current_wal_lsn() AS at");
    await eventually(async () => {
      const position = parseLsn((await this.#readPublished<string>(positionKey)) ?? "0/0");
      expect(position).toBeGreaterThanOrEqual(parseLsn(`${end?.at}`));
    });
  }

  async #readPublished<Value>(keyOf: (database: string) => string): Promise<Value | undefined> {
    const [row] = await this.postgres.sql<Record<string, string>>(databaseIdQuery);
    const items = this.cache.namespace(queriesNamespace, { codec: json<Value>() });
    return items.get(keyOf(Object.values(row ?? {})[0] ?? "")).catch(() => undefined);
  }

  async stopWorker(): Promise<void> {
    await this.#worker?.close();
    this.#worker = undefined;
  }

  get options(): QueryCacheOptions {
    return {
      writeWait: "1m",
      explain: (_line, explanation) => void this.explanations.push(explanation),
    };
  }

  /** The outcomes of the queries that `run` makes. */
  async outcomes(run: () => Promise<unknown>): Promise<string[]> {
    this.explanations.length = 0;
    await run();
    return this.explanations.map(({ outcome, reason }) =>
      reason ? `${outcome}: ${reason}` : outcome,
    );
  }

  /** Runs a query until it hits the cache, and compares the result with the database's. */
  async expectCachedEqual<Result>(cached: () => Promise<Result>, plain: () => Promise<Result>) {
    await cached();
    this.explanations.length = 0;
    const result = await cached();
    expect(this.explanations.map(({ outcome, reason }) => reason ?? outcome)).toEqual(["hit"]);
    expect(result).toStrictEqual(await plain());
    return result;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stopWorker();
    await this.cache.close();
    await this.node[Symbol.asyncDispose]();
    await this.postgres[Symbol.asyncDispose]();
  }
}
