// Load leases in the gRPC API, through unary calls and a Session stream.
import { setTimeout as delay } from "node:timers/promises";
import { Client, type ClientDuplexStream, credentials } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, it } from "vitest";
import { cacheServiceDefinition } from "../../../src/gen/services.js";
import { connect, text } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { type Message, type OneNode, startOneNode } from "../../server/one-node.js";

let node: OneNode;
beforeAll(async () => {
  node = await startOneNode();
});
afterAll(async () => {
  await node[Symbol.asyncDispose]();
});

const item = (text: string): Message => ({ namespace: "default", key: Buffer.from(text) });
const withLease = { lease: "IF_MISS_OR_STALE", wait_ms: 4000 };
const get = (text: string, extra: Message = withLease): Promise<Message> =>
  node.call("CacheService.Get", { ...item(text), ...extra });
const fill = (text: string, loaded: Message, extra: Message): Promise<Message> => {
  const { token } = loaded["lease"] as Message;
  return node.call("CacheService.Fill", { ...item(text), token, ...extra });
};

it("grants one caller a lease and serves the others from its fill", async () => {
  const first = await get("a");
  expect(first).toMatchObject({ status: "MISS", lease: { expires_ms: 10_000 } });
  expect((first["lease"] as Message)["stamp"]).toBe(first["load_stamp"]);
  const others = [get("a"), get("a")];
  expect(await get("a", { lease: "IF_MISS" })).toMatchObject({ status: "LOADING", lease: null });
  const value = Buffer.from("loaded");
  expect(await fill("a", first, { value })).toMatchObject({ status: "STORED", achieved: 1 });
  for (const other of await Promise.all(others)) {
    expect(other).toMatchObject({ status: "HIT", value, lease: null });
  }
  expect(await fill("a", first, { value })).toMatchObject({ status: "SUPERSEDED" });
});

it("lets only the holder of a refresh's lease keep it beyond its duration", async () => {
  const missing = await get("slow");
  expect(missing).toMatchObject({ lease: { renewable_ms: 0 } });
  await fill("slow", missing, { value: Buffer.from("old"), ttl_ms: 1, grace_ms: 600_000 });
  const refresh = { lease: "IF_MISS_OR_STALE", accept_stale: true, lease_ms: 1 };
  await eventually(async () => expect(await get("slow", {})).toMatchObject({ status: "MISS" }));
  const stale = await get("slow", refresh);
  expect(stale).toMatchObject({ status: "STALE", lease: { renewable_ms: 60_000 } });
  const renew = (stale["lease"] as Message)["token"];
  const refused = await node.expectError("CacheService.Get", { ...item("slow"), renew });
  expect(refused.error.code).toBe("INVALID_ARGUMENT");
  await get("slow", { lease: "IF_MISS", renew, lease_ms: 60_000 });
  await delay(5);
  expect(await get("slow", refresh)).toMatchObject({ status: "STALE", lease: null });
  expect(await fill("slow", stale, { value: Buffer.from("new") })).toMatchObject({
    status: "STORED",
  });
});

it("returns negative entries and stale values on request", async () => {
  expect(await fill("none", await get("none"), { not_found: true })).toMatchObject({
    status: "STORED",
  });
  expect(await get("none")).toMatchObject({ status: "NEGATIVE" });
  expect(await get("none", {})).toMatchObject({ status: "MISS" });
  const value = Buffer.from("old");
  await fill("s", await get("s"), { value, ttl_ms: 1, grace_ms: 60_000 });
  await eventually(async () => expect(await get("s", {})).toMatchObject({ status: "MISS" }));
  expect(await get("s", { accept_stale: true })).toMatchObject({ status: "STALE", value });
  const again = await get("s");
  expect(again).toMatchObject({ status: "STALE", value, lease: {} });
  expect(await fill("s", again, { failed: true })).toMatchObject({ status: "ENDED" });
});

it("accepts loads and fills in batches", async () => {
  const load = { ...item("b"), lease: "IF_MISS" };
  const { results } = await node.call("CacheService.Batch", { items: [{ get: load }] });
  const [{ get: missed }] = results as [{ get: Message }];
  const { token } = missed["lease"] as Message;
  const items = [{ fill: { ...item("b"), token, value: Buffer.from("v") } }];
  expect(await node.call("CacheService.Batch", { items })).toMatchObject({
    results: [{ fill: { status: "STORED" } }],
  });
});

/** Opens a Session stream and collects its results by tag. */
function openSession(): {
  call: ClientDuplexStream<Message, Message>;
  results: Map<unknown, Message>;
} {
  const call = node.duplex("CacheService.Session");
  const byTag = new Map<unknown, Message>();
  call.on("data", ({ results }: Message) => {
    for (const result of results as Message[]) byTag.set(result["tag"], result);
  });
  call.on("error", () => {});
  return { call, results: byTag };
}

