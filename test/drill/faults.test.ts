// The built `cachectl drill` against real nodes that are killed and paused, with and without a bug.
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, it } from "vitest";
import { catalogue } from "../../jepsen-like/mutants/catalogue.js";
import { MarkedSource } from "../../jepsen-like/mutants/marked-source.js";
import { MutantBundler } from "../../jepsen-like/mutants/mutant-bundler.js";
import { LiveCluster } from "../../jepsen-like/world/live/live-cluster.js";
import type { DrillResult } from "../../src/drill/report/drill-result.js";
import { exitStatusOf, launch, programs } from "../built-programs.js";
import { eventually } from "../eventually.js";

const healthyMs = 180_000;

async function startCluster(patchBuild?: (build: string) => Promise<void>): Promise<LiveCluster> {
  const cluster = await LiveCluster.start({ nodes: 3, shards: 6, leaseMs: 1000, patchBuild });
  expect(await cluster.untilHealthy(healthyMs)).toBeUndefined();
  return cluster;
}

/** Resolves once the workload is running. */
async function startDrill(cluster: LiveCluster, ...flags: string[]) {
  const endpoints = [...cluster.clientAddresses().values()].join(",");
  const drill = launch(programs.cachectl, ["--endpoints", endpoints, "--json", "drill", ...flags]);
  await eventually(() => expect(drill.errors()).toContain("running:"));
  const ended = async () => {
    const code = await exitStatusOf(drill);
    return { code, err: drill.errors(), result: JSON.parse(drill.output()) as DrillResult };
  };
  return { child: drill.child, ended };
}

/** As in a power loss, what the node has sent last never arrives. Loopback would deliver it. */
async function crash(cluster: LiveCluster, node: string): Promise<void> {
  const others = [...cluster.nodes.keys()].filter((id) => id !== node);
  for (const other of others) cluster.network.setPair(node, other, { kind: "blackhole" });
  await delay(1000);
  const killed = cluster.node(node).kill();
  for (const other of others) cluster.network.setPair(node, other, { kind: "cut" });
  await killed;
}

async function untilFailedOver(cluster: LiveCluster, node: string): Promise<void> {
  await eventually(async () => expect((await cluster.primaries()).get(node) ?? []).toEqual([]));
}

it("passes a crash and a pause, and reports both", async () => {
  await using cluster = await startCluster();
  const report = join(cluster.directory.path, "drill.html");
  const drill = await startDrill(cluster, "--duration", "6m", "--report", report);
  await crash(cluster, "n1");
  await untilFailedOver(cluster, "n1");
  cluster.network.heal();
  cluster.node("n1").start();
  expect(await cluster.untilHealthy(healthyMs)).toBeUndefined();
  cluster.node("n2").pause();
  await untilFailedOver(cluster, "n2");
  cluster.node("n2").resume();
  expect(await cluster.untilHealthy(healthyMs)).toBeUndefined();
  drill.child.kill("SIGINT");
  const { code, result } = await drill.ended();
  expect([code, result]).toMatchObject([130, { verdict: "passed", leftNamespace: null }]);
  const faults = result.faults.map(({ node, name }) => `${node}: ${name}`);
  for (const fault of ["n1: node restarted", "n2: node paused or partitioned"]) {
    expect(faults).toContain(fault);
    expect(readFileSync(report, "utf8")).toContain(fault);
  }
  const events = result.disruptions.flatMap((period) => period.events);
  expect(events.map(({ kind }) => kind)).toContain("failover");
});

it("reports the stale read of a build that acknowledges deletes early", async () => {
  const mutant = catalogue.find(({ name }) => name === "plain-delete-before-the-in-sync-set");
  if (mutant === undefined) throw new Error("the mutant has been renamed");
  await using cluster = await startCluster(async (build) => {
    await using bundler = new MutantBundler("src/server/program.ts");
    const program = await bundler.build(new MarkedSource().mutated(mutant));
    copyFileSync(program, join(build, "dist/src/server/program.js"));
  });
  const drill = await startDrill(cluster, "--duration", "15s");
  await crash(cluster, "n1");
  const { code, result } = await drill.ended();
  expect([code, result.verdict]).toEqual([1, "failed"]);
  expect(result.staleReads.violation).toBeGreaterThan(0);
  expect(result.violations).toContainEqual({
    by: "I23",
    message: expect.stringMatching(/^stale read: .*(?:delete|load):\d+ /),
  });
});

it("does not pass, and names what it leaves, if the cluster is down at the end", async () => {
  await using cluster = await startCluster();
  const drill = await startDrill(cluster);
  await Promise.all([...cluster.nodes.values()].map((node) => node.kill()));
  drill.child.kill("SIGTERM");
  const { code, err, result } = await drill.ended();
  const { namespace } = result;
  expect([code, result]).toMatchObject([
    143,
    { verdict: "inconclusive", leftNamespace: namespace },
  ]);
  expect(err).toContain(`run \`cachectl namespace delete ${namespace}\``);
});
