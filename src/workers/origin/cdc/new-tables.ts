// Delays query caching for a new table until the transactions that were open at its discovery have
// ended, since their changes may not be tracked.

type Transactions = { snapshot(): Promise<{ readonly oldest: bigint; readonly next: bigint }> };

export class NewTables {
  /** Undefined before the first call, whose tables were tracked from the start. */
  #cacheable: ReadonlySet<string> | undefined;
  /** The other tables, each with the next transaction ID at its discovery. */
  #pending: ReadonlyMap<string, bigint> = new Map();

  get isEmpty(): boolean {
    return this.#pending.size === 0;
  }

  /** Returns those of the current tables that may be cached, and forgets dropped tables. */
  async filterCacheable(
    names: readonly string[],
    database: Transactions,
  ): Promise<ReadonlySet<string>> {
    const cacheable = new Set(names.filter((name) => this.#cacheable?.has(name) ?? true));
    const others = new Set(names.filter((name) => !cacheable.has(name)));
    const pending = new Map([...this.#pending].filter(([name]) => others.has(name)));
    this.#cacheable = cacheable;
    this.#pending = pending;
    if (others.size === 0) return cacheable;
    const { oldest, next } = await database.snapshot();
    for (const name of others) {
      const since = pending.get(name) ?? next;
      pending.delete(name);
      if (oldest >= since) cacheable.add(name);
      else pending.set(name, since);
    }
    return cacheable;
  }
}
