// The gRPC API through a stub generated from the .proto files: replies, errors and their trailers,
// invalid input, health checks and reflection.
import { connect } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { Client, credentials, type ServiceError } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { ShardDriver } from "../../../src/driver/shard/shard-driver.js";
import { cache } from "../../../src/gen/messages.js";
import { cacheServiceDefinition } from "../../../src/gen/services.js";
import { limits } from "../../../src/model/limits.js";
import { eventually } from "../../eventually.js";
import { abortedCalls } from "../../fuzz/listeners/samples.js";
import { type Message, type OneNode, startOneNode } from "../../server/one-node.js";

let node: OneNode;
beforeAll(async () => {
  node = await startOneNode();
});
afterAll(async () => {
  await node[Symbol.asyncDispose]();
});

const { Outcome } = cache.v1.Error;
const key = (text: string): Message => ({ namespace: "default", key: Buffer.from(text) });
const get = (text: string): Promise<Message> => node.call("CacheService.Get", key(text));
const set = (text: string, value: string, extra: Message = {}): Promise<Message> =>
  node.call("CacheService.Set", { ...key(text), value: Buffer.from(value), ...extra });

describe("data", () => {
  it("sets, gets and deletes, with the fields of the contract", async () => {
    const missed = await get("a");
    expect(missed).toMatchObject({ status: "MISS" });
    expect(missed["load_stamp"]).toBeGreaterThan(0);
    const stored = await set("a", "1", { ttl_ms: 60_000 });
    expect(stored).toMatchObject({ status: "STORED", achieved: 1 });
    const hit = await get("a");
    expect(hit).toMatchObject({ status: "HIT", version: stored["version"] });
    expect(hit["value"]).toEqual(Buffer.from("1"));
    expect(hit["ttl_ms"]).toBeGreaterThan(50_000);
    expect(hit["served_by"]).toMatchObject({ node: "n1", role: "PRIMARY", region: "local" });
    expect(hit["map_version"]).toBeGreaterThan(0);
    const fence = hit["fence"] as { epoch: number };
    expect(fence.epoch).toBeGreaterThan(0);
    expect(await node.call("CacheService.Delete", key("a"))).toMatchObject({ existed: true });
    expect(await get("a")).toMatchObject({ status: "MISS" });
  });

  it("serves bounded and session reads, and returns the session's position", async () => {
    const { session_token: first } = await set("seen", "1");
    const bounded = { ...key("seen"), read_mode: "BOUNDED", max_staleness_ms: 100 };
    expect(await node.call("CacheService.Get", bounded)).toMatchObject({ status: "HIT" });
    const request = { ...key("seen"), read_mode: "SESSION", session_token: first };
    const hit = await node.call("CacheService.Get", request);
    expect(hit).toMatchObject({ status: "HIT", session_token: first });
    const { session_token: second } = await set("seen", "2");
    const both = Buffer.concat([second as Buffer, first as Buffer]);
    const again = await node.call("CacheService.Get", { ...request, session_token: both });
    expect(again).toMatchObject({ status: "HIT", session_token: second });
  });

  it("stores an empty value, and omits ttl for an item without expiry", async () => {
    await set("empty", "", { no_ttl: true });
    const hit = await get("empty");
    expect(hit).toMatchObject({ status: "HIT" });
    expect(hit["value"]).toEqual(Buffer.alloc(0));
    expect(hit["ttl_ms"]).toBeUndefined();
  });

  it("enforces every kind of condition", async () => {
    const absent = { condition: { if_absent: true } };
    const first = await set("c", "1", absent);
    expect(first).toMatchObject({ status: "STORED" });
    const second = await set("c", "2", absent);
    expect(second).toMatchObject({ status: "CONDITION_NOT_MET", version: first["version"] });
    const present = { condition: { if_present: true } };
    expect(await set("c-none", "1", present)).toMatchObject({ status: "CONDITION_NOT_MET" });
    const exact = { condition: { if_version: first["version"] } };
    expect(await set("c", "3", exact)).toMatchObject({ status: "STORED" });
    expect(await set("c", "4", exact)).toMatchObject({ status: "CONDITION_NOT_MET" });
    const source = (version: number): Message => ({ condition: { source_version: version } });
    expect(await set("s", "5", source(5))).toMatchObject({ status: "STORED" });
    expect(await set("s", "4", source(4))).toMatchObject({ status: "CONDITION_NOT_MET" });
  });

  it("increments once for a repeated request, and touches", async () => {
    const request = { ...key("n"), initial: 40, client_id: "test", request_seq: 1 };
    const first = await node.call("CacheService.Increment", { ...request, delta: 2 });
    expect(first).toMatchObject({ value: 42 });
    const again = await node.call("CacheService.Increment", { ...request, delta: 2 });
    expect(again).toMatchObject({ value: 42, version: first["version"] });
    const touched = await node.call("CacheService.Touch", { ...key("n"), ttl_ms: 5000 });
    expect(touched).toMatchObject({ status: "TOUCHED" });
    const missing = await node.call("CacheService.Touch", { ...key("none"), ttl_ms: 5000 });
    expect(missing).toMatchObject({ status: "MISS" });
  });

  it("tells retries from different writes with the same request_seq", async () => {
    const [item, value] = [key("{reused}a"), Buffer.from("1")];
    const writes: [string, Message][] = [
      ["Set", { ...item, value }],
      ["Set", { ...key("{reused}b"), value }],
      ["Set", { ...item, value: Buffer.from("2") }],
      ["Set", { ...item, value, tags: ["t"] }],
      ["Set", { ...item, value, condition: { if_absent: true } }],
      ["Increment", item],
      ["Increment", { ...item, delta: 2 }],
      ["Touch", item],
      ["Limit", { ...key("{reused}c"), max: 5, period_ms: 60_000 }],
      ["Limit", { ...key("{reused}c"), max: 5, period_ms: 60_000, cost: 2 }],
    ];
    for (const [first, [method, fields]] of writes.entries()) {
      const identity = { client_id: "forked", request_seq: first + 1 };
      await node.call(`CacheService.${method}`, { ...fields, ...identity });
      const items = writes.map(([name, other]) => ({
        [name.toLowerCase()]: { ttl_ms: 9000, ...other, ...identity },
      }));
      const { results } = await node.call("CacheService.Batch", { items });
      const codes = (results as { error?: Message }[]).map(({ error }) => error?.["code"]);
      expect(codes).toEqual(writes.map((_, at) => (at === first ? undefined : "INVALID_ARGUMENT")));
    }
  });

  it.each([25, 30, 49, 3650, 365_000])("accepts a deadline of %i days", async (days) => {
    const reply = await node.call("CacheService.Get", key("absent"), days * 86_400_000);
    expect(reply).toMatchObject({ status: "MISS" });
  });

  it("returns per-item results and errors for a batch, in order", async () => {
    const items = [
      { set: { ...key("b1"), value: Buffer.from("x") } },
      { get: { namespace: "nowhere", key: Buffer.from("k") } },
      { get: key("b-missing") },
      {},
      { delete: key("b1") },
    ];
    const { results } = await node.call("CacheService.Batch", { items });
    expect(results).toMatchObject([
      { set: { status: "STORED" } },
      { error: { code: "UNKNOWN_NAMESPACE", outcome: "REFUSED" } },
      { get: { status: "MISS" } },
      { error: { code: "INVALID_ARGUMENT" } },
      { delete: {} },
    ]);
  });

  it("invalidates only what an explicit scope names, and nothing for an empty list", async () => {
    const method = "CacheService.Invalidate";
    const [namespace, keys, tags] = ["default", [Buffer.from("scoped")], ["green"]];
    const mismatched = [
      { scope: "KEYS", tags },
      { scope: "TAGS", keys },
      { scope: "NAMESPACE", tags },
      { scope: 9 },
    ];
    await set("scoped", "1", { tags });
    for (const scope of ["KEYS", "TAGS"]) await node.call(method, { namespace, scope });
    for (const fields of mismatched) {
      expect((await node.expectError(method, { namespace, ...fields })).error.message).toContain(
        "scope",
      );
    }
    expect(await get("scoped")).toMatchObject({ status: "HIT" });
    for (const fields of [
      { scope: "KEYS", keys },
      { scope: "TAGS", tags },
      { scope: "NAMESPACE" },
    ]) {
      await set("scoped", "1", { tags });
      await node.call(method, { namespace, ...fields });
      expect(await get("scoped")).toMatchObject({ status: "MISS" });
    }
  });

  it("invalidates by key, tag and namespace, with a receipt that covers every slot", async () => {
    await set("t1", "1", { tags: ["red"] });
    await set("t2", "2", { tags: ["blue"] });
    const byTag = await node.call("CacheService.Invalidate", {
      namespace: "default",
      tags: ["red"],
      mode: "HARD",
      wait: "IN_SYNC",
    });
    const shards = byTag["shards"] as { outcome: string; slots: { lo: number; hi: number } }[];
    expect(shards.every((shard) => shard.outcome === "DONE")).toBe(true);
    const slots = shards.reduce((sum, shard) => sum + shard.slots.hi - shard.slots.lo + 1, 0);
    expect(slots).toBe(16_384);
    expect(await get("t1")).toMatchObject({ status: "MISS" });
    expect(await get("t2")).toMatchObject({ status: "HIT" });
    const keys = [Buffer.from("t2")];
    const byKey = await node.call("CacheService.Invalidate", { namespace: "default", keys });
    expect(byKey["shards"]).toHaveLength(1);
    expect(await get("t2")).toMatchObject({ status: "MISS" });
    await set("t3", "3");
    await node.call("CacheService.Invalidate", { namespace: "default", scope: "NAMESPACE" });
    expect(await get("t3")).toMatchObject({ status: "MISS" });
  });
});

