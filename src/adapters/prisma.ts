// `holdfast/prisma`: a query cache as a Prisma Client extension. It inspects each operation's model
// and arguments, and whether it runs in a transaction.

import { createHash } from "node:crypto";
import { type Cache, CacheError } from "../sdk/index.js";
import type { CacheSource } from "./item-source.js";
import { type Rows, type RunSql, runEach } from "./query/database-session.js";
import {
  type ComputedFields,
  isRead,
  type PrismaModels,
  PrismaTables,
} from "./query/prisma-models.js";
import {
  type Engine,
  inTransaction,
  PrismaTransactions,
  type Transaction,
} from "./query/prisma-transactions.js";
import { QueryCache, writesOf } from "./query/query-cache.js";
import type { Load } from "./query/query-load.js";
import { checkCacheOptions } from "./query/query-options.js";
import type { QueryCacheOptions, ReadQuery, Write } from "./query/query-types.js";
import type { ValueClass } from "./query/result-codec.js";
import { classify, truncateName } from "./query/sql-lexer.js";

export type { CacheSource } from "./item-source.js";
export { cached, type Runnable } from "./query/cached.js";
export type {
  Explained,
  QueryCacheOptions,
  QueryOptions,
  StatementStats,
} from "./query/query-types.js";
export { queryStats } from "./query/statement-stats.js";

/** The client fields that an extension can inspect in Prisma 5 to 7. */
type Client = {
  $extends(extension: object): unknown;
  $queryRawUnsafe(sql: string, ...values: readonly unknown[]): Promise<unknown>;
  /** Added by the read replica extension. */
  readonly $replica?: unknown;
  readonly _runtimeDataModel?: PrismaModels;
  readonly _clientVersion?: string;
  readonly _globalOmit?: unknown;
  readonly _engineConfig?: {
    readonly adapter?: { readonly options?: { schema?: string; userDefinedTypeParser?: unknown } };
    readonly inlineSchema?: string;
  };
  readonly _originalClient?: Executor;
};
type Executor = {
  _executeRequest(request: Request): Promise<unknown>;
  $queryRawUnsafe(
    sql: string,
    ...values: readonly unknown[]
  ): { requestTransaction(transaction: Transaction): Promise<Rows> };
  readonly _engine: Engine;
  readonly _extensions?: { readonly getAllComputedFields?: ComputedFields };
};
/** An operation as it passes through the extension chain. */
type Request = {
  readonly model?: string;
  readonly action: string;
  readonly clientMethod: string;
  readonly args: unknown;
  readonly transaction?: Transaction;
  readonly dataPath?: unknown;
  [cachedBy]?: { readonly client: CachedClient; isExecuted: boolean };
};
type Operation = {
  readonly args: unknown;
  readonly query: (args: unknown) => Promise<unknown>;
  readonly __internalParams: Request;
};

const cachedBy = Symbol("holdfast");
const wrapped = new WeakSet<Executor>();
/** Maps each cache to its only client, or to null if it has several, as with read replicas. */
const soleClients = new WeakMap<CacheSource, Executor | null>();

const divertedReadsWarning =
  "another Prisma extension, such as @prisma/extension-read-replicas, takes over its reads; " +
  "extend each replica's client with holdfastCache too";

/** A Prisma Client extension that leaves the client's types unchanged. */
export type PrismaExtension = (client: object) => {
  // biome-ignore lint/complexity/noBannedTypes: Prisma uses this type for an empty extension
  $extends: { extArgs: { result: {}; model: {}; query: {}; client: {} } };
};

/**
 * Creates an extension that serves queries from the cache whenever that is safe: `new
 * PrismaClient({ … }).$extends(holdfastCache(cache))`.
 * @throws {CacheError} INVALID_ARGUMENT if `cache` is neither a client nor a function
 */
