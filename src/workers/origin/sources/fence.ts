// Fencing for write-behind (PROTOCOL §14). A table in the origin database records the last batch
// written for each slot of a namespace, so that a delayed batch can never overwrite a newer one.
//
// Invariant: a batch is written only under the registration that its node knew before the batch
// began. Whatever erases or reassigns the recorded batches also changes the registration.
//
// Only `reclaim` moves a slot from one cluster to another. A slot without a fence is free, except
// to a cluster that has none in a namespace that another one uses.

import type { PoolClient } from "pg";
import type { Flushed, FlushPart } from "../../../model/flush.js";
import { slotOf } from "../../../model/slot.js";
import type { Database } from "../../postgres/database.js";
import { sqlStateOf } from "../../postgres/server-errors.js";
import { register, registrationSql } from "./fence-tables.js";
import { commitError } from "./source.js";

/** PostgreSQL's error codes for a missing table and a missing schema. */
const missingObject = /^(?:42P01|3F000)$/;

const raiseSql = `
  WITH own AS (${registrationSql}), raised AS (
    INSERT INTO holdfast.fence AS f (namespace, slot, generation, batch)
    SELECT $2, s.slot, own.generation, s.batch
    FROM unnest($3::int[], $4::bigint[]) AS s (slot, batch), own
    WHERE EXISTS (SELECT FROM holdfast.fence WHERE namespace = $2 AND generation = own.generation)
      OR NOT EXISTS (SELECT FROM holdfast.fence WHERE namespace = $2)
    ORDER BY s.slot
    ON CONFLICT (namespace, slot) DO UPDATE
    SET batch = EXCLUDED.batch WHERE f.generation = EXCLUDED.generation AND f.batch < EXCLUDED.batch
    RETURNING slot)
  SELECT registration, ARRAY(SELECT slot FROM raised) AS slots FROM own`;

/** Some parts of a transaction were superseded, or have another cluster's slots. */
class OutdatedParts extends Error {
  override readonly name = "OutdatedParts";
  readonly result: Flushed;

  constructor(marks: readonly Mark[], isTaken: boolean) {
    super("a newer write-behind batch was already written");
    const outdated = [...new Set(marks.map(({ part }) => part))].sort((a, b) => a - b);
    this.result = { outdated, refused: [], delayed: [], isTaken };
  }
}

/** The batches began under another registration, or the cluster has none. */
class StaleRegistration extends Error {
  override readonly name = "StaleRegistration";
}

/** The batch that a part records for a slot. */
type Mark = { readonly batch: number; readonly part: number };

type RowWriter = (client: PoolClient) => Promise<Omit<Flushed, "outdated">>;

export class Fence {
  readonly #database: Database;
  readonly #cacheId: () => string;
  readonly #findPrimary: (() => Promise<void>) | undefined;
  #known: { readonly id: string; readonly registration: string } | undefined;

  /**
   * @param cacheId the cluster id
   * @param findPrimary keeps the transactions that follow it away from a former primary
   */
  constructor(database: Database, cacheId: () => string, findPrimary?: () => Promise<void>) {
    this.#findPrimary = findPrimary;
    this.#database = database;
    this.#cacheId = cacheId;
  }

  /** Creates the tables if needed, and registers this cache in them. Returns the registration. */
  async prepare(): Promise<string> {
    const id = this.#cacheId();
    if (this.#known?.id !== id) {
      this.#known = { id, registration: await register(this.#database, id) };
    }
    return this.#known.registration;
  }

  /**
   * Advances each part's slots to its batch number, in one transaction with their rows.
   * @param prepareRows runs before the transaction
   */
  async commit(
    namespace: string,
    parts: readonly FlushPart[],
    signal: AbortSignal,
    prepareRows: () => Promise<RowWriter>,
  ): Promise<Flushed> {
    // ⚑ flush-finds-primary
    await this.#findPrimary?.();
    await this.prepare();
    const writeRows = await prepareRows();
    const work = async (client: PoolClient): Promise<Flushed> => {
      await this.#raise(client, namespace, parts).catch(asStale);
      return { outdated: [], ...(await writeRows(client)) };
    };
    try {
      return await this.#database.transaction(work, commitError, signal);
    } catch (error) {
      if (error instanceof OutdatedParts) return error.result;
      if (!(error instanceof StaleRegistration)) throw error;
      this.#known = undefined;
      const registration = await this.prepare();
      return { outdated: [...parts.keys()], refused: [], delayed: [], registration };
    }
  }

