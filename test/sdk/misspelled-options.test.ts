// Calls whose mistakes would change their effect fail with the correct form.
import { expect, it, vi } from "vitest";
import { holdfastCache } from "../../src/adapters/drizzle.js";
import { connect as connectByFetch } from "../../src/sdk/fetch.js";
import { resolveOptions } from "../../src/sdk/options.js";
import { FakeCache } from "../../src/sdk/testing.js";

const cache = new FakeCache();
const value = new Uint8Array(1);

it.each([
  [{ graceMs: 1000 }, "has no option graceMs; use grace"],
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
  [{ attemptsMax: 3 }, "connect has no option attemptsMax; use maxAttempts"],
  [{ maxAttempts: 0 }, "maxAttempts must be a number above 0"],
  [{ maxAttempts: Number.POSITIVE_INFINITY }, "maxAttempts must be a number above 0"],
])("refuses to connect with %o", (options: object, message) => {
  expect(() => resolveOptions(options)).toThrow(message);
});

it.each([
  ["set", { NX: true }, "set has no option NX; use ifAbsent"],
  ["set", { PX: 200 }, "set has no option PX; use ttl"],
  ["set", { tag: "a" }, "set has no option tag; use tags"],
  ["set", { if_absent: true }, "set has no option if_absent; use ifAbsent"],
  ["set", { writeConcren: "insync" }, "set has no option writeConcren; use writeConcern"],
  ["getOrLoad", { timeoutMs: 1 }, "getOrLoad has no option timeoutMs; use hardTimeout"],
  ["getOrLoad", { colour: 1 }, "getOrLoad has no option colour; its options are ttl, tags, "],
] as const)("names the likely option of %s for %o", async (method, options: object, message) => {
  const items = cache.namespace("default");
  const call =
    method === "set" ? items.set("k", value, options) : items.getOrLoad("k", () => value, options);
  await expect(call).rejects.toThrow(message);
});

it("keeps the old value of a set with orDelete and an unknown option", async () => {
  const items = cache.namespace("default");
  await items.set("kept", value);
  await expect(items.set("kept", value, { orDelete: true, EX: 1 } as object)).rejects.toThrow("EX");
  expect(await items.get("kept")).toHaveLength(1);
});

it("accepts an unknown option that is undefined", async () => {
  const items = cache.namespace("default", { prefix: undefined } as never);
  expect(await items.set("k", value, { NX: undefined } as object)).toMatchObject({ stored: true });
  expect(resolveOptions({ tls: { password: undefined } as object }).security).toBeDefined();
});

it("accepts the options of other methods only where they cannot have an effect", async () => {
  const items = cache.namespace("default");
  const shared: object = { ttl: "10m", tags: ["t"], grace: "1m", writeConcern: "insync" };
  await items.set("shared", value, { ...shared, readMode: "linearizable" } as object);
  expect(await items.getMany(["shared"], shared)).toEqual([value]);
  expect(await items.getOrLoad("outer", (context) => items.get("shared", context))).toEqual(value);
  await items.invalidateKeys(["outer"], { writeConcern: "insync" } as object);
  await expect(items.invalidateAll({ tags: ["t"] } as object)).rejects.toThrow("no option tags");
  await expect(items.touch("shared", shared)).rejects.toThrow("no option tags");
  await expect(items.delete("shared", { ifVersion: 1 } as object)).rejects.toThrow("ifVersion");
  expect(await items.delete("shared", shared)).toBe(true);
});

it("refuses an unknown option of notFound", async () => {
  const loading = cache
    .namespace("default")
    .getOrLoad("absent", ({ notFound }) => notFound({ TTL: "1m" } as object));
  await expect(loading).rejects.toThrow("notFound has no option TTL; use ttl");
});

it.each([() => "hf_", Promise.resolve("hf_")])("refuses %o as the token of fetch", (token) => {
  const options = { endpoints: ["http://127.0.0.1:1"], token: token as never, fetch: vi.fn() };
  expect(() => connectByFetch(options)).toThrow("token must be a string");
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

it("takes a grace of null as omitted, but not a version, which would overwrite", async () => {
  const items = cache.namespace("nulls");
  await items.set("k", value, { grace: null as never });
  await expect(items.set("k", value, { ifVersion: null as never })).rejects.toThrow("ifVersion");
});
