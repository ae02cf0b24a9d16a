// Calls whose mistakes would change their effect fail with the correct form.
import { expect, it, vi } from "vitest";
import { holdfastCache } from "../../src/adapters/drizzle.js";
import { connect as connectByFetch } from "../../src/sdk/fetch.js";
import { resolveOptions } from "../../src/sdk/options.js";
import { FakeCache } from "../../src/sdk/testing.js";

const cache = new FakeCache();
const value = new Uint8Array(1);

it.each([
  [{ graceMs: 1000 }, "there is no option graceMs; use grace"],
  [{ grace: -1 }, /^grace (is|must be)/],
  [{ grace: 1.5 }, /^grace (is|must be)/],
  [{ grace: Number.NaN }, /^grace (is|must be)/],
])("refuses %o in sets and loads", async (options: object, message) => {
  const fetch = vi.fn();
  const viaFetch = connectByFetch({ endpoints: ["http://127.0.0.1:1"], fetch });
  for (const items of [cache.namespace("default"), viaFetch.namespace("default")]) {
    await expect(items.set("k", value, options)).rejects.toThrow(message);
    await expect(items.getOrLoad("k", () => value, options)).rejects.toThrow(message);
  }
  expect(fetch).not.toHaveBeenCalled();
});

it.each([
  [{ attemptsMax: 3 }, "there is no option attemptsMax; use maxAttempts"],
  [{ maxAttempts: 0 }, "maxAttempts must be a number above 0"],
  [{ maxAttempts: Number.POSITIVE_INFINITY }, "maxAttempts must be a number above 0"],
])("refuses to connect with %o", (options: object, message) => {
  expect(() => resolveOptions(options)).toThrow(message);
});

it("refuses a lock whose options precede its work", async () => {
  const work = vi.fn();
  const locking = cache.namespace("default").lock("k", { ttl: "5s" } as never, work as never);
  await expect(locking).rejects.toThrow("lock(key, work, options)");
  expect(work).not.toHaveBeenCalled();
});

it.each([undefined, { ttl: "1m" }])("refuses %o in place of a Drizzle database", (given) => {
  expect(() => holdfastCache(cache, given as never)).toThrow("holdfastCache(cache, drizzle(pool))");
});
