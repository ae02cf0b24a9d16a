// Reads rows of generated tables through the cache, changes one column and writes them back. Each
// table has a twin that gets the same change as an UPDATE. `SEED=n` draws other tables.
import type { Pool } from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { quoteRounded } from "../../../src/base/exact-numbers.js";
import { jsonParts } from "../../../src/base/json-parts.js";
import { Random } from "../../../src/base/random.js";
import { slot } from "../../../src/model/ids.js";
import { mergeRows, parseRow } from "../../../src/model/row-value.js";
import * as edge from "../../../src/sdk/fetch.js";
import { compressed, json } from "../../../src/sdk/index.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { Database } from "../../../src/workers/postgres/database.js";
import { loadPg } from "../../../src/workers/postgres/packages.js";
import { eventually } from "../../eventually.js";
import { repetitions } from "../../support/repetitions.js";
import { startTwoNodes, type TwoNodes } from "../../support/two-nodes.js";
import { arraysOf, type Sample, scalars, typesSql } from "./extreme-values.js";
import { crashTolerantPool, postgresBinDir, TestPostgres } from "./own-postgres.js";
import { change, tableSource } from "./sources/flush-fixture.js";

type Row = Record<string, unknown>;
type Table = { readonly name: string; readonly columns: readonly Sample[] };
/** Gives a row the value that another has in a column. */
type Rewrite = (key: string, column: string, donor: string) => Promise<unknown>;