it("reassigns the lease of a client that disconnects or cancels", async () => {
  const [dying, waiting] = [openSession(), openSession()];
  dying.call.write({ operations: [{ tag: 1, get: { ...item("d"), ...withLease } }] });
  await eventually(() => expect(dying.results.get(1)).toMatchObject({ get: { status: "MISS" } }));
  const load = { get: { ...item("d"), ...withLease }, deadline_ms: 5000 };
  waiting.call.write({ operations: [{ tag: 1, ...load }] });
  waiting.call.write({ operations: [{ tag: 2, ...load }, { cancel: 1 }] });
  await eventually(() => expect(waiting.results.has(1)).toBe(true));
  expect(waiting.results.has(2)).toBe(false);
  dying.call.cancel();
  await eventually(() => {
    expect(waiting.results.get(2)).toMatchObject({ get: { status: "MISS", lease: {} } });
  });
  waiting.call.end();
});

it("reassigns the lease of a unary caller that cancels", async () => {
  const first = await get("u");
  const client = new Client(node.address, credentials.createInsecure());
  const { path, requestSerialize, responseDeserialize } = cacheServiceDefinition.get;
  const load = (waitMs: number, done: () => void) => {
    const key = Buffer.from("u");
    const request = { namespace: "default", key, lease: 2, leaseMs: 60_000, waitMs };
    return client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, done);
  };
  const cancelled = load(4000, () => undefined);
  // A response on the same connection proves that the node has received everything before it.
  const roundTrip = () => new Promise<void>((resolve) => void load(0, resolve));
  await roundTrip();
  cancelled.cancel();
  await roundTrip();
  await fill("u", first, { failed: true, unused: true });
  expect(await get("u", { ...withLease, wait_ms: 0 })).toMatchObject({ status: "MISS", lease: {} });
  client.close();
});

it.each([
  ["Get", { lease: "IF_MISS", read_mode: "ANY" }, /lease.*LINEARIZABLE/],
  ["Get", { wait_ms: 5 }, /wait_ms requires lease/],
  ["Get", { lease: "IF_MISS", wait_ms: 60_001 }, /wait_ms is 60001; expected 0 to 60000/],
  ["Get", { lease: "IF_MISS", lease_ms: -1 }, /lease_ms is -1; expected 1 to 60000/],
  ["Fill", { value: Buffer.from("v") }, /token \(0 bytes\)/],
  ["Fill", { token: Buffer.from([1]) }, /value, not_found or failed/],
])("refuses a %s of %j with a specific error", async (method, request, text) => {
  const refused = await node.expectError(`CacheService.${method}`, { ...item("k"), ...request });
  expect(refused.error).toMatchObject({ code: "INVALID_ARGUMENT" });
  expect(refused.error.message).toMatch(text);
});

it("limits concurrent loads to the origin's budget and notifies the other callers", async () => {
  const namespace = "budgeted";
  const config = { origin_concurrency: "1", max_bytes: "1mb" };
  await eventually(() => node.call("AdminService.CreateNamespace", { name: namespace, config }));
  const send = (key: string, extra: Message): Promise<Message> =>
    node.call("CacheService.Get", { namespace, key: Buffer.from(key), ...withLease, ...extra });
  const first = await send("one", {});
  expect(first).toMatchObject({ status: "MISS", lease: { expires_ms: 10_000 } });
  const busy = { status: "LOADING", origin_busy: true };
  expect(await send("two", { wait_ms: 0 })).toMatchObject(busy);
  expect(await send("two", { wait_ms: 50 })).toMatchObject(busy);
  expect(await send("one", { wait_ms: 0 })).toMatchObject({ ...busy, origin_busy: false });
  const client = await connect({ endpoints: [node.address] });
  const strings = client.namespace(namespace, { codec: text });
  // Without any response in time, the client would load as in an outage.
  await strings.get("three");
  const refused = strings.getOrLoad("three", () => "v", { hardTimeout: 1000 });
  await expect(refused).rejects.toMatchObject({ code: "ORIGIN_BUSY", retryable: true });
  const second = send("two", {});
  const { token } = first["lease"] as Message;
  const one = { namespace, key: Buffer.from("one"), token };
  await node.call("CacheService.Fill", { ...one, value: Buffer.from("v") });
  const next = await second;
  expect(next).toMatchObject({ status: "MISS", lease: {} });
  const last = strings.getOrLoadMany(["three", "four"], (keys) => keys);
  const two = { namespace, key: Buffer.from("two"), token: (next["lease"] as Message)["token"] };
  await node.call("CacheService.Fill", { ...two, failed: true, unused: true });
  expect(await last).toEqual(["three", "four"]);
  await client.close();
});
