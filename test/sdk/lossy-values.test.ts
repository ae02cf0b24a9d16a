// Values and durations that would be stored with another meaning are rejected, by both clients.
import { runInNewContext } from "node:vm";
import session from "express-session";
import fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { anyValue } from "../../src/adapters/any-value.js";
import { cached } from "../../src/adapters/query/cached.js";
import { sessionStore } from "../../src/adapters/session.js";
import * as edge from "../../src/sdk/fetch.js";
import * as sdk from "../../src/sdk/index.js";
import { FakeCache } from "../../src/sdk/testing.js";

class Empty {}

const emptied: [string, unknown][] = [
  ["Set", new Set(["eve"])],
  ["Set", runInNewContext("new Set([1])")],
  ["Map", new Map([["eve", 1]])],
  ["Error", new RangeError("no such row")],
  ["Error", Object.assign(new Error("no such row"), { code: undefined, retry() {} })],
  ["Promise", Promise.resolve(1)],
  ["RegExp", /a/],
  ["Response", new Response("body")],
  ["ArrayBuffer", new ArrayBuffer(1)],
  ["Generator", (function* () {})()],
];
const positions = (part: unknown): unknown[] => [
  part,
  [{}, part],
  { a: { b: [part] } },
  { toJSON: () => ({ part }) },
];

describe.each([
  ["the SDK", sdk],
  ["holdfast/fetch", edge],
])("the codecs of %s", (_name, { json, text }) => {
  it.each(emptied)("reject a %s wherever it is", (type, part) => {
    for (const value of positions(part)) {
      expect(() => json().encode(value)).toThrow(`cannot serialize ${type} as JSON`);
    }
  });

  it("accept what JSON keeps", () => {
    const converted = Object.assign(new Set([1]), { toJSON: () => [1] });
    const others = [new Empty(), Object.create(null), runInNewContext("({})"), "{}", [], Object(1)];
    const check = (part: unknown): void => {
      const value = { empty: {}, part };
      expect(Buffer.from(json().encode(value)).toString()).toBe(JSON.stringify(value));
    };
    for (const part of [converted, new Date(0), Buffer.alloc(0), ...others]) check(part);
    for (const part of [new Set(), new Map()]) check(part);
    check([{ toJSON: (key: string) => key.toUpperCase() }]);
    // Database drivers attach metadata to their arrays of rows, which JSON omits.
    const rows = [{}];
    check(Object.assign(rows, { columns: new Map([["id", 1]]), query: { rows } }));
    fc.assert(fc.property(fc.jsonValue(), check), { seed: 1 });
  });

  it("decode exactly the bytes that are UTF-8", () => {
    const pieces = [[0x61], [0xf5], [0xc3], [0xa9], [0xef, 0xbf, 0xbd], [0xed, 0xa0, 0x80]];
    const check = (parts: number[][]): void => {
      const stored = Buffer.from([0x22, ...parts.flat(), 0x22]);
      const isText = Buffer.from(stored.toString()).equals(stored);
      const frame = Buffer.concat([Buffer.of(0xff), stored, Buffer.of(0xff)]);
      for (const { decode, decodeRange } of [text, json<string>()]) {
        const reads = [() => decode(stored)];
        if (decodeRange) reads.push(() => decodeRange(frame, 1, frame.length - 1));
        for (const read of reads) {
          if (isText) expect(read()).toContain(stored.toString().slice(1, -1));
          else expect(read).toThrow(TypeError);
        }
      }
      expect(anyValue.decode(stored)).toBe(isText ? stored.toString() : undefined);
    };
    fc.assert(fc.property(fc.array(fc.constantFrom(...pieces), { maxLength: 4 }), check), {
      seed: 1,
    });
  });
});

