// `cachectl shard verify` and `repair` find and correct a wrong value on real processes.

import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Divergence, verify } from "../../jepsen-like/scenarios/live/verification.js";
import { connect } from "../../src/sdk/index.js";
import { cachectl, cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { importTypeScript } from "../support/node-options.js";
import { PortBlock } from "../support/port-block.js";

async function startNodes() {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-verify-"));
  const ports = await PortBlock.reserve();
  const address = (at: number) => `127.0.0.1:${ports.base + at}`;
  const ids = ["n1", "n2", "n3"];
  const voters = ids.map((id, at) => `${id}@${address(at)}`).join();
  const nodes = ids.map((id, at) => {
    const own = { id, data: join(folder, id), log: join(folder, `${id}.log`) };
    const flags = { ...own, listen: address(at), http: address(at + 3) };
    const args = [JSON.stringify({ ...flags, voters, shards: "1", "lease-ms": "4000" })];
    const child = fork(new URL("damageable-node.ts", import.meta.url), args, {
      execArgv: [...importTypeScript],
    });
    return { ...flags, child, exited: once(child, "exit") };
  });
  onTestFinished(async () => {
    for (const { child } of nodes) child.kill("SIGKILL");
    await Promise.all(nodes.map(({ exited }) => exited));
    await ports[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  });
  return nodes;
}

function operatorOf(endpoints: string[]) {
  return {
    async cachectl(...args: string[]) {
      const { code, out, err } = await cachectl(["--endpoints", endpoints.join(), ...args]);
      return { code, output: err + out };
    },
  };
}

it("reports an altered session, and repairs it only with --accept-loss", async () => {
  const nodes = await startNodes();
  const endpoints = nodes.map(({ listen }) => listen);
  const args = (line: string) => ["--endpoints", endpoints.join(), ...line.split(" ")];
  const succeeds = (line: string) =>
    eventually(async () => {
      const result = await cachectl(args(line));
      expect(result).toMatchObject({ code: 0 });
      return result.out;
    });
  await succeeds("shard verify");
  await using cache = await connect({ endpoints, shared: false, timeoutMs: 30_000 });
  await cache.admin.createNamespace("sessions", { eviction: "none", max_bytes: "8mb" });
  const sessions = cache.namespace("sessions");
  await eventually(() => sessions.get("k0"));
  await Promise.all(Array.from({ length: 1000 }, (_, at) => sessions.set(`k${at}`, "right")));
  const [intact] = await cache.admin.replicas.verify();
  expect(intact).toMatchObject({ state: "equal", items: 1000 });
  const primary = nodes.find(({ id }) => id === intact?.primary);
  const backup = nodes.find(({ id }) => id === intact?.replicas[0]);
  if (primary === undefined || backup === undefined) throw new Error("a replica is missing");

  backup.child.send(["altered", "sessions", "k7"]);
  expect((await once(backup.child, "message"))[0]).toBe(true);
  const counts = { missing: 0, extra: 0, different: 1, atRisk: 1, damaged: 0 };
  const differences = [{ node: backup.id, namespace: "sessions", ...counts }];
  expect(await cachectlJson(args("shard verify 0"))).toMatchObject({
    code: 1,
    json: { state: "diverged", shards: [{ shard: 0, reason: null, differences }] },
  });
  // The fault suite parses the same output, and must not take it for a failure to compare.
  await expect(verify(operatorOf(endpoints))).rejects.toBeInstanceOf(Divergence);
  expect(await succeeds("health")).toContain("shard 0 failed its verification");
  await eventually(async () => {
    const metrics = await (await fetch(`http://${primary.http}/metrics`)).text();
    expect(metrics).toMatch(/holdfast_health_warnings\{kind="replica_diverged".*\} 1/);
    expect(readFileSync(primary.log, "utf8")).toContain("a replica failed its verification");
    expect((await fetch(`http://${primary.http}/readyz`)).status).toBe(200);
  });

  const repair = `shard repair 0 --replica ${backup.id}`;
  const err = expect.stringMatching(/PRIMARY LACKS.*--accept-loss/s);
  expect(await cachectl(args(repair))).toMatchObject({ code: 1, err });
  expect(await cachectlJson(args(`${repair} --accept-loss`))).toMatchObject({
    code: 0,
    json: { before: { differences }, after: { state: "equal", items: 1000 } },
  });
  expect(await succeeds("health")).not.toContain("verification");
  expect(await succeeds("history")).toContain("--accept-loss");
  await succeeds(`shard failover 0 --to ${backup.id} --wait`);
  expect(await succeeds("get k7 -n sessions")).toContain("right");
});
