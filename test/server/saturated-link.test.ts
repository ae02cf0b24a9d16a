// Requests of every protocol that cross a saturated link. The transport only reports the
// saturation, so nothing depends on the machine's speed.

import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import { cache } from "../../src/gen/messages.js";
import { cacheServiceDefinition as methods } from "../../src/gen/services.js";
import { slotOf } from "../../src/model/slot.js";
import { ForwardPacer } from "../../src/service/forward-pacer.js";
import { OriginWorkers } from "../../src/service/origin/origin-workers.js";
import { eventually } from "../eventually.js";
import { RawClient } from "../integration/wire-call.js";
import { startTwoNodes, type TwoNodes } from "../support/two-nodes.js";

let nodes: TwoNodes;
beforeAll(async () => {
  nodes = await startTwoNodes();
});
afterAll(() => nodes[Symbol.asyncDispose]());

const { Scope } = cache.v1.InvalidateRequest;
const large = "x".repeat(50_000);

function keysOn(node: string, prefix: string): string[] {
  const { shards, slotTable } = nodes.first.running.node.map();
  const keys = Array.from({ length: 60 }, (_, at) => `${prefix}${at}`);
  return keys.filter((key) => shards[slotTable[slotOf(utf8(key))] ?? -1]?.primary?.node === node);
}

function saturate() {
  const { transport } = nodes.first.running.node.options.ports;
  const queue = vi.spyOn(transport as Required<typeof transport>, "callQueue");
  queue.mockReturnValue({ roomBytes: 0, waitedMs: Number.POSITIVE_INFINITY });
  const admit = vi.spyOn(ForwardPacer.prototype, "admit");
  const waits = () => admit.mock.results.filter(({ value }) => value === false).length;
  onTestFinished(() => void vi.restoreAllMocks());
  return { waits, end: () => queue.mockRestore() };
}

it("stops reading from a batch job, and serves other connections and primaries", async () => {
  const [batch, script, web] = [nodes.first.client(), nodes.first.client(), nodes.first.client()];
  const [small = "", scripted = "", ...keys] = keysOn("n2", "batch");
  const link = saturate();
  const writes: Promise<unknown>[] = keys.map((key) => batch.set(key, large));
  writes.push(script.eval("return redis.call('set', KEYS[1], ARGV[1])", 1, scripted, large));
  await eventually(() => expect(link.waits()).toBeGreaterThan(1));
  await web.set(small, "1");
  await web.set(keysOn("n1", "local")[0] ?? "", large);
  expect(await web.del(small, scripted, ...keys)).toBe(1);
  expect(link.waits()).toBeLessThan(keys.length);
  link.end();
  expect(new Set(await Promise.all(writes))).toEqual(new Set(["OK"]));
});

it("refuses an HTTP pipeline before its first command, unless it deletes", async () => {
  const [first = "", second = "", third = ""] = keysOn("n2", "http");
  const post = (...commands: string[][]) =>
    fetch(`${nodes.first.url}/pipeline`, {
      method: "POST",
      headers: { authorization: "Bearer any" },
      body: JSON.stringify(commands),
    });
  const link = saturate();
  vi.spyOn(ForwardPacer.prototype, "isOverloaded").mockReturnValue(true);
  const waiting = [post(["SET", first, large])];
  await eventually(() => expect(link.waits()).toBe(1));
  expect((await post(["SET", second, "1"], ["SET", third, large])).status).toBe(429);
  waiting.push(post(["DEL", third], ["SET", third, large]));
  await eventually(() => expect(link.waits()).toBe(2));
  link.end();
  expect((await Promise.all(waiting)).map(({ status }) => status)).toEqual([200, 200]);
  expect(await nodes.first.client().exists(second)).toBe(0);
});

it.each(["delete", "invalidate"] as const)("lets no %s overtake a waiting set", async (method) => {
  const [name = ""] = keysOn("n2", method);
  const [namespace, key] = ["default", Buffer.from(name)];
  using client = new RawClient(nodes.first.endpoint);
  const link = saturate();
  const set = client.call(methods.set, { namespace, key, value: Buffer.from(large) } as never);
  await eventually(() => expect(link.waits()).toBe(1));
  if (method === "delete") await client.call(methods.delete, { namespace, key } as never);
  else await client.call(methods.invalidate, { namespace, keys: [key] } as never);
  link.end();
  await set;
  expect(await nodes.first.client().exists(name)).toBe(0);
});

it.each([
  ["tag", 5000],
  ["tag", 50_000],
  ["namespace", 5000],
  ["namespace", 50_000],
])("lets no %s invalidation overtake a waiting set of %i bytes", async (scope, bytes) => {
  const [name = "", later = ""] = keysOn("n2", `${scope}${bytes}-`);
  const [namespace, value] = ["default", Buffer.alloc(bytes)];
  using client = new RawClient(nodes.first.endpoint);
  const link = saturate();
  const sets: unknown[] = [];
  // The untagged set of the same key must stay first.
  for (const [key, ...tags] of [[name], [name, "t"], [later, "other"]] as const) {
    sets.push(client.call(methods.set, { namespace, key: Buffer.from(key), value, tags } as never));
    await eventually(() => expect(link.waits()).toBe(sets.length));
  }
  const targets = scope === "tag" ? { tags: ["t"] } : { scope: Scope.NAMESPACE };
  await client.call(methods.invalidate, { namespace, ...targets } as never);
  link.end();
  await Promise.all(sets);
  expect(await nodes.first.client().exists(name)).toBe(0);
  expect(await nodes.first.client().exists(later)).toBe(scope === "tag" ? 1 : 0);
});

it("lets no FLUSHDB overtake a waiting SET", async () => {
  const [key = ""] = keysOn("n2", "flushed");
  const client = nodes.first.client();
  const link = saturate();
  const replies = [client.set(key, large), client.flushdb()];
  await eventually(() => expect(link.waits()).toBe(1));
  await nodes.first.client().exists(key);
  link.end();
  await Promise.all(replies);
  expect(await client.exists(key)).toBe(0);
});

it("completes a write-through whose row cannot be cached in time, and leaves no old value", async () => {
  const [key = ""] = keysOn("n2", "row");
  const client = nodes.first.client();
  await client.set(key, "old");
  await nodes.run("namespace set default write_policy=write_through origin=read_through");
  const link = saturate();
  vi.spyOn(OriginWorkers.prototype, "whenWritable").mockImplementation((_, done) =>
    done(undefined),
  );
  const submit = vi.spyOn(OriginWorkers.prototype, "submit");
  submit.mockImplementation(({ kind }, _, done) => {
    const row = { value: utf8(kind === "write" ? large : "loaded"), tags: [], ttlMs: undefined };
    done({ kind: "item", ...row });
  });
  expect(await client.set(key, large)).toBe("OK");
  expect([link.waits(), submit.mock.calls.length]).toEqual([1, 1]);
  expect(await client.get(key)).toBe("loaded");
});
