// A durable queue on a real node and a real disk. `npm run acceptance -- crashes` does this 20
// times on three nodes.
import { readdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { ProcessCluster } from "../support/cluster.js";
import { PortBlock } from "../support/port-block.js";
import { createQueueDatabase, queueDatabase } from "./all-programs.js";
import { runCrashTrial } from "./crash-trial.js";

it("loses no BullMQ job when the only node is killed", async () => {
  await using ports = await PortBlock.reserve();
  const basePort = ports.base;
  await using cluster = await ProcessCluster.start({ nodes: 1, basePort });
  await createQueueDatabase(cluster.client, { durable: "true" });
  const address = { host: "127.0.0.1", port: basePort + 50, db: queueDatabase };
  const trial = await runCrashTrial(cluster, { nodes: ["n1"], rounds: 2, address });
  expect(trial).toMatchObject({ lost: 0, outcomes: { exact: 2 } });
});

it("reports a queue blocked by an unreadable journal until an operator accepts the loss", async () => {
  await using ports = await PortBlock.reserve();
  await using cluster = await ProcessCluster.start({ nodes: 1, basePort: ports.base });
  await createQueueDatabase(cluster.client, { durable: "true" });
  const write = () => cluster.client.namespace("jobs").set("job", new Uint8Array(1));
  await eventually(write);
  const node = cluster.program("n1");
  node.kill();
  await node.ended();
  const folder = join(cluster.folderOf("n1"), "journal");
  for (const name of readdirSync(folder)) {
    // Unlike a missing permission, a symlink loop also stops root.
    rmSync(join(folder, name));
    symlinkSync(name, join(folder, name));
  }
  node.start();

  const run = (...args: string[]) => cachectl(["--endpoints", `${cluster.addresses}`, ...args]);
  const page = (path: string) => fetch(`http://127.0.0.1:${ports.base + 100}${path}`);
  const advice = /jobs is unavailable until .* from n1: .?cachectl namespace recover jobs/;
  await eventually(async () => expect((await run("status")).out).toMatch(advice), 200);
  const metrics = async () => (await page("/metrics")).text();
  await eventually(async () => expect(await metrics()).toContain("holdfast_namespaces_closed 1"));
  let output = "";
  for await (const chunk of (await page("/console/stream")).body ?? []) {
    output += Buffer.from(chunk).toString();
    if (advice.test(output)) break;
  }
  expect(output).toMatch(advice);

  await eventually(async () => expect((await run("namespace", "recover", "jobs")).code).toBe(0));
  await eventually(write);
  expect((await run("losses")).out).toContain("lost: no node had the data");
});
