// The findings of `holdfast origin check`, and the SQL that it suggests to fix them.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { checkOrigin } from "../../../src/workers/origin/origin-check.js";
import { eventually } from "../../eventually.js";
import { noPostgresMessage, postgresBinDir, TestPostgres } from "./own-postgres.js";

const isPostgresMissing = postgresBinDir() === undefined;
if (isPostgresMissing) process.stderr.write(`skipped: origin check tests; ${noPostgresMessage}\n`);

/** No cache will respond, so waiting long for one is pointless. */
const check: typeof checkOrigin = (origin, options) =>
  checkOrigin(origin, { cacheTimeoutMs: 50, ...options });

describe.skipIf(isPostgresMissing)("origin check", () => {
  let postgres: TestPostgres;
  // The default port may belong to a developer's cluster.
  const noCache = createServer((socket) => socket.destroy());
  afterAll(() => void noCache.close());
  beforeAll(async () => {
    await once(noCache.listen(0, "127.0.0.1"), "listening");
    postgres = await TestPostgres.start({ wal_level: "replica", max_slot_wal_keep_size: "-1" });
  });
  afterAll(() => postgres?.[Symbol.asyncDispose]());

  const options = () => ({
    cache: `127.0.0.1:${(noCache.address() as AddressInfo).port}`,
    postgres: postgres.url,
    tables: {
      users: { namespace: "users", key: "{id}", tags: ["org:{org_id}"] },
      "shop.Orders": { namespace: "orders", key: "{region}/{id}" },
    },
  });

  // No cache is running here.
  const writesUntested = (tables: string) => {
    return expect.stringContaining(`whether the cache writes to ${tables}, so writes were not`);
  };

  it("lists everything that is missing, with SQL that fixes it", async () => {
    const notices: string[] = [];
    const first = await check(options(), { onNotice: (text) => notices.push(text) });
    expect(notices).toEqual([writesUntested('"public"."users", "shop"."Orders"')]);
    expect(first.map(({ problem }) => problem)).toEqual([
      "wal_level is replica, not logical",
      expect.stringContaining("max_slot_wal_keep_size is unlimited"),
      "publication holdfast does not exist",
      'table "users" does not exist',
      'table "shop"."Orders" does not exist',
    ]);
    await postgres.sql(`
      CREATE SCHEMA shop;
      CREATE UNLOGGED TABLE users (id int PRIMARY KEY, org_id int);
      CREATE TABLE shop."Orders" (region text, id int, total int, PRIMARY KEY (region, id))
        PARTITION BY LIST (region);
      CREATE TABLE shop.east PARTITION OF shop."Orders" FOR VALUES IN ('east');
      CREATE PUBLICATION holdfast WITH (publish = 'insert')`);
    const findings = await check(options());
    const needed = findings.filter(({ isRequired }) => isRequired).map(({ problem }) => problem);
    expect(needed).toEqual([
      "wal_level is replica, not logical",
      "publication holdfast does not publish all kinds of changes",
      '"users" is an unlogged table',
      '"users" is not in the publication, or only with some of its rows or columns',
      '"shop"."Orders" is not in the publication, or only with some of its rows or columns',
      'changes of "shop"."Orders" are published under the names of its partitions',
    ]);
    const effect = "so each update or delete invalidates the whole namespace";
    expect(findings).toContainEqual({
      problem: `the replica identity of users lacks org_id, ${effect}`,
      cure: 'ALTER TABLE "public"."users" REPLICA IDENTITY FULL;',
      isRequired: false,
    });
    for (const { cure } of findings) {
      for (const statement of cure.split("; ")) await postgres.sql(statement);
    }
    // The remaining findings all need a server restart.
    await eventually(async () => {
      const remaining = await check(options());
      expect(remaining.map(({ problem }) => problem)).toEqual([
        "wal_level is replica, not logical",
      ]);
    });
  });

  it("tries the worker's operations under any search path, without side effects", async () => {
    await using server = await TestPostgres.start();
    await server.sql(`
      CREATE SCHEMA shop;
      CREATE TABLE users (id int PRIMARY KEY, org_id int);
      CREATE TABLE shop.users (id int PRIMARY KEY);
      CREATE TABLE shop.secrets (id int PRIMARY KEY, org_id int);
      CREATE TABLE shop.carts (owner text, n int, writes int DEFAULT 0);
      INSERT INTO shop.carts VALUES ('ada', 1);
      ALTER TABLE shop.secrets ENABLE ROW LEVEL SECURITY;
      CREATE FUNCTION shop.count() RETURNS trigger LANGUAGE plpgsql AS
        $$ BEGIN NEW.writes = OLD.writes + 1; RETURN NEW; END $$;
      CREATE TRIGGER count BEFORE UPDATE ON shop.carts FOR EACH ROW EXECUTE FUNCTION shop.count();
      CREATE ROLE worker LOGIN REPLICATION;
      GRANT SELECT ON shop.secrets TO worker;
      ALTER ROLE holdfast SET search_path = shop, public`);
    const config = {
      ...options(),
      postgres: server.url.replace("holdfast@", "worker@"),
      tables: {
        users: { namespace: "users", key: "{id}", tags: ["org:{org_id}"] },
        "shop.secrets": { namespace: "secrets", key: "{id}" },
        "shop.carts": {
          namespace: "carts",
          key: "{owner}",
          value: "n",
          on_delete: "row" as const,
          follow: false,
        },
      },
    };
    const findings = await check(config);
    const owner = await server.connect();
    for (const { cure } of findings) await owner.query(cure);
    await owner.end();
    const containing = (text: string) => expect.stringContaining(text);
    expect(findings.map(({ problem }) => problem)).toEqual([
      containing("the replica identity of users lacks org_id"),
      containing("publication holdfast does not exist"),
      containing('lacks SELECT on "public"."users"'),
      containing('lacks USAGE on schema "shop"'),
      containing('hide rows of "shop"."secrets"'),
      containing('lacks USAGE on schema "shop"'),
      containing('lacks SELECT, INSERT, UPDATE, DELETE on "shop"."carts"'),
      containing('"shop"."carts" has no unique index'),
      containing("lacks privileges to create the write-behind tables"),
    ]);
    expect(await check(config)).toEqual([]);
    expect(await server.sql("SELECT writes FROM shop.carts")).toEqual([{ writes: 0 }]);
    expect(await server.sql("SELECT FROM pg_replication_slots")).toEqual([]);
    await server.sql("REVOKE UPDATE ON shop.carts FROM worker");
    expect(await check(config, { isReadOnly: true })).toEqual([]);
    expect(await check(config)).toHaveLength(1);
  });

  it("reports unusable tables, and workers that could be mistaken for standbys", async () => {
    await using server = await TestPostgres.start({
      ...{ synchronous_standby_names: "ANY 1 (*)", synchronous_commit: "local" },
    });
    await server.sql(`
      CREATE ROLE worker LOGIN REPLICATION;
      GRANT CREATE ON DATABASE postgres TO worker;
      CREATE TABLE carts (id int PRIMARY KEY, n int);
      GRANT ALL ON carts TO worker;
      CREATE SCHEMA holdfast`);
    const config = {
      ...options(),
      postgres: server.url.replace("holdfast@", "worker@"),
      tables: { carts: { namespace: "carts", key: "{id}", value: "n", follow: false } },
    };
    const problems = async () => (await check(config)).map(({ problem }) => problem);
    const standby = expect.stringContaining("synchronous_standby_names contains *");
    const tables = (verb: string) =>
      `the worker's role lacks privileges to ${verb} the write-behind tables`;
    expect(await problems()).toEqual([standby, tables("create")]);
    const [, finding] = await check(config);
    await server.sql(finding?.cure ?? "");
    expect(await problems()).toEqual([standby]);
    await server.sql("REVOKE INSERT ON holdfast.caches FROM worker");
    expect(await problems()).toEqual([standby, tables("use")]);
  });

  it("never blocks writers, regardless of generated columns and other publications", async () => {
    await using server = await TestPostgres.start();
    const [version] = await server.sql<{ is: number }>(
      "SELECT current_setting('server_version_num')::int AS is",
    );
    const names = ["fresh", "listed", "shared"];
    const columns =
      "(id int PRIMARY KEY, org_id int, twice int GENERATED ALWAYS AS (id * 2) STORED)";
    for (const name of names) {
      await server.sql(`CREATE TABLE ${name} ${columns}; INSERT INTO ${name} VALUES (1, 1)`);
    }
    const hasLists = (version?.is ?? 0) >= 150_000;
    const list = hasLists ? "(id, org_id)" : "";
    await server.sql(`CREATE PUBLICATION others FOR TABLE shared ${list}`);
    const mapped = names.map((name) => [
      name,
      { namespace: name, key: "{id}", tags: ["{org_id}"] },
    ]);
    const config = { ...options(), postgres: server.url, tables: Object.fromEntries(mapped) };
    const applyFixes = async () => {
      for (const { cure } of await check(config)) {
        await server.sql(cure);
        for (const name of names) await server.sql(`UPDATE ${name} SET org_id = org_id + 1`);
      }
      return (await check(config)).map(({ cure }) => cure);
    };
    const remaining = hasLists ? [expect.stringContaining('-- once "others" publishes all')] : [];
    expect(await applyFixes()).toEqual(remaining);
    await server.sql(`
      DROP PUBLICATION holdfast; ALTER TABLE listed REPLICA IDENTITY DEFAULT;
      CREATE PUBLICATION holdfast FOR TABLE listed ${list}`);
    expect(await applyFixes()).toEqual(remaining);
  });

  it.each([
    { tables: {}, queries: true },
    { tables: {}, queries: ["users"] },
    { tables: { users: { namespace: "users", tags: ["org:{org_id}"] } } },
  ])("gives advice that survives a later generated column: %j", async (scope) => {
    await using server = await TestPostgres.start();
    const run = () => check({ ...options(), postgres: server.url, ...scope });
    const applyAdvice = async () => {
      for (const { cure } of await run()) await server.sql(cure);
    };
    const update = () => server.sql("UPDATE users SET org_id = 1");
    const published = "CREATE PUBLICATION holdfast FOR TABLE users";
    const full = "ALTER TABLE users REPLICA IDENTITY FULL";
    for (const before of ["", published, `${published}; ${full}`]) {
      await server.sql(`DROP TABLE IF EXISTS users; DROP PUBLICATION IF EXISTS holdfast;
        CREATE TABLE users (id int PRIMARY KEY, org_id int); ${before}`);
      await applyAdvice();
      await server.sql("ALTER TABLE users ADD twice int GENERATED ALWAYS AS (2 * id) STORED");
      await update();
      expect(await run()).toEqual([]);
    }
    const isOld = "SELECT WHERE current_setting('server_version_num')::int < 180000";
    if ((await server.sql(isOld)).length > 0) return;
    for (const change of [
      "ALTER PUBLICATION holdfast SET (publish_generated_columns = none)",
      "CREATE PUBLICATION warehouse FOR TABLES IN SCHEMA public",
      "DROP PUBLICATION warehouse; ALTER TABLE users ADD half int GENERATED ALWAYS AS (id / 2)",
    ]) {
      await server.sql(change);
      await expect(update()).rejects.toThrow("cannot update");
      const problem = expect.stringMatching(/rejects updates of "public"."users"/);
      expect(await run()).toContainEqual(expect.objectContaining({ problem, isRequired: true }));
      await applyAdvice();
    }
    await server.sql("ALTER TABLE users REPLICA IDENTITY DEFAULT");
    await applyAdvice();
    await update();
  });

  it("does not wait for a locked table", async () => {
    await using server = await TestPostgres.start();
    await server.sql(`
      CREATE TABLE users (id int PRIMARY KEY, org_id int); ALTER TABLE users REPLICA IDENTITY FULL;
      CREATE TABLE locked (id int PRIMARY KEY);
      CREATE PUBLICATION holdfast FOR ALL TABLES WITH (publish_via_partition_root = true)`);
    const other = await server.connect();
    const { users } = options().tables;
    const advice = await check({ ...options(), postgres: server.url, tables: { users } });
    for (const { cure } of advice) await server.sql(cure);
    await other.query("BEGIN; LOCK TABLE locked");
    expect(await check({ ...options(), postgres: server.url, tables: { users } })).toEqual([
      expect.objectContaining({
        problem: expect.stringContaining("timed out creating a replication slot"),
      }),
    ]);
    await other.end();
  });

  it("lists the grants that an unprivileged user needs", async () => {
    await postgres.sql("CREATE ROLE worker LOGIN");
    const url = postgres.url.replace("holdfast@", "worker@");
    const findings = await check({ ...options(), postgres: url });
    expect(findings.map(({ cure }) => cure)).toEqual(
      expect.arrayContaining(['ALTER ROLE "worker" REPLICATION;']),
    );
  });
});
