// A Kysely connection that serves queries from the cache, and acquires a real connection only when
// it needs one.

import { setTimeout as delay } from "node:timers/promises";
import type { CacheSource } from "../item-source.js";
import { wasNeverSent } from "./database-errors.js";
import { type Batch, type RunSql, runEach } from "./database-session.js";
import type { TypeParsers } from "./decoding.js";
import { QueryCache, writesOf } from "./query-cache.js";
import type { Load, Prelude } from "./query-load.js";
import type { QueryCacheOptions, Write } from "./query-types.js";
import type { ValueClass } from "./result-codec.js";
import { beginsTransaction, classify, endsWithCommit } from "./sql-lexer.js";

/** The relevant parts of Kysely's interfaces, as of versions 0.27 to 0.29. */
type Compiled = {
  readonly sql: string;
  readonly parameters: readonly unknown[];
  readonly query?: unknown;
};
type Rows = { readonly rows: unknown[] };
export type Connection = {
  executeQuery(query: Compiled, ...args: unknown[]): Promise<Rows>;
  streamQuery(query: Compiled, ...args: unknown[]): AsyncIterableIterator<Rows>;
  /** Since Kysely 0.29, for queries with an abort signal. */
  collectSessionInfo?(): Promise<void>;
  cancelQuery?(withConnection: WithConnection): Promise<void>;
  killSession?(withConnection: WithConnection): Promise<void>;
};
export type Compiler = { compileQuery(...args: unknown[]): Compiled };
/** Runs work on one of the pool's underlying connections. */
export type WithConnection = <Result>(
  work: (connection: Connection) => Promise<Result>,
) => Promise<Result>;

/** The PostgreSQL driver's interval class, learned from the first value seen. */
class Intervals implements ValueClass {
  #prototype: object | undefined;

