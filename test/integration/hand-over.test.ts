// SIGTERM under load causes a planned handover: no client errors and no loss. The launcher prints
// the restart command, which heals the cluster.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { text } from "../../src/sdk/index.js";
import { exitStatusOf } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";
import { LedgerLoad } from "./ledger-load.js";

const keys = 15_000;

let cluster: RealCluster;
beforeAll(async () => {
  cluster = await RealCluster.start();
  const config = { write_concern: "async", eviction: "none", max_bytes: "128mb" };
  const { index } = await cluster.client.admin.createNamespace("ledger", config);
  await cluster.client.admin.waitEffective("ledger", index, { timeoutMs: 20_000 });
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
});

/** The arguments of the command that the launcher printed for a node. */
function printedCommand(node: string): string[] {
  const pattern = new RegExp(`${node} has ended \\(([^)]*)\\)\\. Start it again with\n +(.*)\n`);
  const [, reason, command = ""] = pattern.exec(cluster.starter.output()) ?? [];
  expect(reason).toBe("exit code 0");
  return command.split(" ");
}

async function terminateUnderLoad(node: string): Promise<void> {
  const before = await cluster.untilHealthy();
  const items = cluster.client.namespace("ledger", { codec: text });
  const load = new LedgerLoad({ items, prefix: `until-${node}-leaves`, keys });
  const running = load.run();
  const progressed = eventually(() => expect(load.progress).toBeGreaterThan(0.2));
  await Promise.race([progressed, running]);
  expect(load.progress).toBeLessThan(1);
  const startedAt = performance.now();
  cluster.signal(node, "SIGTERM");
  await eventually(() => expect(cluster.starter.output()).toContain(`${node} has ended`));
  const shutdownMs = performance.now() - startedAt;
  await running;
  const { errors, longestErrorMs } = load.outcomes;
  console.info(
    `${node} left in ${Math.round(shutdownMs)} ms: ${load.acknowledged} acknowledged, ` +
      `${errors} errors, retries: ${load.retries}, longest ${Math.round(longestErrorMs)} ms`,
  );
  expect(errors).toBe(0);
  expect(await load.verify()).toEqual([]);
  const { admin } = cluster.client;
  const rows = (await admin.history()).filter((row) => row.index > before.appliedIndex);
  expect(rows.filter((row) => row.kind === "failover")).toEqual([]);
  const handedOver = rows.filter((row) => row.kind === "hand-over" && row.from === node);
  const primaries = before.nodes.find(({ id }) => id === node)?.primaries ?? 0;
  expect(primaries).toBeGreaterThan(0);
  expect(new Set(handedOver.flatMap((row) => row.shards)).size).toBe(primaries);
  const losses = (await admin.losses()).filter((loss) => loss.toEpoch > before.appliedIndex);
  expect(losses.filter((loss) => !loss.clean)).toEqual([]);

  expect(printedCommand(node)).toEqual(["npx", "holdfast", "--config", cluster.configOf(node)]);
  const restarted = cluster.restart(node);
  await cluster.untilHealthy();
  expect(restarted.output()).toContain(`${node}: listening on ${cluster.addressOf(node)}`);
  expect(await load.verify()).toEqual([]);
}

describe("SIGTERM under load", () => {
  it("of a follower hands over without an error or a loss", async () => {
    const { leader } = await cluster.untilHealthy();
    await terminateUnderLoad(leader === "n1" ? "n2" : "n1");
  });

  it("of the Raft leader hands over without an error or a loss", async () => {
    const { leader } = await cluster.untilHealthy();
    await terminateUnderLoad(leader ?? "");
  });

  it("of the launcher's process group stops every node", async () => {
    process.kill(-(cluster.starter.child.pid ?? 0), "SIGINT");
    expect(await exitStatusOf(cluster.starter)).toBe(0);
  });
});