const firstSeed = Number(process.env["SEED"] ?? 1);
const seeds = Array.from({ length: repetitions({ usual: 1, thorough: 5 }) }, (_, at) => {
  return firstSeed + at;
});
const columnsPerTable = 12;
/** Enough for each value of a type, and NULL. */
const ids = Array.from({ length: 1 + Math.max(...scalars.map(({ values }) => values.length)) }).map(
  (_, at) => at,
);
/** PostgreSQL cannot read some of their values from JSON, so a change to those is rejected. */
const unwritable = /^(?:parcel|int2vector|grid\[|json$|json\[)/;

/** Every type and its array type, in random company. */
function tablesOf(random: Random): Table[] {
  const arrays = scalars.map((scalar) => arraysOf(scalar, (all) => random.pick(all)));
  const ranked = [...scalars, ...arrays].map((sample) => ({ sample, rank: random.u32() }));
  const all = ranked.sort((a, b) => a.rank - b.rank).map(({ sample }) => sample);
  return Array.from({ length: Math.ceil(all.length / columnsPerTable) }, (_, at) => {
    return { name: `t${at}`, columns: all.slice(at * columnsPerTable, (at + 1) * columnsPerTable) };
  });
}

function tableSql(schema: string, { name, columns }: Table): string {
  const rows = ids.map((id) => {
    const cells = columns.map(
      ({ values }, at) => values[(id + at) % (values.length + 1)] ?? "NULL",
    );
    return `(${id}, NULL, ${cells.join(", ")})`;
  });
  return `CREATE TABLE ${schema}.${name} (id int PRIMARY KEY, changed timestamp,
      ${columns.map(({ type }, at) => `c${at} ${type}`).join(", ")});
    INSERT INTO ${schema}.${name} VALUES ${rows.join(", ")};
    CREATE TRIGGER stamp BEFORE UPDATE ON ${schema}.${name} FOR EACH ROW EXECUTE FUNCTION stamp();`;
}

/** What an application sees of a column's JSON. */
function asRead(text: string | null): unknown {
  return JSON.parse(quoteRounded(text ?? "null"), (_name, one) => (one === 0 ? 0 : one));
}

describe.skipIf(postgresBinDir() === undefined)("a row that is read and written back", () => {
  let postgres: TestPostgres;
  let nodes: TwoNodes;
  let pool: Pool;
  let databases = 0;
  beforeAll(async () => {
    const starting = TestPostgres.start({ timezone: "Asia/Kathmandu", search_path: "public" });
    [postgres, nodes] = await Promise.all([starting, startTwoNodes()]);
    pool = crashTolerantPool({ connectionString: postgres.url, max: 4 });
    await postgres.sql(`${typesSql}; CREATE PUBLICATION holdfast FOR ALL TABLES;
      CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        NEW.changed := '2031-01-01 20:00Z'::timestamptz;
        RETURN NEW;
      END $$`);
  });
  afterAll(async () => {
    await pool?.end();
    await nodes?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  async function serve(namespace: string, policy: string, tables: Record<string, object>) {
    const settings = `origin=read_through write_policy=${policy} redis_db=${++databases}`;
    await nodes.run(`namespace create ${namespace} ${settings} max_bytes=4mb`);
    const mappings = Object.entries(tables).map(([name, one]) => {
      return [name, [one].flat().map((mapping) => ({ namespace, ...mapping }))];
    });
    const options = { cache: nodes.first.endpoint, postgres: postgres.url, inspect: false };
    const worker = await OriginWorker.start({ ...options, tables: Object.fromEntries(mappings) });
    await eventually(async () => expect(await nodes.run("origin status")).toContain("following"));
    return worker;
  }

  function clientsOf(namespace: string): Rewrite[] {
    type Items = {
      get(key: string): Promise<Row | undefined>;
      set(key: string, row: Row): unknown;
    };
    const parsing =
      (items: Items): Rewrite =>
      async (key, column, donor) =>
        items.set(key, { ...(await items.get(key)), [column]: (await items.get(donor))?.[column] });
    const redis = nodes.first.client({ db: databases });
    const verbatim: Rewrite = async (key, column, donor) => {
      const row = parseRow(utf8((await redis.get(key)) ?? "")) ?? [];
      const value = jsonParts((await redis.get(donor)) ?? "")?.get(column) ?? "";
      return redis.set(key, Buffer.from(mergeRows(row, [[column, value]])));
    };
    const overHttp = edge.connect({ endpoints: [nodes.first.url], timeoutMs: 60_000 });
    const codecs = [json<Row>(), compressed(json<Row>(), { minBytes: 1e6 })];
    return [
      ...codecs.map((codec) => parsing(nodes.cache.namespace(namespace, { codec }))),
      parsing(overHttp.namespace(namespace, { codec: edge.json<Row>() })),
      verbatim,
    ];
  }

  /** All cells as text, except that a changed one has what JSON can say about it. */
  async function cellsOf(schema: string, { name, columns }: Table, changed: readonly number[]) {
    const cells = columns.map(
      (_, at) => `CASE WHEN ${at} = ($1::int[])[id + 1] THEN to_json(c${at})::text
        WHEN num_nonnulls(c${at}) = 1 THEN concat(c${at}) END`,
    );
    const { rows } = await pool.query<{ id: number; at: string; cells: (string | null)[] }>(
      `SELECT id, changed::text AS at, ARRAY[${cells.join(", ")}] AS cells FROM ${schema}.${name}
       ORDER BY id`,
      [changed],
    );
    return rows.flatMap(({ id, at: time, cells: texts }) => [
      [id, "changed", time],
      ...texts.map((one, at) => [id, columns[at]?.type, at === changed[id] ? asRead(one) : one]),
    ]);
  }

  describe.each(["write_through", "write_behind"])("with %s", (policy) => {
    it.each(seeds)("differs only as the same UPDATE does (seed %i)", async (seed) => {
      const random = new Random(seed);
      const [schema, twin] = [`${policy}_${seed}`, `twin_${policy}_${seed}`];
      const tables = tablesOf(random);
      for (const one of [schema, twin]) {
        await postgres.sql(`CREATE SCHEMA ${one}; ${tables.map((t) => tableSql(one, t)).join("")}`);
      }
      const mappings = tables.map(({ name }) => [`${schema}.${name}`, { key: `${name}:{id}` }]);
      await using _worker = await serve(schema, policy, Object.fromEntries(mappings));
      const clients = clientsOf(schema);
      const check = async (table: Table, choices: Random): Promise<void> => {
        const { name, columns } = table;
        const writable = columns.flatMap(({ type }, at) => (unwritable.test(type) ? [] : at));
        const changed = ids.map(() => choices.pick(writable));
        for (const id of ids) {
          const [column, donor] = [`c${changed[id]}`, choices.pick(ids.slice(id))];
          await choices.pick(clients)(`${name}:${id}`, column, `${name}:${donor}`);
          await pool.query(`UPDATE ${twin}.${name} AS t SET ${column} = donor.${column}
            FROM ${twin}.${name} AS donor WHERE t.id = ${id} AND donor.id = ${donor}`);
        }
        const unwritten = `SELECT id FROM ${schema}.${name} WHERE changed IS NULL`;
        await eventually(async () => expect((await pool.query(unwritten)).rows).toEqual([]));
        expect(await cellsOf(schema, table, changed)).toEqual(await cellsOf(twin, table, changed));
      };
      await Promise.all(tables.map((table) => check(table, random.fork())));
    });

    it("keeps the rest of an edited document, and a column that is an item", async () => {
      const name = `edited_${policy}`;
      await postgres.sql(`CREATE TABLE ${name} (id int PRIMARY KEY, doc jsonb, points json[],
          big bigint, price numeric, nothing jsonb, at timestamptz, day date
          DEFAULT '2031-01-01 20:00Z'::text::timestamptz);
        INSERT INTO ${name} VALUES (1, '{"ids": [9007199254740993, "9007199254740995"], "n": 1}',
          ARRAY['[1,2]', '[3,4]']::json[], 9007199254740993, 1.50, 'null', '2031-01-01 00:00Z')`);
      const columns = ["big", "price", "nothing"];
      const mappings = columns.map((value) => ({
        key: `${value}:{id}`,
        value,
        on_delete: "clear",
      }));
      await using _worker = await serve(name, policy, {
        [name]: [{ key: "row:{id}" }, ...mappings],
      });
      const items = nodes.cache.namespace(name, { codec: json<unknown>() });
      const row = (await items.get("row:1")) as Row & { doc: { ids: unknown[] } };
      expect(row).toMatchObject({ big: "9007199254740993", at: "2031-01-01T00:00:00+00:00" });
      for (const column of columns) await items.set(`${column}:1`, await items.get(`${column}:1`));
      const doc = { ids: [0, ...row.doc.ids], n: 2 };
      await items.set("row:1", {
        ...row,
        doc,
        points: [
          [1, 2],
          [3, 5],
        ],
      });
      await items.set("row:2", { at: "2031-01-01 05:45" });
      const select = `SELECT concat_ws(' ', doc, points, big, price, nothing, day) AS text
        FROM ${name} ORDER BY id`;
      const first = '{"n": 2, "ids": [0, 9007199254740993, "9007199254740995"]} {"[1,2]","[3,5]"}';
      await eventually(async () => {
        expect(await postgres.sql(select)).toEqual([
          { text: `${first} 9007199254740993 1.50 null 2031-01-02` },
          { text: "2031-01-02" },
        ]);
        expect(await items.get("row:2")).toMatchObject({ at: "2031-01-01T00:00:00+00:00" });
      });
      expect(await nodes.run(`origin failed ${name}`)).not.toContain(":1");
    });
  });

  it("is cached in UTC, under a key in UTC, although triggers run in local time", async () => {
    await postgres.sql(`CREATE TABLE slots (id timestamptz PRIMARY KEY, changed timestamp);
      CREATE TRIGGER stamp BEFORE INSERT OR UPDATE ON slots FOR EACH ROW EXECUTE FUNCTION stamp()`);
    await using database = new Database(await loadPg(), postgres.url, 1);
    const source = await tableSource(database, "slots");
    const keys = ["2031-01-01 00:00:00+00", "2031-01-02 00:00:00+00"];
    const { signal } = new AbortController();
    const part = { batch: 1, rows: keys.map((key) => change(key, {})) };
    const fence = { lo: slot(0), hi: slot(0) };
    expect(await source.flush("slots", [{ ...part, fence }], signal)).toMatchObject({
      refused: [],
    });
    const [key = ""] = keys;
    const { value } = (await source.load(key, signal)) ?? {};
    const { item } = await source.write(key, value, signal, { value });
    const row = '{"id":"2031-01-01T00:00:00+00:00","changed":"2031-01-02T01:45:00"}';
    expect([value, item?.value]).toEqual([utf8(row), utf8(row)]);
    expect(await postgres.sql("SELECT DISTINCT changed::text FROM slots")).toHaveLength(1);
  });

  it("fails to load if it cannot be read, unlike a row with an impossible key", async () => {
    await postgres.sql(`CREATE TABLE lines (id int PRIMARY KEY, quantity int);
      INSERT INTO lines VALUES (1, 2), (2, 0);
      CREATE VIEW prices AS SELECT id, 10 / quantity AS price FROM lines`);
    const tables = { lines: { key: "line:{id}" }, prices: { key: "price:{id}", follow: false } };
    await using _worker = await serve("prices", "cache", tables);
    const items = nodes.cache.namespace("prices", { codec: json<Row>() });
    const keys = ["price:1", "price:3", "price:abc", "price:99999999999"];
    expect(await items.getMany(keys)).toEqual([{ id: 1, price: 5 }, ...Array(3).fill(undefined)]);
    await expect(items.get("price:2")).rejects.toThrow("division by zero");
  });

  it("has rounded numbers only outside a namespace with an origin", async () => {
    await nodes.run("namespace create plain max_bytes=1mb --wait");
    await nodes.cache.namespace("plain").set("n", "[0.10000000000000001]");
    const items = nodes.cache.namespace("plain", { codec: json<unknown>() });
    await eventually(async () => expect(await items.get("n")).toEqual([0.1]));
    await nodes.run("namespace set plain origin=read_through --wait");
    await eventually(async () => expect(await items.get("n")).toEqual(["0.10000000000000001"]));
  });
});
