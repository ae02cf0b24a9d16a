// The history of `getOrLoad` calls in a test run, and of the changes to the database rows behind
// their keys. It is separate from the clients' history, since a load consists of three operations.

/** The namespace for loads; nothing else writes to it. */
export const loadedNamespace = {
  name: "loaded",
  config: { write_concern: "async", max_bytes: "16mb", ttl_grace: "1s", ttl_negative: "300ms" },
  /** The budget of its origin, in clusters that support budgets. */
  budget: { origin_concurrency: "2", origin_timeout: "1s" },
};

/** A read of a key, and its response. */
export type LoadRead = {
  readonly client: number;
  readonly key: string;
  readonly invokedAt: number;
  readonly endedAt: number;
  readonly status: string;
  /** The row in the response, if any. */
  readonly row: number | undefined;
  /** The stamp of the lease that came with it. */
  readonly lease: number | undefined;
};

/** The result of a load. */
export type LoadFill = {
  readonly client: number;
  readonly key: string;
  readonly lease: number;
  readonly row: number;
  readonly invokedAt: number;
  readonly status: string;
};

/** A changed row, whose key was invalidated afterwards. */
export type RowChange = {
  /** Undefined if all keys changed. */
  readonly key: string | undefined;
  readonly changedAt: number;
  /** When the invalidation was acknowledged; infinite while that is unknown. */
  invalidatedAt: number;
  /** The row of each key from then on. */
  readonly rows: ReadonlyMap<string, number>;
};

/** One in this many rows does not exist at the origin. */
const emptyEvery = 4;

/** Whether the origin has nothing under a key at this row. */
export function isEmpty(row: number): boolean {
  return row % emptyEvery === 0;
}

/** The loads of a run, and the origin that they read. */
export class LoadHistory {
  readonly reads: LoadRead[] = [];
  readonly fills: LoadFill[] = [];
  readonly changes: RowChange[] = [];
  readonly #rows = new Map<string, number>();

  /** The origin's current row of a key. */
  row(key: string): number {
    return this.#rows.get(key) ?? 1;
  }

  /** Changes the rows of keys; call it before the invalidation. */
  change(keys: readonly string[], allKeys: boolean, now: number): RowChange {
    for (const key of keys) this.#rows.set(key, this.row(key) + 1);
    const change = {
      key: allKeys ? undefined : keys[0],
      changedAt: now,
      invalidatedAt: Number.POSITIVE_INFINITY,
      rows: new Map(keys.map((key) => [key, this.row(key)])),
    };
    this.changes.push(change);
    return change;
  }
}
