// Invalidations split into several requests: the outcome when a later request is refused.
import { expect, it } from "vitest";
import { connect, text } from "../../src/sdk/index.js";
import { onVirtualTime } from "../virtual-time.js";
import { FakeCluster } from "./fake-cluster.js";
import { Refusal } from "./fake-node.js";

onVirtualTime();

it("does not report a refusal once some keys were invalidated", async () => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ endpoints: cluster.endpoints.slice(0, 1) });
  const items = client.namespace("default", { codec: text });
  await items.set("key-0", "old");
  let requestCount = 0;
  for (const node of cluster.nodes) {
    node.intercept = (kind) =>
      kind === "invalidate" && ++requestCount > 1
        ? new Refusal("NOT_ENOUGH_REPLICAS", "1 copy is in sync")
        : undefined;
  }
  const keys = Array.from({ length: 1025 }, (_, at) => `key-${at}`);
  const error: unknown = await items.invalidateKeys(keys, { timeoutMs: 5000 }).catch((e) => e);
  expect(await items.get("key-0")).toBeUndefined();
  expect(error).toMatchObject({ outcome: "indeterminate" });
});

it("lists all unconfirmed recipients across primaries", async () => {
  await using cluster = await FakeCluster.start();
  // Retries go to any node, so the last attempts of all parts could meet at one.
  await using client = await connect({ endpoints: cluster.endpoints, maxAttempts: 1 });
  const items = client.namespace("default", { codec: text });
  for (const node of cluster.nodes) {
    node.intercept = (kind) =>
      kind === "invalidate"
        ? new Refusal("CONFLICT", `what ${node.address} asked did not confirm`)
        : undefined;
  }
  // With this many keys, each primary gets its own request.
  const keys = Array.from({ length: 300 }, (_, at) => `key-${at}`);
  const error: unknown = await items.invalidateKeys(keys, { timeoutMs: 5000 }).catch((e) => e);
  expect(new Set(String(error).match(/what \S+ asked/g)).size).toBe(3);
});
