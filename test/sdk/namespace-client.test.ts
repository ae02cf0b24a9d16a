// The namespace client's argument checks and its state between calls: near cache and sessions.

import { inspect } from "node:util";
import { expect, it, vi } from "vitest";
import { sequence, slot } from "../../src/model/ids.js";
import { SessionToken } from "../../src/model/session-token.js";
import { slotCount } from "../../src/model/slot.js";
import { type CacheError, connect, json, type Session, text } from "../../src/sdk/index.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { warned } from "../../src/sdk/unknown-options.js";
import { eventually } from "../eventually.js";
import { startOneNode } from "../server/one-node.js";

it("rejects invalid codecs, options and keys with an error code", async () => {
  const items = new FakeCache().namespace("default", { codec: json<unknown>() });
  const errorOf = async (call: Promise<unknown>): Promise<string> => {
    const { code, message } = await call.then(
      () => ({ code: "none", message: "" }),
      (error: CacheError) => error,
    );
    return `${code}: ${message}`;
  };
  expect(await errorOf(items.set("k", undefined))).toMatch(/^INVALID_ARGUMENT: .*undefined/);
  expect(await errorOf(items.set("k", 1n))).toMatch(/^INVALID_ARGUMENT: .*BigInt/);
  const quorum = { writeConcern: "quorum" as "insync" };
  expect(await errorOf(items.set("k", 1, quorum))).toMatch(/async, coherent, insync, not "quorum"/);
  expect(await errorOf(items.getOrLoad("k", () => 1, quorum))).toMatch(/^INVALID_ARGUMENT/);
  const nearest = { readMode: "nearest" as "any" };
  expect(await errorOf(items.get("k", nearest))).toMatch(
    /^INVALID_ARGUMENT: readMode must be one of/,
  );
  const none = null as unknown as string;
  expect(await errorOf(items.getOrLoad(none, () => 1))).toMatch(
    /^INVALID_ARGUMENT: a key must be a string/,
  );
});

it("rejects a string in place of a list or options", async () => {
  const items = new FakeCache().namespace("default", { codec: text });
  const invalid = { code: "INVALID_ARGUMENT" };
  const tag = "org:7" as unknown as string[];
  await expect(items.set("k", "v", { tags: tag })).rejects.toMatchObject(invalid);
  await expect(items.getOrLoad("k", () => "v", { tags: tag })).rejects.toMatchObject(invalid);
  await expect(items.invalidateTags(tag)).rejects.toMatchObject(invalid);
  await expect(items.set("k", "v", "EX" as unknown as object)).rejects.toMatchObject(invalid);
  await expect(connect("host:7401" as unknown as object)).rejects.toMatchObject(invalid);
  await expect(connect({ endpoints: tag })).rejects.toMatchObject(invalid);
});

it("warns once of seconds given as milliseconds", async () => {
  // Another test in this process may already have triggered the warning.
  warned.clear();
  using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
  const items = new FakeCache().namespace("default", { codec: text });
  for (let calls = 0; calls < 3; calls++) {
    await items.set("k", "v", { ttl: "50ms", grace: 1 });
    await items.set("k", "v", { ttl: 60 });
  }
  expect(warn.mock.calls.map(([message]) => message)).toEqual([
    'ttl: 60 means 60 milliseconds; write "60s" for seconds',
  ]);
});

it("throws errors that fit on one log line", async () => {
  const cache = new FakeCache();
  cache.refuse("NO_PRIMARY");
  const error: unknown = await cache
    .namespace("default")
    .get("k")
    .catch((reason) => reason);
  expect(inspect(error)).toMatch(/^CacheError: .*{ code: 'NO_PRIMARY', outcome: 'refused', .*}$/);
  expect((error as Error).stack).not.toMatch(/\n/);
});

