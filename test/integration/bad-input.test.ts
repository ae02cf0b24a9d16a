// Invalid requests get a clear error code and trailer from any node, including a forwarding one,
// and every node keeps serving.
import { connect } from "node:net";
import { status } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { cache } from "../../src/gen/messages.js";
import {
  adminServiceDefinition as admin,
  cacheServiceDefinition,
  peerServiceDefinition,
} from "../../src/gen/services.js";
import { cachectl } from "../cli/run-cachectl.js";
import { RealCluster } from "../support/real-cluster.js";
import { RawClient, type Refusal, rawMethod } from "./wire-call.js";

const { get, set, increment, touch, batch } = cacheServiceDefinition;
const { REFUSED } = cache.v1.Error.Outcome;
const ids = ["n1", "n2", "n3"];

let cluster: RealCluster;
let pids: number[];
let clients: readonly RawClient[];
beforeAll(async () => {
  cluster = await RealCluster.start({ flags: ["--memory", "512mb"] });
  pids = ids.map((id) => cluster.pidOf(id));
  clients = ids.map((id) => new RawClient(cluster.addressOf(id)));
});
afterAll(async () => {
  for (const raw of clients) raw[Symbol.dispose]();
  await cluster[Symbol.asyncDispose]();
});

/** Checks that no node has restarted, and that all serve reads and writes. */
async function expectHealthy(): Promise<void> {
  const { nodes } = await cluster.untilHealthy();
  expect(nodes.map(({ pid }) => pid)).toEqual(pids);
  for (const [at, raw] of clients.entries()) {
    const item = { namespace: "default", key: Buffer.from(`unharmed-${at}`) };
    await raw.call(set, { ...item, value: Buffer.from("yes") });
    const { value } = await raw.call(get, item);
    expect(Buffer.from(value).toString()).toBe("yes");
  }
}

function expectRefusal(refusal: Refusal, code: string, grpc: status): void {
  const { status: actualStatus, code: actualCode, outcome, message } = refusal;
  expect({ status: actualStatus, code: actualCode, outcome }, message).toEqual({
    status: grpc,
    code,
    outcome: REFUSED,
  });
}

const key = Buffer.from("k");
const item = { namespace: "default", key };
const long = Buffer.alloc(64 * 1024 + 1, 0x6b);
const large = Buffer.alloc(8 * 1024 * 1024 + 1);

describe("a bad data request at any node", () => {
  type Send = (raw: RawClient) => Promise<Refusal>;
  const cases: [name: string, send: Send, code: string, grpc: status][] = [
    [
      "empty key",
      (to) => to.expectError(get, { ...item, key: Buffer.alloc(0) }),
      "KEY_TOO_LARGE",
      3,
    ],
    ["oversized key", (to) => to.expectError(set, { ...item, key: long }), "KEY_TOO_LARGE", 3],
    [
      "oversized value",
      (to) => to.expectError(set, { ...item, value: large }),
      "ITEM_TOO_LARGE",
      3,
    ],
    [
      "namespace",
      (to) => to.expectError(get, { ...item, namespace: "no" }),
      "UNKNOWN_NAMESPACE",
      5,
    ],
    ["negative ttl", (to) => to.expectError(set, { ...item, ttlMs: -1 }), "INVALID_ARGUMENT", 3],
    ["negative ttl", (to) => to.expectError(touch, { ...item, ttlMs: -9 }), "INVALID_ARGUMENT", 3],
    [
      "endless ttl",
      (to) => to.expectError(set, { ...item, ttlMs: 2 ** 52 }),
      "INVALID_ARGUMENT",
      3,
    ],
    [
      "long tag",
      (to) => to.expectError(set, { ...item, tags: ["t".repeat(257)] }),
      "INVALID_ARGUMENT",
      3,
    ],
    ["empty batch", (to) => to.expectError(batch, { items: [] }), "INVALID_ARGUMENT", 3],
  ];
  it.each(cases)("is refused: %s", async (_name, send, code, grpc) => {
    for (const raw of clients) expectRefusal(await send(raw), code, grpc);
  });

  it("is checked against the namespace's limits on the owner, via any node", async () => {
    const config = { max_item_bytes: "1kb", max_bytes: "1mb" };
    const client = cluster.client.admin;
    const { index } = await client.createNamespace("small", config);
    await client.waitEffective("small", index, { timeoutMs: 20_000 });
    const request = { namespace: "small", key, value: Buffer.alloc(2000) };
    for (const raw of clients) {
      expectRefusal(await raw.expectError(set, request), "ITEM_TOO_LARGE", status.INVALID_ARGUMENT);
      await raw.call(set, { namespace: "small", key, value: Buffer.from("word") });
      const { code } = await raw.expectError(increment, { namespace: "small", key });
      expect(code).toBe("NOT_AN_INTEGER");
    }
  });

  it("fails only its own part of a batch", async () => {
    const good = { ...item, key: Buffer.from("good"), value: Buffer.from("v") };
    const bad = [
      { ...good, key: long },
      { ...good, ttlMs: -1 },
      { ...good, namespace: "no" },
    ];
    const items = [...bad.map((one) => ({ set: one })), { set: good }];
    for (const raw of clients) {
      const { results } = await raw.call(batch, { items });
      expect(results.map(({ error, set: done }) => error?.code ?? done?.status)).toEqual([
        "KEY_TOO_LARGE",
        "INVALID_ARGUMENT",
        "UNKNOWN_NAMESPACE",
        cache.v1.SetResponse.Status.STORED,
      ]);
    }
  });
});

