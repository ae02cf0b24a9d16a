// Any node accepts any key: a write through one node is readable through all others, over gRPC and
// with cachectl on a single endpoint.
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Metadata } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { cache } from "../../src/gen/messages.js";
import { cacheServiceDefinition } from "../../src/gen/services.js";
import { text } from "../../src/sdk/index.js";
import { cachectl, cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";
import { RawClient } from "./wire-call.js";

const { Scope } = cache.v1.InvalidateRequest;

const { get, set, delete: remove, batch, invalidate } = cacheServiceDefinition;
const ids = ["n1", "n2", "n3"];
const keys = Array.from({ length: 60 }, (_, number) => `anywhere-${number}`);

let cluster: RealCluster;
let clients: readonly RawClient[];
beforeAll(async () => {
  cluster = await RealCluster.start();
  clients = ids.map((id) => new RawClient(cluster.addressOf(id)));
});
afterAll(async () => {
  for (const raw of clients) raw[Symbol.dispose]();
  await cluster[Symbol.asyncDispose]();
});

const item = (name: string) => ({ namespace: "default", key: Buffer.from(name) });

/** Rotates the nodes, so that a key is written, read and deleted through different ones. */
function rotate(number: number): [RawClient, RawClient, RawClient] {
  const [a, b, c] = [0, 1, 2].map((step) => clients[(number + step) % clients.length]);
  if (a === undefined || b === undefined || c === undefined) throw new Error("no nodes");
  return [a, b, c];
}

/** The lines in a node's log that contain this trace id. */
function traceLinesOf(node: string, trace: string): readonly object[] {
  const log = readFileSync(join(cluster.data, node, "node.log"), "utf8").split("\n");
  return log.filter((line) => line.includes(trace)).map((line) => JSON.parse(line));
}

/** Sends a failing request through each node, again if its shard changed owners meanwhile. */
async function tracedRequests() {
  const [first] = rotate(0);
  const trace = randomBytes(16).toString("hex");
  const headers = new Metadata();
  headers.set("traceparent", `00-${trace}-b7ad6b7169203331-01`);
  const request = { ...item("a"), namespace: "nowhere" };
  const before = await first.call(get, item("a"));
  for (const raw of clients) {
    const refusal = await raw.expectError(get, request, undefined, headers);
    expect(refusal.code).toBe("UNKNOWN_NAMESPACE");
  }
  const after = await first.call(get, item("a"));
  if (after.fence?.epoch !== before.fence?.epoch) return tracedRequests();
  return { trace, owner: after.servedBy?.node };
}

describe("any node", () => {
  it("logs the caller's trace id, as does the owner", async () => {
    const { trace, owner } = await tracedRequests();
    const line = { trace_id: trace, span_id: "b7ad6b7169203331", namespace: "nowhere" };
    await eventually(() => {
      for (const id of ids) {
        const forwarded = id === owner ? [true, true] : [];
        const lines = traceLinesOf(id, trace);
        expect(lines).toHaveLength(1 + forwarded.length);
        for (const one of lines) expect(one).toMatchObject(line);
        expect(lines.flatMap((one) => ("isForwarded" in one ? one.isForwarded : []))).toEqual(
          forwarded,
        );
      }
    });
  });

  it("accepts any key, which only the owner serves", async () => {
    const owners = new Set<string>();
    for (const [number, name] of keys.entries()) {
      const [writer, reader, remover] = rotate(number);
      const stored = await writer.call(set, { ...item(name), value: Buffer.from(name) });
      const hit = await reader.call(get, item(name));
      expect(Buffer.from(hit.value).toString()).toBe(name);
      expect(hit.version).toBe(stored.version);
      expect(hit.fence).toEqual(stored.fence);
      owners.add(hit.servedBy?.node ?? "");
      const { map } = cluster.client;
      const shard = map.shards[hit.fence?.shard ?? -1];
      expect(hit.servedBy?.node).toBe(shard?.primary?.node);
      expect(await remover.call(remove, item(name))).toMatchObject({ existed: true });
      for (const raw of clients) {
        const missed = await raw.call(get, item(name));
        expect(missed.loadStamp).toBeGreaterThan(stored.version);
        expect(Buffer.from(missed.value)).toHaveLength(0);
      }
    }
    expect([...owners].sort()).toEqual(ids);
  });

  it("accepts a batch of local and remote keys", async () => {
    const items = keys.map((name) => ({
      set: { ...item(name), value: Buffer.from(`in-${name}`) },
    }));
    const [writer, reader, remover] = rotate(0);
    const written = await writer.call(batch, { items });
    expect(written.results.filter((result) => result.error)).toEqual([]);
    const read = await reader.call(batch, { items: keys.map((name) => ({ get: item(name) })) });
    expect(read.results.map((result) => Buffer.from(result.get?.value ?? []).toString())).toEqual(
      keys.map((name) => `in-${name}`),
    );
    const receipt = await remover.call(invalidate, {
      namespace: "default",
      scope: Scope.NAMESPACE,
    });
    expect(receipt.shards).toHaveLength(16);
    const items2 = cluster.client.namespace("default", { codec: text });
    expect(await items2.getMany(keys)).toEqual(keys.map(() => undefined));
  });

  it("serves cachectl as its only endpoint", async () => {
    for (const [number, id] of ids.entries()) {
      const at = ["--endpoints", cluster.addressOf(id)];
      const next = ["--endpoints", cluster.addressOf(ids[(number + 1) % 3] ?? "")];
      const name = `by-hand-${number}`;
      expect((await cachectl(["set", name, "hello", ...at])).code).toBe(0);
      const got = await cachectl(["get", name, ...next]);
      expect(got).toEqual({ code: 0, out: "hello", err: "" });
      const deleted = await cachectlJson(["delete", name, ...at]);
      expect(deleted.code).toBe(0);
      expect((await cachectl(["get", name, ...next])).code).toBe(3);
    }
  });
});

it("previews a shard move without starting it", async () => {
  const { admin } = cluster.client;
  const preview = (to: string) =>
    cachectlJson([
      ...cluster.ctl,
      "shard",
      "move",
      "0",
      "--to",
      to,
      "--dry-run",
      "--reason",
      "preview",
    ]);
  await eventually(async () => {
    const { primary, backups = [] } = (await admin.shards([0]))[0]?.record ?? {};
    for (const to of ids) {
      const what = backups.some(({ node }) => node === to) ? "role" : "copy";
      const moves = to === primary?.node ? 0 : [{ shard: 0, from: primary?.node, to, what }];
      expect(await preview(to)).toMatchObject({ code: 0, json: { moves } });
    }
  });
  expect((await preview("n9")).code).toBe(3);
  expect((await admin.operations({ ended: true })).map(({ reason }) => reason)).not.toContain(
    "preview",
  );
});
