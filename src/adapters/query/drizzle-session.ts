// Intercepts the statements and transactions of a Drizzle session, after Drizzle has built their
// SQL and before it maps their rows.

import type { EventEmitter } from "node:events";
import type { CacheSource } from "../item-source.js";
import { type Rows, type RunSql, runEach, type Statement } from "./database-session.js";
import type { Decoders, TypeParsers } from "./decoding.js";
import {
  canSkipDecoding,
  decodeRows,
  fromStored,
  isPgPool,
  type PgConfigs,
  skipDecoding,
  toStored,
} from "./drizzle-results.js";
import { type NeonClient, neonBatch } from "./neon-batch.js";
import { QueryCache, withOptions, writesOf } from "./query-cache.js";
import type { Load, Prelude } from "./query-load.js";
import type { QueryCacheOptions, TableUse, Write } from "./query-types.js";
import { classify } from "./sql-lexer.js";

/** The argument of `db.$cache.invalidate`. */
export type Invalidation = {
  readonly tags?: string | string[];
  readonly tables?: string | object | (string | object)[];
};

type Run = () => Promise<unknown>;
type Fields = Readonly<Record<string | symbol, unknown>>;
type SqlQuery = { readonly sql: string; readonly params: readonly unknown[] };
type Prepared = PgConfigs & {
  execute(values?: object, authToken?: unknown, ...rest: unknown[]): Promise<unknown>;
  readonly authToken?: unknown;
  logger?: { logQuery(): void };
  /** Drizzle 0.44 and 0.45. */
  cache?: unknown;
  queryWithCache?(text: string, params: readonly unknown[], run: Run): Promise<unknown>;
  /** Drizzle 1.0. */
  executor?(params?: readonly unknown[], ...rest: unknown[]): Promise<unknown>;
};
type Work = (tx: Transaction) => Promise<unknown>;
type Transact = (work: Work, ...args: unknown[]) => Promise<unknown>;
type Transaction = { readonly session: Session; transaction: Transact };
type Batched = { _prepare(): { getQuery(): SqlQuery } };
export type Session = {
  prepareQuery(query: SqlQuery, ...args: unknown[]): Prepared;
  transaction: Transact;
  readonly client?: unknown;
  /** Only Neon over HTTP, which has no other transactions. */
  batch?(queries: readonly Batched[], ...args: unknown[]): Promise<unknown>;
};
type PgPool = { connect(): Promise<EventEmitter & { release(isBroken: boolean): void }> };
/** One execution of a prepared query. */
type Execution = SqlQuery & {
  /** Distinguishes the results that the driver can return for the same SQL. */
  readonly form: string;
  readonly isUndecoded: boolean;
  readonly load: Load<unknown>;
};
/** The arguments of `$withCache`. */
type CacheConfig = {
  readonly enable?: boolean;
  readonly tag?: string;
  readonly config?: { ex?: number; px?: number };
};

export class CachedSession {
  readonly #cache: QueryCache;
  readonly #session: Session;
  readonly #transact: Transact;
  readonly #neon: NeonClient | undefined;
  #types: TypeParsers | undefined;
  /** Why no query of this session is cached. */
  #pinReason: string | undefined;

