// A clone of a database server has the same database ID as the original, but other rows.
import { Kysely, PostgresDialect, sql } from "kysely";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { holdfastCache } from "../../../src/adapters/kysely.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { eventually } from "../../eventually.js";
import { postgresBinDir, type TestPostgres } from "../../workers/origin/own-postgres.js";
import { QueryFixture } from "./query-fixture.js";

describe.skipIf(postgresBinDir() === undefined)("a clone that uses the same cache", () => {
  let fixture: QueryFixture;
  let clone: TestPostgres;
  const opened: Kysely<unknown>[] = [];

  beforeAll(async () => {
    fixture = await QueryFixture.start(
      "CREATE TABLE notes (id int PRIMARY KEY, body text); INSERT INTO notes VALUES (1, 'original')",
    );
    clone = await fixture.postgres.replica();
    await clone.sql("SELECT pg_promote()");
    await clone.sql("UPDATE notes SET body = 'clone'");
  });
  afterAll(async () => {
    for (const db of opened) await db.destroy();
    await clone?.[Symbol.asyncDispose]();
    await fixture?.[Symbol.asyncDispose]();
  });

  /** Returns a function that reads the row, and tells where it came from. */
  function readerOf({ url }: TestPostgres): () => Promise<string> {
    const pool = new pg.Pool({ connectionString: url }).on("error", () => undefined);
    const dialect = holdfastCache(fixture.cache, new PostgresDialect({ pool }), fixture.options);
    const db = new Kysely<unknown>({ dialect });
    opened.push(db);
    return async () => {
      const { rows } = await sql<{ body: string }>`SELECT body FROM notes`.execute(db);
      return `${rows[0]?.body} ${fixture.explanations.at(-1)?.outcome}`;
    };
  }
  const untilRead = (read: () => Promise<string>, expected: string) =>
    eventually(async () => expect(await read()).toBe(expected));

  it("neither reads nor stores results, until only its own worker runs", async () => {
    const [original, cloned] = [readerOf(fixture.postgres), readerOf(clone)];
    const expectApart = async () => {
      expect(await cloned()).toBe("clone database");
      await untilRead(original, "original hit");
      expect(await cloned()).toBe("clone database");
    };
    await expectApart();
    const options = { cache: fixture.node.address, postgres: clone.url, queries: true };
    await using worker = await OriginWorker.start(options);
    await eventually(() => expect(worker.status().trouble).toMatch(/such as a clone/));
    await expectApart();
    await fixture.stopWorker();
    await untilRead(cloned, "clone hit");
    await untilRead(original, "original database");
  });
});
