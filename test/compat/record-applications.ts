// Records clusters that stop while they are in use. It runs in this checkout, and drives the build
// of a release: `node --import tsx test/compat/record-applications.ts COMMIT [ARCHIVE…]`.
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type * as sdk from "../../src/sdk/index.js";
import type { ProcessCluster } from "../support/cluster.js";
import { removeOnExit } from "../support/command-line.js";
import { fill } from "./checkpoint-items.js";
import { kindsAt, stopTimeFile } from "./kinds/all.js";
import { createNamespace, importFrom, keptPolicy } from "./kinds/kind.js";
import { folderOf, type Release, releases } from "./releases.js";
import { stateIn } from "./stored-state.js";
import { pack, unpack } from "./stores.js";
import { type MixedClusterOptions, startMixedCluster } from "./upgrade/mixed-cluster.js";
import { buildOf } from "./upgrade/release-build.js";

const [commit = "?", ...chosen] = process.argv.slice(2);
const position = releases.findIndex((one) => one.commit.startsWith(commit));
if (position < 0) throw new Error(`releases.json does not name ${commit}`);
const release = releases[position] as Release;
const build = buildOf(release.commit);
const { connect } = await importFrom<typeof sdk>(build, "sdk/index");
const shards = 4;

/** Starts the release, and connects its own client. */
async function start(version: number, options: Partial<MixedClusterOptions> = {}) {
  const cluster = await startMixedCluster({ build, shards, hasRedis: true, ...options });
  await cluster.until(`has version ${version}`, (status) => status.version === version);
  await cluster.untilHealthy();
  return { cluster, client: await connect({ endpoints: cluster.addresses, timeoutMs: 30_000 }) };
}

async function stopInUse(folder: string, version: number, options?: Partial<MixedClusterOptions>) {
  const { cluster, client } = await start(version, options);
  const { addresses, redisPort } = cluster;
  const running: AsyncDisposable[] = [cluster];
  const keep = (resource: AsyncDisposable) => void running.unshift(resource);
  try {
    for (const [, kind] of kindsAt(version)) {
      await kind.write({ build, client, addresses, redisPort, folder, version, keep });
    }
    await cluster.untilHealthy();
    await cluster.stopAndCopy(folder);
    writeFileSync(join(folder, stopTimeFile), `${Date.now()}`);
  } finally {
    for (const resource of running) await resource[Symbol.asyncDispose]();
  }
}

/** A paused node holds up the splits of its shards until the stop has begun. */
async function stopDuringSplits(cluster: ProcessCluster, folder: string): Promise<void> {
  const { leader, nodes } = await cluster.untilHealthy();
  const paused = cluster.program(leader === "n3" ? "n2" : "n3");
  const endpoints = nodes.filter(({ id }) => id === leader).map(({ address }) => address);
  const { admin } = await connect({ endpoints, timeoutMs: 30_000 });
  await admin.status();
  paused.signal("SIGSTOP");
  await Promise.all(Array.from({ length: shards }, (_, shard) => admin.splitShard({ shard })));
  while ((await admin.operations()).every(({ phase }) => phase === "queued"));
  const stopping = cluster.stopAndCopy(folder);
  paused.signal("SIGCONT");
  await stopping;
  const state = await stateIn(join(folder, leader ?? "n1"));
  const splits = [...state.operations.values()].filter(({ kind }) => kind === "split");
  process.stdout.write(`splits: ${splits.map(({ phase }) => phase)}\n`);
  if (splits.every(({ endedAt }) => endedAt !== undefined)) {
    throw new Error("all splits ended before the stop; record it again");
  }
}

const recorders: Readonly<Record<string, (folder: string) => Promise<void>>> = {
  applications: (folder) => stopInUse(folder, release.clusterVersion),
  async split(folder) {
    const { cluster, client } = await start(release.clusterVersion);
    await using _ = cluster;
    await fill(client, cluster.redisPort);
    await stopDuringSplits(cluster, folder);
  },
  /** The release has opened the directories of the one before, and has not raised their version. */
  held(folder) {
    const previous = releases[position - 1] as Release;
    const archive = readFileSync(join(folderOf(previous), "items.br"));
    const populate = (data: string) => unpack(archive, data);
    return stopInUse(folder, previous.clusterVersion, { populate, isHeld: true });
  },
  /** Up to 1.0.0-rc.3, a new cluster with `--auto-upgrade off` began at version 1. */
  async "held-at-1"(folder) {
    const { cluster, client } = await start(1, { isHeld: true });
    await using _ = cluster;
    await createNamespace(client, "kept", { max_bytes: keptPolicy.max_bytes, eviction: "none" });
    await cluster.stopAndCopy(folder);
  },
};

for (const name of chosen.length > 0 ? chosen : ["applications", "split", "held"]) {
  const record = recorders[name];
  if (record === undefined) throw new Error(`there is no archive ${name}`);
  const folder = mkdtempSync(join(tmpdir(), "holdfast-applications-"));
  removeOnExit(folder);
  await record(folder);
  writeFileSync(join(folderOf(release), `${name}.br`), pack(folder));
}
process.exit(0);