  constructor(cache: CacheSource, session: Session, options: QueryCacheOptions) {
    const prepare = session.prepareQuery.bind(session);
    const transact = session.transaction.bind(session);
    this.#session = session;
    this.#transact = transact;
    this.#neon = session.batch && (session.client as NeonClient);
    this.#cache = new QueryCache(cache, options, {
      // Drivers return different objects for the same query.
      kind: `drizzle ${Reflect.get(session.constructor, Symbol.for("drizzle:entityKind"))}`,
      runSql: sqlRunner(session, (result) => {
        this.#types = result["_types"] as TypeParsers | undefined;
      }),
      decoders: () => this.#decoders(),
      batch: (statements) => this.#batch(statements),
    });
    session.prepareQuery = (query, ...args) =>
      this.#intercept(prepare(query, ...args), query, args);
    session.transaction = (work, ...args) => {
      const writes: Write[] = [];
      return this.#cache.write(writes, () => transact(this.#trackWrites(work, writes), ...args));
    };
    const batch = session.batch?.bind(session);
    if (batch === undefined) return;
    session.batch = async (queries, ...args) => {
      const texts = queries.map((query) => query._prepare().getQuery().sql);
      for (const text of texts) this.#cache.observe(text, true);
      const results = await this.#cache.write(texts.flatMap(writesOf), () =>
        batch(queries, ...args),
      );
      for (const name of texts) this.#cache.recordDirectRead({ name });
      return results;
    };
  }

  /**
   * Disables caching: the session may be a single connection with its own settings, locks or
   * transaction.
   */
  pin(): string {
    this.#pinReason =
      "it may run on a dedicated connection with its own state; give Drizzle a pool";
    return this.#pinReason;
  }

  invalidate({ tables = [], tags = [] }: Invalidation): Promise<void> {
    return this.#cache.invalidate([tables].flat().map(tableOf), [tags].flat());
  }

  #decoders(): Decoders {
    // The options of postgres.js.
    const { options = {} } = (this.#session.client ?? {}) as { readonly options?: Fields };
    const { parsers, types, transform, infer } = options;
    if (parsers === undefined) return { types: this.#types };
    const getTypeParser: TypeParsers["getTypeParser"] = (oid) => Object(parsers)[oid];
    return { types: { getTypeParser }, others: [types, transform, infer] };
  }

  async #batch(statements: readonly Statement[]): Promise<Rows[]> {
    if (this.#neon) return (await neonBatch(this.#neon, statements)).map(({ rows }) => rows);
    return this.#transact((tx) => runEach(this.#transactionRunner(tx), statements)) as Promise<
      Rows[]
    >;
  }

  /**
   * Runs a query after a prelude, and returns the driver's result.
   * @param args the other arguments with which Drizzle prepared it
   */
  async #runWithPrelude(
    { statements, done }: Prelude,
    { sql, params, form, isUndecoded }: Omit<Execution, "load">,
    args: readonly unknown[],
  ): Promise<unknown> {
    if (this.#neon) {
      const results = await neonBatch(this.#neon, [...statements, [sql, params, form !== "raw"]]);
      done(results.slice(0, -1).map(({ rows }) => rows));
      return results.at(-1);
    }
    let result: unknown;
    const work = async (tx: Pick<Transaction, "session">): Promise<void> => {
      done(await runEach(this.#transactionRunner(tx), statements));
      const prepared = tx.session.prepareQuery({ sql, params }, ...args);
      if (isUndecoded) skipDecoding(prepared);
      result = await (prepared.executor?.(params) ?? driverResultOf(prepared));
    };
    if (isPgPool(this.#session.client)) await inPgTransaction(this.#session, work);
    else await this.#transact(work, { isolationLevel: "read committed" });
    return result;
  }

  #transactionRunner({ session }: Pick<Transaction, "session">): RunSql {
    if (session === this.#session) throw new Error(this.pin());
    return sqlRunner(session);
  }

  #intercept(prepared: Prepared, { sql }: SqlQuery, args: readonly unknown[]): Prepared {
    const { executor, queryWithCache } = prepared;
    const hasToken = this.#neon && watchToken(prepared);
    if (executor !== undefined) {
      const [mode, , mapper] = args;
      const form = mode === "raw" ? mode : `${mode} ${mapper !== undefined}`;
      prepared.executor = (params, ...rest) => {
        const query = { sql, params: params ?? [], form, isUndecoded: false };
        const load: Load<unknown> = (prelude) =>
          prelude && !this.#neon
            ? this.#runWithPrelude(prelude, query, args)
            : executor.call(prepared, params, ...rest);
        return this.#run({ load, ...query });
      };
    } else if (queryWithCache !== undefined) {
      const [fields, , , mapper, , config] = args;
      const form = fields === undefined && mapper === undefined ? "raw" : "arrays";
      // Otherwise Drizzle would consult its own cache.
      prepared.cache = undefined;
      const maySkip = classify(sql).isQuery && canSkipDecoding(this.#session.client);
      const types = maySkip ? skipDecoding(prepared) : undefined;
      prepared.queryWithCache = async (text, params, run) => {
        // Without a cache, Drizzle's method only wraps errors.
        const wrapped = (work: Run) => queryWithCache.call(prepared, text, params, work);
        const query = { sql: text, params, form, isUndecoded: types !== undefined };
        const load: Load<unknown> = (prelude) =>
          prelude && !hasToken?.() ? this.#runWithPrelude(prelude, query, args) : wrapped(run);
        const result = await withCacheConfig(config as CacheConfig, () =>
          this.#run({ load, ...query }),
        );
        return types === undefined ? result : wrapped(async () => decodeRows(result, types));
      };
    } else this.#cache.warn("this version of Drizzle is not supported; use 0.44 to 1.0");
    return prepared;
  }

  #run(query: Execution): Promise<unknown> {
    this.#cache.observe(query.sql, false);
    this.#cache.observePooled(query.sql);
    const run = classify(query.sql).isQuery ? () => this.#read(query) : () => query.load();
    const writes = writesOf(query.sql);
    if (writes.length === 0) return run();
    if (this.#pinReason === undefined) return this.#cache.write(writes, run);
    // The connection may be in a transaction, so there is nothing to wait for yet.
    return run().finally(() => this.#cache.mayHaveCommitted(writes));
  }

  async #read({ sql, params, form, isUndecoded, load }: Execution): Promise<unknown> {
    const parts = [sql, params, form, isUndecoded];
    const query = { name: sql, parts, bypass: this.#pinReason, values: params, isUndecoded };
    let loaded: unknown;
    const stored = await this.#cache.read(query, async (prelude) => {
      loaded = await load(prelude);
      return toStored(loaded, form === "raw");
    });
    return loaded ?? fromStored(stored);
  }

  /** Transactions bypass the cache. Their writes are recorded when they end. */
  #trackWrites(work: Work, writes: Write[], outer?: Session): Work {
    return (tx) => {
      const { session } = tx;
      // postgres.js gives each nested transaction a new session.
      const nest = tx.transaction.bind(tx);
      tx.transaction = (inner, ...args) => nest(this.#trackWrites(inner, writes, session), ...args);
      if (session === this.#session) {
        // Drizzle treats the client as a single connection.
        this.pin();
        writes.push({ tables: undefined, calls: [] });
      } else if (session !== outer) {
        const prepare = session.prepareQuery.bind(session);
        session.prepareQuery = (query, ...args) => {
          writes.push(...writesOf(query.sql));
          this.#cache.observe(query.sql, true);
          this.#cache.recordDirectRead({ name: query.sql });
          return prepare(query, ...args);
        };
      }
      return work(tx);
    };
  }
}

function sqlRunner(session: Session, onResult?: (result: Fields) => void): RunSql {
  const prepare = session.prepareQuery.bind(session);
  // Drizzle 1.0 has this method, and takes different parameters.
  const asRaw = "arrays" in session ? ["raw", false] : [undefined, undefined, false];
  return async (sql, params = []) => {
    const result = (await prepare({ sql, params }, ...asRaw).execute()) as Fields;
    onResult?.(result);
    return (result["rows"] ?? result) as Fields[];
  };
}

/**
 * Runs reads in a transaction that survives a lost connection, as `pool.query` does. In Drizzle's
 * own transactions, nothing handles the client's error event, which ends the process.
 */
async function inPgTransaction(
  pooled: Session,
  work: (tx: Pick<Transaction, "session">) => Promise<void>,
): Promise<void> {
  const client = await (pooled.client as PgPool).connect();
  const ignore = (): void => undefined;
  client.on("error", ignore);
  const { prepareQuery } = Object.getPrototypeOf(pooled) as Session;
  const session: Session = Object.assign(Object.create(pooled), { client, prepareQuery });
  const runSql = sqlRunner(session);
  try {
    await runSql("BEGIN ISOLATION LEVEL READ COMMITTED");
    await work({ session });
  } finally {
    const committed = await runSql("COMMIT").catch(ignore);
    client.release(committed === undefined);
    client.off("error", ignore);
  }
}

/** Executes a query of Drizzle 0.x that has been logged already, without mapping its rows. */
function driverResultOf(prepared: Prepared): Promise<unknown> {
  const run = prepared.queryWithCache?.bind(prepared);
  prepared.cache = undefined;
  prepared.logger = { logQuery: () => undefined };
  return new Promise((resolve, reject) => {
    prepared.queryWithCache = async (...args) => {
      resolve(await run?.(...args));
      // An empty result that matches every driver's format.
      return Object.assign([], { rows: [] });
    };
    prepared.execute().catch(reject);
  });
}

/** Tracks whether a query has a token from Neon's `$withAuth`, which a batch would lack. */
function watchToken(prepared: Prepared): () => boolean {
  const execute = prepared.execute.bind(prepared);
  let hasToken = false;
  prepared.execute = (values, token, ...rest) => {
    hasToken ||= (token ?? prepared.authToken) !== undefined;
    return execute(values, token, ...rest);
  };
  return () => hasToken;
}

function tableOf(table: string | object): TableUse {
  if (typeof table === "string") return { table };
  const field = (name: string) => Reflect.get(table, Symbol.for(`drizzle:${name}`));
  return { schema: field("Schema"), table: field("OriginalName") ?? field("Name") };
}

/** Also applies the options of Drizzle's `$withCache`. */
function withCacheConfig<Result>(config: CacheConfig | undefined, run: () => Result): Result {
  if (config === undefined) return run();
  const { ex, px = ex === undefined ? undefined : ex * 1000 } = config.config ?? {};
  const ttl = px === undefined ? {} : { ttl: px };
  const tags = config.tag === undefined ? {} : { tags: [config.tag] };
  return withOptions(config.enable === false ? { fresh: true } : { ...ttl, ...tags }, run);
}
