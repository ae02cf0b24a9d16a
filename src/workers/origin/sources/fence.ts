// Fencing for write-behind (PROTOCOL §14). A table in the origin database records the last batch
// written for each slot of a namespace, so that a delayed batch can never overwrite a newer one.
//
// Invariant: a batch is written only under the registration that its node knew before the batch
// began. Whatever erases or reassigns the recorded batches also changes the registration.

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
    FROM unnest($3::int[], $4::bigint[]) AS s (slot, batch), own ORDER BY s.slot
    ON CONFLICT (namespace, slot) DO UPDATE
    SET generation = EXCLUDED.generation, batch = EXCLUDED.batch
    WHERE (f.generation, f.batch) < (EXCLUDED.generation, EXCLUDED.batch)
      AND (f.generation = EXCLUDED.generation OR f.slot <> ALL ($5::int[]))
    RETURNING slot)
  SELECT registration, ARRAY(SELECT slot FROM raised) AS slots FROM own`;

/** Some parts of a transaction were superseded by newer batches for their slots. */
class OutdatedParts extends Error {
  override readonly name = "OutdatedParts";
  readonly result: Flushed;

  constructor(outdated: readonly number[], isTaken: boolean) {
    super("a newer write-behind batch was already written");
    this.result = { outdated, refused: [], delayed: [], isTaken };
  }
}

/** The batches began under another registration, or the cluster has none. */
class StaleRegistration extends Error {
  override readonly name = "StaleRegistration";
}

/** The slots of a namespace that have a fence. */
type Owners = { readonly own: ReadonlySet<number>; readonly hasOthers: boolean };

type RowWriter = (client: PoolClient) => Promise<Omit<Flushed, "outdated">>;

export class Fence {
  readonly #database: Database;
  readonly #cacheId: () => string;
  #known: { readonly id: string; readonly registration: string } | undefined;

  /** @param cacheId the cluster id */
  constructor(database: Database, cacheId: () => string) {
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
    await this.prepare();
    const writeRows = await prepareRows();
    const work = async (client: PoolClient): Promise<Flushed> => {
      const yielded = await this.#raise(client, namespace, parts).catch(asStale);
      return { outdated: [], ...(await writeRows(client)), ...(yielded.length > 0 && { yielded }) };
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
   * Gives this cluster the highest generation, and all slots of the namespace that others have.
   * Returns their number.
   */
  async reclaim(namespace: string, signal: AbortSignal): Promise<number> {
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
   * Returns the parts that have yielded slots. After an error, the caller must roll back.
   * @throws {OutdatedParts} when a slot has the same batch or a higher one
   * @throws {StaleRegistration}
   */
  async #raise(
    client: PoolClient,
    namespace: string,
    parts: readonly FlushPart[],
  ): Promise<readonly number[]> {
    const mayYield = parts.some(({ yields, fence }) => yields && fence);
    const owners = mayYield ? await this.#ownersOf(client, namespace) : undefined;
    const { slots, yielded } = slotsOf(parts, owners);
    const yielding = [...slots].flatMap(([slot, { part }]) => (parts[part]?.yields ? slot : []));
    const batches = Array.from(slots.values(), ({ batch }) => `${batch}`);
    const { rows } = await client.query<{ registration: string; slots: readonly number[] }>(
      raiseSql,
      [this.#cacheId(), namespace, [...slots.keys()], batches, yielding],
    );
    const [raised] = rows;
    if (raised === undefined) throw new StaleRegistration(staleText);
    // ⚑ current-registration-only
    if (parts.some(({ registration }) => registration !== raised.registration))
      throw new StaleRegistration(staleText);
    for (const slot of raised.slots) slots.delete(slot);
    const outdated = new Set(Array.from(slots.values(), ({ part }) => part));
    // ⚑ newest-batch-only
    if (outdated.size > 0) {
      const isTaken = await this.#isTaken(client, namespace, [...slots.keys()]);
      throw new OutdatedParts(
        [...outdated].sort((a, b) => a - b),
        isTaken,
      );
    }
    return yielded;
  }

  async #ownersOf(client: PoolClient, namespace: string): Promise<Owners> {
    const { rows } = await client.query<{ own: number[] | null; others: boolean | null }>(
      `SELECT array_agg(slot) FILTER (WHERE f.generation = c.generation) AS own,
         bool_or(f.generation <> c.generation) AS others
       FROM holdfast.fence f, holdfast.caches c WHERE c.id = $1 AND namespace = $2`,
      [this.#cacheId(), namespace],
    );
    return { own: new Set(rows[0]?.own), hasOthers: rows[0]?.others === true };
  }

  async #isTaken(client: PoolClient, namespace: string, slots: number[]): Promise<boolean> {
    const { rows } = await client.query(
      `SELECT FROM holdfast.fence f, holdfast.caches c
       WHERE c.id = $1 AND namespace = $2 AND slot = ANY ($3) AND f.generation > c.generation
       LIMIT 1`,
      [this.#cacheId(), namespace, slots],
    );
    return rows.length > 0;
  }
}

const staleText = "the database or its write-behind tables have changed, so the batch is repeated";

/** The tables are missing after a restore without them. */
function asStale(error: unknown): never {
  const isMissing = missingObject.test(sqlStateOf(error) ?? "");
  throw isMissing ? new StaleRegistration(staleText, { cause: error }) : error;
}

/**
 * The batch for each slot, and the parts that yield some. While another cluster uses the namespace,
 * even a slot without a fence may be one that it is about to write.
 */
function slotsOf(parts: readonly FlushPart[], owners: Owners | undefined) {
  const slots = new Map<number, { readonly batch: number; readonly part: number }>();
  const yielded = new Set<number>();
  for (const [part, { batch, rows, fence, yields }] of parts.entries()) {
    const mark = { batch, part };
    for (let slot = fence?.lo ?? 0; fence && slot <= fence.hi; slot++) {
      if (yields && owners?.hasOthers && !owners.own.has(slot)) yielded.add(part);
      else slots.set(slot, mark);
    }
    for (const { key } of rows) slots.set(slotOf(key), mark);
  }
  return { slots, yielded: [...yielded] };
}
