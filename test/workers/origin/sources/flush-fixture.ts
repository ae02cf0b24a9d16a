// Builds table sources and write-behind batches for tests against a real database.
import { utf8 } from "../../../../src/base/bytes.js";
import type { FlushRow } from "../../../../src/model/flush.js";
import { Template } from "../../../../src/model/template.js";
import { Fence } from "../../../../src/workers/origin/sources/fence.js";
import { TableSource } from "../../../../src/workers/origin/sources/table-source.js";
import type { Database } from "../../../../src/workers/postgres/database.js";
import { loadPg } from "../../../../src/workers/postgres/packages.js";

/** Gives each part that has none the current registration, as a node would. */
export class RegisteredSource extends TableSource {
  readonly #fence: Fence;

  constructor(...args: ConstructorParameters<typeof TableSource>) {
    super(...args);
    this.#fence = args[0].fence;
  }

  override async flush(...[namespace, parts, ...rest]: Parameters<TableSource["flush"]>) {
    const registration = await this.#fence.prepare();
    const registered = parts.map((part) => ({ registration, ...part }));
    return super.flush(namespace, registered, ...rest);
  }
}

/** The source of a table of the schema `public`, whose key is `id`. */
export async function tableSource(
  database: Database,
  table: string,
  cluster = table,
): Promise<TableSource> {
  const mapped = { schema: "public", table, mappings: [] };
  const parts = { database, fence: new Fence(database, () => cluster), pg: await loadPg(), mapped };
  return new RegisteredSource({ ...parts, key: new Template("{id}"), value: undefined });
}

/** A set, or without a row a delete. */
export function change(id: string | number, row?: object, stage = 0): FlushRow {
  return { key: utf8(`${id}`), value: row && utf8(JSON.stringify(row)), stage };
}
