// Lazy clients and replayed invalidations, against a real node behind a port that can be closed.
import { createRequire } from "node:module";
import session from "express-session";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { ItemSource } from "../../../src/adapters/item-source.js";
import { KeyvHoldfast } from "../../../src/adapters/keyv.js";
import { sessionStore } from "../../../src/adapters/session.js";
import { IdentitySource } from "../../../src/model/identity-source.js";
import { OperationRun } from "../../../src/sdk/call/operation-run.js";
import {
  type CacheClient,
  CacheError,
  type ClientEvents,
  type ConnectOptions,
  connect,
  text,
} from "../../../src/sdk/index.js";
import { Invalidator, sharedRound } from "../../../src/sdk/invalidator.js";
import { eventually } from "../../eventually.js";
import { type SecureNode, startSecureNode } from "../../security/secure-node.js";
import { Forwarder } from "../forwarder.js";

let secure: SecureNode;
let token: string;
let port: Forwarder;
let warnings: string[];

const direct = (name: string) => secure.admin.namespace(name, { codec: text });
const briefly = { timeoutMs: 30 };
const isQueued = (call: Promise<unknown>) =>
  call.then(
    () => "succeeded",
    (error: CacheError) => error.queued === true,
  );

function connectLazily(options: ConnectOptions = {}): Promise<CacheClient> {
  const tls = { ca: secure.authority.ca };
  const target = { endpoints: [port.address], endpointsOnly: true, timeoutMs: 60_000 };
  return connect({ lazy: true, tls, token, ...target, ...options });
}

async function recover(client: CacheClient): Promise<void> {
  await port.set(secure.node.address);
  await eventually(() => client.namespace("default").get("any"));
}

beforeAll(async () => {
  secure = await startSecureNode();
  const { admin } = secure.admin;
  const settings = { rows: {}, kept: { eviction: "none" }, single: { one_slot: "true" } };
  for (const [name, config] of Object.entries(settings))
    await admin.createNamespace(name, { max_bytes: "1mb", ...config });
  await admin.users.create("app", [{ role: "writer", namespaces: "*" }]);
  ({ token } = await admin.users.newToken("app"));
});
beforeEach(async () => {
  port = await Forwarder.start();
  warnings = [];
  vi.spyOn(process, "emitWarning").mockImplementation((one) => void warnings.push(`${one}`));
});
afterEach(() => {
  port[Symbol.dispose]();
  vi.restoreAllMocks();
});
afterAll(() => secure?.[Symbol.asyncDispose]());

it("starts without the cache, and reports its status", async () => {
  const client = await connectLazily();
  const statuses = [client.status];
  client.on("status", ({ status }) => statuses.push(status));
  const rows = client.namespace("rows", { codec: text });
  expect(await rows.getOrLoad("lazy", () => "database")).toBe("database");
  await expect(rows.get("lazy")).rejects.toMatchObject({ code: "NO_PRIMARY", retryable: true });
  await recover(client);
  await rows.getOrLoad("lazy", () => "cached");
  await eventually(async () => expect(await direct("rows").get("lazy")).toBe("cached"));
  await client.close();
  expect(statuses).toEqual(["connecting", "unavailable", "ready", "closed"]);
});

it("reports a wrong token or certificate", async () => {
  await port.set(secure.node.address);
  await using client = await connectLazily({ token: `${token.slice(0, -8)}AAAAAAAA` });
  const load = () => client.namespace("rows").getOrLoad("k", () => undefined);
  await eventually(() => expect(load()).rejects.toMatchObject({ code: "UNAUTHENTICATED" }));
  await using _ = await connectLazily({ tls: true });
  await eventually(() => expect(warnings.join()).toMatch(/UNAUTHENTICATED.*certificate/));
});

it("gives adapters no namespace before its rules are known", async () => {
  await using client = await connectLazily();
  const source = new ItemSource(client, { namespace: "missing", codec: text });
  await expect(source.reloadables()).rejects.toMatchObject({ code: "NO_PRIMARY" });
  await client
    .namespace("rows")
    .get("k")
    .catch(() => undefined);
  await recover(client);
  await eventually(() => expect(warnings.join()).toContain("missing does not exist"));
});

