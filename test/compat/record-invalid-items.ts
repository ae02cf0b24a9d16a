// Records the data directories of a cluster of eb621196 that accepted items with invalid tags and
// was then stopped: `node --import tsx test/compat/record-invalid-items.ts`.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { fill } from "./checkpoint-items.js";
import { acceptingRelease, invalidItemsFile, invalidTags } from "./invalid-items.js";
import { pack } from "./stores.js";
import { startMixedCluster } from "./upgrade/mixed-cluster.js";
import { buildOf } from "./upgrade/release-build.js";

const directory = mkdtempSync(join(tmpdir(), "holdfast-items-"));
try {
  const build = buildOf(acceptingRelease);
  await using cluster = await startMixedCluster({ build, shards: 4, hasRedis: true });
  await cluster.until("has version 3", ({ version }) => version === 3);
  await cluster.untilHealthy();
  await fill(cluster.client, cluster.redisPort);
  const redis = new Redis(cluster.redisPort, { db: 3 });
  // The replicas keep these values, since they cannot decode the records that replace them.
  for (const key of Object.keys(invalidTags)) await redis.set(key, "outdated");
  await redis.wait(1, 0);
  for (const [key, tags] of Object.entries(invalidTags)) {
    await redis.call("HOLDFAST.SET", key, "invalid", "TAGS", ...tags);
    await redis.set(`{${key}}later`, "valid");
  }
  redis.disconnect();
  await cluster.stopAndCopy(directory);
  writeFileSync(invalidItemsFile, pack(directory));
} finally {
  rmSync(directory, { recursive: true, force: true });
}
process.exit(0);
