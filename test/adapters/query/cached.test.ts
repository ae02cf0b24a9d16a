// The argument forms of `cached`.
import { describe, expect, it } from "vitest";
import { cached as kysely } from "../../../src/adapters/kysely.js";
import { cached as others } from "../../../src/adapters/query/cached.js";
import { FakeCache } from "../../../src/sdk/testing.js";

describe.each(Object.entries({ kysely, others }))("cached for %s", (_name, cached) => {
  const cache = new FakeCache();
  const connect = async () => cache;
  const execute = async () => "rows";

  it("runs every kind of query, with or without a client and options", async () => {
    for (const query of [execute, { execute }, execute()]) {
      for (const options of [undefined, { ttl: "1h" }]) {
        expect(await cached(query, options)).toBe("rows");
        expect(await cached(cache, query, options)).toBe("rows");
        expect(await cached(connect, query, options)).toBe("rows");
      }
    }
  });

  it("does not mistake a client for the query", async () => {
    await expect(cached(cache as never)).rejects.toThrow("query must be");
    await expect(cached(connect, "SELECT 1" as never)).rejects.toThrow("query must be");
  });
});