it.each([
  ["rows", false],
  ["rows", true],
  ["single", true],
])("delivers every kind of invalidation in %s (connected: %s)", async (name, wasConnected) => {
  const keys = ["deleted", "key", "soft", "tag", "everywhere"];
  for (const key of [...keys, "other"]) await direct(name).set(key, "old", { tags: [key] });
  await using client = await connectLazily({ near: { maxBytes: "1mb" } });
  const items = client.namespace(name, { codec: text });
  if (wasConnected) {
    await recover(client);
    await items.getMany(keys);
    await port.set("refuse");
  }
  const calls = [
    items.delete("deleted", briefly),
    items.invalidateKeys(["key"], briefly),
    items.invalidateKeys(["soft"], { soft: true, ...briefly }),
    items.invalidateTags(["tag"], briefly),
    client.invalidateTags(["everywhere"], briefly),
  ];
  expect(await Promise.all(calls.map(isQueued))).toEqual(keys.map(() => true));
  expect(await items.getOrLoadMany(keys, (missing) => missing)).toEqual(keys);
  await port.set(secure.node.address);
  expect(await eventually(() => items.getMany(keys))).toEqual(keys.map(() => undefined));
  expect((await direct(name).getMany([...keys, "other"])).filter(Boolean)).toEqual(["old"]);
});

it("queues Keyv sets and logouts, but no other writes", async () => {
  for (const key of ["keyv", "sess:id", "plain"]) await direct("rows").set(key, "old");
  const client = await connectLazily();
  await using optedOut = await connectLazily({ replayInvalidations: false });
  const rows = client.namespace("rows", { codec: text });
  const store = sessionStore(session, client, { namespace: "rows" });
  const controller = new AbortController();
  const calls = [
    new KeyvHoldfast(client, { namespace: "rows" }).set("keyv", "new"),
    new Promise((_, reject) => store.destroy("id", reject)),
    rows.set("plain", "new"),
    rows.set("plain", "new", { ifPresent: true, orDelete: true }),
    rows.delete("plain", { signal: controller.signal }),
    rows.invalidateKeys(["plain"], { signal: controller.signal }),
    rows.invalidateAll(),
    optedOut.namespace("rows").delete("plain"),
  ].map(isQueued);
  controller.abort();
  expect(await Promise.all(calls)).toEqual([true, true, ...Array(6).fill(false)]);
  await recover(client);
  expect(await rows.getMany(["keyv", "sess:id", "plain"])).toEqual([undefined, undefined, "old"]);
  await client.close();
});

it("rejects a timed-out set that arrives after the replay", async () => {
  await using client = await connectLazily();
  await recover(client);
  const rows = client.namespace("rows", { codec: text });
  const issued = vi.spyOn(IdentitySource.prototype, "nextSeq");
  await port.set("drop");
  const begin = vi.spyOn(OperationRun.prototype, "start").mockImplementationOnce(function (
    this: OperationRun<unknown>,
  ) {
    this.fail(new CacheError("INDETERMINATE", "no response"));
  });
  await expect(rows.set("late", "old")).rejects.toMatchObject({ code: "INDETERMINATE" });
  begin.mockRestore();
  const requestSeq: number = issued.mock.results[0]?.value;
  expect(await isQueued(rows.invalidateKeys(["late"], briefly))).toBe(true);
  await recover(client);
  expect(await rows.get("late")).toBeUndefined();
  // Delivers the set with the identity that it had at first.
  issued.mockReturnValueOnce(requestSeq);
  vi.spyOn(IdentitySource.prototype, "ackedUpTo", "get").mockReturnValue(requestSeq - 1);
  await expect(rows.set("late", "old")).rejects.toThrow(/too old/);
  expect(await rows.get("late")).toBeUndefined();
});

it("never removes an only copy, and reports what the node refuses", async () => {
  for (const key of ["a", "b"]) await direct("kept").set(key, "data", { tags: ["t"] });
  await using client = await connectLazily();
  const dropped: ClientEvents["invalidationDropped"][] = [];
  client.on("invalidationDropped", (event) => dropped.push(event));
  const kept = client.namespace("kept", { codec: text });
  await Promise.all([kept.delete("a"), kept.delete("b"), kept.invalidateTags(["t"])].map(isQueued));
  await recover(client);
  expect(await kept.getMany(["a", "b"])).toEqual(["data", "data"]);
  expect(dropped.flatMap(({ keys, tags }) => [...keys, ...tags]).sort()).toEqual(["a", "b", "t"]);
  expect(dropped.every(({ reason }) => reason === "refused")).toBe(true);
  expect(warnings.join()).not.toContain("were dropped");
});

