// The argument forms of `cached`.
import { DummyDriver, Kysely, PostgresDialect } from "kysely";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { holdfastCache, cached as kysely } from "../../../src/adapters/kysely.js";
import { cached as others } from "../../../src/adapters/query/cached.js";
import { FakeCache } from "../../../src/sdk/testing.js";

describe("the arguments", () => {
  const cache = new FakeCache();
  const connect = async () => cache;
  const execute = async () => "rows";

  it("are any kind of query with optional options, and for Kysely a client first", async () => {
    for (const query of [execute, { execute }, execute()]) {
      for (const options of [undefined, { ttl: "1h" }]) {
        expect(await others(query, options)).toBe("rows");
        expect(await kysely(query, options)).toBe("rows");
        expect(await kysely(cache, query, options)).toBe("rows");
        expect(await kysely(connect, query, options)).toBe("rows");
      }
    }
  });

  it("never take a client for the query", async () => {
    await expect(kysely(cache as never)).rejects.toThrow("query must be");
    await expect(kysely(connect, "SELECT 1" as never)).rejects.toThrow("query must be");
    for (const client of [cache, connect]) {
      for (const query of [execute, { execute }]) {
        await expect(others(client as never, query as never)).rejects.toThrow(
          "cached(query, options)",
        );
      }
    }
  });
});

it("warns once if a Kysely query has neither a client nor a caching dialect", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const dialect = new PostgresDialect({ pool: {} as never });
  dialect.createDriver = () => new DummyDriver();
  const queryOf = (dialect: PostgresDialect) =>
    new Kysely<{ users: { id: number } }>({ dialect }).selectFrom("users").select("id");
  const warnings = () => warn.mock.calls.filter(([text]) => `${text}`.includes("wrap its dialect"));
  const cache = new FakeCache();
  const query = queryOf(dialect);

  await query.execute();
  await kysely(queryOf(holdfastCache(cache, dialect)), { fresh: true });
  await kysely(cache, () => kysely(query, { fresh: true }));
  expect(warnings()).toHaveLength(0);

  expect([await kysely(query), await kysely(query)]).toEqual([[], []]);
  expect(warnings()).toHaveLength(1);
});