it("waits for a primary in every kind of call, but drops a cancelled one", async () => {
  using mayServe = vi.spyOn(ShardDriver.prototype, "mayServe").mockReturnValue(false);
  using execute = vi.spyOn(ShardDriver.prototype, "execute").mockReturnValue(false);
  const client = new Client(node.address, credentials.createInsecure());
  const {
    path,
    requestSerialize: encode,
    responseDeserialize: decode,
  } = cacheServiceDefinition.set;
  const options = { deadline: Date.now() + 25_000 };
  const call = client.makeUnaryRequest(path, encode, decode, key("cancelled"), options, () =>
    client.close(),
  );
  await eventually(() => expect(execute).toHaveBeenCalled());
  call.cancel();
  const namespace = "default";
  const calls = Promise.all([
    set("waits", "v"),
    node.call("CacheService.Batch", { items: [{ get: key("absent") }] }),
    node.call("CacheService.Invalidate", { namespace, keys: [Buffer.from("absent")] }),
    node.call("CacheService.Invalidate", { namespace, tags: ["absent"] }),
    node.call("CacheService.Scan", { namespace }),
  ]);
  await delay(limits.ownerWaitMs + 300);
  for (const spy of [mayServe, execute]) spy.mockRestore();
  expect((await calls)[1]).toMatchObject({ results: [{ get: { status: "MISS" } }] });
  expect(await get("cancelled")).toMatchObject({ status: "MISS" });
});