it("rejects options and values of the wrong type", async () => {
  const items = new FakeCache().namespace("default", { codec: text });
  const invalid = { code: "INVALID_ARGUMENT" };
  const bad = [
    null,
    { timeoutMs: 0 },
    { signal: new AbortController() },
    { onRetry: "log" },
  ] as unknown as object[];
  for (const options of bad) {
    await expect(items.get("k", options)).rejects.toMatchObject(invalid);
    await expect(items.set("k", "v", options)).rejects.toMatchObject(invalid);
    await expect(items.invalidateKeys(["k"], options)).rejects.toMatchObject(invalid);
  }
  const all = { wait: "ALL" as "all" };
  await expect(items.invalidateTags(["t"], all)).rejects.toThrow(
    /wait must be one of .*, all, not "ALL"/,
  );
  await expect(items.set("k", 5 as unknown as string)).rejects.toMatchObject(invalid);
  await expect(items.getMany("abc" as unknown as string[])).rejects.toMatchObject(invalid);
  const wide = new FakeCache().namespace("default");
  const value = new Uint16Array(2) as unknown as Uint8Array;
  await expect(wide.set("k", value)).rejects.toMatchObject(invalid);
});

it("uses bytes for a namespace whose options have no codec", async () => {
  const cache = new FakeCache();
  for (const source of [cache, cache.session()]) {
    const items = source.namespace<Uint8Array>("default", {} as never);
    await items.set("a", Uint8Array.of(7));
    expect([...((await items.get("a")) ?? [])]).toEqual([7]);
  }
});

it.each(["set", "setMany"])("%s with `orDelete` deletes only a reloadable value", async (call) => {
  await using node = await startOneNode();
  await using client = await connect({ endpoints: [node.address] });
  await client.admin.createNamespace("carts", { eviction: "none" });
  await eventually(() => expect(client.map.rules.has("carts")).toBe(true));
  const large = "x".repeat(9_000_000);
  const results: Record<string, unknown> = {};
  for (const name of ["default", "carts"]) {
    const items = client.namespace(name, { codec: text });
    await items.set("a", "old");
    const errorOf = (options: object) =>
      call === "set"
        ? items.set("a", large, options).catch(String)
        : items.setMany([["a", large]], options).catch(String);
    const plain = [await errorOf({}), await items.get("a")];
    results[name] = [...plain, await errorOf({ orDelete: true }), await items.get("a")];
    await items.set("a", "old");
    const options = { orDelete: true, ifPresent: true };
    expect(await errorOf(options), "the old value may be wanted").not.toMatch(/old/);
    expect(await items.get("a")).toBe("old");
    expect(await items.set("a", "new", options).catch(String)).toMatch(/combined with a cond/);
  }
  const tooLarge = /at most 8388608 are allowed$/;
  const removed = /are allowed; the old value was removed$/;
  const cached = /are allowed; the old value was kept, since the cache may have the only copy$/;
  expect(results).toEqual({
    default: [expect.stringMatching(tooLarge), "old", expect.stringMatching(removed), undefined],
    carts: [expect.stringMatching(tooLarge), "old", expect.stringMatching(cached), "old"],
  });
});

it("keeps the writes of two processes with the same clientId separate", async () => {
  await using node = await startOneNode();
  const { address } = node;
  for (const expected of [1, 2]) {
    await using client = await connect({ endpoints: [address], clientId: "billing" });
    const items = client.namespace("default", { codec: text });
    expect((await items.increment("count")).value).toBe(expected);
    const { node: servedBy } = await items.lookup("count");
    expect(servedBy).not.toBe("");
  }
});

it("adds one abort listener for a read of thousands of keys", async () => {
  const items = new FakeCache().namespace("default", { codec: text });
  const warnings: unknown[] = [];
  const warn = (warning: unknown): void => void warnings.push(warning);
  process.on("warning", warn);
  const keys = Array.from({ length: 5000 }, (_, at) => `k${at}`);
  await items.setMany(keys.map((key) => [key, key] as const));
  const { signal } = new AbortController();
  expect(await items.getMany(keys, { signal })).toEqual(keys);
  process.off("warning", warn);
  expect(warnings).toEqual([]);
});

