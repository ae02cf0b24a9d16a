// Which table and which part of a row a request reaches, with a real database and two nodes.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { text } from "../../../src/sdk/index.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { checkOrigin } from "../../../src/workers/origin/origin-check.js";
import { type OriginOptions, originSettings } from "../../../src/workers/origin/origin-options.js";
import { eventually } from "../../eventually.js";
import { startTwoNodes, type TwoNodes } from "../../support/two-nodes.js";
import { postgresBinDir, TestPostgres } from "./own-postgres.js";

type Tables = NonNullable<OriginOptions["tables"]>;

it.each([
  [{ key: "{id}", on_delete: "clear" }, "requires a value column"],
  [{ key: "{id}", value: "id", on_delete: "clear" }, "outside its key"],
  [{ key: "{id}", value: "n", on_delete: "null" }, "must be row or clear"],
  [{ tags: ["{id}"], source: true }, "requires a key to be the source"],
])("rejects the mapping %j", (mapping, message) => {
  const tables = { users: { namespace: "users", ...mapping } } as Tables;
  const options = { cache: "127.0.0.1:1", postgres: "postgres://127.0.0.1/app", tables };
  expect(() => originSettings(options)).toThrow(message);
});

it("recognizes the slots of a mapping that had fewer optional lines", () => {
  const textsOf = (users: object, profiles: object = {}) => {
    const mapping = { namespace: "users", key: "{id}", value: "name" };
    const tables = { users: { ...mapping, ...users }, profiles: [{ ...profiles, ...mapping }] };
    const options = { cache: "127.0.0.1:1", postgres: "postgres://127.0.0.1/app", tables };
    // Release 1.0.0-rc.3 names its slots after the verbatim tables.
    const verbatim = JSON.stringify(["holdfast", tables]);
    return { verbatim, all: originSettings(options).mappingTexts };
  };
  const { all } = textsOf({ source: true, on_delete: "row", only_copies: true }, { source: false });
  for (const users of [{}, { source: true }, { on_delete: "row" }]) {
    for (const earlier of [textsOf(users), textsOf(users, { source: false })])
      expect(all).toEqual(expect.arrayContaining([earlier.verbatim, ...earlier.all]));
  }
  expect(textsOf({ only_copies: true }).all).toEqual([textsOf({}).verbatim]);
  expect(all).not.toContain(textsOf({}, { source: true }).all[0]);
  expect(all).not.toContain(textsOf({ key: "user:{id}" }).all[0]);
});

