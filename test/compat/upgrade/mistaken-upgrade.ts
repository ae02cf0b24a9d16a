// A rolling upgrade of a cluster that is too old for one: its first node exits with the upgrade
// step, leaves its data as it was, and can return to the old release.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { Level } from "level";
import { outdatedClusterAdvice } from "../../../src/model/cluster-version.js";
import { text } from "../../../src/sdk/index.js";
import { repoRoot } from "../../tooling/scratch.js";
import { createNamespace } from "../kinds/kind.js";
import { folderOf, latestRelease, type Release, releases } from "../releases.js";
import { transientFiles, unpack } from "../stores.js";
import { type MixedClusterOptions, startMixedCluster, untilConverged } from "./mixed-cluster.js";
import { buildOf } from "./release-build.js";

export type OutdatedCluster = Pick<MixedClusterOptions, "isHeld" | "populate"> & {
  readonly name: string;
  readonly release: Release;
  readonly version: number;
};

const earlier = releases.at(-2) as Release;
const version = earlier.clusterVersion;

export const outdatedClusters: readonly OutdatedCluster[] = [
  {
    ...{ name: `the latest release at version ${version}`, release: latestRelease, version },
    isHeld: true,
    populate: (data) => unpack(readFileSync(join(folderOf(earlier), "items.br")), data),
  },
  { name: "the latest release at version 1", release: latestRelease, version: 1, isHeld: true },
  { name: "the release before", release: earlier, version },
];

const hashOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

/** LevelDB rearranges its files whenever it is opened, so its records stand in for them. */
async function hashesOf(directory: string): Promise<Record<string, string>> {
  const copy = mkdtempSync(join(tmpdir(), "holdfast-hashes-"));
  try {
    cpSync(directory, copy, { recursive: true });
    const paths = readdirSync(copy, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => relative(copy, join(entry.parentPath, entry.name)))
      .filter((path) => !transientFiles.test(path) && !path.startsWith("raft/"));
    const files = paths.map((path) => [path, hashOf(readFileSync(join(copy, path)))]);
    const level = new Level<string, Uint8Array>(join(copy, "raft"), { valueEncoding: "view" });
    const records = (await level.iterator().all()).map(([key, value]) => [key, hashOf(value)]);
    await level.close();
    return Object.fromEntries([...files, ...records]);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

/** @throws {Error} unless the attempt is harmless */
export async function attemptRollingUpgrade(outdated: OutdatedCluster): Promise<void> {
  const build = buildOf(outdated.release.commit);
  await using cluster = await startMixedCluster({ ...outdated, build, shards: 4 });
  await cluster.until("has its version", (status) => status.version === outdated.version);
  await createNamespace(cluster.client, "sessions", { max_bytes: "4mb", write_concern: "insync" });
  const items = cluster.client.namespace("sessions", { codec: text });
  const keys = Array.from({ length: 50 }, (_, at) => `key-${at}`);
  await Promise.all(keys.map((key) => items.set(key, key, { timeoutMs: 30_000 })));

  const first = cluster.program("n1");
  const folder = cluster.folderOf("n1");
  first.terminate();
  await first.ended();
  const before = await hashesOf(folder);
  let exit = "";
  first.onExit = (reason) => {
    exit = reason;
  };
  first.start(repoRoot);
  await first.ended(60_000);
  assert.match(exit, /^exit code [1-9]/);
  const output = readFileSync(join(folder, "node.out"), "utf8");
  assert.ok(output.includes(outdatedClusterAdvice), `the upgrade step is missing in: ${output}`);
  assert.deepEqual(await hashesOf(folder), before);

  await cluster.restart("n1", build);
  await untilConverged(cluster);
  assert.equal((await cluster.client.admin.status()).version, outdated.version);
  const values = await Promise.all(keys.map((key) => items.get(key, { timeoutMs: 30_000 })));
  assert.deepEqual(values, keys);
}
