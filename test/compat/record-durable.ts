// Records a release's journals after a crash, its link state with undelivered invalidations, and
// its exported policy and data. scripts/record-release.mjs runs it in a checkout of the release.
import { execFileSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "../../src/sdk/index.js";
import { LinkWorker } from "../../src/workers/link/link-worker.js";
import type { ProcessCluster } from "../support/cluster.js";
import { removeOnExit } from "../support/command-line.js";
import { repoRoot } from "../tooling/scratch.js";
import { exportsSince, fillQueue, linkedConfig, queueConfig } from "./durable-items.js";
import { pack } from "./stores.js";
import { startMixedCluster } from "./upgrade/mixed-cluster.js";

const [folder = ".", clusterVersion] = process.argv.slice(2);
const scratch = mkdtempSync(join(tmpdir(), "holdfast-durable-"));
removeOnExit(scratch);

async function start(): Promise<ProcessCluster> {
  const cluster = await startMixedCluster({ build: repoRoot, shards: 4, hasRedis: true });
  await cluster.until("has its version", ({ version }) => version === Number(clusterVersion));
  await cluster.untilHealthy();
  const { admin } = cluster.client;
  for (const [name, config] of Object.entries({ jobs: queueConfig, linked: linkedConfig })) {
    await admin.waitEffective(name, (await admin.createNamespace(name, config)).index);
  }
  await fillQueue(cluster.redisPort);
  return cluster;
}

async function record(): Promise<void> {
  await using source = await start();
  await using target = await start();
  const [cache = ""] = source.addresses;
  const targets = { us: { cache: target.addresses.join() } };
  const worker = await LinkWorker.start(
    { cache, targets, state: join(folder, "link-state.json") },
    { onInfo: () => undefined, onWarning: () => undefined },
  );
  await source.until("is followed", () => worker.status()[0]?.following.shards === 4);
  const items = source.client.namespace("linked");
  await items.invalidateKeys(["delivered"], { wait: "all", timeoutMs: 30_000 });
  await source.until("has no backlog", () => worker.status()[0]?.pending === 0);
  await target.killAndCopy(join(scratch, "crashed"));
  writeFileSync(join(folder, "journals.br"), pack(join(scratch, "crashed")));

  await items.delete("in-backlog");
  await source.until("has a backlog", () => worker.status()[0]?.pending === 1);
  await worker.close();
  await items.delete("in-link-log");
  await source.client.admin.users.create("shop", [{ role: "writer", namespaces: "jobs" }]);
  const exporting = [join(repoRoot, "dist/cli/cachectl.js"), "export", "--endpoints", cache];
  writeFileSync(join(folder, "policy.yaml"), execFileSync(process.execPath, exporting));
  if (Number(clusterVersion) >= exportsSince) {
    const defaults = source.client.namespace("default", { codec: text });
    await defaults.set("plain", "value");
    await defaults.set("tagged", "value", { tags: ["org:7"] });
    execFileSync(process.execPath, exporting.toSpliced(2, 0, "rdb", join(folder, "export.rdb")));
  }
  await source.stopAndCopy(join(scratch, "stopped"));
  writeFileSync(join(folder, "linked.br"), pack(join(scratch, "stopped")));
}

await record();
process.exit(0);