describe("refusals", () => {
  const cases: [name: string, method: string, request: Message, code: string, text: RegExp][] = [
    ["an empty key", "Get", key(""), "KEY_TOO_LARGE", /key must not be empty/],
    ["an oversized key", "Get", key("k".repeat(65_537)), "KEY_TOO_LARGE", /65537 bytes/],
    [
      "an unknown namespace",
      "Get",
      { namespace: "no", key: Buffer.from("k") },
      "UNKNOWN_NAMESPACE",
      /no/,
    ],
    [
      "a bad namespace name",
      "Get",
      { namespace: "", key: Buffer.from("k") },
      "INVALID_ARGUMENT",
      /name/,
    ],
    [
      "a negative ttl",
      "Set",
      { ...key("k"), ttl_ms: -1 },
      "INVALID_ARGUMENT",
      /ttl_ms is -1; expected/,
    ],
    [
      "a ttl of zero",
      "Set",
      { ...key("k"), ttl_ms: 0 },
      "INVALID_ARGUMENT",
      /ttl_ms is 0; expected/,
    ],
    [
      "too many tags",
      "Set",
      { ...key("k"), tags: Array(128).fill("t") },
      "INVALID_ARGUMENT",
      /128.*127/,
    ],
    ["an empty tag", "Set", { ...key("k"), tags: [""] }, "INVALID_ARGUMENT", /tag has 0 bytes/],
    [
      "a bad jitter",
      "Set",
      { ...key("k"), ttl_jitter_pct: 101 },
      "INVALID_ARGUMENT",
      /jitter.*101/,
    ],
    [
      "a seq without a client",
      "Set",
      { ...key("k"), request_seq: 3 },
      "INVALID_ARGUMENT",
      /client_id/,
    ],
    [
      "an empty batch",
      "Batch",
      { items: [] },
      "INVALID_ARGUMENT",
      /items is 0; expected 1 to 4096/,
    ],
    [
      "a bound without its mode",
      "Get",
      { ...key("k"), max_staleness_ms: 5 },
      "INVALID_ARGUMENT",
      /max_staleness_ms requires read_mode BOUNDED/,
    ],
    [
      "a session token without its mode",
      "Get",
      { ...key("k"), session_token: Buffer.from("t") },
      "INVALID_ARGUMENT",
      /session_token requires read_mode SESSION/,
    ],
    [
      "a malformed session token",
      "Get",
      { ...key("k"), read_mode: "SESSION", session_token: Buffer.from("t") },
      "INVALID_ARGUMENT",
      /session_token is malformed/,
    ],
  ];
  it.each(cases)(
    "refuses %s with an error code and a trailer",
    async (_name, method, request, code, text) => {
      const { status, error } = await node.expectError(`CacheService.${method}`, request);
      expect(status).toBeGreaterThan(0);
      expect(error).toMatchObject({ code, outcome: Outcome.REFUSED, retryable: false });
      expect(error.message).toMatch(text);
    },
  );

  it("rejects a value above the size limit, and accepts one at the limit", async () => {
    const large = Buffer.alloc(8 * 1024 * 1024 + 1);
    const { error } = await node.expectError("CacheService.Set", { ...key("big"), value: large });
    expect(error.code).toBe("ITEM_TOO_LARGE");
    const huge = { ...key("big"), value: Buffer.alloc(40 * 1024 * 1024) };
    expect((await node.expectError("CacheService.Set", huge)).error.code).toBe("ITEM_TOO_LARGE");
    const largest = { ...key("big"), value: large.subarray(1) };
    expect(await node.call("CacheService.Set", largest)).toMatchObject({ status: "STORED" });
  });

  it("refuses a routed request of another epoch with the shard's record", async () => {
    const hit = await get("epoch");
    const { epoch } = hit["fence"] as { epoch: number };
    const { error } = await node.expectError("CacheService.Get", {
      ...key("epoch"),
      epoch: epoch - 1,
    });
    expect(error).toMatchObject({ code: "STALE_EPOCH", retryable: true });
    expect(error.shard).toMatchObject({ epoch, primary: { node: "n1" } });
    expect(error.shard?.primaryAddress).toBe(node.address);
  });
});

