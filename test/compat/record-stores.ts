// Records a release's data directories: a small cluster exercises everything that the control plane
// persists, and is killed. scripts/record-release.mjs runs it.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type * as sdk from "../../src/sdk/index.js";
import { type CacheClient, text } from "../../src/sdk/index.js";
import type { ProcessCluster } from "../support/cluster.js";
import { fill } from "./checkpoint-items.js";
import { pack, type RecordedState } from "./stores.js";
import { startMixedCluster, untilConverged } from "./upgrade/mixed-cluster.js";
import { buildOf } from "./upgrade/release-build.js";

const [folder = ".", clusterVersion = "1", commit = "HEAD"] = process.argv.slice(2);
const shards = 4;

/** Namespaces of every eviction policy and write concern, and of both read modes. */
const namespaces: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  users: { eviction: "lfu", write_concern: "insync", ttl_default: "10m", ttl_grace: "1h" },
  orders: { eviction: "none", write_concern: "coherent", max_items: "1000", min_in_sync: "2" },
  pages: { eviction: "tinylfu", max_staleness_ms: "500" },
  baskets: { eviction: "s3fifo", ttl_max: "1d", ttl_jitter_pct: "10" },
  prices: { eviction: "lru", read_mode: "any", near_allowed: "false", max_item_bytes: "64kb" },
  passing: {},
};

async function exercise(cluster: ProcessCluster, build: string): Promise<void> {
  const { client } = cluster;
  const { admin } = client;
  for (const [name, config] of Object.entries(namespaces)) {
    await admin.createNamespace(name, { max_bytes: "8mb", ...config });
  }
  await admin.setNamespace("orders", { max_items: "2000" });
  await admin.flushNamespace("prices", { acceptLoss: true });
  await admin.deleteNamespace("passing");
  const [first] = await admin.shards([0]);
  const holders = new Set(first?.record.inSync.map(({ node }) => String(node)));
  const to = ["n1", "n2", "n3"].find((node) => !holders.has(node)) ?? "n1";
  await admin.moveShard({ shard: 0, to, reason: "to have moved one" });
  await cluster.untilHealthy();
  await admin.splitShard({ shard: 1, reason: "to have split one" });
  await cluster.untilHealthy();
  await admin.failover({ shard: 2, reason: "to have handed one over" });
  await admin.setNodeState({ node: "n2", state: "DRAINING", reason: "to have drained one" });
  await admin.setNodeState({ node: "n2", state: "ACTIVE", reason: "enough" });
  await cluster.untilHealthy();
  // The crash may lose n3's unreplicated writes.
  const writing = writeKeys(client);
  await cluster.crash("n3");
  await writing;
  await cluster.restart("n3", build);
}

async function writeKeys(client: CacheClient): Promise<void> {
  const items = client.namespace("default", { codec: text });
  const keys = Array.from({ length: 2000 }, (_, at) => `key-${at}`);
  await Promise.allSettled(keys.map((key) => items.set(key, "value")));
}

/** Everything that operators see, as reported by the release's own client. */
async function clusterSnapshot(cluster: ProcessCluster, build: string): Promise<RecordedState> {
  const { connect }: typeof sdk = await import(`${build}/dist/src/sdk/index.js`);
  const { admin } = await connect({ endpoints: cluster.addresses });
  const { index, stateHash } = await untilConverged(cluster);
  return {
    index,
    stateHash,
    namespaces: await admin.namespaces(),
    slots: (await admin.shards()).map(({ record }) => record.slots.lo),
    operations: await admin.operations({ ended: true }),
    history: await admin.history(),
    losses: await admin.losses(),
  };
}

/** JSON with a line for each row of each list. */
function jsonByRows(facts: RecordedState): string {
  const parts = Object.entries(facts).map(([name, value]) => {
    const rows = Array.isArray(value) && value.map((row) => `\n  ${JSON.stringify(row)}`).join();
    return `\n"${name}": ${rows === false ? JSON.stringify(value) : `[${rows}]`}`;
  });
  return `{${parts.join()}\n}\n`;
}

/** Stops a cluster that holds items of each kind: it writes checkpoints (PROTOCOL §12). */
async function recordCheckpoints(build: string): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "holdfast-items-"));
  try {
    await using cluster = await startMixedCluster({ build, shards, hasRedis: true });
    await cluster.until("has the newest version", ({ version }) => {
      return version === Number(clusterVersion);
    });
    await cluster.untilHealthy();
    await fill(cluster.client, cluster.redisPort);
    await cluster.untilHealthy();
    await cluster.stopAndCopy(directory);
    writeFileSync(join(folder, "items.br"), pack(directory));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

const build = buildOf(commit);
if (Number(clusterVersion) > 1) await recordCheckpoints(build);
const dataDir = mkdtempSync(join(tmpdir(), "holdfast-kept-"));
try {
  await using cluster = await startMixedCluster({ build, shards });
  await exercise(cluster, build);
  const facts = await clusterSnapshot(cluster, build);
  await cluster.killAndCopy(dataDir);
  // Also record a store that starts from a snapshot instead of a log.
  const main = join(build, "dist/src/server/main.js");
  const from = ["--recover-from", join(dataDir, "n1"), "--data", join(dataDir, "recovered")];
  execFileSync(process.execPath, [main, "--id", "n1", ...from]);
  writeFileSync(join(folder, "stores.br"), pack(dataDir));
  writeFileSync(join(folder, "known.json"), jsonByRows(facts));
} finally {
  rmSync(dataDir, { recursive: true, force: true });
}
process.exit(0);
