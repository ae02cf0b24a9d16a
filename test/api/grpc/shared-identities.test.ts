// Clients of two namespaces that use the same request identity, on every pair of transports.
import { once } from "node:events";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { connect } from "../../../src/sdk/index.js";
import { type Message, type OneNode, startOneNode } from "../../server/one-node.js";

let node: OneNode;
beforeAll(async () => {
  node = await startOneNode();
  const client = await connect({ endpoints: [node.address] });
  await client.admin.createNamespace("other", {});
  await client.close();
});
afterAll(() => node?.[Symbol.asyncDispose]());

/** Returns the version of the write, or the message of its error. */
async function send(transport: string, method: string, request: Message): Promise<unknown> {
  if (transport === "unary") {
    return node.call(`CacheService.${method}`, request).then(({ version }) => version, String);
  }
  const [stream, field] = [node.duplex("CacheService.Session"), method.toLowerCase()];
  stream.on("error", () => {}).write({ operations: [{ tag: 1, [field]: request }] });
  const [{ results }] = await once(stream, "data");
  stream.cancel();
  return results[0].error?.message ?? results[0][field].version;
}

describe.each([
  ["Set", { value: Buffer.from("v") }],
  ["Increment", { delta: 5 }],
])("%s", (method, fields) => {
  it.each([
    ["unary", "unary"],
    ["unary", "stream"],
    ["stream", "unary"],
    ["stream", "stream"],
  ])("by %s is replayed by %s only in its own namespace", async (first, second) => {
    const id = `${method}-${first}-${second}`;
    const request = { key: Buffer.from(id), client_id: id, request_seq: 1, ...fields };
    const version = await send(first, method, { ...request, namespace: "default" });
    expect(version).toBeGreaterThan(0);
    const repeatIn = (namespace: string) => send(second, method, { ...request, namespace });
    expect(await repeatIn("other")).toContain("already used for a different write");
    expect(await repeatIn("missing")).toContain("does not exist");
    expect(await repeatIn("default")).toBe(version);
  });
});