describe("bad bytes", () => {
  const sendRaw = (path: string, bytes: Buffer): Promise<ServiceError | null> => {
    const client = new Client(node.address, credentials.createInsecure());
    return new Promise((resolve) => {
      const identity = (value: Buffer): Buffer => value;
      client.makeUnaryRequest(
        path,
        identity,
        identity,
        bytes,
        { deadline: Date.now() + 5000 },
        (error) => {
          client.close();
          resolve(error);
        },
      );
    });
  };

  it("refuses a request that does not decode", async () => {
    for (const bytes of [
      [0xff, 0xff, 0xff],
      [0x0a, 0x7f, 0x01],
      [0x12, 0x80],
    ]) {
      const error = await sendRaw("/cache.v1.CacheService/Get", Buffer.from(bytes));
      expect(error?.details).toMatch(/^INVALID_ARGUMENT: malformed request/);
    }
  });

  it.each([
    ["Set", { ttl_ms: 2 ** 53 }, "ttl_ms must be at most 2^53 - 1"],
    ["Set", { condition: { source_version: 2 ** 60 } }, "condition.source_version must be at most"],
    [
      "Batch",
      { items: [{}, { increment: { delta: -(2 ** 60) } }] },
      "items[1].increment.delta must be at least",
    ],
  ])("names the integer that is too large in %s %j", async (method, request, text) => {
    const { error } = await node.expectError(`CacheService.${method}`, request);
    expect(error).toMatchObject({
      code: "INVALID_ARGUMENT",
      message: expect.stringContaining(text),
    });
  });

  it("survives garbage on its ports", async () => {
    const send = (address: string, bytes: Buffer): Promise<void> =>
      new Promise((resolve) => {
        const [host = "", port = ""] = address.split(":");
        const socket = connect(Number(port), host, () => socket.write(bytes));
        socket.on("error", () => resolve());
        socket.on("close", () => resolve());
        socket.setTimeout(200, () => socket.destroy());
      });
    const preface = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    const noise = Buffer.from(Array.from({ length: 4096 }, (_, i) => (i * 197 + 13) % 256));
    for (const address of [node.address, node.httpAddress]) {
      await send(address, Buffer.from("GET / HTTP/1.0\r\n\r\n"));
      await send(address, noise);
      await send(address, Buffer.concat([preface, noise]));
    }
    await set("after-garbage", "fine");
    expect(await get("after-garbage")).toMatchObject({ status: "HIT" });
  });

  it("refuses a peer's stream that does not begin with a hello", async () => {
    const client = new Client(node.address, credentials.createInsecure());
    const identity = (value: Buffer): Buffer => value;
    const stream = client.makeBidiStreamRequest(
      "/cache.v1.PeerService/Exchange",
      identity,
      identity,
    );
    const error = await new Promise<ServiceError>((resolve) => {
      stream.on("error", resolve);
      stream.write(Buffer.from([0x12, 0x00]));
    });
    expect(error.details).toContain("handshake");
    client.close();
  });
});

