// `npm run acceptance -- upgrade`: a cluster of the latest release is upgraded to this checkout,
// rolled back before its cluster version is raised, and upgraded again, while clients of both
// versions use it. Exits with 0 only when no client saw an error that it did not recover from,
// nothing was lost, and rolling upgrades from older versions stop harmlessly. `--quick` leaves out
// the release's workers and those older versions.
import { cpSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { supportedVersions } from "../../../src/model/cluster-version.js";
import * as sdk from "../../../src/sdk/index.js";
import type { ProcessCluster } from "../../support/cluster.js";
import { repoRoot } from "../../tooling/scratch.js";
import { importFrom } from "../kinds/kind.js";
import { latestRelease } from "../releases.js";
import { attemptRollingUpgrade, outdatedClusters } from "./mistaken-upgrade.js";
import { startMixedCluster, untilConverged } from "./mixed-cluster.js";
import { buildOf } from "./release-build.js";
import { useReleasedCachectl } from "./released-cachectl.js";
import { releasedWorkers } from "./released-workers.js";
import { namespaces, VerifyingLoad } from "./verifying-load.js";

/** A step and whether it succeeded, including for clients. */
type Step = { readonly name: string; readonly ok: boolean; readonly seconds: number };

const shards = 12;
/** For changes, which must not time out on a busy machine. */
const longTimeout = { timeoutMs: 30_000 };

/** The results so far. */
class Report {
  readonly steps: Step[] = [];
  readonly errors: string[] = [];
  readonly lost: string[] = [];

  /** Runs a step. It succeeds if nothing throws and no client is affected. */
  async step(name: string, loads: readonly VerifyingLoad[], work: () => Promise<unknown>) {
    const startedAt = performance.now();
    const before = findingsOf(loads);
    let failure: unknown;
    try {
      await work();
    } catch (error) {
      failure = error;
      this.errors.push(`${name}: ${messageOf(error)}`);
    }
    const ok = failure === undefined && findingsOf(loads) === before;
    const seconds = Math.round((performance.now() - startedAt) / 100) / 10;
    this.steps.push({ name, ok, seconds });
    process.stderr.write(`${ok ? "✓" : "✗"} ${seconds.toFixed(1).padStart(5)} s  ${name}\n`);
    if (failure !== undefined) throw failure;
  }

  /** Adds the errors and losses that a load detected. */
  collect({ errors, lost }: VerifyingLoad): void {
    this.errors.push(...errors);
    this.lost.push(...lost);
  }
}

/** Includes the code, by which CI decides whether to retry. */
function messageOf(error: unknown): string {
  return error instanceof sdk.CacheError ? `${error.code} ${error.message}` : String(error);
}

function findingsOf(loads: readonly VerifyingLoad[]): number {
  return loads.reduce((sum, { errors, lost }) => sum + errors.length + lost.length, 0);
}

/** The context of a scenario: its step runner, and the cluster's initial build. */
type Stage = {
  readonly cluster: ProcessCluster;
  readonly loads: readonly VerifyingLoad[];
  readonly old: string;
  readonly step: (name: string, work: () => Promise<unknown>) => Promise<void>;
};

/** Takes a cluster of the release, with clients of both versions, through all steps. */
async function run(report: Report, hasWorkers: boolean): Promise<void> {
  const name = latestRelease.commit.slice(0, 7);
  const loads: VerifyingLoad[] = [];
  const old = buildOf(latestRelease.commit);
  const released = await importFrom<typeof sdk>(old, "sdk/index");
  await using cluster = await startMixedCluster({ build: old, shards, hasRedis: true });
  const step: Stage["step"] = (what, work) => report.step(`${name}: ${what}`, loads, work);
  try {
    await step("a cluster begins", async () => {
      await cluster.untilHealthy();
      for (const [namespace, config] of Object.entries(namespaces)) {
        const { index } = await cluster.client.admin.createNamespace(namespace, config);
        await cluster.client.admin.waitEffective(namespace, index);
      }
      loads.push(await VerifyingLoad.start("released-client", released, cluster.addresses));
      loads.push(await VerifyingLoad.start("new-client", sdk, cluster.addresses));
    });
    const stage = { cluster, loads, old, step };
    await rollBack(stage);
    await upgrade(stage);
    for (const [worker, use] of hasWorkers ? Object.entries(releasedWorkers) : []) {
      await step(`the released ${worker} works`, () => use(old, cluster));
    }
    await step("the released cachectl works", () => useReleasedCachectl(old, cluster));
    await step("everything is there", () => Promise.all(loads.map((load) => load.stop())));
  } finally {
    for (const load of loads) report.collect(load);
    if (report.steps.some((one) => !one.ok && one.name.startsWith(name))) keepLogs(cluster, name);
  }
}

/** The cluster's directories are removed, and a client's error alone does not show its cause. */
function keepLogs(cluster: ProcessCluster, release: string): void {
  const folder = join(repoRoot, ".test-results/upgrade", release);
  for (const node of ["n1", "n2", "n3"]) {
    for (const file of ["node.log", "node.out"]) {
      cpSync(join(cluster.folderOf(node), file), join(folder, node, file));
    }
  }
  process.stderr.write(`${release}: the nodes' logs are in ${folder}\n`);
}

/** Upgrades all nodes, then uses the features that require a fully upgraded cluster. */
async function upgrade({ cluster, loads, step }: Stage): Promise<void> {
  const { admin } = cluster.client;
  for (const node of ["n1", "n2", "n3"]) {
    await step(`${node} runs this checkout`, () => cluster.replace(node, repoRoot));
  }
  await step("the cluster version is raised", () =>
    cluster.until("has the newest version", async ({ version }) => {
      return version === supportedVersions.newest;
    }),
  );
  await step("all nodes have the same state", () => untilConverged(cluster));
  await step("the upgraded replicas are equal", () => checkReplicas(cluster));
  await step("a shard moves and another one is split", async () => {
    const [first] = await admin.shards([0]);
    const copies = new Set(first?.record.inSync.map(({ node }) => String(node)));
    const to = ["n1", "n2", "n3"].find((node) => !copies.has(node)) ?? "n1";
    await admin.moveShard({ shard: 0, to }, longTimeout);
    await admin.splitShard({ shard: 1 }, longTimeout);
    await cluster.until("has moved and split them", async ({ shards: { total } }) => {
      const [moved] = await admin.shards([0]);
      return total === shards + 1 && moved?.record.primary?.node === to;
    });
    await cluster.untilHealthy();
  });
  await step("two shards are merged, and a third gets another id", async () => {
    await admin.mergeShards({ shard: 2, other: 3 }, longTimeout);
    await cluster.until("has merged them", async (status) => status.shards.total === shards);
    await cluster.untilHealthy();
  });
  await step("the leader crashes", async () => {
    const { leader } = await admin.status();
    for (const load of loads) load.verifiesNotes = false;
    await cluster.crash(leader ?? "n1");
    await cluster.restart(leader ?? "n1", repoRoot);
    for (const load of loads) load.verifiesNotes = true;
  });
  await step("all replicas are equal", () => checkReplicas(cluster));
}

async function checkReplicas(cluster: ProcessCluster): Promise<void> {
  await cluster.untilHealthy();
  const results = await cluster.client.admin.replicas.verify(longTimeout);
  const unequal = results.filter(({ state }) => state !== "equal");
  if (unequal.length > 0) throw new Error(`not verified: ${JSON.stringify(unequal)}`);
}

/** Upgrades all nodes while holding the cluster version, then rolls back. */
async function rollBack({ cluster, old, step }: Stage): Promise<void> {
  const nodes = ["n1", "n2", "n3"];
  const hold = ["--auto-upgrade", "off"];
  for (const node of nodes) {
    await step(`${node} runs this checkout for a while`, () =>
      cluster.replace(node, repoRoot, hold),
    );
  }
  await step("all nodes have the same state", () => untilConverged(cluster));
  for (const node of nodes) {
    await step(`${node} runs the release again`, () => cluster.replace(node, old));
  }
  await step("all nodes have the same state again", () => untilConverged(cluster));
}

async function main(): Promise<void> {
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    // The nodes exit with their parent, and exit handlers remove the directories.
    process.once(signal, () => process.exit(signal === "SIGINT" ? 130 : 143));
  }
  const { values } = parseArgs({
    options: { json: { type: "boolean" }, quick: { type: "boolean" } },
  });
  const report = new Report();
  try {
    await run(report, !values.quick);
    for (const outdated of values.quick ? [] : outdatedClusters) {
      const name = `a rolling upgrade from ${outdated.name} stops at its first node`;
      await report.step(name, [], () => attemptRollingUpgrade(outdated));
    }
  } catch (error) {
    if (report.errors.length === 0) report.errors.push(messageOf(error));
  }
  const { errors, lost, steps } = report;
  for (const line of [...errors, ...lost]) process.stderr.write(`${line}\n`);
  if (values.json) {
    const counts = { errors: errors.length, lost: lost.length };
    process.stdout.write(`${JSON.stringify({ ...counts, messages: errors, steps })}\n`);
  }
  process.exit(errors.length + lost.length === 0 ? 0 : 1);
}

void main();
