// Finds the rows of a write-behind batch that must be written with or before others, because of a
// foreign key from their table to itself.

import type { PoolClient } from "pg";
import { appendTo } from "../../../base/maps.js";
import { sqlStateOf } from "../../postgres/server-errors.js";
import type { PendingRow } from "./pending-rows.js";
import type { SelfReference, TableRows } from "./table-rows.js";

/** PostgreSQL's foreign_key_violation error code. */
const foreignKeyViolation = "23503";

export function isReferenceError(error: unknown): boolean {
  return sqlStateOf(error) === foreignKeyViolation;
}

/** A foreign key, with the batch's rows by the values that they give to its target columns. */
type Reference = SelfReference & { readonly targets: ReadonlyMap<string, readonly PendingRow[]> };

export class RowReferences {
  readonly #client: PoolClient;
  readonly #rows: ReadonlyMap<string, PendingRow>;
  readonly #references = new Map<TableRows, readonly Reference[]>();

  /** @param rows the batch, by key */
  constructor(client: PoolClient, rows: ReadonlyMap<string, PendingRow>) {
    this.#client = client;
    this.#rows = rows;
  }

  /** The rows that a set refers to. For a delete, those that now refer to its row. */
  async neededBy(row: PendingRow): Promise<readonly PendingRow[]> {
    const { table, fields, values } = row;
    const needed: (readonly PendingRow[])[] = [];
    for (const reference of await this.#referencesOf(table)) {
      if (fields === undefined) {
        const keys = await table.referringKeys(this.#client, values, reference);
        needed.push(keys.flatMap((key) => this.#rows.get(key) ?? []));
      } else needed.push(reference.targets.get(textOf(row, reference.from) ?? "") ?? []);
    }
    return needed.flat().filter((other) => other !== row && other.table === table);
  }

  async #referencesOf(table: TableRows): Promise<readonly Reference[]> {
    const known = this.#references.get(table);
    if (known !== undefined) return known;
    const references = (await table.selfReferences(this.#client)).map((reference) => {
      const targets = new Map<string, PendingRow[]>();
      for (const row of this.#rows.values()) {
        const text = textOf(row, reference.to);
        if (text !== undefined) appendTo(targets, text, row);
      }
      return { ...reference, targets };
    });
    this.#references.set(table, references);
    return references;
  }
}

/**
 * A row's new values in these columns, if it has them all. Keys are quoted even if they are
 * numbers, and UUIDs ignore case. A false match only costs an attempt.
 */
function textOf({ fields }: PendingRow, columns: readonly string[]): string | undefined {
  const values = columns.map((column) => fields?.get(column));
  if (values.includes(undefined)) return undefined;
  return `[${values.join().replaceAll('"', "").toLowerCase()}]`;
}
