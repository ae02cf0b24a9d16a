// A Kysely connection that serves queries from the cache, and acquires a real connection only when
// it needs one.

import type { CacheSource } from "../item-source.js";
import { type Described, describe } from "./kysely-nodes.js";
import { QueryCache } from "./query-cache.js";
import type { QueryCacheOptions, TableUse } from "./query-types.js";
import type { ValueClass } from "./result-codec.js";

/** The parts of Kysely's interfaces that matter here, as versions 0.27 to 0.29 have them. */
type Compiled = {
  readonly sql: string;
  readonly parameters: readonly unknown[];
  readonly query?: unknown;
};
type Rows = { readonly rows: unknown[] };
export type Connection = {
  executeQuery(query: Compiled, ...more: unknown[]): Promise<Rows>;
  streamQuery(query: Compiled, ...more: unknown[]): AsyncIterableIterator<Rows>;
};
export type Compiler = { compileQuery(...args: unknown[]): Compiled };
/** Does work with a real connection of the pool. */
export type Lend = <Result>(work: (connection: Connection) => Promise<Result>) => Promise<Result>;

/** What PostgreSQL's driver makes of an interval, once one was seen. */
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

/** The cache of one pool. */
export function kyselyCache(
  cache: CacheSource,
  options: QueryCacheOptions,
  lend: Lend,
): QueryCache {
  const intervals = new Intervals();
  let hasExample = false;
  const ask = (sql: string) =>
    lend(async (connection) => {
      const run = async (text: string) => {
        const query = { kind: "RawNode", sqlFragments: [text], parameters: [] };
        const result = await connection.executeQuery({ sql: text, parameters: [], query });
        return result.rows as Record<string, unknown>[];
      };
      if (!hasExample) intervals.learn((await run("SELECT '1 day'::interval AS v"))[0]?.["v"]);
      hasExample = true;
      return run(sql);
    });
  return new QueryCache(cache, options, { kind: "kysely", ask, classes: [intervals] });
}

/** Observes the statements of a pool. */
export type Listener = Pick<QueryCache, "wrote" | "notice" | "callsWriter">;

/** What the statements on one connection have done. Writes count once their transaction ends. */
export class Statements {
  readonly #listener: Listener;
  isInTransaction = false;
  /** Tables that the transaction has written; undefined = maybe any. */
  #written: Map<string, TableUse> | undefined = new Map();

  constructor(listener: Listener) {
    this.#listener = listener;
  }

  /** Runs a statement at the database. */
  async run({ sql }: Compiled, { read, writes }: Described, run: () => Promise<Rows>) {
    this.#listener.notice(sql, this.isInTransaction);
    if (/^\s*(?:begin|start\s+transaction)\b/i.test(sql)) this.isInTransaction = true;
    try {
      return await run();
    } finally {
      if (writes === "any" || (read && this.#listener.callsWriter(read))) this.#written = undefined;
      else if (writes !== "none") {
        for (const use of writes) this.#written?.set(`${use.schema}.${use.table}`, use);
      }
      if (/^\s*rollback\s*;?\s*$/i.test(sql)) this.undone();
      else if (!this.isInTransaction || /(?:^|;)\s*(?:commit|end)\b/i.test(sql)) this.ended();
    }
  }

  ended(): void {
    if (this.#written?.size !== 0)
      this.#listener.wrote(this.#written && [...this.#written.values()]);
    this.undone();
  }

  undone(): void {
    this.isInTransaction = false;
    this.#written = new Map();
  }
}

let compilations = 0;
const compilationOf = new WeakMap<Compiled, number>();

/**
 * Numbers the queries of a compiler. A query of the pool is compiled before its connection is
 * taken, so a later one reveals a pinned connection, whichever copy of Kysely is loaded.
 */
export function watchCompiler(compiler: Compiler): Compiler {
  return {
    compileQuery(...args) {
      const compiled = compiler.compileQuery(...args);
      compilationOf.set(compiled, ++compilations);
      return compiled;
    },
  };
}

/**
 * A connection from when it is taken from the pool until it is given back. Only a connection that
 * was taken for a single statement uses the cache. A pinned one may have settings and locks of its
 * own, and waiting for another caller's load while holding it can exhaust the pool.
 */
export class CachedConnection implements Connection {
  readonly statements: Statements;
  readonly #queries: QueryCache;
  readonly #lend: Lend;
  /** The real one, once it was needed, and how it is given back. */
  #taken: { readonly real: Promise<Connection>; readonly back: () => Promise<void> } | undefined;
  readonly #takenAfter = compilations;
  #isPinned = false;

  constructor(queries: QueryCache, lend: Lend) {
    this.statements = new Statements(queries);
    this.#queries = queries;
    this.#lend = lend;
  }

  /** The application holds this connection: all its statements go to the database. */
  pin(): void {
    this.#isPinned = true;
  }

  /** The real connection, for a transaction: what it reads comes from the database. */
  begin(): Promise<Connection> {
    this.statements.isInTransaction = true;
    this.pin();
    return this.#real();
  }

  async release(): Promise<void> {
    const taken = this.#taken;
    this.#taken = undefined;
    await taken?.back();
  }

  async executeQuery(query: Compiled, ...more: unknown[]): Promise<Rows> {
    const execute = (real: Connection) => real.executeQuery(query, ...more);
    const described = describe(query);
    const { read } = described;
    const wasPinned = this.#isPinned || (compilationOf.get(query) ?? 0) > this.#takenAfter;
    // A second statement proves that the connection is pinned.
    this.pin();
    if (read === undefined || wasPinned) {
      return this.statements.run(query, described, async () => execute(await this.#real()));
    }
    if (read.gap !== undefined) this.#queries.notice(query.sql, false);
    let isAwaited = true;
    // A background refresh may run after this connection has been released.
    const load = async () =>
      (await (isAwaited ? this.#real().then(execute) : this.#lend(execute))).rows;
    try {
      return { rows: await this.#queries.read(read, load) };
    } finally {
      isAwaited = false;
    }
  }

  async *streamQuery(query: Compiled, ...more: unknown[]): AsyncIterableIterator<Rows> {
    this.pin();
    yield* (await this.#real()).streamQuery(query, ...more);
  }

  #real(): Promise<Connection> {
    if (this.#taken !== undefined) return this.#taken.real;
    let end = (): void => undefined;
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    });
    let lent: Promise<void> | undefined;
    const real = new Promise<Connection>((resolve, reject) => {
      const keep = (connection: Connection): Promise<void> => {
        resolve(connection);
        return ended;
      };
      lent = this.#lend(keep).catch(reject);
    });
    const back = async (): Promise<void> => {
      end();
      await lent;
    };
    this.#taken = { real, back };
    return real;
  }
}
