// Rules of get-or-load that the SDK and `holdfast/fetch` share, and that need one node. The others
// are in test/clients/cases.ts.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { connect as connectByFetch } from "../../../src/sdk/fetch.js";
import { type CacheClient, type Codec, connect, json } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";

let node: OneNode;
let sdk: CacheClient;
beforeAll(async () => {
  node = await startOneNode();
  sdk = await connect({ endpoints: [node.address] });
  await eventually(() => sdk.namespace("default").set("ready", "1"));
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  await sdk.close();
  await node[Symbol.asyncDispose]();
});

describe.each(["sdk", "fetch"])("%s", (kind) => {
  const options: { readonly codec: Codec<unknown> } = { codec: json() };
  const items = () =>
    kind === "sdk"
      ? sdk.namespace("default", options)
      : connectByFetch({ endpoints: [`http://${node.httpAddress}`] }).namespace("default", options);

  it("shares a load between callers that each ask for the namespace", async () => {
    const load = vi.fn(() => Promise.reject(new Error("no database")));
    const calls = Array.from({ length: 20 }, () => items().getOrLoad(`${kind}-shared`, load));
    for (const result of await Promise.allSettled(calls)) expect(result.status).toBe("rejected");
    expect(load).toHaveBeenCalledOnce();
  });

  it("gives callers in an outage no load that began before them", async () => {
    vi.spyOn(console, "warn").mockReturnValue();
    const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    await once(server, "listening");
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const lazy = kind === "sdk" && (await connect({ endpoints: [address], lazy: true }));
    onTestFinished(async () => {
      if (lazy) await lazy.close();
      server.close();
    });
    const cutOff = lazy
      ? lazy.namespace("default", options)
      : connectByFetch({ endpoints: [`http://${address}`] }).namespace("default", options);
    await cutOff.getOrLoad("reveals the outage", () => "");

    let row = "old";
    const queries: (() => void)[] = [];
    const load = (read = row) => new Promise((resolve) => queries.push(() => resolve(read)));
    const early = cutOff.getOrLoad("k", () => load());
    await eventually(() => expect(queries).toHaveLength(1));
    // A client that does reach the cache may have invalidated the key by now.
    row = "new";
    const late = Array.from({ length: 20 }, () => cutOff.getOrLoad("k", () => load()));
    queries[0]?.();
    expect(await early).toBe("old");
    await eventually(() => expect(queries).toHaveLength(2));
    queries[1]?.();
    expect(await Promise.all(late)).toEqual(Array(20).fill("new"));
    if (kind !== "sdk") return;

    // Waiting for the next load would double the time at each level.
    const part = cutOff.getOrLoad("k", () => load());
    await eventually(() => expect(queries).toHaveLength(3));
    const onStatus = vi.fn();
    const render = () => {
      setTimeout(() => queries[2]?.());
      return cutOff.getOrLoad("k", () => "a second load");
    };
    expect(await cutOff.getOrLoad("page", render, { onStatus })).toBe(await part);
    expect(onStatus).toHaveBeenCalledWith("STALE", "page");
  });

  it("takes one options object for a load, a read and a delete", async () => {
    const [key, shared] = [`${kind}-options`, { ttl: "1m", tags: ["t"], timeoutMs: undefined }];
    await items().getOrLoad(
      key,
      (context) => items().getOrLoad(`${key}-part`, () => 1, context),
      shared,
    );
    expect(await items().get(key, shared)).toBe(1);
    expect(await items().delete(key, shared)).toBe(true);
  });

  it("returns a value that it cannot encode, and drops the stale one", async () => {
    vi.spyOn(console, "warn").mockReturnValue();
    const key = `${kind}-unencodable`;
    await items().set(key, "old", { ttl: "1ms", grace: "1h" });
    await eventually(async () => expect(await items().getOrLoad(key, () => 7n)).toBe(7n));
    expect(await items().getOrLoad(key, () => "new")).toBe("new");
  });
});
