// The behaviour that the SDK, the fetch client and FakeCache have in common. cache.ts adds the
// operations that the fetch client lacks.
import { expect, it, vi } from "vitest";
import { limits } from "../../src/model/limits.js";
import type * as fetchClient from "../../src/sdk/fetch.js";
import {
  CacheError,
  type Codec,
  type LoadContext,
  type LoadStatus,
  type SetOptions,
} from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";

type Items<Value> = Pick<
  fetchClient.FetchNamespace<Value>,
  "get" | "set" | "delete" | "getOrLoad" | "invalidateTags"
>;
type Client = Pick<fetchClient.FetchCache, "invalidateTags"> & {
  namespace(name: string): Items<Uint8Array>;
  namespace<Value>(name: string, options: { readonly codec: Codec<Value> }): Items<Value>;
};

let runs = 0;
/** Keys that no other test uses. */
export const uniqueKeys = (...names: string[]): string[] => {
  runs++;
  return names.map((name) => `conformance-${process.pid}-${runs}-${name}`);
};

export const errorCode = async (promise: Promise<unknown>): Promise<string> => {
  const error: unknown = await promise.then(
    () => "no error",
    (reason: unknown) => reason,
  );
  return error instanceof CacheError ? error.code : String(error);
};

/** Defines the suite for a client and its codecs. `advance` advances a fake clock. */
export function clientConformance(
  open: () => Client,
  { json, text }: Pick<typeof fetchClient, "json" | "text">,
  advance: (ms: number) => void = () => {},
): void {
  const items = () => open().namespace("default", { codec: text });

  it("encodes values with the codec and copies bytes", async () => {
    const [key = ""] = uniqueKeys("user");
    const users = open().namespace("default", { codec: json<{ name: string }>() });
    await users.set(key, { name: "Ada" });
    expect(await users.get(key)).toEqual({ name: "Ada" });
    const raw = await open().namespace("default").get(key);
    expect(raw).toEqual(new Uint8Array(Buffer.from('{"name":"Ada"}')));
    expect(raw?.buffer.byteLength).toBe(raw?.length);
  });

  it("accepts a class instance as a codec", async () => {
    class Marked {
      readonly #mark = "m:";
      encode(value: string): Uint8Array {
        return Buffer.from(this.#mark + value);
      }
      decode(stored: Uint8Array): string {
        return Buffer.from(stored).toString().slice(this.#mark.length);
      }
    }
    const [key = ""] = uniqueKeys("marked");
    const marked = open().namespace("default", { codec: new Marked() });
    await marked.set(key, "one");
    expect(await marked.get(key)).toBe("one");
  });

  it("rejects undecodable values and reports that nothing changed", async () => {
    const [key = ""] = uniqueKeys("broken");
    await items().set(key, "{no");
    const read = open().namespace("default", { codec: json<unknown>() }).get(key);
    await expect(read).rejects.toMatchObject({ code: "INVALID_ARGUMENT", outcome: "refused" });
  });

  it("enforces write conditions", async () => {
    const [key = ""] = uniqueKeys("c");
    expect((await items().set(key, "0", { ifPresent: true })).stored).toBe(false);
    const { version } = await items().set(key, "1", { ifAbsent: true });
    expect(await items().set(key, "2", { ifAbsent: true })).toMatchObject({
      stored: false,
      version,
    });
    expect((await items().set(key, "3", { ifVersion: version })).stored).toBe(true);
    expect((await items().set(key, "4", { ifVersion: version })).stored).toBe(false);
    // A set that finds no item reports a version that no item can have.
    expect((await items().set(`${key}?`, "4", { ifVersion: 0 })).stored).toBe(false);
    expect((await items().set(key, "5", { sourceVersion: 7 })).stored).toBe(true);
    expect((await items().set(key, "6", { sourceVersion: 6 })).stored).toBe(false);
    expect(await items().get(key)).toBe("5");
  });

  it.each([{ grace: "10m" }, { grace: 600_000 }])("takes %j in sets and loads", async (grace) => {
    const [written = "", loaded = "", tag = ""] = uniqueKeys("written", "loaded", "tag");
    await items().set(written, "old", { tags: [tag], ...grace });
    await items().getOrLoad(loaded, () => "old", { tags: [tag], ...grace });
    await items().invalidateTags([tag], { soft: true });
    const fails = () => Promise.reject(new Error("no database"));
    for (const key of [written, loaded]) {
      expect(await items().getOrLoad(key, fails, { softTimeout: "5s" })).toBe("old");
    }
  });

  it("serves nothing stale without a grace period or after a hard invalidation", async () => {
    const [both = "", graceless = "", tag = ""] = uniqueKeys("both", "graceless", "tag");
    await items().set(both, "old", { tags: [both, tag], grace: 600_000 });
    await items().set(graceless, "old", { tags: [tag] });
    await items().invalidateTags([tag], { soft: true });
    await items().invalidateTags([both]);
    expect(await items().getOrLoad(both, () => "new")).toBe("new");
    expect(await items().getOrLoad(graceless, () => "new")).toBe("new");
  });

  it("coalesces concurrent misses into one load and caches the result", async () => {
    const [key = ""] = uniqueKeys("l");
    let loads = 0;
    const load = async () => `${++loads}`;
    const callers = Array.from({ length: 5 }, () => items());
    const values = await Promise.all(callers.map((caller) => caller.getOrLoad(key, load)));
    expect(values).toEqual(Array(5).fill("1"));
    expect(await items().get(key)).toBe("1");
  });

  it("caches a negative result until the key is written", async () => {
    const [key = ""] = uniqueKeys("none");
    const origin = vi.fn(({ notFound }: LoadContext<string>) => notFound({ ttl: "1m" }));
    const load = () => items().getOrLoad(key, origin);
    expect([await load(), await load()]).toEqual([undefined, undefined]);
    expect(origin).toHaveBeenCalledTimes(1);
    expect(await items().get(key)).toBeUndefined();
    await items().set(key, "there");
    expect(await load()).toBe("there");
  });

  it("returns but does not store a value invalidated during its load", async () => {
    const racingWrites = [
      (key: string) => items().delete(key),
      (key: string) => items().set(key, "newer"),
      (key: string) => items().invalidateTags([key]),
    ];
    for (const race of racingWrites) {
      const [key = ""] = uniqueKeys("late");
      const loaded = await items().getOrLoad(key, async ({ setTags }) => {
        setTags([key]);
        await race(key);
        return "old";
      });
      expect(loaded).toBe("old");
      expect(await items().get(key)).not.toBe("old");
    }
  });

  it("rejects with the loader's error and lets the next caller load", async () => {
    const [key = ""] = uniqueKeys("fails");
    const fails = () => Promise.reject(new Error("no database"));
    await expect(items().getOrLoad(key, fails)).rejects.toThrow("no database");
    expect(await items().getOrLoad(key, () => "good")).toBe("good");
  });

  it("serves an expired value during its grace period and reloads it", async () => {
    const [key = ""] = uniqueKeys("g");
    const options = { ttl: 20, grace: "10m" };
    await items().getOrLoad(key, () => "old", options);
    advance(20);
    await eventually(async () => expect(await items().get(key)).toBeUndefined());
    const fails = () => Promise.reject(new Error("no database"));
    expect(await items().getOrLoad(key, fails, { ...options, softTimeout: "5s" })).toBe("old");
    const load = vi.fn(({ stale }: { stale: string | undefined }) => `${stale}, then new`);
    await eventually(async () => {
      expect(await items().getOrLoad(key, load, { grace: "10m" })).toBe("old, then new");
    });
    expect(load).toHaveBeenCalledTimes(1);
  });

  it("rejects out-of-range arguments, before starting any load", async () => {
    const [key = ""] = uniqueKeys("range");
    const tags = Array.from({ length: limits.tagsPerItemMax + 1 }, (_, index) => `${index}`);
    const wrong: Pick<SetOptions, "tags" | "ttlJitterPct" | "grace">[] = [
      { tags },
      { tags: [""] },
      { tags: ["ü".repeat(129)] },
      { ttlJitterPct: 101 },
      { ttlJitterPct: -1 },
      { grace: -1 },
      { grace: 0.5 },
    ];
    for (const options of wrong) {
      expect(await errorCode(items().set(key, "v", options))).toBe("INVALID_ARGUMENT");
    }
    expect(await errorCode(items().getOrLoad(key, () => "v", { tags }))).toBe("INVALID_ARGUMENT");
    expect(await items().get(key)).toBeUndefined();
    const allowed = { tags: tags.slice(1), ttlJitterPct: 100, grace: 0 };
    expect((await items().set(key, "v", allowed)).stored).toBe(true);
  });

  it.each(["", "\ufeffname;city", "\0\r\n", "grüße 🌍"])(
    "stores, invalidates and deletes %j",
    async (value) => {
      const [key = ""] = uniqueKeys(value);
      const tags = [key, "t".repeat(limits.tagBytesMax)];
      await items().set(key, value, { tags, ttl: Number.POSITIVE_INFINITY });
      expect(await items().get(key)).toBe(value);
      await open().invalidateTags([key]);
      expect(await items().get(key)).toBeUndefined();
      expect(await items().getOrLoad(key, () => value)).toBe(value);
      expect([await items().delete(key), await items().delete(key)]).toEqual([true, false]);
    },
  );

  it("calls a failing loader once for concurrent callers", async () => {
    const [key = ""] = uniqueKeys("stampede");
    const cache = items();
    const load = vi.fn(() => Promise.reject(new Error("no database")));
    const calls = Array.from({ length: 20 }, () => errorCode(cache.getOrLoad(key, load)));
    expect(await Promise.all(calls)).toEqual(Array(20).fill("Error: no database"));
    expect(load).toHaveBeenCalledTimes(1);
  });

  it("waits for a fresh value until softTimeout, and then returns the stale one", async () => {
    const [key = ""] = uniqueKeys("soft");
    const options = { tags: [key], grace: "10m", hardTimeout: "1m" };
    const reload = async (load: () => Promise<string>, softTimeout: string) => {
      await items().invalidateTags([key], { soft: true });
      return items().getOrLoad(key, load, { ...options, softTimeout });
    };
    await items().getOrLoad(key, () => "first", options);
    expect(await reload(async () => "second", "1m")).toBe("second");
    let finish = (_value: string): void => {};
    const slow = new Promise<string>((resolve) => {
      finish = resolve;
    });
    expect(await reload(() => slow, "5ms")).toBe("second");
    finish("third");
    await eventually(async () => expect(await items().get(key)).toBe("third"));
  });

  it("releases the lease of a value that cannot be stored", async () => {
    const [key = ""] = uniqueKeys("unstorable");
    const options = { hardTimeout: "1m", tags: () => ["t".repeat(limits.tagBytesMax + 1)] };
    await errorCode(items().getOrLoad(key, () => "bad", options));
    expect(await items().getOrLoad(key, () => "good")).toBe("good");
  });

  it("reports whether a result was loaded, a hit or stale", async () => {
    const [key = ""] = uniqueKeys("status");
    const statuses: LoadStatus[] = [];
    const onStatus = (status: LoadStatus, of: unknown) =>
      void (of === key && statuses.push(status));
    const options = { tags: [key], grace: "10m", softTimeout: "1m", onStatus };
    await items().getOrLoad(key, () => "old", options);
    await items().getOrLoad(key, () => "unused", options);
    await items().invalidateTags([key], { soft: true });
    await items().getOrLoad(key, () => "new", options);
    await items().invalidateTags([key], { soft: true });
    await items().getOrLoad(key, () => Promise.reject(new Error("no database")), options);
    expect(statuses).toEqual(["LOADED", "HIT", "LOADED", "STALE"]);
  });

  it.each([false, true])("calls an overtaken load stale (soft: %s)", async (soft) => {
    const [key = ""] = uniqueKeys("overtaken");
    let loads = 0;
    const loader = async () => {
      if (++loads > 1) return "new";
      await items().invalidateTags([key], { soft });
      return "old";
    };
    const call = async () => {
      const statuses: LoadStatus[] = [];
      const onStatus = (status: LoadStatus) => void statuses.push(status);
      return `${await items().getOrLoad(key, loader, { tags: [key], onStatus })} ${statuses}`;
    };
    const results = await Promise.all([call(), call(), call()]);
    expect(results).toContain("old STALE");
    for (const result of results) expect(["old STALE", "new LOADED", "new HIT"]).toContain(result);
  });

  it.each([20.5, 0, -3000, "0s"])("computes the TTL %j from the value", async (short) => {
    const [brief = "", lasting = ""] = uniqueKeys("brief", "lasting");
    const ttl = (value: string) => (value === brief ? short : "1h");
    for (const key of [lasting, brief])
      expect(await items().getOrLoad(key, () => key, { ttl })).toBe(key);
    advance(20);
    await eventually(async () => expect(await items().get(brief)).toBeUndefined());
    expect(await items().get(lasting)).toBe(lasting);
    const invalid = items().getOrLoad(brief, () => "v", { ttl: () => Number.NaN });
    expect(await errorCode(invalid)).toBe("INVALID_ARGUMENT");
  });

  it("returns null, but caches it only for the negative TTL and without grace", async () => {
    const [key = ""] = uniqueKeys("null");
    const users = open().namespace("default", { codec: json<{ org: string }>() });
    const options = {
      ttl: "1h",
      grace: "1h",
      softTimeout: 0,
      tags: ({ org }: { org: string }) => [org],
    };
    const noRow = () => null as never;
    for (let call = 0; call < 2; call++)
      expect(await users.getOrLoad(key, noRow, options)).toBeNull();
    advance(1000);
    await eventually(async () => expect(await users.get(key)).toBeUndefined());
    expect(await users.getOrLoad(key, () => ({ org: "7" }), options)).toEqual({ org: "7" });
    expect(await users.getOrLoad(`${key}?`, noRow, { ttl: ({ org }) => org })).toBeNull();
  });

  it.each([20, limits.tagsPerItemMax])(
    "caches a list with %i tags, each given twice",
    async (count) => {
      const rows = uniqueKeys(...Array.from({ length: count }, (_, at) => `${at}`));
      const tags = rows.map((row) => row.padEnd(limits.tagBytesMax, "."));
      const [key = ""] = rows;
      await items().getOrLoad(key, () => "list", { tags: () => [...tags, ...tags] });
      expect(await items().get(key)).toBe("list");
      await items().invalidateTags(tags.slice(-1));
      expect(await items().get(key)).toBeUndefined();
    },
  );

  it("returns the same types on a miss as on a hit", async () => {
    const [key = ""] = uniqueKeys("types");
    const rows = open().namespace("default", { codec: json<unknown>() });
    for (let call = 0; call < 2; call++) {
      const row = await rows.getOrLoad(key, () => ({ at: new Date(0), none: undefined }));
      expect(row).toStrictEqual({ at: "1970-01-01T00:00:00.000Z" });
    }
  });

  it("replaces a value that its codec cannot decode", async () => {
    const [key = ""] = uniqueKeys("undecodable");
    await items().set(key, "{");
    const numbers = open().namespace("default", { codec: json<number>() });
    expect(await numbers.getOrLoad(key, () => 1)).toBe(1);
    expect(await numbers.get(key)).toBe(1);
  });

  it("has no effect if an argument is invalid or the call is already aborted", async () => {
    const [key = ""] = uniqueKeys("invalid");
    const load = vi.fn(() => "v");
    const calls = [
      () => items().set(`${key}\ud800`, "v"),
      () => items().set(key, "\ud800"),
      () => items().set(key, "v", { ifVersion: -1 }),
      () => items().set(key, "v", { timeoutMs: Number.NaN }),
      () => open().namespace("default", { codec: json() }).set(key, 1n),
      () => items().getOrLoad(key, undefined as never),
      ...[{ ttl: 0 }, { softTimeout: "soon" }, { ttlJitterPct: 101 }, { tags: [""] }].map(
        (options) => () => items().getOrLoad(key, load, options),
      ),
    ];
    for (const call of calls) expect(await errorCode(call()), `${call}`).toBe("INVALID_ARGUMENT");
    const signal = AbortSignal.abort(new Error("enough"));
    await expect(items().getOrLoad(key, load, { signal })).rejects.toThrow("enough");
    await expect(items().set(key, "v", { signal })).rejects.toMatchObject({ outcome: "refused" });
    expect(await items().get(key)).toBeUndefined();
    expect(load).not.toHaveBeenCalled();
  });
}
