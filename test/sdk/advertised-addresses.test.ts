// Advertised addresses that lead to another cluster, or to another node.
import { describe, expect, it } from "vitest";
import { connect } from "../../src/sdk/index.js";
import { cachectl, cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import {
  cluster,
  describeCalls,
  expectOtherUntouched,
  itemsOf,
  keysOf,
  otherClient,
  otherCluster,
  readStored,
  timeoutMs,
  useClusters,
} from "./advertised-calls.js";
import type { ForwardedNode } from "./forwarded-cluster.js";
import { Forwarder } from "./forwarder.js";

useClusters();
describeCalls({
  "lead to another cluster": { advertised: () => otherCluster.address, endpoints: 1 },
});

describe("an advertised address that leads to another node of the cluster", () => {
  it.each([
    ["the endpoint", true],
    ["not an endpoint", false],
  ])("does not misroute node-specific calls when it is %s", async (_, isEndpoint) => {
    const [first, second] = cluster.nodes as [ForwardedNode, ForwardedNode];
    for (const node of cluster.nodes) await node.advertised.set("refuse");
    await first.advertised.set(second.address);
    const endpoint = isEndpoint ? first.advertised.address : second.address;
    await using client = await connect({ endpoints: [endpoint], timeoutMs });
    for (const { id, advertised } of [...cluster.nodes, first]) {
      expect(await client.admin.raftStatus(advertised.address)).toMatchObject({ node: id });
    }
    const flags = ["--endpoints", endpoint, "--timeout", "60s"];
    await eventually(async () => {
      const { json } = await cachectlJson([...flags, "raft", "status"]);
      expect(json).toMatchObject(cluster.nodes.map(({ id }) => ({ node: id, leader: /^n/ })));
    });
    const before = cluster.nodes.map(({ reloads }) => reloads);
    expect(await cachectl([...flags, "node", "reload", first.id])).toMatchObject({ code: 0 });
    expect(cluster.nodes.map(({ reloads }, at) => reloads - (before[at] ?? 0))).toEqual([1, 0, 0]);
  });
});

describe("a reassigned address", () => {
  it.each([
    ["only advertised", 1],
    ["also an endpoint", 3],
  ])("is verified again when it is %s", async (title, count) => {
    for (const node of cluster.nodes) await node.advertised.set(node.address);
    const addresses = cluster.nodes.map(({ advertised }) => advertised.address);
    await using client = await connect({ endpoints: addresses.slice(0, count), timeoutMs });
    const keys = keysOf(title);
    await Promise.all(keys.map((key) => itemsOf(client).set(key, "before")));
    for (const node of cluster.nodes.slice(1)) await node.advertised.set(otherCluster.address);
    await eventually(async () => {
      await Promise.all(keys.map((key) => itemsOf(client).set(key, key)));
      // Wait until the client has reconnected to both addresses.
      for (const node of cluster.nodes.slice(1)) {
        const status = client.admin.raftStatus(node.advertised.address);
        expect(await status).toMatchObject({ node: node.id });
        expect(node.advertised.connections).toBeGreaterThan(0);
      }
    });
    await Promise.all(keys.map((key) => itemsOf(client).set(key, key)));
    expect(await readStored(keys)).toEqual(keys);
    await expectOtherUntouched();
  });

  it("is followed when it is the endpoint, and the old cluster is gone", async () => {
    for (const node of cluster.nodes) await node.advertised.set("refuse");
    using endpoint = await Forwarder.start(cluster.nodes[0]?.address);
    await using client = await connect({ endpoints: [endpoint.address], timeoutMs });
    await itemsOf(client).set("followed", "old");
    await endpoint.set(otherCluster.address);
    await itemsOf(client).set("followed", "new");
    expect(client.map.clusterId).toBe(otherClient.map.clusterId);
    expect(await itemsOf(otherClient).get("followed")).toBe("new");
    expect(await readStored(["followed"])).toEqual(["old"]);
  });
});