it("promises a tag beside unevictable namespaces, and repeats it in all others at once", async () => {
  await using client = await connectLazily();
  client.on("invalidationDropped", () => undefined);
  await recover(client);
  const run = Invalidator.prototype.run;
  const outage = new CacheError("NO_PRIMARY", "no quorum");
  const runs = vi.spyOn(Invalidator.prototype, "run").mockRejectedValue(outage);
  expect(await isQueued(client.invalidateTags(["shared"]))).toBe(true);
  const delivered: unknown[] = [];
  runs.mockImplementation(async function (this: Invalidator, ...call) {
    const receipt = await run.apply(this, call);
    delivered.push([...(Reflect.get(call[2], sharedRound)?.confirmed ?? [])].sort());
    return receipt;
  });
  await eventually(() => expect(delivered.at(-1)).toEqual(["default", "rows", "single"]));
});

it.each([undefined, "users"])("queues the clear() of Keyv 6 (namespace: %s)", async (namespace) => {
  const { Keyv } = createRequire(new URL("../../frameworks/newer/", import.meta.url))("keyv");
  await using client = await connectLazily({ timeoutMs: 1000 });
  await recover(client);
  const store = new KeyvHoldfast(client, { namespace: "rows" });
  const [cleared, other] = [namespace, "posts"].map((name) => new Keyv({ store, namespace: name }));
  for (const keyv of [cleared, other]) await eventually(() => keyv.set("1", "old"));
  await port.set("refuse");
  // Keyv emits the errors of its store.
  const emitted = new Promise((_, reject) => cleared.once("error", reject));
  void cleared.clear().catch(() => undefined);
  expect(await isQueued(emitted)).toBe(true);
  await recover(client);
  await eventually(async () => {
    expect([await cleared.get("1"), await other.get("1")]).toEqual([undefined, namespace && "old"]);
  });
});

it("has warned about undelivered invalidations when close() resolves", async () => {
  vi.restoreAllMocks();
  const client = await connectLazily();
  await isQueued(client.namespace("rows").invalidateKeys(["k"]));
  const listener = (warning: Error) => void warnings.push(warning.message);
  process.on("warning", listener);
  await client.close();
  process.off("warning", listener);
  expect(warnings.join()).toContain("closed with undelivered invalidations");
});

it("warns once about dropped invalidations if nothing listens", async () => {
  await direct("kept").set("a", "data");
  await using client = await connectLazily();
  const kept = client.namespace("kept", { codec: text });
  await Promise.all([kept.delete("a"), kept.invalidateTags(["t"])].map(isQueued));
  await recover(client);
  expect(await kept.get("a")).toBe("data");
  expect(warnings.filter((one) => one.includes("namespace kept were dropped"))).toHaveLength(1);
});

it("loads by itself if a lease from the end of an outage is never filled", async () => {
  let fill: ((value: string) => void) | undefined;
  const stalled = () =>
    new Promise<string>((resolve) => {
      fill = resolve;
    });
  const holding = direct("rows").getOrLoad("orphan", stalled, { hardTimeout: "1m" });
  await eventually(() => expect(fill).toBeDefined());
  await using client = await connectLazily();
  const rows = client.namespace("rows", { codec: text });
  await expect(rows.get("orphan")).rejects.toThrow();
  await recover(client);
  const load = (strict: boolean) =>
    rows.getOrLoad("orphan", () => "own", { hardTimeout: 200, strict });
  expect(await load(false)).toBe("own");
  await expect(load(true)).rejects.toThrow();
  fill?.("late");
  await holding;
});

it("calls a load stale if its fill gets no response", async () => {
  await using client = await connectLazily();
  await recover(client);
  const onStatus = vi.fn();
  const loader = () => port.set("refuse").then(() => "loaded");
  await client.namespace("rows", { codec: text }).getOrLoad("unanswered", loader, { onStatus });
  expect(onStatus.mock.calls).toEqual([["STALE", "unanswered"]]);
  await recover(client);
});

it.each([
  ["none", false, false],
  ["volatile-lru", true, false],
  ["lru", true, true],
])("promises only the replays that eviction=%s can allow", async (eviction, ofKey, ofTag) => {
  await secure.admin.admin.createNamespace(eviction, { max_bytes: "1mb", eviction });
  await using client = await connectLazily();
  const dropped: unknown[] = [];
  client.on("invalidationDropped", ({ keys, tags }) => dropped.push(...keys, ...tags));
  await recover(client);
  const items = client.namespace(eviction, { codec: text });
  await items.set("key", "old", { ttl: "1h" });
  await port.set("refuse");
  expect(await isQueued(items.delete("key", briefly))).toBe(ofKey);
  expect(await isQueued(items.invalidateTags(["tag"], briefly))).toBe(ofTag);
  await recover(client);
  await client.close();
  expect(["key", "tag"].map((name) => !dropped.includes(name))).toEqual([ofKey, ofTag]);
});
