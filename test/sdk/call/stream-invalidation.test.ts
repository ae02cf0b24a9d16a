// Tag invalidations share a request stream to their home node, where they may block for a long
// time.
import { setTimeout as delay } from "node:timers/promises";
import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { connect } from "../../../src/sdk/index.js";
import { onVirtualTime } from "../../virtual-time.js";
import { FakeCluster } from "../fake-cluster.js";

onVirtualTime();

it("sends an invalidation while many others await their confirmation", async () => {
  await using cluster = await FakeCluster.start({ nodes: 1 });
  await using client = await connect({ endpoints: cluster.endpoints, maxAttempts: 1 });
  const items = client.namespace("default");
  cluster.stalledTags.add("stalled");
  const stalled = Array.from({ length: 600 }, () =>
    items.invalidateTags(["stalled"], { wait: "all" }).catch(() => "failed"),
  );
  const first = await Promise.race([items.invalidateTags(["other"]), ...stalled]);
  expect(first).toHaveProperty("shards");
  await cluster.node("n1").stop();
});

it.each([
  { state: "is silent", isAvoided: true },
  { state: "waits for others", isAvoided: false },
])("avoids a home node that $state: $isAvoided", async ({ isAvoided }) => {
  await using cluster = await FakeCluster.start();
  await using client = await connect({ endpoints: cluster.endpoints });
  const items = client.namespace("default");
  const home = cluster.node(cluster.shardOf(utf8("default")).primary?.node ?? "");
  await items.invalidateTags(["first"]);
  // On virtual time, that response would otherwise seem to follow the next request.
  await delay(5);
  home.hung = isAvoided;
  cluster.stalledTags.add("stalled");
  const options = { timeoutMs: 900 };
  await expect(items.invalidateTags(["stalled"], options)).rejects.toThrow();
  home.calls.length = 0;
  await items.invalidateTags(["other"], options);
  expect(home.calls.some(({ method }) => method === "invalidate")).toBe(!isAvoided);
});