export function holdfastCache(
  cache: CacheSource | Cache,
  options: QueryCacheOptions = {},
): PrismaExtension {
  checkCacheOptions(options);
  const extend = (client: Client): unknown => {
    const cached = new CachedClient(cache, client, options);
    const warnOfDiversion = (): void => {
      if (soleClients.get(cache) !== null) cached.warn(divertedReadsWarning);
    };
    if (typeof client.$replica === "function") warnOfDiversion();
    const $allOperations = async ({ args, query, __internalParams: request }: Operation) => {
      const mark = { client: cached, isExecuted: false };
      request[cachedBy] = mark;
      const result = await query(args);
      if (!mark.isExecuted && isRead(request.action)) warnOfDiversion();
      return result;
    };
    return client.$extends({ name: "holdfast", query: { $allOperations } });
  };
  // Prisma 8 has no `$extends`. It reads this of each middleware, and would ignore this one.
  Object.defineProperty(extend, "familyId", { get: rejectVersion });
  return extend as unknown as PrismaExtension;
}

function rejectVersion(): never {
  const text = "holdfast/prisma needs a client of Prisma 5 to 7; Prisma 8 is not supported";
  throw new CacheError("INVALID_ARGUMENT", text);
}

/**
 * Extensions that were added later run later, and may still change the arguments, for example to
 * add a tenant filter. So the extension only marks a request, and the cache is consulted last.
 */
function wrap(executor: Executor): void {
  if (wrapped.has(executor)) return;
  wrapped.add(executor);
  const execute = executor._executeRequest;
  executor._executeRequest = function (request) {
    const run: Load<unknown> = (prelude) => {
      if (prelude === undefined) return execute.call(this, request);
      return inTransaction(executor._engine, async (transaction) => {
        const runSql: RunSql = (sql, values = []) =>
          executor.$queryRawUnsafe(sql, ...values).requestTransaction(transaction);
        prelude.done(await runEach(runSql, prelude.statements));
        return execute.call(this, { ...request, transaction });
      });
    };
    const mark = request[cachedBy];
    if (mark === undefined) return run();
    mark.isExecuted = true;
    return mark.client.run(request, this, run);
  };
}

/**
 * Prisma's Decimal class, learned from the first value seen, since each client may have its own.
 */
class Decimals implements ValueClass {
  #decimalClass: (new (text: string) => unknown) | undefined;
  #prototype: unknown;

  learn(example: unknown): void {
    if (typeof (example as { toFixed?: unknown } | null)?.toFixed !== "function") return;
    if (typeof example !== "object" || example === null) return;
    this.#decimalClass = example.constructor as new (text: string) => unknown;
    this.#prototype = Object.getPrototypeOf(example);
  }
  is(value: object): boolean {
    return this.#decimalClass !== undefined && Object.getPrototypeOf(value) === this.#prototype;
  }
  write(value: object): string {
    return String(value);
  }
  read(text: string): unknown {
    return this.#decimalClass && new this.#decimalClass(text);
  }
}

class CachedClient {
  readonly #client: Client;
  readonly #tables: PrismaTables;
  readonly #cache: QueryCache;
  readonly #transactions: PrismaTransactions;
  readonly #decimals = new Decimals();
  /** Maps a derived client's extensions to a hash of the columns that they add to results. */
  readonly #dependencyHashes = new WeakMap<object, string>();

