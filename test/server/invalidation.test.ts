// Invalidation receipts on a real node: what `wait: all` waits for, and tracing delivery
// afterwards.
import { type ClientDuplexStream, status } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, it } from "vitest";
import { limits } from "../../src/model/limits.js";
import { type CacheClient, connect, text } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { type Message, type OneNode, startOneNode } from "./one-node.js";

let node: OneNode;
let near: CacheClient;
beforeAll(async () => {
  node = await startOneNode();
  const options = { endpoints: [node.address], clientId: "web-1" };
  near = await connect({ ...options, near: { maxBytes: "1mb" } });
});
afterAll(async () => {
  await near.close();
  await node[Symbol.asyncDispose]();
});

const items = () => near.namespace("default", { codec: text });

/** Reads until the near cache serves the value. */
async function untilCached(key: string): Promise<void> {
  await eventually(async () => {
    const before = near.near?.hits;
    await items().get(key);
    expect(near.near?.hits).not.toBe(before);
  });
}

it("has reached every near cache when a wait for all returns", async () => {
  const request = { namespace: "default", tags: ["red"], wait: "ALL" };
  for (let i = 0; i < 20; i++) {
    await items().set("a", `${i}`, { tags: ["red"] });
    await untilCached("a");
    const reply = await node.call("CacheService.Invalidate", request);
    expect(await items().get("a")).toBeUndefined();
    expect(reply).toMatchObject({ applied_ms: { n1: expect.any(Number) } });
  }
});

it("gives concurrent calls one receipt, and stores only loads that follow it", async () => {
  await items().invalidateTags(["first"]);
  const keys = Array.from({ length: 8 }, (_, at) => `row-${at}`);
  const stamps = async () => {
    const misses = await Promise.all(keys.map((key) => items().lookup(key)));
    return misses.map((miss) => (miss.status === "MISS" ? miss.loadStamp : 0));
  };
  const before = await stamps();
  const receipts = await Promise.all(keys.map((key) => items().invalidateTags([key])));
  const after = await stamps();
  expect(new Set(receipts.map(({ id }) => id)).size).toBeLessThan(keys.length);
  const { shards } = await items().invalidateTags(["last"], { wait: "all" });
  const expected = shards.map((part) => ({ ...part, sequence: expect.any(Number) }));
  expect(receipts[0]?.shards).toEqual(expected);
  expect(shards.at(-1)).toMatchObject({ slots: { hi: 16_383 }, achieved: 1, outcome: "DONE" });
  for (const [at, key] of keys.entries()) {
    const late = await items().set(key, "old", { tags: [key], loadStamp: before[at] });
    const fresh = await items().set(key, "new", { tags: [key], loadStamp: after[at] });
    expect([late.stored, fresh.stored]).toEqual([false, true]);
  }
});

it("reports afterwards who received it, and how quickly", async () => {
  await items().set("b", "followed");
  await untilCached("b");
  const receipt = await items().invalidateTags(["blue"], { wait: "all" });
  const trace = await near.admin.traceInvalidation(receipt.id);
  expect(trace).toMatchObject({ namespace: "default" });
  expect(trace.shards).toHaveLength(8);
  for (const { copies } of trace.shards) {
    expect(copies).toEqual([{ name: "n1", ms: expect.any(Number) }]);
  }
  expect(trace.nearCaches).toEqual([{ name: "web-1", ms: expect.any(Number) }]);
  await expect(near.admin.traceInvalidation("n1.nope.1")).rejects.toMatchObject({
    code: "NOT_FOUND",
  });
});

it("traces near caches that the caller did not wait for", async () => {
  await items().set("c", "followed");
  await untilCached("c");
  const { id } = await items().invalidateTags(["green"]);
  await eventually(async () => {
    const { nearCaches } = await near.admin.traceInvalidation(id);
    expect(nearCaches).toEqual([{ name: "web-1", ms: expect.any(Number) }]);
  });
});

it("waits until a silent near cache can no longer serve, or reports it", async () => {
  const silent: ClientDuplexStream<Message, Message> = node.duplex("InvalidationService.Subscribe");
  silent.on("error", () => {});
  let responses = 0;
  silent.on("data", (message: Message) => {
    responses = Math.max(responses, Number(message["answers"]));
  });
  silent.write({ client_id: "silent", positions: [{ shard: 0 }] });
  let probe = 0;
  /** Sends a probe and returns its start time, from which the client may serve for a second. */
  const sendProbe = async (): Promise<number> => {
    const startedAt = performance.now();
    silent.write({ probe: ++probe });
    await eventually(() => expect(responses).toBe(probe));
    return startedAt;
  };
  // On a busy machine the probe alone may take the whole second, so retry it.
  await eventually(async () => {
    await sendProbe();
    const short = items().invalidateTags(["red"], { wait: "all", timeoutMs: 400 });
    await expect(short).rejects.toMatchObject({
      code: "INDETERMINATE",
      message: expect.stringContaining("silent"),
    });
  });
  const probedAt = await sendProbe();
  await node.call("CacheService.Invalidate", { namespace: "default", tags: ["red"], wait: "ALL" });
  expect(performance.now() - probedAt).toBeGreaterThan(limits.nearStalenessMs);
  silent.cancel();
});

it("does not wait for near caches when waiting only for a region", async () => {
  const receipt = await items().invalidateKeys(["a"], { wait: "region" });
  expect(receipt.shards).toMatchObject([{ outcome: "DONE", missing: [] }]);
  const { status: code } = await node.expectError("CacheService.Invalidate", {
    scope: "NAMESPACE",
    wait: "ALL",
  });
  expect(code).toBe(status.INVALID_ARGUMENT);
});

it("leaves softly invalidated items readable as stale", async () => {
  const item = { namespace: "default", key: Buffer.from("soft") };
  const set = { ...item, value: Buffer.from("old"), tags: ["soft"], grace_ms: 60_000 };
  await node.call("CacheService.Set", set);
  const receipt = await items().invalidateTags(["soft"], { soft: true });
  expect(receipt.shards.every(({ outcome }) => outcome === "DONE")).toBe(true);
  expect(await node.call("CacheService.Get", item)).toMatchObject({ status: "MISS" });
  const stale = { status: "STALE", value: Buffer.from("old") };
  expect(await node.call("CacheService.Get", { ...item, accept_stale: true })).toMatchObject(stale);
});
