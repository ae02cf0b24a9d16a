// Fencing for write-behind (PROTOCOL §14). A table in the origin database records the last batch
// written for each slot of a namespace, so that a delayed batch can never overwrite a newer one.

import type { PoolClient } from "pg";
import type { FlushPart } from "../../../model/flush.js";
import { slotOf } from "../../../model/slot.js";
import type { Database } from "../../postgres/database.js";

/** The fencing tables. A cache that was set up later has a higher generation. */
export const fenceTablesSql = `CREATE SCHEMA IF NOT EXISTS holdfast;
CREATE TABLE IF NOT EXISTS holdfast.caches (
  id text PRIMARY KEY, generation bigint GENERATED ALWAYS AS IDENTITY);
CREATE TABLE IF NOT EXISTS holdfast.fence (
  namespace text, slot int, generation bigint NOT NULL, batch bigint NOT NULL,
  PRIMARY KEY (namespace, slot));`;

/** PostgreSQL's insufficient_privilege error code. */
const noPrivilege = "42501";

/** Explains what an operator can do if the worker may not create its tables. */
function rethrowWithHint(error: unknown): never {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  if (code !== noPrivilege) throw error;
  const grants =
    "grant the worker USAGE on the schema, and SELECT, INSERT and UPDATE on its tables";
  const advice = `Run this SQL as a privileged role, and ${grants}: ${fenceTablesSql}`;
  const text = `the worker's role lacks privileges to create the write-behind tables. ${advice}`;
  throw new Error(text.replaceAll(/\s+/g, " "), { cause: error });
}

/** An arbitrary advisory lock id that no other application uses. */
const advisoryLockId = 7401_0014;

/** Some parts of a transaction were superseded by newer batches for their slots. */
export class OutdatedParts extends Error {
  override readonly name = "OutdatedParts";
  readonly parts: readonly number[];

  constructor(parts: readonly number[]) {
    super("a newer write-behind batch was already written");
    this.parts = parts;
  }
}

export class Fence {
  readonly #database: Database;
  readonly #cacheId: () => string;
  #registeredId: string | undefined;

  /** @param cacheId the cluster id */
  constructor(database: Database, cacheId: () => string) {
    this.#database = database;
    this.#cacheId = cacheId;
  }

  /** Creates the tables if needed, and registers this cache in them. */
  async prepare(): Promise<void> {
    const id = this.#cacheId();
    if (this.#registeredId === id) return;
    await this.#database.transaction(
      async (client) => {
        await client.query("SELECT pg_advisory_xact_lock($1)", [advisoryLockId]);
        const { rows } = await client.query<{ exists: boolean }>(
          "SELECT to_regclass('holdfast.fence') IS NOT NULL AS exists",
        );
        if (rows[0]?.exists !== true) await client.query(fenceTablesSql).catch(rethrowWithHint);
        const add = "INSERT INTO holdfast.caches (id) VALUES ($1) ON CONFLICT DO NOTHING";
        await client.query(add, [id]);
      },
      (error) => error,
    );
    this.#registeredId = id;
  }

  /**
   * Advances each part's slots to its batch number, in the transaction that writes the rows.
   * @throws {OutdatedParts} when a slot has the same batch or a higher one; the caller must roll
   * back
   */
  async raise(client: PoolClient, namespace: string, parts: readonly FlushPart[]): Promise<void> {
    const slots = new Map<number, { readonly batch: number; readonly part: number }>();
    for (const [part, { batch, rows, fence }] of parts.entries()) {
      const mark = { batch, part };
      if (fence) for (let slot = fence.lo; slot <= fence.hi; slot++) slots.set(slot, mark);
      for (const { key } of rows) slots.set(slotOf(key), mark);
    }
    const { rows } = await client.query<{ slot: number }>(
      `INSERT INTO holdfast.fence AS f (namespace, slot, generation, batch)
       SELECT $1, s.slot, c.generation, s.batch
       FROM unnest($2::int[], $3::bigint[]) AS s (slot, batch), holdfast.caches c
       WHERE c.id = $4 ORDER BY s.slot
       ON CONFLICT (namespace, slot) DO UPDATE
       SET generation = EXCLUDED.generation, batch = EXCLUDED.batch
       WHERE (f.generation, f.batch) < (EXCLUDED.generation, EXCLUDED.batch)
       RETURNING slot`,
      [
        namespace,
        [...slots.keys()],
        Array.from(slots.values(), ({ batch }) => `${batch}`),
        this.#cacheId(),
      ],
    );
    for (const { slot } of rows) slots.delete(slot);
    const outdated = new Set(Array.from(slots.values(), ({ part }) => part));
    // ⚑ newest-batch-only
    if (outdated.size > 0) throw new OutdatedParts([...outdated].sort((a, b) => a - b));
  }
}