  /**
   * Gives this cluster all slots of the namespace that others have, and returns their number. It
   * also gets the highest generation, since a worker of 1.0.0-rc.3 takes the slots of lower ones.
   */
  async reclaim(namespace: string, signal: AbortSignal): Promise<number> {
    await this.#findPrimary?.();
    this.#known = undefined;
    await this.prepare();
    const id = this.#cacheId();
    const work = async (client: PoolClient): Promise<number> => {
      // Flushes wait, so none sees the new generation without its slots.
      await client.query("LOCK TABLE holdfast.fence IN EXCLUSIVE MODE");
      // The other clusters' batch numbers mean nothing here. Delayed batches of this cluster are
      // rejected by their registration.
      const { rowCount } = await client.query(
        `UPDATE holdfast.fence f SET generation = c.generation, batch = 0 FROM holdfast.caches c
         WHERE c.id = $1 AND f.namespace = $2 AND f.generation <> c.generation`,
        [id, namespace],
      );
      if (!rowCount) return 0;
      await client.query(
        `WITH renewed AS (
           UPDATE holdfast.caches SET generation = DEFAULT WHERE id = $1 RETURNING generation)
         UPDATE holdfast.fence f SET generation = renewed.generation
         FROM renewed, holdfast.caches former
         WHERE former.id = $1 AND f.generation = former.generation`,
        [id],
      );
      return rowCount;
    };
    return this.#database.transaction(work, commitError, signal);
  }

  /**
   * After an error, the caller must roll back.
   * @throws {OutdatedParts} when a slot has the same batch, a higher one, or another cluster
   * @throws {StaleRegistration}
   */
  async #raise(client: PoolClient, namespace: string, parts: readonly FlushPart[]): Promise<void> {
    const slots = slotsOf(parts);
    const batches = Array.from(slots.values(), ({ batch }) => `${batch}`);
    const { rows } = await client.query<{ registration: string; slots: readonly number[] }>(
      raiseSql,
      [this.#cacheId(), namespace, [...slots.keys()], batches],
    );
    const [raised] = rows;
    if (raised === undefined) throw new StaleRegistration(staleText);
    // ⚑ current-registration-only
    if (parts.some(({ registration }) => registration !== raised.registration))
      throw new StaleRegistration(staleText);
    for (const slot of raised.slots) slots.delete(slot);
    // ⚑ newest-batch-only
    if (slots.size > 0) {
      const own = await this.#ownSlots(client, namespace);
      const taken = [...slots].flatMap(([slot, mark]) => (own.has(slot) ? [] : mark));
      throw new OutdatedParts(taken.length > 0 ? taken : [...slots.values()], taken.length > 0);
    }
  }

  async #ownSlots(client: PoolClient, namespace: string): Promise<ReadonlySet<number>> {
    const { rows } = await client.query<{ slots: number[] | null }>(
      `SELECT array_agg(slot) AS slots FROM holdfast.fence JOIN holdfast.caches USING (generation)
       WHERE id = $1 AND namespace = $2`,
      [this.#cacheId(), namespace],
    );
    return new Set(rows[0]?.slots);
  }
}

const staleText = "the database or its write-behind tables have changed, so the batch is repeated";

/** The tables are missing after a restore without them. */
function asStale(error: unknown): never {
  const isMissing = missingObject.test(sqlStateOf(error) ?? "");
  throw isMissing ? new StaleRegistration(staleText, { cause: error }) : error;
}

function slotsOf(parts: readonly FlushPart[]): Map<number, Mark> {
  const slots = new Map<number, Mark>();
  for (const [part, { batch, rows, fence }] of parts.entries()) {
    const mark = { batch, part };
    for (let slot = fence?.lo ?? 0; fence && slot <= fence.hi; slot++) slots.set(slot, mark);
    for (const { key } of rows) slots.set(slotOf(key), mark);
  }
  return slots;
}
