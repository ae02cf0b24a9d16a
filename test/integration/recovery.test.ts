// Recovery from permanent quorum loss: the new cluster keeps the policies, starts at higher epochs,
// and accepts the old voters only as new nodes.
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { text } from "../../src/sdk/index.js";
import { exitStatusOf } from "../built-programs.js";
import { cachectl, cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";

let cluster: RealCluster;
afterEach(async () => {
  await cluster[Symbol.asyncDispose]();
});

describe("raft recover", () => {
  it("creates a new cluster from one voter's state, which old voters cannot rejoin", async () => {
    cluster = await RealCluster.start();
    const { admin } = cluster.client;
    await admin.createNamespace("users", { max_bytes: "8mb", eviction: "lfu" });
    const before = { status: await admin.status(), shards: await admin.shards() };
    for (const node of ["n1", "n2", "n3"]) cluster.signal(node, "SIGKILL");
    await eventually(() => expect(cluster.starter.output()).toMatch(/(?:has ended[\s\S]*){3}/));

    const [old, data] = [join(cluster.data, "n1"), join(cluster.data, "again")];
    const recover = ["raft", "recover", "--from-snapshot", old, "--data", data, "--id", "n1"];
    const { code, json } = await cachectlJson(recover);
    expect(code).toBe(0);
    expect(json).toMatchObject({ namespaces: ["default", "users"], nodes: ["n1", "n2", "n3"] });
    expect((await cachectl(recover)).code).toBe(2);

    cluster.restart("n1", undefined, ["--data", data]);
    const oldVoter = cluster.restart("n2");
    const users = cluster.client.namespace("users", { codec: text });
    await eventually(() => users.set("ada", "here", { timeoutMs: 3000 }));
    // An old voter reports its old state until it learns that its cluster was replaced.
    const after = await eventually(async () => {
      const status = await admin.status();
      expect(status.clusterId).not.toBe(before.status.clusterId);
      return status;
    });
    expect(after.leader).toBe("n1");
    const shards = await admin.shards();
    for (const { record } of shards) {
      expect(record.epoch).toBeGreaterThan(2 ** 32);
      expect(record.primary?.node).toBe("n1");
    }
    expect(shards.map(({ record }) => record.slots)).toEqual(
      before.shards.map(({ record }) => record.slots),
    );
    expect(after.nodes.find(({ id }) => id === "n2")?.state).toBe("GONE");

    expect(await exitStatusOf(oldVoter)).toBe(1);
    expect(oldVoter.errors()).toContain(`was replaced by cluster ${after.clusterId}`);
    // A node that has been given primaries cannot be removed below without a drain.
    await eventually(() => admin.setCluster({ auto_balance: "off" }));
    const rejoined = cluster.join("n2", "n1");
    await eventually(async () => {
      const { nodes } = await admin.status();
      expect(nodes.find(({ id }) => id === "n2")?.state).toBe("ACTIVE");
    });
    expect(await users.get("ada")).toBe("here");

    // A node that is removed exits by itself, too.
    await admin.setNamespace("default", { max_bytes: "8mb" });
    await eventually(() => admin.setNodeState({ node: "n2", state: "GONE" }));
    expect(await exitStatusOf(rejoined)).toBe(1);
    // The node learns this from the log, or from the response to a repeated registration.
    expect(rejoined.errors()).toMatch(/n2: (?:it|n2) was removed/);
  });
});