describe("administration", () => {
  it("reports the status", async () => {
    await eventually(() => expect(node.running.node.servingShards()).toHaveLength(8));
    const status = await node.call("AdminService.GetStatus", {});
    expect(status).toMatchObject({
      leader: "n1",
      shards: { total: 8, serving: 8, under_replicated: 8 },
      nodes: [{ id: "n1", address: node.address, state: "ACTIVE", raft_role: "LEADER" }],
    });
    const [first] = status["nodes"] as Message[];
    expect(first).toMatchObject({ pid: process.pid, primaries: 8, backups: 0 });
  });

  it("creates, changes, flushes and deletes a namespace, once for a repeated request", async () => {
    const config = { eviction: "lfu", max_bytes: "8mb" };
    const request = { name: "users", config, request_id: "create-1" };
    const created = await node.call("AdminService.CreateNamespace", request);
    expect(await node.call("AdminService.CreateNamespace", request)).toEqual(created);
    await node.call("AdminService.WaitEffective", { name: "users", version: created["index"] });
    const reply = await node.call("AdminService.GetNamespace", { name: "users" });
    expect(reply).toMatchObject({
      name: "users",
      config_version: created["index"],
      config: { eviction: "lfu", max_bytes: 8_388_608, write_concern: "async" },
    });
    const changed = await node.call("AdminService.SetNamespace", {
      name: "users",
      config: { max_items: "100" },
    });
    expect(changed["index"]).toBeGreaterThan(created["index"] as number);
    await node.call("AdminService.FlushNamespace", { name: "users" });
    const { namespaces } = await node.call("AdminService.ListNamespaces", {});
    expect((namespaces as Message[]).map((one) => one["name"])).toEqual(["default", "users"]);
    await node.call("AdminService.DeleteNamespace", { name: "users" });
    const { error } = await node.expectError("AdminService.GetNamespace", { name: "users" });
    expect(error.code).toBe("UNKNOWN_NAMESPACE");
  });

  it("dry-runs a namespace change", async () => {
    const plan = { name: "rehearsed", config: { max_bytes: "8mb" }, dry_run: true };
    expect(await node.call("AdminService.CreateNamespace", plan)).toMatchObject({ index: 0 });
    const huge = { ...plan, config: { max_bytes: "64gb" } };
    const refused = await node.expectError("AdminService.CreateNamespace", huge);
    expect(refused.error.code).toBe("BUDGET_EXCEEDED");
    const absent = await node.expectError("AdminService.GetNamespace", { name: "rehearsed" });
    expect(absent.error.code).toBe("UNKNOWN_NAMESPACE");
  });

  it("refuses invalid changes with a reason", async () => {
    const typo = { name: "x", config: { evction: "lru" } };
    const unknown = await node.expectError("AdminService.CreateNamespace", typo);
    expect(unknown.error.message).toContain("did you mean eviction");
    const huge = { name: "x", config: { max_bytes: "100gb" } };
    const tooMuch = await node.expectError("AdminService.CreateNamespace", huge);
    expect(tooMuch.error.code).toBe("BUDGET_EXCEEDED");
    const max = /at most max_bytes=(\d+mb) fits/.exec(tooMuch.error.message)?.[1];
    const fitting = { name: "x", config: { max_bytes: max }, dry_run: true };
    expect(await node.call("AdminService.CreateNamespace", fitting)).toMatchObject({ index: 0 });
    const shard = await node.expectError("AdminService.FailoverShard", { shard: 99 });
    expect(shard.error.code).toBe("NOT_FOUND");
    const state = await node.expectError("AdminService.SetNodeState", {
      node: "n9",
      state: "DRAINING",
    });
    expect(state.error.code).toBe("NOT_FOUND");
  });

  it("lists shards, history, losses, operations and Raft", async () => {
    const { shards } = await node.call("AdminService.ListShards", { ids: [3] });
    expect(shards).toMatchObject([
      { state: "serving", record: { id: 3, primary: { node: "n1" } } },
    ]);
    const { rows } = await node.call("AdminService.ListHistory", {});
    expect((rows as Message[]).length).toBeGreaterThan(0);
    expect(await node.call("AdminService.ListLosses", {})).toMatchObject({ losses: [] });
    expect(await node.call("AdminService.ListOperations", {})).toMatchObject({ operations: [] });
    const raft = await node.call("AdminService.RaftStatus", {});
    expect(raft).toMatchObject({ node: "n1", role: "LEADER", voters: ["n1"] });
  });
});