it("records the positions of reads and invalidations in a session", async () => {
  await using node = await startOneNode();
  await using client = await connect({ endpoints: [node.address] });
  await client.namespace("default", { codec: text }).set("k", "v");
  const items = (session: Session) => session.namespace("default", { codec: text });
  const tokenAfter = async (use: (session: Session) => Promise<unknown>): Promise<string> => {
    const session = client.session();
    await use(session);
    return session.token;
  };
  const expected = await tokenAfter((session) => items(session).get("k"));
  expect(expected).not.toBe("");
  const reads = [
    (session: Session) => items(session).get("k", { readMode: "linearizable" }),
    (session: Session) => items(session).get("k", { maxStalenessMs: 1000 }),
    (session: Session) => items(session).get("k", { readMode: "bounded", maxStalenessMs: 1000 }),
    (session: Session) => items(session).getOrLoad("k", () => "loaded"),
    (session: Session) => items(session).getOrLoadMany(["k"], () => ["loaded"]),
  ];
  for (const read of reads) expect(await tokenAfter(read)).toBe(expected);
  expect(await tokenAfter((session) => items(session).invalidateKeys(["k"]))).not.toBe("");
  const linearizable = { readMode: "linearizable" } as const;
  expect(await tokenAfter((session) => items(session).get("k", linearizable))).not.toBe("");
});

it("reports lost writes to a session once, and then continues", async () => {
  await using node = await startOneNode();
  await using client = await connect({ endpoints: [node.address] });
  await client.namespace("default", { codec: text }).set("k", "what there is");
  const seen = new SessionToken();
  const newerThanAll = sequence(Number.MAX_SAFE_INTEGER);
  seen.observe({ lo: slot(0), hi: slot(slotCount - 1) }, newerThanAll);
  const session = client.session(Buffer.from(seen.bytes()).toString("base64url"));
  const items = session.namespace("default", { codec: text });
  await expect(items.get("k")).rejects.toMatchObject({ code: "WRITE_LOST" });
  expect(await items.get("k")).toBe("what there is");
  expect(await items.get("k")).toBe("what there is");
});

it("serves multi-key reads from the near cache and replaces undecodable entries", async () => {
  await using node = await startOneNode();
  const endpoints = [node.address];
  await using client = await connect({ endpoints, near: { maxBytes: "1mb" } });
  const items = client.namespace("default", { codec: json<string>() });
  const load = vi.fn((keys: readonly string[]) => keys);
  await client.namespace("default", { codec: text }).set("a", "{");
  expect(await items.getOrLoadMany(["a", "b"], load)).toEqual(["a", "b"]);
  await eventually(async () => {
    const before = client.near?.hits ?? 0;
    expect(await items.getOrLoadMany(["a", "b"], load)).toEqual(["a", "b"]);
    expect(client.near?.hits).toBe(before + 2);
  });
  expect(load).toHaveBeenCalledTimes(1);
});

it("validates keys and options even when the near cache could serve the read", async () => {
  await using node = await startOneNode();
  await using client = await connect({ endpoints: [node.address], near: { maxBytes: "1mb" } });
  const items = client.namespace("default");
  const invalid = { code: "INVALID_ARGUMENT" };
  await expect(items.get(5 as unknown as string)).rejects.toMatchObject(invalid);
  await expect(items.lookup("k", null as unknown as object)).rejects.toMatchObject(invalid);
});

it("loads once for a thousand independent callers", async () => {
  await using node = await startOneNode();
  const endpoints = [node.address];
  await using one = await connect({ endpoints });
  await using other = await connect({ endpoints });
  const load = vi.fn(async () => "v");
  const calls = Array.from({ length: 1000 }, (_, at) => {
    const client = at % 2 === 0 ? one : other;
    return client.namespace("default", { codec: text }).getOrLoad("k", load);
  });
  expect(new Set(await Promise.all(calls))).toEqual(new Set(["v"]));
  expect(load).toHaveBeenCalledTimes(1);
});
