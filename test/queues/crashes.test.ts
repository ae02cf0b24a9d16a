// A durable queue on a real node and a real disk. `npm run check:crashes` does this 20 times on
// three nodes.
import { expect, it } from "vitest";
import { BenchCluster } from "../support/cluster.js";
import { PortBlock } from "../support/port-block.js";
import { createQueueDatabase, queueDatabase } from "./all-programs.js";
import { crashTrial } from "./crash-trial.js";

it("loses no BullMQ job when the only node is killed", async () => {
  await using ports = await PortBlock.reserve(1);
  const basePort = ports.base;
  await using cluster = await BenchCluster.start({ nodes: 1, basePort });
  await createQueueDatabase(cluster.client, { durable: "true" });
  const address = { host: "127.0.0.1", port: basePort + 50, db: queueDatabase };
  const trial = await crashTrial(cluster, { nodes: ["n1"], rounds: 2, address });
  expect(trial).toMatchObject({ lost: 0, outcomes: { exact: 2 } });
});
