// Collects the writes of Prisma's interactive transactions, and makes their commits wait for the
// invalidation. Extensions are not notified of commits, so this wraps a method of the engine.

import type { QueryCache } from "./query-cache.js";
import type { Write } from "./query-types.js";

type TransactionRef = { readonly id?: unknown } | undefined;
export type Engine = {
  transaction(
    action: string,
    headers: unknown,
    target: TransactionRef | typeof readTimeouts,
  ): Promise<TransactionRef>;
};

/** Nested transactions have the id of the outermost one. */
type OpenTransaction = { depth: number; cache?: QueryCache; readonly writes: Write[] };

/** A query outside a transaction has no time limit, so these timeouts must not add one. */
const readTimeouts = { isolationLevel: "ReadCommitted", maxWait: 60_000, timeout: 86_400_000 };

export type Transaction = { readonly kind: string; readonly id?: unknown };

/** Runs reads in an interactive transaction that the client's extensions do not see. */
export async function inTransaction<Result>(
  engine: Engine,
  work: (transaction: Transaction) => Promise<Result>,
): Promise<Result> {
  const started = await engine.transaction("start", {}, readTimeouts);
  try {
    return await work({ kind: "itx", ...started });
  } finally {
    await engine.transaction("rollback", {}, started).catch(() => undefined);
  }
}

const byEngine = new WeakMap<Engine, PrismaTransactions>();

export class PrismaTransactions {
  readonly #open = new Map<unknown, OpenTransaction>();

  private constructor(engine: Engine) {
    const transaction = engine.transaction.bind(engine);
    engine.transaction = (action, headers, target) => {
      const run = () => transaction(action, headers, target);
      return action === "start"
        ? this.#start(run)
        : this.#end(action, (target as TransactionRef)?.id, run);
    };
  }

  static forEngine(engine: Engine): PrismaTransactions {
    const transactions = byEngine.get(engine) ?? new PrismaTransactions(engine);
    byEngine.set(engine, transactions);
    return transactions;
  }

  recordWrites(id: unknown, cache: QueryCache, writes: readonly Write[]): void {
    const open = this.#open.get(id);
    if (open === undefined) return;
    open.cache = cache;
    open.writes.push(...writes);
  }

  async #start(run: () => Promise<TransactionRef>): Promise<TransactionRef> {
    const started = await run();
    const open = this.#open.get(started?.id) ?? { depth: 0, writes: [] };
    this.#open.set(started?.id, open);
    open.depth++;
    return started;
  }

  #end(action: string, id: unknown, run: () => Promise<TransactionRef>): Promise<TransactionRef> {
    const open = this.#open.get(id);
    if (open === undefined || --open.depth > 0) return run();
    this.#open.delete(id);
    return action === "commit" && open.cache ? open.cache.write(open.writes, run) : run();
  }
}