describe.skipIf(postgresBinDir() === undefined)("the tables of a namespace", () => {
  let postgres: TestPostgres;
  let nodes: TwoNodes;
  beforeAll(async () => {
    [postgres, nodes] = await Promise.all([TestPostgres.start(), startTwoNodes()]);
  });
  afterAll(async () => {
    await nodes?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
  });

  /** Creates the namespace, and a schema of the same name with its tables. */
  async function create(name: string, policy: string): Promise<(tables: Tables) => OriginOptions> {
    const settings = `origin=read_through write_policy=${policy} max_bytes=4mb`;
    await nodes.run(`namespace create ${name} ${settings}`);
    await postgres.sql(`CREATE SCHEMA ${name}; SET search_path = ${name};
      CREATE TABLE users (id int PRIMARY KEY, name text, city text);
      CREATE TABLE profiles (id int PRIMARY KEY, name text);
      CREATE TABLE articles (id int PRIMARY KEY, title text NOT NULL DEFAULT '', views jsonb);
      INSERT INTO users SELECT i, 'user', 'Rome' FROM generate_series(1, 3) i;
      INSERT INTO profiles SELECT i, 'profile' FROM generate_series(1, 3) i;
      INSERT INTO articles SELECT i, 'title', '5' FROM generate_series(1, 3) i;
      CREATE PUBLICATION ${name} FOR TABLE users, profiles, articles`);
    return (tables) => ({
      ...{ cache: nodes.first.endpoint, postgres: postgres.url, publication: name },
      tables: Object.fromEntries(Object.entries(tables).map(([one, to]) => [`${name}.${one}`, to])),
    });
  }

  async function start(options: OriginOptions): Promise<OriginWorker> {
    const worker = await OriginWorker.start(options);
    await eventually(() => expect(worker.status().state).toBe("following"));
    await eventually(async () => expect(await nodes.run("origin status")).toContain("following"));
    return worker;
  }

  const expectRows = (table: string, expected: string) =>
    eventually(async () => {
      const select = `SELECT string_agg(t::text, ' ' ORDER BY id) AS rows FROM ${table} t`;
      expect(await postgres.sql(select)).toEqual([{ rows: expected }]);
    });

  describe.each(["write_through", "write_behind"])("with %s", (policy) => {
    it("are chosen by the key, each with its own kind of item", async () => {
      const namespace = `keyed_${policy}`;
      const options = (await create(namespace, policy))({
        articles: { namespace, key: "views:{id}", value: "views", on_delete: "row" },
        profiles: { namespace, key: "profile:{id}" },
        users: { namespace, key: "user:{id}" },
      });
      expect(await checkOrigin(options)).toEqual([]);
      await using _worker = await start(options);
      const items = nodes.cache.namespace(namespace, { codec: text });
      expect(await items.get("profile:1")).toBe('{"id":1,"name":"profile"}');
      await items.set("user:2", '{"name":"Ada"}');
      await items.set("user:2", '{"city":"Oslo"}');
      await items.set("views:2", '{"a": 1}');
      await items.set("views:2", '{"b": 2}');
      expect(await items.get("user:2")).toBe('{"id":2,"name":"Ada","city":"Oslo"}');
      await items.delete("user:3");
      await expectRows("users", "(1,user,Rome) (2,Ada,Oslo)");
      await expectRows("articles", '(1,title,5) (2,title,"{""b"": 2}") (3,title,5)');
      await expectRows("profiles", "(1,profile) (2,profile) (3,profile)");
    });

    it("lose only the value column to a delete with on_delete: clear", async () => {
      const namespace = `cleared_${policy}`;
      const options = (await create(namespace, policy))({
        articles: { namespace, key: "{id}", value: "views", on_delete: "clear" },
      });
      await using _worker = await start(options);
      const items = nodes.cache.namespace(namespace, { codec: text });
      for (const key of ["1", "2", "9"]) await items.delete(key);
      await items.set("2", "1");
      await expectRows("articles", "(1,title,) (2,title,1) (3,title,5)");
      expect(await items.get("1")).toBeUndefined();
    });
  });

  it("get no loads or writes while the source is ambiguous, but invalidations", async () => {
    const namespace = "ambiguous";
    const optionsOf = await create(namespace, "write_through");
    const [profiles, users] = [
      { namespace, key: "{id}" },
      { namespace, key: "{id}" },
    ];
    const items = nodes.cache.namespace(namespace, { codec: text });
    const cached = async () => (await nodes.run(`keys -n ${namespace}`)).match(/^\d/gm);
    {
      await using worker = await start(optionsOf({ profiles, users }));
      const advice = expect.stringContaining("add `source: true`");
      expect(worker.status()).toMatchObject({ isReady: false, trouble: advice });
      for (const call of [
        () => items.get("1"),
        () => items.set("2", "{}"),
        () => items.delete("3"),
      ])
        await expect(call()).rejects.toMatchObject({ code: "ORIGIN_FAILED", message: advice });
      await expectRows("profiles", "(1,profile) (2,profile) (3,profile)");
      for (const key of ["1", "2"]) await items.getOrLoad(key, () => "copy");
      await postgres.sql("UPDATE users SET city = 'Oslo' WHERE id = 1");
      await eventually(async () => expect(await cached()).toEqual(["2"]));
    }
    await using worker = await start(optionsOf({ profiles, users: { ...users, source: true } }));
    expect(worker.status().isReady).toBe(true);
    await eventually(async () => expect(await items.get("1")).toContain("Oslo"));
    expect(await items.get("2")).toBe("copy");
  });

  it("keep unflushed changes until on_delete says what a delete does", async () => {
    const namespace = "undecided";
    const optionsOf = await create(namespace, "write_behind");
    const articles = { namespace, key: "{id}", value: "views" };
    const items = nodes.cache.namespace(namespace, { codec: text });
    {
      await using worker = await start(optionsOf({ articles }));
      expect(worker.status().trouble).toContain("add `on_delete: clear`");
      expect(await items.get("3")).toBe("5");
      await items.delete("1");
      await eventually(() => expect(worker.status().failures).toBeGreaterThan(0));
      await expectRows("articles", "(1,title,5) (2,title,5) (3,title,5)");
    }
    const slots = () => postgres.sql("SELECT slot_name FROM pg_replication_slots ORDER BY 1");
    const before = await slots();
    await using _worker = await start(optionsOf({ articles: { ...articles, on_delete: "clear" } }));
    await expectRows("articles", "(1,title,) (2,title,5) (3,title,5)");
    // A worker flushes only if it finds no slot.
    expect(await slots()).toEqual(before);
  });

  it("reject only deletes once they have gained a column besides the value", async () => {
    const namespace = "widened";
    const optionsOf = await create(namespace, "write_through");
    await using _worker = await start(
      optionsOf({ profiles: { namespace, key: "{id}", value: "name" } }),
    );
    const items = nodes.cache.namespace(namespace, { codec: text });
    await items.delete("1");
    await postgres.sql("ALTER TABLE profiles ADD bio text DEFAULT 'bio'");
    await expect(items.delete("2")).rejects.toThrow("including bio; add `on_delete: clear`");
    await items.set("3", "Ada");
    await expectRows("profiles", "(2,profile,bio) (3,Ada,bio)");
  });

  it("leave the keys that they share to the declared source", async () => {
    const namespace = "declared";
    const options = (await create(namespace, "write_through"))({
      profiles: { namespace, key: "{id}" },
      users: { namespace, key: "{id}", source: true },
    });
    await using _worker = await start(options);
    const users = nodes.cache.namespace(namespace, { codec: text });
    expect(await users.get("1")).toContain("Rome");
    // Neither row is cached, and only the first exists.
    await nodes.run(`namespace set ${namespace} redis_db=1 --wait`);
    const redis = nodes.first.client({ db: 1 });
    expect([await redis.del("3"), await redis.del("9")]).toEqual([1, 0]);
    await expectRows("users", "(1,user,Rome) (2,user,Rome)");
    await expectRows("profiles", "(1,profile) (2,profile) (3,profile)");
  });

  it("are checked for ambiguous sources and for deletes of more than the item", async () => {
    const namespace = "checked";
    const optionsOf = await create(namespace, "write_through");
    const check = async (tables: Record<string, object>) => {
      const mappings = Object.entries(tables).map(([name, mapping]) => {
        return [name, { namespace, key: "{id}", ...mapping }];
      });
      const findings = await checkOrigin(optionsOf(Object.fromEntries(mappings)));
      return findings.map(({ problem, isRequired }) => `${isRequired ? "needed" : ""} ${problem}`);
    };
    const ambiguous = [expect.stringMatching(/^needed .*ambiguous.*"profiles".*"users"/)];
    expect(await check({ profiles: {}, users: {} })).toEqual(ambiguous);
    expect(await check({ profiles: {}, users: { key: "user:{id}" } })).toEqual(ambiguous);
    const declared = { source: true };
    expect(await check({ profiles: declared, users: declared })).toEqual(ambiguous);
    expect(await check({ profiles: {}, users: declared })).toEqual([]);
    expect(await check({ profiles: { source: false }, users: {} })).toEqual([]);

    expect(await check({ articles: { value: "views" } })).toEqual([
      expect.stringMatching(/^needed .*whole row of "checked"."articles", including title; add /),
    ]);
    expect(await check({ profiles: { value: "name" } })).toEqual([]);
    expect(await check({ articles: { value: "views", on_delete: "clear" } })).toEqual([]);
    expect(await check({ articles: { value: "title", on_delete: "clear" } })).toEqual([
      expect.stringMatching(/^needed .*cannot set column title/),
    ]);

    await nodes.run(`namespace set ${namespace} origin=none write_policy=cache --wait`);
    expect(await check({ articles: { value: "views" }, users: {} })).toEqual(
      Array.from({ length: 2 }, () => expect.stringMatching(/^ /)),
    );
  });
});