describe("topology", () => {
  it("streams the whole map, then changes", async () => {
    const updates: Message[] = [];
    const stream = node.stream("TopologyService.WatchTopology", {});
    stream.on("error", () => undefined);
    const untilUpdates = (count: number): Promise<void> =>
      new Promise((resolve) => {
        const check = (): void => {
          if (updates.length >= count) resolve();
        };
        stream.on("data", check);
        check();
      });
    stream.on("data", (update: Message) => updates.push(update));
    await untilUpdates(1);
    expect(updates[0]).toMatchObject({ full: true });
    expect(updates[0]?.["shards"]).toHaveLength(8);
    await node.call("AdminService.CreateNamespace", {
      name: "watched",
      config: { max_bytes: "8mb" },
    });
    await untilUpdates(2);
    expect(updates[1]).toMatchObject({
      full: false,
      shards: [],
      // The first namespace leaves enough memory for the next.
      namespaces: [{ name: "default" }, { name: "watched" }],
    });
    stream.cancel();
    const topology = await node.call("TopologyService.GetTopology", {});
    expect(topology).toMatchObject({ answered_by: "n1", nodes: [{ id: "n1" }] });
  });
});

describe("standard services", () => {
  it("answers health checks and HTTP probes", async () => {
    const client = new Client(node.address, credentials.createInsecure());
    const identity = (value: Buffer): Buffer => value;
    const status = await new Promise<Buffer | undefined>((resolve) => {
      const path = "/grpc.health.v1.Health/Check";
      client.makeUnaryRequest(path, identity, identity, Buffer.alloc(0), (_error, reply) =>
        resolve(reply),
      );
    });
    expect(status).toEqual(Buffer.from([0x08, 0x01]));
    client.close();
    for (const path of ["livez", "readyz", "metrics"]) {
      expect((await fetch(`http://${node.httpAddress}/${path}`)).status).toBe(200);
    }
    expect((await fetch(`http://${node.httpAddress}/nothing`)).status).toBe(404);
    const metrics = await (await fetch(`http://${node.httpAddress}/metrics`)).text();
    expect(metrics).toContain('holdfast_cached_items{namespace="default",role="primary"}');
  });

  it("sends a health watcher nothing while the status is unchanged", async () => {
    const client = new Client(node.address, credentials.createInsecure());
    const identity = (value: Buffer): Buffer => value;
    const path = "/grpc.health.v1.Health/Watch";
    const statuses: (number | undefined)[] = [];
    const stream = client.makeServerStreamRequest(path, identity, identity, Buffer.alloc(0));
    stream.on("data", (reply: Buffer) => statuses.push(reply[1])).on("error", () => undefined);
    await eventually(() => expect(statuses).toContain(1));
    // Wait several ticks. On a slow machine the status may change, but it must never repeat.
    await delay(500);
    stream.cancel();
    client.close();
    expect(statuses.filter((status, at) => status === statuses[at - 1])).toEqual([]);
  });

  it("lists its services by reflection", async () => {
    const client = new Client(node.address, credentials.createInsecure());
    const identity = (value: Buffer): Buffer => value;
    const path = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
    const stream = client.makeBidiStreamRequest(path, identity, identity);
    const reply = await new Promise<Buffer>((resolve, reject) => {
      stream.on("data", resolve);
      stream.on("error", reject);
      stream.write(Buffer.from([0x3a, 0x00]));
    });
    stream.end();
    for (const service of ["cache.v1.CacheService", "cache.v1.AdminService", "grpc.health.v1"]) {
      expect(reply.toString("latin1")).toContain(service);
    }
    client.close();
  });
});

it("survives calls that end before it can reject them", async () => {
  for (const bytes of abortedCalls) {
    const socket = connect(Number(node.address.split(":")[1]), "127.0.0.1");
    socket
      .on("error", () => undefined)
      .resume()
      .end(bytes);
    await new Promise((resolve) => socket.once("close", resolve));
  }
  expect(await set("alive", "1")).toMatchObject({ status: "STORED" });
});