  constructor(cache: CacheSource, client: Client, options: QueryCacheOptions) {
    const { _runtimeDataModel: models, _engineConfig: engine, _originalClient: executor } = client;
    if (!models || typeof executor?._executeRequest !== "function" || !executor._engine) {
      rejectVersion();
    }
    wrap(executor);
    this.#transactions = PrismaTransactions.forEngine(executor._engine);
    this.#client = client;
    // With a driver adapter, Prisma names the schema in its SQL.
    const schema = engine?.adapter && (engine.adapter.options?.schema ?? "public");
    this.#tables = new PrismaTables(models, schema, engine?.inlineSchema ?? "");
    this.#cache = new QueryCache(cache, options, {
      // The same call returns different fields under another schema, as during a deployment.
      kind: `prisma ${hashOf([models, engine?.inlineSchema, client._clientVersion])}`,
      runSql: (sql, values = []) => this.#runSql(sql, values),
      decoders: () => ({ others: engine?.adapter?.options?.userDefinedTypeParser }),
      classes: [this.#decimals],
    });
    const isSole = !soleClients.has(cache) || soleClients.get(cache) === executor;
    soleClients.set(cache, isSole ? executor : null);
  }

  warn(reason: string): void {
    this.#cache.warn(reason);
  }

  run(request: Request, executor: Executor, run: Load<unknown>): Promise<unknown> {
    const { model, action, dataPath } = request;
    if (model === undefined) return this.#runRaw(request, run);
    const extensions = executor._extensions ?? {};
    const computedOf: ComputedFields = (name) => extensions.getAllComputedFields?.(name);
    const args = this.#tables.expandComputed(model, request.args, computedOf);
    const tables = this.#tables.tablesOf(model, action, args);
    if (!isRead(action)) {
      const names = tables.map(({ table }) => truncateName(table));
      return this.#write(request, [{ tables: names, calls: [] }], run);
    }
    if (request.transaction !== undefined)
      return this.#runUncached({ name: model, reads: tables }, run);
    const needs =
      this.#dependencyHashes.get(extensions) ?? hashOf(this.#tables.computedInputs(computedOf));
    this.#dependencyHashes.set(extensions, needs);
    const parts = [model, action, args, dataPath, this.#client._globalOmit, needs];
    const name = `${model}.${action}(${abbreviate(request.args)})`;
    const statement = `${model}.${action}(${shapeOf(request.args ?? {})})`;
    const bypass = this.#tables.bypassReason(model, args);
    return this.#cache.read({ name, statement, parts, reads: tables, bypass }, run);
  }

  #runRaw(request: Request, run: Load<unknown>): Promise<unknown> {
    const { clientMethod, args, transaction } = request;
    const name = sqlOf(args);
    this.#cache.observe(name, transaction !== undefined);
    const isQuery = clientMethod.startsWith("$queryRaw") && classify(name).isQuery;
    if (transaction !== undefined || !isQuery) {
      return this.#write(request, writesOf(name), () => this.#runUncached({ name }, run));
    }
    // A template is a class instance, which cannot be serialized.
    const values = Array.isArray(args) ? args.slice(1) : (args as { values?: unknown[] }).values;
    const read = () => this.#cache.read({ name, parts: [name, values], values }, run);
    return this.#cache.write(writesOf(name), read);
  }

  async #runUncached(
    query: Pick<ReadQuery, "name" | "reads">,
    run: Load<unknown>,
  ): Promise<unknown> {
    const result = await run();
    this.#cache.recordDirectRead(query);
    return result;
  }

  #write(
    { transaction }: Request,
    writes: readonly Write[],
    run: () => Promise<unknown>,
  ): Promise<unknown> {
    // The operations of a batch return after it has committed.
    if (transaction?.kind !== "itx") return this.#cache.write(writes, run);
    this.#transactions.recordWrites(transaction.id, this.#cache, writes);
    return run();
  }

  async #runSql(sql: string, values: readonly string[]): Promise<Record<string, unknown>[]> {
    const rows = (await this.#client.$queryRawUnsafe(sql, ...values)) as Record<string, unknown>[];
    for (const value of Object.values(rows[0] ?? {})) this.#decimals.learn(value);
    return rows;
  }
}

function hashOf(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("base64url");
}

/** The SQL of a raw query: text, a template's strings, or an object with them. */
function sqlOf(args: unknown): string {
  if (typeof args === "string") return args;
  if (Array.isArray(args)) return sqlOf(args[0]);
  const { sql, strings, text } = (args ?? {}) as Readonly<Record<string, unknown>>;
  if (Array.isArray(strings)) return strings.join("?");
  return `${sql ?? text ?? ""}`;
}

/** The arguments without their values, so that statistics group as they do for SQL statements. */
function shapeOf(args: unknown): string {
  if (Array.isArray(args)) return `[${[...new Set(args.map(shapeOf))].join(", ")}]`;
  if (args?.constructor !== Object) return "?";
  const defined = Object.entries(args).filter(([, value]) => value !== undefined);
  return `{${defined.map(([name, value]) => `${name}: ${shapeOf(value)}`).join(", ")}}`;
}

const summaryMax = 200;

function abbreviate(args: unknown): string {
  const text = JSON.stringify(args, (_name, value) => {
    return typeof value === "bigint" ? `${value}` : value;
  });
  return (text ?? "").slice(0, summaryMax);
}