it.each([1n, new Set(["eve"])])("returns a loaded %o without storing it", async (part) => {
  const cache = new FakeCache();
  const troubles: string[] = [];
  cache.on("loadTrouble", ({ what }) => void troubles.push(what));
  const items = cache.namespace("default", { codec: sdk.json() });
  expect(await items.getOrLoad("k", () => ({ part }))).toEqual({ part });
  expect(await items.get("k")).toBeUndefined();
  expect(troubles).toEqual(["not-stored"]);
});

it("keeps a session that has such a part, as express-session's own store does", async () => {
  const store = sessionStore(session, new FakeCache());
  const data = { cookie: { originalMaxAge: null }, user: "ada", flash: [new Error("no")] };
  await new Promise((resolve) => store.set("id", data, resolve));
  const stored = await new Promise((resolve) => store.get("id", (_, one) => resolve(one)));
  expect(stored).toMatchObject({ user: "ada", flash: [{}] });
});

it("rejects an entry of setMany with options of its own, instead of dropping its TTL", async () => {
  const items = new FakeCache().namespace("default", { codec: sdk.text });
  const entry = ["k", "v", { ttl: "1m" }] as unknown as [string, string];
  await expect(items.setMany([entry])).rejects.toThrow("pass options after the entries");
  expect(await items.get("k")).toBeUndefined();
});

it("loads a compressed value again after a rollback to the codec text", async () => {
  const cache = new FakeCache();
  const page = "<p>Lamp</p>".repeat(200);
  await cache.namespace("default", { codec: sdk.compressed(sdk.text) }).set("home", page);
  const items = cache.namespace("default", { codec: sdk.text });
  await expect(items.get("home")).rejects.toThrow("not valid UTF-8");
  expect(await items.getOrLoad("home", () => page)).toBe(page);
});

describe("a duration", () => {
  const fetch = vi.fn();
  const cache = new FakeCache();
  const items = cache.namespace("default");
  const viaFetch = edge.connect({ endpoints: ["http://127.0.0.1:1"], fetch }).namespace("default");
  const load = () => new Uint8Array(1);
  const ofItems = (given: string | number) =>
    [items, viaFetch].flatMap((one) =>
      ["ttl", "grace"].flatMap((name) => [
        () => one.set("k", "v", { [name]: given }),
        () => one.getOrLoad("k", load, { [name]: given }),
      ]),
    );

  it.each(["3600", "1M"])("of %j is rejected wherever it is given", async (given) => {
    const timeouts = ["softTimeout", "hardTimeout", "cacheTimeout", "outageTtl"];
    const calls = [
      ...ofItems(given),
      ...[items, viaFetch].flatMap((one) =>
        timeouts.map((name) => () => one.getOrLoad("k", load, { [name]: given })),
      ),
      () => items.getOrLoad("k", load, { ttl: () => given }),
      () => items.touch("k", { ttl: given }),
      () => items.limit("k", { max: 1, per: given }),
      () => items.lock("k", load, { wait: given }),
      () => sdk.connect({ outageTtl: given }),
      () => cached(async () => 1, { ttl: given }),
      async () => sessionStore(session, cache, { ttl: given }),
      async () => cache.advance(given),
    ];
    for (const call of calls) await expect(call(), `${call}`).rejects.toThrow(`"${given}"`);
    expect(fetch).not.toHaveBeenCalled();
  });

  it("is not a point in time", async () => {
    for (const call of ofItems(Date.now() + 60_000)) {
      await expect(call()).rejects.toThrow("is a point in time");
    }
    // The session store passes on whatever lifetime a cookie has.
    expect(await items.set("cookie", "v", { ttl: `${Date.now()}ms` })).toMatchObject({
      stored: true,
    });
  });

  it("may be a zero without a unit, or any round number of years", async () => {
    for (const years of [20, 50, 100, Number.POSITIVE_INFINITY]) {
      await items.set("long", "v", { ttl: years * 365 * 86_400_000, grace: "0" });
      expect(await items.lookup("long")).toMatchObject({ ttlMs: 3650 * 86_400_000 });
    }
  });
});
