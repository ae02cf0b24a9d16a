// The databases behind the matrix. Each namespace has a table of text values, and every write that
// the cache makes is audited.
import { fromUtf8, utf8 } from "../../src/base/bytes.js";
import type { CacheClient } from "../../src/sdk/index.js";
import { NodeLinks } from "../../src/sdk/node-links.js";
import { OriginWorker } from "../../src/workers/origin/index.js";
import { OriginTasks } from "../../src/workers/origin/origin-tasks.js";
import { ConditionNotMet, type Source } from "../../src/workers/origin/sources/source.js";
import { TestPostgres } from "../workers/origin/own-postgres.js";

export type Origin = AsyncDisposable & {
  /** Adds a row behind the cache's back, without an audit entry. */
  insert(table: string, key: string, value: string): Promise<unknown>;
  rows(table: string): Promise<ReadonlyMap<string, string>>;
  /** The keys that the cache has written or deleted since the last call. */
  takeAudit(table: string): Promise<readonly string[]>;
  /** Delays writes and flushes until the result is called. */
  holdWrites(): () => void;
};

export function memoryOrigin(cache: CacheClient, tables: readonly string[]): Origin {
  const all = new Map<string, { rows: Map<string, string>; audit: string[] }>();
  const tableOf = (name: string) => {
    const table = all.get(name) ?? { rows: new Map<string, string>(), audit: [] };
    all.set(name, table);
    return table;
  };
  let held = Promise.resolve();
  const sourceOf = (name: string): Source => {
    const { rows, audit } = tableOf(name);
    const load = async (key: string) => {
      const value = rows.get(key);
      return value === undefined ? undefined : { value: utf8(value), tags: [], ttlMs: undefined };
    };
    const write = async (key: string, value: Uint8Array | undefined) => {
      await held;
      audit.push(key);
      if (value === undefined) rows.delete(key);
      else rows.set(key, fromUtf8(value));
      return load(key);
    };
    const flush: Source["flush"] = async (_namespace, parts) => {
      for (const row of parts.flatMap((part) => part.rows))
        await write(fromUtf8(row.key), row.value);
      return { outdated: [], refused: [], delayed: [] };
    };
    const writeIf: Source["write"] = async (key, value, _signal, condition) => {
      const expected = condition?.value ? fromUtf8(condition.value) : rows.get(key);
      if (condition && (!rows.has(key) || rows.get(key) !== expected)) throw new ConditionNotMet();
      const existed = rows.has(key);
      return { item: await write(key, value), existed };
    };
    return { load, write: writeIf, flush, mapping: { isRow: false, columns: [] } };
  };
  const sources = new Map(tables.map((name) => [name, sourceOf(name)]));
  const tasks = new OriginTasks(cache, sources, {
    signal: AbortSignal.abort(),
    invalidateCopies: () => Promise.reject(new Error("no fence")),
    onError: () => undefined,
  });
  const names = [...tables];
  const links = new NodeLinks({
    cache,
    dial: (address) => cache.dial(address),
    describe: () => ({
      name: "memory",
      loadsFor: names,
      writesFor: names,
      flushesFor: names,
      mappings: tasks.mappings,
      jobs: names.map((name) => ({ kind: "origin", name, active: true })),
    }),
    perform: (task) => tasks.perform(task),
  });
  return {
    insert: async (table, key, value) => tableOf(table).rows.set(key, value),
    rows: async (table) => tableOf(table).rows,
    takeAudit: async (table) => tableOf(table).audit.splice(0),
    holdWrites: () => {
      let release = (): void => undefined;
      held = new Promise((resolve) => {
        release = resolve;
      });
      return release;
    },
    [Symbol.asyncDispose]: async () => links.close(),
  };
}

/** PostgreSQL with an audit trigger, and the real worker. */
export async function postgresOrigin(endpoint: string, tables: readonly string[]): Promise<Origin> {
  const postgres = await TestPostgres.start();
  await postgres.sql(`
    CREATE TABLE audit (name text, id text);
    CREATE FUNCTION audited() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      IF TG_OP <> 'INSERT' OR NOT NEW.seeded THEN
        INSERT INTO audit VALUES (TG_TABLE_NAME, coalesce(NEW.id, OLD.id));
      END IF;
      RETURN NULL;
    END $$;
    CREATE PUBLICATION holdfast`);
  for (const table of tables) {
    await postgres.sql(`
      CREATE TABLE ${table} (id text PRIMARY KEY, v text, seeded boolean DEFAULT false);
      CREATE TRIGGER audited AFTER INSERT OR UPDATE OR DELETE ON ${table}
        FOR EACH ROW EXECUTE FUNCTION audited();
      ALTER PUBLICATION holdfast ADD TABLE ${table}`);
  }
  const mapping = { key: "{id}", value: "v", on_delete: "row" };
  const mappings = tables.map((namespace) => [namespace, { namespace, ...mapping }]);
  const options = { cache: endpoint, postgres: postgres.url, tables: Object.fromEntries(mappings) };
  const worker = await OriginWorker.start(options);
  const select = (text: string) => postgres.sql<{ id: string; v: string }>(text);
  return {
    insert: (table, ...row) => postgres.sql(`INSERT INTO ${table} VALUES ($1, $2, true)`, row),
    rows: async (table) => new Map((await select(`TABLE ${table}`)).map(({ id, v }) => [id, v])),
    takeAudit: async (table) =>
      (await select(`DELETE FROM audit WHERE name = '${table}' RETURNING id`)).map(({ id }) => id),
    // An item stays unflushed for up to a second anyway.
    holdWrites: () => () => undefined,
    [Symbol.asyncDispose]: async () => {
      await worker.close();
      await postgres[Symbol.asyncDispose]();
    },
  };
}
