// Per-client rate limits on the Redis listener.
import type { Redis } from "ioredis";
import { expect, it } from "vitest";
import { startRedisNode } from "../../redis/redis-node.js";

const flags = { "client-rate": "20" };

/** Sends `requests` commands in one pipeline, and returns the errors. */
async function flood(client: Redis, requests: number): Promise<string[]> {
  const pipeline = client.pipeline();
  for (let request = 0; request < requests; request++) pipeline.get("k");
  const replies = (await pipeline.exec()) ?? [];
  return replies.flatMap(([error]) => (error === null ? [] : [error.message]));
}

it("rejects one client's requests above its rate limit and serves the others", async () => {
  await using node = await startRedisNode(flags);
  const options = { enableReadyCheck: false, disableClientInfo: true };
  const [greedy, modest] = [node.client(options), node.client(options)];
  const refused = await flood(greedy, 2000);
  expect(refused.length).toBeGreaterThan(0);
  expect(new Set(refused.map((text) => text.replace(/\d+/, "N")))).toEqual(
    new Set(["BUSY request rate limit exceeded for this client or its user; retry in N ms"]),
  );
  expect(await modest.set("k", "v")).toBe("OK");
  // A multi-key request counts as one request per key.
  const keys = Array.from({ length: 2000 }, (_, at) => `${at}`);
  expect(await modest.mget(keys)).toHaveLength(keys.length);
  await expect(modest.get("k")).rejects.toThrow("BUSY");
});
