// The read-your-writes state that an HTTP client carries to its next connection: all writes and, in
// a session, reads, including those on the fast path.
import { afterAll, beforeAll, expect, it } from "vitest";
import { connect } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let node: RedisNode;
beforeAll(async () => {
  node = await startRedisNode();
});
afterAll(async () => node[Symbol.asyncDispose]());

/** Runs a command on a new connection, and returns the sync token to pass to the next one. */
async function tokenAfter(...args: readonly string[]): Promise<string | null> {
  const headers = { authorization: "Bearer any" };
  const response = await fetch(node.url, {
    method: "POST",
    headers,
    body: JSON.stringify(args),
  });
  expect(await response.json()).toHaveProperty("result");
  return response.headers.get("upstash-sync-token");
}

it("tracks fast-path writes and session reads wherever replicas may serve reads", async () => {
  expect(await tokenAfter("SET", "key", "value")).toBeNull();
  await using client = await connect({ endpoints: [node.endpoint] });
  const setReadMode = async (mode: string): Promise<void> => {
    await client.admin.setNamespace("default", { read_mode: mode });
    const expectConfig = () => expect(node.running.node.state.namespaces.get("default")?.config);
    await eventually(() => expectConfig().toMatchObject({ readMode: mode }));
  };
  await setReadMode("bounded");
  const written = await tokenAfter("SET", "key", "value");
  expect(written).toMatch(/\w+/);
  expect(await tokenAfter("GET", "key")).toBeNull();
  await setReadMode("session");
  expect(await tokenAfter("GET", "key")).toBe(written);
  expect(await tokenAfter("STRLEN", "key")).toBe(written);
});
