// The promises of every cache to an application, be it a cluster or the fake in memory: one
// suite for both. Keys are new in every test, so that it may run again at the same cluster.
import { expect, it, vi } from "vitest";
import {
  type Cache,
  CacheError,
  json,
  type LoadContext,
  type SetOptions,
  text,
} from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";

let runs = 0;
/** Keys that no other test uses. */
const fresh = (...names: string[]): string[] => {
  runs++;
  return names.map((name) => `conformance-${process.pid}-${runs}-${name}`);
};

const code = async (promise: Promise<unknown>): Promise<string> => {
  const error: unknown = await promise.then(
    () => "no error",
    (reason: unknown) => reason,
  );
  return error instanceof CacheError ? error.code : String(error);
};

/**
 * Defines the suite; `open` gives the cache to test, whose namespaces are `default` and `other`.
 * `pass` lets its time pass, if it has a time of its own.
 */
export function cacheConformance(open: () => Cache, pass: (ms: number) => void = () => {}): void {
  const items = () => open().namespace("default", { codec: text });

  it("gives back what was written, and misses what was not", async () => {
    const [a = "", b = ""] = fresh("a", "ü{tag}");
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

  it("translates values by the codec, and copies bytes", async () => {
    const [key = ""] = fresh("user");
    const users = open().namespace("default", { codec: json<{ name: string }>() });
    await users.set(key, { name: "Ada" });
    expect(await users.get(key)).toEqual({ name: "Ada" });
    const raw = await open().namespace("default").get(key);
    expect(raw).toEqual(new Uint8Array(Buffer.from('{"name":"Ada"}')));
    expect(raw?.buffer.byteLength).toBe(raw?.length);
  });

  it("keeps what it was given, whatever the caller does with the bytes then", async () => {
    const keys = fresh(...Array.from({ length: 3000 }, (_, at) => `${at}`));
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

  it("takes a codec that is an object of a class", async () => {
    class Marked {
      readonly #mark = "m:";
      encode(value: string): Uint8Array {
        return Buffer.from(this.#mark + value);
      }
      decode(stored: Uint8Array): string {
        return Buffer.from(stored).toString().slice(this.#mark.length);
      }
    }
    const [key = ""] = fresh("marked");
    const marked = open().namespace("default", { codec: new Marked() });
    await marked.set(key, "one");
    expect(await marked.get(key)).toBe("one");
  });

  it("names what is wrong with the arguments of a call", async () => {
    const wrong = (value: unknown) => value as never;
    const cache = open().namespace("default", { codec: text });
    const calls: (() => Promise<unknown>)[] = [
      () => cache.get(wrong(new Uint16Array([321]))),
      () => cache.increment("n", 1.5),
      () => cache.set("k", "v", { ifVersion: wrong("3") }),
      () => cache.set("k", "v", { ttlJitterPct: 0.5 }),
      () => cache.invalidateKeys(wrong("abc")),
      () => cache.getOrLoad("k", wrong(undefined)),
      () => cache.getOrLoadMany(wrong("ab"), async () => []),
      () => open().invalidateTags(wrong(undefined)),
    ];
    for (const call of calls) expect(await code(call())).toBe("INVALID_ARGUMENT");
    const [pair] = await cache.setMany([wrong(null)]);
    expect(pair).toMatchObject({ code: "INVALID_ARGUMENT" });
    expect(() => open().on(wrong("bogus"), () => {})).toThrow(/one of topology/);
    expect(() => open().session(wrong(5))).toThrow(/must be a string/);
  });

  it("rejects what its codec cannot read, and knows that nothing was changed", async () => {
    const [key = ""] = fresh("broken");
    await items().set(key, "{no");
    const read = open().namespace("default", { codec: json<unknown>() }).get(key);
    await expect(read).rejects.toMatchObject({ code: "INVALID_ARGUMENT", outcome: "refused" });
  });

  it("keeps conditions", async () => {
    const [key = ""] = fresh("c");
    expect((await items().set(key, "0", { ifPresent: true })).stored).toBe(false);
    const { version } = await items().set(key, "1", { ifAbsent: true });
    expect(await items().set(key, "2", { ifAbsent: true })).toMatchObject({
      stored: false,
      version,
    });
    expect((await items().set(key, "3", { ifVersion: version })).stored).toBe(true);
    expect((await items().set(key, "4", { ifVersion: version })).stored).toBe(false);
    // The version that a set reports when it found nothing is none that an item could have.
    expect((await items().set(`${key}?`, "4", { ifVersion: 0 })).stored).toBe(false);
    expect((await items().set(key, "5", { sourceVersion: 7 })).stored).toBe(true);
    expect((await items().set(key, "6", { sourceVersion: 6 })).stored).toBe(false);
    expect(await items().get(key)).toBe("5");
  });

  it("tells and changes expiries", async () => {
    const [key = "", other = ""] = fresh("t", "none");
    await items().set(key, "v", { ttl: "10m", ttlJitterPct: 0 });
    const lookup = await items().lookup(key);
    expect(lookup.status === "HIT" && lookup.ttlMs).toBeGreaterThan(590_000);
    expect(await items().touch(key, { ttl: "none" })).toEqual({ touched: true, ttlMs: undefined });
    expect(await items().lookup(key)).toMatchObject({ ttlMs: undefined });
    expect(await items().touch(other)).toEqual({ touched: false, ttlMs: undefined });
  });

  it("counts", async () => {
    const [key = "", word = ""] = fresh("n", "w");
    expect(await items().increment(key, 5, { initial: 10 })).toMatchObject({ value: 15 });
    expect(await items().increment(key, -20)).toMatchObject({ value: -5 });
    expect(await items().get(key)).toBe("-5");
    for (const value of ["many", "007", `${Number.MAX_SAFE_INTEGER}`]) {
      await items().set(word, value);
      expect(await code(items().increment(word))).toBe("NOT_AN_INTEGER");
    }
  });

  it("deletes, and refuses what was loaded before", async () => {
    const [key = ""] = fresh("d");
    const missed = await items().lookup(key);
    const loadStamp = missed.status === "MISS" ? missed.loadStamp : 0;
    expect((await items().set(key, "v", { loadStamp })).stored).toBe(true);
    expect(await items().delete(key)).toBe(true);
    expect(await items().delete(key)).toBe(false);
    expect((await items().set(key, "late", { loadStamp })).stored).toBe(false);
    expect(await items().get(key)).toBeUndefined();
  });

  it("invalidates by key and by tag", async () => {
    const [a = "", b = "", c = "", tag = ""] = fresh("a", "b", "c", "tag");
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
    const [key = "", tag = "", spared = ""] = fresh("a", "tag", "b");
    const other = open().namespace("other", { codec: text });
    for (const namespace of [items(), other]) {
      await namespace.set(key, "v", { tags: [tag] });
      await namespace.set(spared, "v");
    }
    expect((await open().invalidateTags([])).shards).toEqual([]);
    expect(await other.get(key)).toBe("v");
    const receipt = await open().invalidateTags([tag], { wait: "all" });
    expect(new Set(receipt.shards.map((part) => part.outcome))).toEqual(new Set(["DONE"]));
    for (const namespace of [items(), other]) {
      expect(await namespace.getMany([key, spared])).toEqual([undefined, "v"]);
    }
    expect(await code(open().invalidateTags([""]))).toBe("INVALID_ARGUMENT");
  });

  it("makes stale what is invalidated softly: only who would load it is given it", async () => {
    const soft = { soft: true };
    const ways = [
      (key: string) => items().invalidateKeys([key], soft),
      (key: string) => items().invalidateTags([key], soft),
      (key: string) => open().invalidateTags([key], soft),
      () => items().invalidateAll(soft),
    ];
    for (const invalidate of ways) {
      const [key = ""] = fresh("soft");
      await items().set(key, "old", { tags: [key], graceMs: 600_000 });
      await invalidate(key);
      expect(await items().get(key)).toBeUndefined();
      expect(await items().getOrLoad(key, () => "new")).toBe("old");
      await eventually(async () => expect(await items().get(key)).toBe("new"));
    }
  });

  it("has nothing stale without a grace, or after a hard invalidation", async () => {
    const [both = "", graceless = "", tag = ""] = fresh("both", "graceless", "tag");
    await items().set(both, "old", { tags: [both, tag], graceMs: 600_000 });
    await items().set(graceless, "old", { tags: [tag] });
    await items().invalidateTags([tag], { soft: true });
    await items().invalidateTags([both]);
    expect(await items().getOrLoad(both, () => "new")).toBe("new");
    expect(await items().getOrLoad(graceless, () => "new")).toBe("new");
  });

  it("lets a session read what it wrote, also in the next process", async () => {
    const [key = ""] = fresh("s");
    const session = open().session();
    await session.namespace("default", { codec: text }).set(key, "mine");
    const next = open().session(session.token);
    expect(await next.namespace("default", { codec: text }).get(key)).toBe("mine");
    expect(await items().get(key, { maxStalenessMs: 500 })).toBe("mine");
    expect(() => open().session("!")).toThrow(CacheError);
    expect(() => open().session("AQ")).toThrow(CacheError);
  });

  it("loads what all miss once, whoever asks, and keeps it", async () => {
    const [key = ""] = fresh("l");
    let loads = 0;
    const load = async () => `${++loads}`;
    const callers = Array.from({ length: 5 }, () => items());
    const values = await Promise.all(callers.map((caller) => caller.getOrLoad(key, load)));
    expect(values).toEqual(Array(5).fill("1"));
    expect(await items().get(key)).toBe("1");
  });

  it("loads many keys with one call, each once", async () => {
    const keys = fresh("m1", "m2", "m3");
    await items().set(keys[1] ?? "", "set");
    const asked: string[][] = [];
    const load = async (missing: readonly string[]) => {
      asked.push([...missing]);
      return missing.map((key) => (key === keys[2] ? undefined : key.toUpperCase()));
    };
    const wanted = [...keys, ...keys.slice(0, 1)];
    const expected = [keys[0]?.toUpperCase(), "set", undefined, keys[0]?.toUpperCase()];
    expect(await items().getOrLoadMany(wanted, load)).toEqual(expected);
    expect(await items().getOrLoadMany(wanted, load)).toEqual(expected);
    expect(asked).toEqual([[keys[0], keys[2]]]);
  });

  it("takes no answer of a loader of many that leaves out what there is not", async () => {
    const keys = fresh("a", "b");
    const [, b = ""] = keys;
    const rows = items().getOrLoadMany(keys, () => ["of b"]);
    expect(await code(rows)).toBe("INVALID_ARGUMENT");
    expect(await items().getOrLoadMany(keys, () => [undefined, "of b"])).toEqual([
      undefined,
      "of b",
    ]);
    expect(await items().get(b)).toBe("of b");
  });

  it("remembers that there is no such thing until it is written", async () => {
    const [key = ""] = fresh("none");
    const origin = vi.fn(({ notFound }: LoadContext<string>) => notFound({ ttl: "1m" }));
    const load = () => items().getOrLoad(key, origin);
    expect([await load(), await load()]).toEqual([undefined, undefined]);
    expect(origin).toHaveBeenCalledTimes(1);
    expect(await items().get(key)).toBeUndefined();
    await items().set(key, "there");
    expect(await load()).toBe("there");
  });

  it("stores nothing that an invalidation overtook, and gives it to its own caller", async () => {
    const overtaking = [
      (key: string) => items().delete(key),
      (key: string) => items().set(key, "newer"),
      (key: string) => items().invalidateTags([key]),
    ];
    for (const overtake of overtaking) {
      const [key = ""] = fresh("late");
      const loaded = await items().getOrLoad(key, async ({ setTags }) => {
        setTags([key]);
        await overtake(key);
        return "old";
      });
      expect(loaded).toBe("old");
      expect(await items().get(key)).not.toBe("old");
    }
  });

  it("rejects with the loader's error, after which the next one loads", async () => {
    const [key = ""] = fresh("fails");
    const fails = () => Promise.reject(new Error("no database"));
    await expect(items().getOrLoad(key, fails)).rejects.toThrow("no database");
    expect(await items().getOrLoad(key, () => "good")).toBe("good");
  });

  it("serves what has expired within its grace, and loads it anew", async () => {
    const [key = ""] = fresh("g");
    const options = { ttl: 20, grace: "10m" };
    await items().getOrLoad(key, () => "old", options);
    pass(20);
    await eventually(async () => expect(await items().get(key)).toBeUndefined());
    const fails = () => Promise.reject(new Error("no database"));
    expect(await items().getOrLoad(key, fails, { ...options, softTimeout: "5s" })).toBe("old");
    const load = vi.fn(({ stale }: { stale: string | undefined }) => `${stale}, then new`);
    await eventually(async () => {
      expect(await items().getOrLoad(key, load, { grace: "10m" })).toBe("old, then new");
    });
    expect(load).toHaveBeenCalledTimes(1);
  });

  it("refuses what is out of range, also of a load before it begins", async () => {
    const [key = ""] = fresh("range");
    const tags = Array.from({ length: 17 }, (_, index) => `${index}`);
    const wrong: Pick<SetOptions, "tags" | "ttlJitterPct" | "graceMs">[] = [
      { tags },
      { tags: [""] },
      { tags: ["ü".repeat(129)] },
      { ttlJitterPct: 101 },
      { ttlJitterPct: -1 },
      { graceMs: -1 },
      { graceMs: 0.5 },
    ];
    for (const options of wrong) {
      expect(await code(items().set(key, "v", options))).toBe("INVALID_ARGUMENT");
    }
    expect(await code(items().getOrLoad(key, () => "v", { tags }))).toBe("INVALID_ARGUMENT");
    expect(await items().get(key)).toBeUndefined();
    const allowed = { tags: tags.slice(1), ttlJitterPct: 100, graceMs: 0 };
    expect((await items().set(key, "v", allowed)).stored).toBe(true);
  });

  it("rejects what is malformed, unknown or called off by its code", async () => {
    const signal = AbortSignal.abort(new Error("enough"));
    expect(await code(items().get(""))).toBe("KEY_TOO_LARGE");
    expect(await code(items().set("k", "v", { ttl: -1 }))).toBe("INVALID_ARGUMENT");
    expect(await code(items().get("k", { readMode: "session" }))).toBe("INVALID_ARGUMENT");
    expect(await code(items().get("k", { signal }))).toBe("DEADLINE_EXCEEDED");
    const message = "aborted by the caller before it was sent";
    const reason = { message, cause: { message: "enough" } };
    await expect(items().get("k", { signal })).rejects.toMatchObject(reason);
    const never = { timeoutMs: Number.NaN };
    expect(await code(items().get("k", never))).toBe("INVALID_ARGUMENT");
    expect(await code(open().invalidateTags(["t"], never))).toBe("INVALID_ARGUMENT");
    const set = items().set("k", "v", { signal });
    await expect(set).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED", outcome: "refused" });
    expect(await code(open().namespace("nope").get("k"))).toBe("UNKNOWN_NAMESPACE");
    expect(await code(open().namespace("no name").get("k"))).toBe("INVALID_ARGUMENT");
  });
}
