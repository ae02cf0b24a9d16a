// Observes the statements of Kysely's `onReserveConnection` hook. The hook may set the caller's
// schema or role, and a cache hit would skip it.

import type { Connection, StatementListener, WithConnection } from "./kysely-connection.js";

/** The maximum attempts to acquire the same connection twice. */
const triesMax = 32;

export class ReserveHooks {
  readonly #listener: Pick<StatementListener, "observe">;
  readonly #hasScope: boolean;
  readonly #watched = new WeakSet<Connection>();
  readonly #borrowed = new WeakSet<Connection>();
  #isHooked = false;

  /** @param hasScope whether the application sets the option `scope` */
  constructor(listener: Pick<StatementListener, "observe">, hasScope: boolean) {
    this.#listener = listener;
    this.#hasScope = hasScope;
  }

  /**
   * The hook has already run when a connection is first seen, so only its next run is observable.
   */
  async hookOnce(withConnection: WithConnection): Promise<void> {
    for (let tries = 0; !this.#isHooked && tries < triesMax; tries++)
      await withConnection(async () => {});
    this.#isHooked = true;
  }

  /** Runs work on a connection. Statements issued at any other time come from hooks. */
  async whileBorrowed<Result>(
    connection: Connection,
    work: (connection: Connection) => Promise<Result>,
  ): Promise<Result> {
    if (this.#watched.has(connection)) this.#isHooked = true;
    else this.#watch(connection);
    this.#borrowed.add(connection);
    try {
      return await work(connection);
    } finally {
      this.#borrowed.delete(connection);
    }
  }

  #watch(connection: Connection): void {
    this.#watched.add(connection);
    const execute = connection.executeQuery.bind(connection);
    connection.executeQuery = (query, ...more) => {
      if (!this.#borrowed.has(connection)) this.#onStatement(query.sql, query.parameters);
      return execute(query, ...more);
    };
  }

  #onStatement(sql: string, parameters: readonly unknown[]): void {
    // A scope separates the results, but their tags would name the tables of another schema.
    const setsSchema = /search_path|\bset\s+schema\b/i.test([sql, ...parameters].join());
    if (setsSchema || !this.#hasScope) this.#listener.observe(sql, false);
  }
}