describe("a budget beyond the nodes' memory", () => {
  it("is refused on create, on update and in total, without changing anything", async () => {
    for (const raw of clients) {
      const huge = { name: "huge", config: { max_bytes: "100gb" } };
      const refusal = await raw.expectError(admin.createNamespace, huge);
      expectRefusal(refusal, "BUDGET_EXCEEDED", status.FAILED_PRECONDITION);
      expect(refusal.message).toMatch(/\d/);
    }
    const [raw] = clients;
    await raw?.call(admin.createNamespace, { name: "fits", config: { max_bytes: "128mb" } });
    const increase = { name: "fits", config: { max_bytes: "2gb" } };
    const refusal = await raw?.expectError(admin.setNamespace, increase);
    expect(refusal?.code).toBe("BUDGET_EXCEEDED");
    const codes: string[] = [];
    for (let number = 0; number < 10; number++) {
      const one = { name: `sum-${number}`, config: { max_bytes: "128mb" } };
      const result = await raw?.tryCall(admin.createNamespace, one);
      codes.push(result?.ok === false ? result.refusal.code : "created");
    }
    expect(new Set(codes)).toEqual(new Set(["created", "BUDGET_EXCEEDED"]));
    expect(codes.indexOf("BUDGET_EXCEEDED")).toBeGreaterThan(codes.lastIndexOf("created"));
    const { config } = await cluster.client.admin.namespace("fits");
    expect(config.maxBytes).toBe(128 * 1024 * 1024);
  });

  it("makes cachectl print one line and exit with 1", async () => {
    const args = [...cluster.ctl, "namespace", "create", "huge", "max_bytes=100gb"];
    const { code, out, err } = await cachectl(args);
    expect({ code, out }).toEqual({ code: 1, out: "" });
    expect(err).toMatch(/^cachectl: .+ \[BUDGET_EXCEEDED\]\n$/);
  });
});

/** Writes bytes to a port, and waits briefly for the peer to close the connection. */
function send(address: string, bytes: Buffer): Promise<void> {
  const [host = "", port = ""] = address.split(":");
  return new Promise((resolve) => {
    const socket = connect(Number(port), host, () => socket.write(bytes));
    socket.on("error", () => undefined);
    socket.on("close", () => resolve());
    socket.setTimeout(300, () => socket.destroy());
  });
}

function randomBytes(length: number): Buffer {
  let state = 12_345;
  const bytes = Array.from({ length }, () => {
    state = (state * 1_103_515_245 + 12_345) % 2 ** 31;
    return (state >>> 16) & 0xff;
  });
  return Buffer.from(bytes);
}

describe("malformed bytes", () => {
  it("are refused where a message does not decode, in every service", async () => {
    const methods = ["CacheService/Get", "CacheService/Batch", "AdminService/CreateNamespace"];
    const more = ["TopologyService/GetTopology", "CacheService/Invalidate"];
    for (const name of [...methods, ...more]) {
      for (const bytes of [
        [0xff, 0xff, 0xff],
        [0x0a, 0x7f, 0x01],
        [0x12, 0x80],
        [0x0b, 0x0c],
      ]) {
        const method = rawMethod(`/cache.v1.${name}`);
        const refusal = await clients[1]?.tryCall(method, Buffer.from(bytes));
        if (refusal === undefined || refusal.ok) continue;
        expect(refusal.refusal, name).toMatchObject({ code: "INVALID_ARGUMENT", status: 3 });
      }
    }
    const unknown = await clients[0]?.expectError(rawMethod("/cache.v1.CacheService/Nothing"), key);
    expect(unknown?.status).toBe(status.UNIMPLEMENTED);
    // Larger than any message of the API.
    const oversized = await clients[0]?.expectError(set, {
      ...item,
      value: Buffer.alloc(17 << 20),
    });
    expect(oversized).toMatchObject({ code: "ITEM_TOO_LARGE", status: status.INVALID_ARGUMENT });
  });

  it("are harmless on the gRPC and HTTP ports", async () => {
    const preface = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    const pieces = [
      Buffer.from("GET / HTTP/1.1\r\nHost: x\r\n\r\n"),
      Buffer.from("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", "latin1"),
      Buffer.from("GET /metrics HTTP/1.1\r\nContent-Length: -1\r\n\r\n"),
      randomBytes(64),
      randomBytes(100_000),
      Buffer.concat([preface, randomBytes(5000)]),
      Buffer.concat([preface, Buffer.from([0xff, 0xff, 0xff, 0x00, 0x00, 0, 0, 0, 1])]),
    ];
    const addresses = ids.flatMap((id) => [cluster.addressOf(id), cluster.httpOf(id)]);
    await Promise.all(addresses.flatMap((address) => pieces.map((bytes) => send(address, bytes))));
    for (const id of ids) {
      expect((await fetch(`http://${cluster.httpOf(id)}/livez`)).status).toBe(200);
    }
  });

  it("are harmless on the peer stream, whatever sender they claim", async () => {
    const method = rawMethod(peerServiceDefinition.exchange.path);
    for (const bytes of [randomBytes(40), Buffer.alloc(0), Buffer.from([0x12, 0x00])]) {
      const refusal = await clients[2]?.tryCall(method, bytes, 1000);
      expect(refusal?.ok).toBe(false);
    }
  });

  it("leave every node unchanged", async () => {
    await expectHealthy();
  });
});
