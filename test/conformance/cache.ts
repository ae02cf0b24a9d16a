// One conformance suite for both a cluster and the in-memory fake. Every test uses new keys, so the
// suite can be rerun on the same cluster.
import { expect, it } from "vitest";
import { type Cache, CacheError, json, text } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { clientConformance, errorCode, uniqueKeys } from "./client.js";

/**
 * Defines the suite; `open` gives the cache to test, whose namespaces are `default` and `other`.
 * `advance` advances its fake clock, if it has one.
 */
export function cacheConformance(
  open: () => Cache,
  advance: (ms: number) => void = () => {},
): void {
  const items = () => open().namespace("default", { codec: text });

  clientConformance(open, { json, text }, advance);

  it("returns written values and misses other keys", async () => {
    const [a = "", b = ""] = uniqueKeys("a", "ü{tag}");
    expect(await items().get(a)).toBeUndefined();
    const missed = await items().lookup(a);
    expect(missed).toMatchObject({ status: "MISS", loadStamp: expect.any(Number) });
    const { stored, version } = await items().set(a, "one");
    expect(stored).toBe(true);
    expect(await items().lookup(a)).toMatchObject({ status: "HIT", value: "one", version });
    await items().set(b, "");
    expect(await items().getMany([a, b, `${a}?`])).toEqual(["one", "", undefined]);
    expect(await items().get(Buffer.from(b))).toBe("");
  });

  it("is unaffected when the caller modifies its buffers", async () => {
    const keys = uniqueKeys(...Array.from({ length: 3000 }, (_, at) => `${at}`));
    const bytes = Buffer.alloc(4);
    const writes = keys.map((key, at) => {
      bytes.writeUInt32LE(at);
      return open().namespace("default").set(key, bytes);
    });
    await Promise.all(writes);
    const values = await open().namespace("default").getMany(keys);
    expect(values.map((value) => Buffer.from(value ?? []).readUInt32LE())).toEqual([
      ...keys.keys(),
    ]);
  });

  it("describes invalid arguments", async () => {
    const invalid = (value: unknown) => value as never;
    const cache = open().namespace("default", { codec: text });
    const calls: (() => Promise<unknown>)[] = [
      () => cache.get(invalid(new Uint16Array([321]))),
      () => cache.increment("n", 1.5),
      () => cache.set("k", "v", { ifVersion: invalid("3") }),
      () => cache.set("k", "v", { ttlJitterPct: 0.5 }),
      () => cache.invalidateKeys(invalid("abc")),
      () => cache.getOrLoad("k", invalid(undefined)),
      () => cache.getOrLoadMany(invalid("ab"), async () => []),
      () => open().invalidateTags(invalid(undefined)),
      () => cache.setMany([invalid(null)]),
    ];
    for (const call of calls) expect(await errorCode(call())).toBe("INVALID_ARGUMENT");
    expect(() => open().on(invalid("bogus"), () => {})).toThrow(/one of topology/);
    expect(() => open().session(invalid(5))).toThrow(/must be a string/);
  });

  it("reads and updates TTLs", async () => {
    const [key = "", other = ""] = uniqueKeys("t", "none");
    await items().set(key, "v", { ttl: "10m", ttlJitterPct: 0 });
    const lookup = await items().lookup(key);
    expect(lookup.status === "HIT" && lookup.ttlMs).toBeGreaterThan(590_000);
    expect(await items().touch(key, { ttl: "none" })).toEqual({ touched: true, ttlMs: undefined });
    expect(await items().lookup(key)).toMatchObject({ ttlMs: undefined });
    expect(await items().touch(other)).toEqual({ touched: false, ttlMs: undefined });
  });

  it("removes no TTL by a touch that has none", async () => {
    const [key = ""] = uniqueKeys("session");
    await items().set(key, "v", { ttl: "30m" });
    await expect(items().touch(key)).rejects.toThrow("touch needs a TTL");
    expect(await items().lookup(key)).toMatchObject({ ttlMs: expect.any(Number) });
    await items().set(key, "v");
    expect(await items().touch(key)).toEqual({ touched: true, ttlMs: undefined });
  });

  it("keeps the tags and the TTL in a compare-and-set with `keep`", async () => {
    const [key = "", tag = "", other = ""] = uniqueKeys("cas", "tag", "other");
    const first = await items().set(key, "1", { ttl: "10m", tags: [tag] });
    const second = await items().set(key, "2", { ifVersion: first.version, keep: true });
    const late = await items().set(key, "3", { ifVersion: first.version, keep: true });
    expect([second.stored, late.stored]).toEqual([true, false]);
    const ttlMs = expect.toSatisfy((ms) => ms > 300_000 && ms <= 600_001);
    expect(await items().lookup(key)).toMatchObject({ value: "2", ttlMs });
    await items().invalidateTags([tag]);
    expect((await items().set(key, "4", { ifVersion: second.version, keep: true })).stored).toBe(
      false,
    );

    const { version } = await items().set(key, "5", { ttl: "10m", tags: [tag] });
    await items().set(key, "6", { ifVersion: version, keep: true, tags: [other] });
    await items().invalidateTags([tag]);
    expect(await items().lookup(key)).toMatchObject({ value: "6", ttlMs });
    for (const options of [{}, { ifPresent: true }, { ifVersion: version, ttl: "1m" }]) {
      await expect(items().set(key, "7", { keep: true, ...options })).rejects.toThrow("keep needs");
    }
  });

  it("increments counters", async () => {
    const [key = "", word = ""] = uniqueKeys("n", "w");
    expect(await items().increment(key, 5, { initial: 10 })).toMatchObject({ value: 15 });
    expect(await items().increment(key, -20)).toMatchObject({ value: -5 });
    expect(await items().get(key)).toBe("-5");
    for (const value of ["many", "007", `${Number.MAX_SAFE_INTEGER}`]) {
      await items().set(word, value);
      expect(await errorCode(items().increment(word))).toBe("NOT_AN_INTEGER");
    }
  });

  it("deletes a key and rejects fills that started earlier", async () => {
    const [key = ""] = uniqueKeys("d");
    const missed = await items().lookup(key);
    const loadStamp = missed.status === "MISS" ? missed.loadStamp : 0;
    expect((await items().set(key, "v", { loadStamp })).stored).toBe(true);
    expect(await items().delete(key)).toBe(true);
    expect(await items().delete(key)).toBe(false);
    expect((await items().set(key, "late", { loadStamp })).stored).toBe(false);
    expect(await items().get(key)).toBeUndefined();
  });

  it.each([
    [{}, "new"],
    [{ tags: ["late"] }, "new"],
    [{ ifPresent: true }, "old"],
    [{ ignoreDeletes: true }, "old"],
  ] as const)("after a late stamped set with %j, has the %s value", async (options, expected) => {
    const [key = ""] = uniqueKeys("stamped");
    const missed = await items().lookup(key);
    const loadStamp = missed.status === "MISS" ? missed.loadStamp : 0;
    await items().set(key, "new");
    const { stored } = await items().set(key, "old", { loadStamp, ...options });
    expect([stored, await items().get(key)]).toEqual([expected === "old", expected]);
  });

  it("invalidates by key and by tag", async () => {
    const [a = "", b = "", c = "", tag = ""] = uniqueKeys("a", "b", "c", "tag");
    await items().set(a, "1", { tags: [tag] });
    await items().set(b, "2", { tags: [`${tag}?`] });
    await items().set(c, "3");
    const receipt = await items().invalidateTags([tag]);
    expect(receipt.shards.every((part) => part.outcome === "DONE")).toBe(true);
    await items().invalidateKeys([c]);
    expect(await items().getMany([a, b, c])).toEqual([undefined, "2", undefined]);
    await items().set(a, "again", { tags: [tag] });
    expect(await items().get(a)).toBe("again");
  });

  it("invalidates a tag in all namespaces at once", async () => {
    const [key = "", tag = "", spared = ""] = uniqueKeys("a", "tag", "b");
    const other = open().namespace("other", { codec: text });
    for (const namespace of [items(), other]) {
      await namespace.set(key, "v", { tags: [tag] });
      await namespace.set(spared, "v");
    }
    expect((await open().invalidateTags([])).shards).toEqual([]);
    expect(await other.get(key)).toBe("v");
    const receipt = await open().invalidateTags([tag], { wait: "all" });
    expect(new Set(receipt.shards.map((part) => part.outcome))).toEqual(new Set(["DONE"]));
    expect(receipt.namespaces).toEqual(expect.arrayContaining(["default", "other"]));
    for (const namespace of [items(), other]) {
      expect(await namespace.getMany([key, spared])).toEqual([undefined, "v"]);
    }
    expect(await errorCode(open().invalidateTags([""]))).toBe("INVALID_ARGUMENT");
  });

  it("serves softly invalidated items only to loading reads", async () => {
    const soft = { soft: true };
    const invalidations = [
      (key: string) => items().invalidateKeys([key], soft),
      (key: string) => items().invalidateTags([key], soft),
      (key: string) => open().invalidateTags([key], soft),
      () => items().invalidateAll(soft),
    ];
    for (const invalidate of invalidations) {
      const [key = ""] = uniqueKeys("soft");
      await items().set(key, "old", { tags: [key], grace: 600_000 });
      await invalidate(key);
      expect(await items().get(key)).toBeUndefined();
      expect(await items().getOrLoad(key, () => "new")).toBe("old");
      await eventually(async () => expect(await items().get(key)).toBe("new"));
    }
  });

  it("provides read-your-writes for a session, even across processes", async () => {
    const [key = ""] = uniqueKeys("s");
    const session = open().session();
    await session.namespace("default", { codec: text }).set(key, "mine");
    const next = open().session(session.token);
    expect(await next.namespace("default", { codec: text }).get(key)).toBe("mine");
    expect(await items().get(key, { maxStalenessMs: 500 })).toBe("mine");
    expect(() => open().session("!")).toThrow(CacheError);
    expect(() => open().session("AQ")).toThrow(CacheError);
  });

  it("loads many keys with one call, each once", async () => {
    const keys = uniqueKeys("m1", "m2", "m3");
    await items().set(keys[1] ?? "", "set");
    const requested: string[][] = [];
    const load = async (missing: readonly string[]) => {
      requested.push([...missing]);
      return missing.map((key) => (key === keys[2] ? undefined : key.toUpperCase()));
    };
    const wanted = [...keys, ...keys.slice(0, 1)];
    const expected = [keys[0]?.toUpperCase(), "set", undefined, keys[0]?.toUpperCase()];
    expect(await items().getOrLoadMany(wanted, load)).toEqual(expected);
    expect(await items().getOrLoadMany(wanted, load)).toEqual(expected);
    expect(requested).toEqual([[keys[0], keys[2]]]);
  });

  it("rejects a batch loader result that omits missing keys", async () => {
    const keys = uniqueKeys("a", "b");
    const [, b = ""] = keys;
    const rows = items().getOrLoadMany(keys, () => ["of b"]);
    expect(await errorCode(rows)).toBe("INVALID_ARGUMENT");
    expect(await items().getOrLoadMany(keys, () => [undefined, "of b"])).toEqual([
      undefined,
      "of b",
    ]);
    expect(await items().get(b)).toBe("of b");
  });

  it("returns the right error code for malformed, unknown and aborted requests", async () => {
    const signal = AbortSignal.abort(new Error("enough"));
    expect(await errorCode(items().get(""))).toBe("KEY_TOO_LARGE");
    expect(await errorCode(items().set("k", "v", { ttl: -1 }))).toBe("INVALID_ARGUMENT");
    expect(await errorCode(items().get("k", { readMode: "session" }))).toBe("INVALID_ARGUMENT");
    expect(await errorCode(items().get("k", { signal }))).toBe("DEADLINE_EXCEEDED");
    const message = "aborted by the caller before it was sent";
    const reason = { message, cause: { message: "enough" } };
    await expect(items().get("k", { signal })).rejects.toMatchObject(reason);
    const never = { timeoutMs: Number.NaN };
    expect(await errorCode(items().get("k", never))).toBe("INVALID_ARGUMENT");
    expect(await errorCode(open().invalidateTags(["t"], never))).toBe("INVALID_ARGUMENT");
    const set = items().set("k", "v", { signal });
    await expect(set).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED", outcome: "refused" });
    expect(await errorCode(open().namespace("nope").get("k"))).toBe("UNKNOWN_NAMESPACE");
    expect(await errorCode(open().namespace("no name").get("k"))).toBe("INVALID_ARGUMENT");
  });
}
