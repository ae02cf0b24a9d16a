// A value loaded before a change is never stored or given to a later caller. Uses the SDK and a
// real node.
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type CacheClient, connect, type NamespaceClient, text } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { type OneNode, startOneNode } from "./one-node.js";

let node: OneNode;
let client: CacheClient;
let near: CacheClient;
beforeAll(async () => {
  node = await startOneNode();
  client = await connect({ endpoints: [node.address] });
  near = await connect({ endpoints: [node.address], near: { maxBytes: "1mb" } });
  const { index } = await client.admin.createNamespace("rows", { ttl_negative: "none" });
  await client.admin.waitEffective("rows", index);
});
afterAll(async () => {
  await near.close();
  await client.close();
  await node[Symbol.asyncDispose]();
});

const items = (cache: Pick<CacheClient, "namespace">) =>
  cache.namespace("default", { codec: text });

/** A load that completes on demand. */
type Gate<Value> = {
  readonly promise: Promise<Value>;
  readonly resolve: (value: Value) => void;
  readonly reject: (error: Error) => void;
};

function createGate<Value>(): Gate<Value> {
  let resolvers: Omit<Gate<Value>, "promise"> | undefined;
  const promise = new Promise<Value>((resolve, reject) => {
    resolvers = { resolve, reject };
  });
  if (resolvers === undefined) throw new Error("a promise begins at once");
  return { promise, ...(resolvers as Omit<Gate<Value>, "promise">) };
}

it("a write is not overwritten by an earlier load without the lease", async () => {
  // Two loads fail in a row; then others load without a lease of their own.
  const gates: Gate<string>[] = [];
  const load = vi.fn(() => {
    const gate = createGate<string>();
    gates.push(gate);
    return gate.promise;
  });
  // Callers with the same codec object would share one request.
  const send = () =>
    client
      .namespace("default", { codec: { ...text } })
      .getOrLoad("k", load)
      .catch(() => undefined);
  const callers = [send()];
  await eventually(() => expect(gates).toHaveLength(1));
  callers.push(send(), send(), send());
  // Wait until they are queued at the node.
  await delay(300);
  gates[0]?.reject(new Error("a hiccup"));
  await eventually(() => expect(gates).toHaveLength(2));
  gates[1]?.reject(new Error("a hiccup"));
  await eventually(() => expect(gates).toHaveLength(4));
  await items(near).set("k", "new");
  for (const gate of gates.slice(2)) gate.resolve("old");
  await Promise.all(callers);
  expect(await items(client).get("k")).toBe("new");
});

describe("a caller after an invalidation gets no earlier negative result", () => {
  it.each([
    ["default", "a tag", (one: NamespaceClient<string>) => one.invalidateTags(["t"])],
    ["rows", "a tag", (one: NamespaceClient<string>) => one.invalidateTags(["t"])],
    ["rows", "all", (one: NamespaceClient<string>) => one.invalidateAll()],
  ])("namespace %s, %s", async (name, what, change) => {
    const one = client.namespace(name, { codec: text });
    const gate = createGate<undefined>();
    const load = vi.fn(() => gate.promise);
    const options = { tags: ["t"] };
    const before = one.getOrLoad(`row of ${what}`, load, options);
    await eventually(() => expect(load).toHaveBeenCalled());
    // Insert the row and notify the cache.
    await change(one);
    const after = one.getOrLoad(`row of ${what}`, () => "here", options);
    gate.resolve(undefined);
    expect(await before).toBeUndefined();
    expect(await after).toBe("here");
  });
});

it.each(["set", "delete", "invalidateTags", "invalidateKeys"] as const)(
  "a client's near cache drops a value that its own session changed by %s",
  async (method) => {
    const session = items(near.session());
    for (let at = 0; at < 20; at++) {
      await items(client).set("s", `${at}`, { tags: ["s"] });
      await eventually(async () => expect(await items(near).get("s")).toBe(`${at}`));
      if (method === "set") await session.set("s", "new");
      else if (method === "delete") await session.delete("s");
      else if (method === "invalidateTags") await session.invalidateTags(["s"]);
      else await session.invalidateKeys(["s"]);
      expect(await items(near).get("s")).toBe(method === "set" ? "new" : undefined);
    }
  },
);
