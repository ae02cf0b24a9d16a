// A miss on a replica runs in a transaction, which must fail no worse than the query alone.
import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import { expect, it, onTestFinished } from "vitest";
import { cached, holdfastCache } from "../../../src/adapters/drizzle.js";
import { isDatabaseUnavailable } from "../../../src/adapters/query/database-errors.js";
import { eventually } from "../../eventually.js";
import { postgresBinDir } from "../../workers/origin/own-postgres.js";
import { QueryFixture } from "./query-fixture.js";

it.skipIf(postgresBinDir() === undefined)("survives a lost connection in a miss", async () => {
  await using fixture = await QueryFixture.start("CREATE TABLE notes (id int PRIMARY KEY)");
  await using replica = await fixture.postgres.replica();
  let breaksAt: RegExp | undefined;
  const config = { connectionString: replica.url, max: 1, connectionTimeoutMillis: 20_000 };
  const pool = new pg.Pool(config).on("error", () => undefined);
  onTestFinished(() => void pool.end());
  pool.on("connect", (client) => {
    const query = client.query.bind(client) as (...args: unknown[]) => unknown;
    Reflect.set(client, "query", (sent: { text: string }, ...more: unknown[]) => {
      if (breaksAt?.test(sent.text)) (client as unknown as pg.Client).connection.stream.destroy();
      return query(sent, ...more);
    });
  });
  const db = holdfastCache(fixture.cache, drizzle({ client: pool }), fixture.options);
  const read = (tag: string) =>
    cached(async () => await db.execute("SELECT id FROM notes"), { tags: [tag] });
  await eventually(async () => expect(await fixture.outcomes(() => read("warm"))).toEqual(["hit"]));
  for (const [tag, statement] of Object.entries({ query: /FROM notes/, begin: /^begin/i })) {
    breaksAt = statement;
    await expect(read(tag), tag).rejects.toSatisfy(isDatabaseUnavailable);
    breaksAt = undefined;
    expect((await read(tag)).rows).toEqual([]);
  }
});
