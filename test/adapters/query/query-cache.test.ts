// Cached queries during outages and restarts, and with oversized results. The cases come from bug
// reports against other ORM caches.
import { Kysely, PostgresDialect } from "kysely";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { holdfastCache } from "../../../src/adapters/kysely.js";
import { eventually } from "../../eventually.js";
import {
  crashTolerantPool,
  noPostgresMessage,
  postgresBinDir,
} from "../../workers/origin/own-postgres.js";
import { QueryFixture } from "./query-fixture.js";

const isMissing = postgresBinDir() === undefined;
if (isMissing) process.stderr.write(`skipped: cached queries in trouble; ${noPostgresMessage}\n`);

type Tables = {
  readonly users: { readonly id: number; readonly name: string };
  readonly notes: { readonly id: number; readonly org: number; readonly text: string };
};

const schema = `
  CREATE TABLE users (id int PRIMARY KEY, name text);
  INSERT INTO users SELECT i, 'old' FROM generate_series(1, 9) i;
  CREATE TABLE notes (id int PRIMARY KEY, org int, text text);
  CREATE TABLE members (org int, name text, PRIMARY KEY (org, name));
  CREATE ROLE app LOGIN;
  GRANT ALL ON ALL TABLES IN SCHEMA public TO app;
  ALTER TABLE notes ENABLE ROW LEVEL SECURITY;
  CREATE POLICY member ON notes USING (org IN (SELECT org FROM members WHERE name = current_user));
  INSERT INTO notes VALUES (1, 1, 'one'), (2, 2, 'two');
  INSERT INTO members VALUES (1, 'app')`;

describe.skipIf(isMissing)("cached queries", () => {
  let fixture: QueryFixture;
  let db: Kysely<Tables>;
  const open = (url: string, overrides = {}) => {
    const pool = crashTolerantPool({ connectionString: url, max: 4 });
    const dialect = new PostgresDialect({ pool });
    return new Kysely<Tables>({
      dialect: holdfastCache(fixture.cache, dialect, { ...fixture.options, ...overrides }),
    });
  };
  const firstName = async () => {
    const row = await db.selectFrom("users").select("name").where("id", "=", 1).executeTakeFirst();
    return row?.name;
  };

  beforeAll(async () => {
    fixture = await QueryFixture.start(schema, "5s");
    db = open(fixture.postgres.url);
  });
  afterAll(async () => {
    await db?.destroy();
    await fixture?.[Symbol.asyncDispose]();
  });

  it("coalesce concurrent callers into one query and propagate its error", async () => {
    const slow = () =>
      db
        .selectFrom("users")
        .select(["id", "name"])
        .where((eb) => eb("id", "<", 3))
        .execute();
    const outcomes = await fixture.outcomes(() => Promise.all(Array.from({ length: 50 }, slow)));
    expect(outcomes.filter((one) => one === "miss").length).toBeLessThan(5);
    const wrong = db.selectFrom("users").select("missing" as never);
    const errors = [wrong.execute(), wrong.execute()].map((one) => one.catch((error) => error));
    for (const error of await Promise.all(errors)) expect(error).toMatchObject({ code: "42703" });
  });

  it("track tables that row-level security policies read", async () => {
    const app = open(fixture.postgres.url.replace("holdfast@", "app@"), { scope: "app" });
    const notes = async () => (await app.selectFrom("notes").select("id").execute()).length;
    await eventually(async () => expect(await fixture.outcomes(notes)).toEqual(["hit"]));
    expect(await notes()).toBe(1);
    await fixture.postgres.sql("INSERT INTO members VALUES (2, 'app')");
    await eventually(async () => expect(await notes()).toBe(2));
    await app.destroy();
  });

  it("return results that are too large to cache", async () => {
    await fixture.postgres.sql("INSERT INTO users VALUES (100, repeat('x', 9000000))");
    const large = () => db.selectFrom("users").select("name").where("id", "=", 100).execute();
    for (let turn = 0; turn < 2; turn++) expect((await large())[0]?.name).toHaveLength(9_000_000);
    await fixture.change("DELETE FROM users WHERE id = 100");
  });

  it("are served during a database outage, and are correct after it", async () => {
    await eventually(async () => expect(await fixture.outcomes(firstName)).toEqual(["hit"]));
    await fixture.postgres.crash();
    expect(await firstName()).toBe("old");
    // The worker cannot stream changes from the database either at that point.
    const outageHit = ["hit: the database is unreachable"];
    await eventually(async () => {
      expect((await fixture.outcomes(firstName)).slice(-1)).toEqual(outageHit);
    });
    await expect(db.selectFrom("users").select("id").execute()).rejects.toThrow();
    await fixture.postgres.launch();
    await fixture.postgres.sql("UPDATE users SET name = 'new' WHERE id = 1");
    await eventually(async () => expect(await firstName()).toBe("new"));
    await eventually(async () => expect(await fixture.outcomes(firstName)).toEqual(["hit"]));
    await fixture.postgres.sql("UPDATE users SET name = 'newer' WHERE id = 1");
    await eventually(async () => expect(await firstName()).toBe("newer"));
  });

  it("bypass the cache soon after the last worker stops", async () => {
    await fixture.stopWorker();
    await eventually(async () => {
      expect(await fixture.outcomes(firstName)).toEqual([
        "database: the origin worker for this database is behind or has stopped",
      ]);
    });
    await fixture.postgres.sql("UPDATE users SET name = 'unseen' WHERE id = 1");
    expect(await firstName()).toBe("unseen");
    await fixture.startWorker();
    await eventually(async () => expect(await fixture.outcomes(firstName)).toEqual(["hit"]));
    expect(await firstName()).toBe("unseen");
  });
});