  learn(example: unknown): void {
    if (typeof example === "object" && example !== null) {
      this.#prototype = Object.getPrototypeOf(example);
    }
  }
  is(value: object): boolean {
    return Object.getPrototypeOf(value) === this.#prototype;
  }
  write(value: object): string {
    return JSON.stringify({ ...value });
  }
  read(text: string): unknown {
    return Object.assign(Object.create(this.#prototype ?? null), JSON.parse(text));
  }
}

/** The cache's own queries, which are not tracked. */
const internalQueries = new WeakSet<Compiled>();
/** Queries that are passing through the cache, which itself tracks whether they bypass it. */
const cacheableQueries = new WeakSet<Compiled>();

export function sqlRunner(connection: Pick<Connection, "executeQuery">): RunSql {
  return async (sql, parameters = []) => {
    const query = {
      sql,
      parameters,
      query: { kind: "RawNode", sqlFragments: [sql], parameters: [] },
    };
    internalQueries.add(query);
    return (await connection.executeQuery(query)).rows as Record<string, unknown>[];
  };
}

async function inTransaction<Result>(
  connection: Connection,
  work: (runSql: RunSql) => Promise<Result>,
): Promise<Result> {
  const runSql = sqlRunner(connection);
  await runSql("BEGIN ISOLATION LEVEL READ COMMITTED");
  // On a broken connection, the work's own error is more informative.
  return work(runSql).finally(() => runSql("ROLLBACK").catch(() => undefined));
}

function runWithPrelude(
  { statements, done }: Prelude,
  connection: Connection,
  execute: (connection: Connection) => Promise<Rows>,
): Promise<Rows> {
  return inTransaction(connection, async (runSql) => {
    done(await runEach(runSql, statements));
    return execute(connection);
  });
}

/** How long to wait for a callback that only `pg` calls. */
const callbackMs = 200;

/**
 * Reports the type parsers of a `pg` connection, at the latest before its next query ends. Kysely
 * hides the client and its results, but passes the SQL through unchanged. `pg` treats this object
 * as a query config with a callback; other drivers treat it as text, or reject it.
 */
async function reportParsers(
  connection: Connection,
  report: (types: TypeParsers) => void,
): Promise<void> {
  const text = "SELECT 1";
  const sql = Object.assign(Object(text), { text });
  const called = new Promise<void>((resolve) => {
    sql.callback = (_error: unknown, result?: { readonly _types?: TypeParsers }): void => {
      if (typeof result?._types?.getTypeParser === "function") report(result._types);
      resolve();
    };
  });
  // With a callback, Kysely gets no result and throws. The class's own method does not log that.
  const { executeQuery = connection.executeQuery } = Object.getPrototypeOf(connection) ?? {};
  try {
    await sqlRunner({ executeQuery: executeQuery.bind(connection) })(sql);
  } catch {
    await Promise.race([called, delay(callbackMs)]);
  }
}

/** The cache of one pool. */
export function kyselyCache(
  cache: CacheSource,
  options: QueryCacheOptions,
  withConnection: WithConnection,
): QueryCache {
  const intervals = new Intervals();
  let hasExample = false;
  let types: TypeParsers | undefined;
  const runSql: RunSql = (sql, values) =>
    withConnection(async (connection) => {
      const run = sqlRunner(connection);
      if (!hasExample) {
        await reportParsers(connection, (found) => {
          types = found;
        });
        intervals.learn((await run("SELECT '1 day'::interval AS v"))[0]?.["v"]);
      }
      hasExample = true;
      return run(sql, values);
    });
  const batch: Batch = (statements) =>
    withConnection((connection) =>
      inTransaction(connection, (runSql) => runEach(runSql, statements)),
    );
  return new QueryCache(cache, options, {
    kind: "kysely",
    runSql,
    batch,
    decoders: () => ({ types }),
    classes: [intervals],
  });
}

/** Observes the statements of a pool. */
export type StatementListener = Pick<
  QueryCache,
  "observe" | "recordDirectRead" | "committed" | "mayHaveCommitted"
>;

/**
 * Tracks the effects of a connection's statements. Writes are recorded once their transaction ends.
 */
export class StatementTracker {
  readonly #listener: StatementListener;
  readonly #onCommit: (writes: readonly Write[]) => Promise<void>;
  isInTransaction = false;
  #writes: Write[] = [];

  /** @param committed delays the statement that commits the writes */
  constructor(listener: StatementListener, committed: (writes: readonly Write[]) => Promise<void>) {
    this.#listener = listener;
    this.#onCommit = committed;
  }

  async run(query: Compiled, run: () => Promise<Rows>): Promise<Rows> {
    if (internalQueries.has(query)) return run();
    const { sql } = query;
    this.#listener.observe(sql, this.isInTransaction);
    this.#writes.push(...writesOf(sql));
    if (beginsTransaction(sql)) this.isInTransaction = true;
    if (/^\s*rollback\s*;?\s*$/i.test(sql)) this.reset();
    const result = await (!this.isInTransaction || endsWithCommit(sql) ? this.commit(run) : run());
    if (!cacheableQueries.has(query)) this.#listener.recordDirectRead({ name: sql });
    return result;
  }

  /** Runs a statement that commits the pending writes. */
  commit<Result>(run: () => Promise<Result>): Promise<Result> {
    const writes = this.#writes;
    this.reset();
    if (writes.length === 0) return run();
    return run().then(
      (result) => this.#onCommit(writes).then(() => result),
      (error: unknown) => {
        if (!wasNeverSent(error)) this.#listener.mayHaveCommitted(writes);
        throw error;
      },
    );
  }

  reset(): void {
    this.isInTransaction = false;
    this.#writes = [];
  }
}

let compilations = 0;
const compilationIds = new WeakMap<Compiled, number>();

/**
 * Numbers the queries of a compiler. A query of the pool is compiled before its connection is
 * taken, so a later one reveals a pinned connection, whichever copy of Kysely is loaded.
 */
export function watchCompiler(compiler: Compiler): Compiler {
  return {
    compileQuery(...args) {
      const compiled = compiler.compileQuery(...args);
      compilationIds.set(compiled, ++compilations);
      return compiled;
    },
  };
}

/**
 * Represents one checkout of a pooled connection. Only a connection that was taken for a single
 * statement uses the cache. A pinned one may have settings and locks of its own, and waiting for
 * another caller's load while holding it can exhaust the pool.
 */
export class CachedConnection implements Connection {
  readonly statements: StatementTracker;
  readonly #queries: QueryCache;
  readonly #withConnection: WithConnection;
  /** The underlying connection, acquired on demand, and its release function. */
  #acquired:
    | { readonly real: Promise<Connection>; readonly release: () => Promise<void> }
    | undefined;
  readonly #acquiredAfter = compilations;
  #isPinned = false;
  /** Whether the caller awaits {@link release} before it sees the result. */
  #isReleaseAwaited = false;
  /** Writes whose invalidation is awaited only after the release, to free the connection. */
  readonly #deferred: Write[] = [];
  #onlyStatement: string | undefined;
  #isCancellable = false;
  #isCancelled = false;

  constructor(queries: QueryCache, withConnection: WithConnection) {
    this.statements = new StatementTracker(queries, async (writes) => {
      const real = await this.#acquired?.real;
      if (this.#isReleaseAwaited) this.#deferred.push(...writes);
      else await queries.committed(writes, real && sqlRunner(real));
    });
    this.#queries = queries;
    this.#withConnection = withConnection;
  }

  /** The application holds this connection: all its statements go to the database. */
  pin(): void {
    this.#isPinned = true;
    this.#isReleaseAwaited = false;
  }

  /** Returns the underlying connection for a transaction, whose reads bypass the cache. */
  begin(): Promise<Connection> {
    this.statements.isInTransaction = true;
    this.pin();
    return this.#acquire();
  }

  async release(): Promise<void> {
    if (this.#onlyStatement !== undefined) this.#queries.observePooled(this.#onlyStatement);
    const acquired = this.#acquired;
    this.#acquired = undefined;
    await acquired?.release();
    if (this.#deferred.length > 0) await this.#queries.committed(this.#deferred.splice(0));
  }

  executeQuery(query: Compiled, ...args: unknown[]): Promise<Rows> {
    const wasPinned = this.#isPinned || (compilationIds.get(query) ?? 0) > this.#acquiredAfter;
    // A second statement proves that the connection is pinned.
    this.pin();
    // With an abort signal, Kysely releases the connection in the background.
    this.#isReleaseAwaited = !wasPinned && !(args[0] as { signal?: unknown } | undefined)?.signal;
    this.#isCancelled = false;
    const execute = async (real: Connection): Promise<Rows> => {
      if (this.#isCancellable) await real.collectSessionInfo?.();
      if (this.#isCancelled) throw new Error("the query was cancelled before it started");
      return real.executeQuery(query, ...args);
    };
    this.#onlyStatement = wasPinned ? undefined : query.sql;
    const mayBeCached = !wasPinned && classify(query.sql).isQuery;
    if (!mayBeCached) return this.statements.run(query, () => this.#acquire().then(execute));
    cacheableQueries.add(query);
    const result = this.statements.run(query, () => this.#read(query, execute));
    return result.finally(() => cacheableQueries.delete(query));
  }

  async *streamQuery(query: Compiled, ...args: unknown[]): AsyncIterableIterator<Rows> {
    this.pin();
    try {
      yield* (await this.#acquire()).streamQuery(query, ...args);
    } finally {
      // It may have been a write with RETURNING.
      await this.statements.run(query, async () => ({ rows: [] }));
    }
  }

  /** Deferred until a real connection is needed. */
  async collectSessionInfo(): Promise<void> {
    this.#isCancellable = true;
  }

  cancelQuery(): Promise<void> {
    return this.#cancel("cancelQuery");
  }

  killSession(): Promise<void> {
    return this.#cancel("killSession");
  }

  async #cancel(method: "cancelQuery" | "killSession"): Promise<void> {
    this.#isCancelled = true;
    const real = await this.#acquired?.real;
    if (real === undefined) return;
    if (real[method] === undefined) throw new Error(`this dialect does not support ${method}`);
    await real[method](this.#withConnection);
  }

  async #read(
    { sql, parameters }: Compiled,
    execute: (real: Connection) => Promise<Rows>,
  ): Promise<Rows> {
    let isAwaited = true;
    const load: Load<unknown[]> = async (prelude) => {
      const run = (real: Connection) =>
        prelude ? runWithPrelude(prelude, real, execute) : execute(real);
      // A background refresh may run after this connection has been released.
      return (await (isAwaited ? this.#acquire().then(run) : this.#withConnection(run))).rows;
    };
    try {
      const query = { name: sql, parts: [sql, parameters], values: parameters };
      return { rows: await this.#queries.read(query, load) };
    } finally {
      isAwaited = false;
    }
  }

  #acquire(): Promise<Connection> {
    if (this.#acquired !== undefined) return this.#acquired.real;
    let end = (): void => undefined;
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    });
    let borrowed: Promise<void> | undefined;
    const real = new Promise<Connection>((resolve, reject) => {
      const hold = (connection: Connection): Promise<void> => {
        resolve(connection);
        return ended;
      };
      borrowed = this.#withConnection(hold).catch(reject);
    });
    const release = async (): Promise<void> => {
      end();
      await borrowed;
    };
    this.#acquired = { real, release };
    return real;
  }
}
