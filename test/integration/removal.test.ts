// Permanent removal of nodes, including voters: the remaining nodes take over their shards and
// votes.
import { expect, it } from "vitest";
import { text } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { sharedCluster } from "../support/real-cluster.js";

const cluster = sharedCluster({ flags: ["--shards", "16"] });
/** The polling interval. Each poll adds work for a node that is moving shards. */
const pollMs = 100;

it("stays available when two of three voters are removed in quick succession", async () => {
  const { admin } = cluster().client;
  const items = cluster().client.namespace("default", { codec: text });
  await items.set("kept", "here", { writeConcern: "insync" });
  const joined = ["n4", "n5"] as const;
  for (const node of joined) cluster().join(node, "n3");
  await eventually(async () => {
    const ids = (await admin.nodes()).map(({ id }) => id);
    expect(ids).toEqual(expect.arrayContaining([...joined]));
  }, pollMs);
  for (const node of ["n1", "n2"]) {
    const { id } = await admin.setNodeState({ node, state: "DRAINING" });
    await eventually(async () => {
      const [drain] = await admin.operations({ ids: [id] });
      expect(drain?.phase).toBe("done");
    }, pollMs);
    await admin.setNodeState({ node, state: "GONE" });
  }
  await eventually(async () => {
    const { voters } = await admin.raftStatus(cluster().addressOf("n3"));
    expect([...voters].sort()).toEqual(["n3", "n4", "n5"]);
  }, pollMs);
  expect(await items.get("kept")).toBe("here");
  await items.set("kept", "still", { writeConcern: "insync" });
  expect(await items.get("kept")).toBe("still");
});
