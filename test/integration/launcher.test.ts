// What scripts rely on in `npm start`: voter selection, files that work from any directory, flag
// forwarding, one process group, and shutdown even of paused nodes.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { isAbsolute, join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { exitStatusOf } from "../built-programs.js";
import { cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";

let cluster: RealCluster;
afterEach(async () => {
  await cluster[Symbol.asyncDispose]();
});

/** The process group id, as reported by the operating system. */
function groupOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  return Number(/\)\s+\S\s+\d+\s+(\d+)/.exec(stat)?.[1]);
}

async function ctl(args: readonly string[]): Promise<unknown> {
  const { code, json, err } = await cachectlJson([...cluster.ctl, ...args]);
  expect(code, err).toBe(0);
  return json;
}

const configOf = (node: string) =>
  JSON.parse(readFileSync(cluster.configOf(node), "utf8")) as Record<string, unknown>;

describe("the launcher", () => {
  it("makes three of four nodes voters, and the fourth a learner that also serves", async () => {
    cluster = await RealCluster.start({ nodes: 4, flags: ["--shards", "16"] });
    const status = (await ctl(["status"])) as { nodes: Record<string, unknown>[]; leader: string };
    const fields = ["clusterId", "leader", "mapVersion", "nodes", "shards", "term"];
    expect(Object.keys(status)).toEqual(expect.arrayContaining(fields));
    const roles = status.nodes.map(({ id, raftRole }) => [id, raftRole]);
    expect(roles.filter(([, role]) => role === "follower")).toHaveLength(2);
    expect(roles).toContainEqual(["n4", "learner"]);
    const raft = await cluster.client.admin.raftStatus(cluster.addressOf(status.leader));
    expect(raft.voters).toEqual(["n1", "n2", "n3"]);
    // The non-voter is killed and restarts like any other node.
    cluster.signal("n4", "SIGKILL");
    await eventually(() => expect(cluster.starter.output()).toContain("n4 has ended"));
    cluster.restart("n4");
    await cluster.untilHealthy();
  });

  it("makes five of five nodes voters, survives two failures and saves its flags", async () => {
    const flags = ["--shards", "16", "--memory", "256mb", "--lease-ms", "1500"];
    cluster = await RealCluster.start({ nodes: 5, flags });
    const shards = (await ctl(["shard", "list"])) as { id: number; slots: [number, number] }[];
    expect(shards).toHaveLength(16);
    expect(shards[15]?.slots[1]).toBe(16_383);
    for (const node of ["n1", "n2", "n3", "n4", "n5"]) {
      const { data, log, voters, ...config } = configOf(node);
      expect([data, log].every((path) => isAbsolute(String(path)))).toBe(true);
      expect(voters).toHaveLength(5);
      expect(config).toMatchObject({ memory: "256mb", leaseMs: 1500, region: "local", zone: node });
    }
    const { nodes } = await cluster.client.admin.status();
    expect(nodes.every(({ memoryBytes }) => memoryBytes === 256 * 1024 ** 2)).toBe(true);
    cluster.signal("n1", "SIGKILL");
    cluster.signal("n2", "SIGKILL");
    await eventually(async () => {
      const status = await cluster.client.admin.status();
      expect(status.leader).not.toBeNull();
      expect(status.shards).toMatchObject({ total: 16, serving: 16, underReplicated: 0 });
    });
  });

  it("keeps its nodes in its process group, outlives them and exits by itself", async () => {
    cluster = await RealCluster.start();
    const pid = cluster.starter.child.pid ?? 0;
    const pids = ["n1", "n2", "n3"].map((id) => cluster.pidOf(id));
    expect(pids.map(groupOf)).toEqual([pid, pid, pid]);
    expect(cluster.starter.errors()).toBe("");
    for (const id of ["n1", "n2", "n3"]) cluster.signal(id, "SIGKILL");
    await eventually(() => {
      for (const id of ["n1", "n2", "n3"]) {
        const text = `${id} has ended (killed by SIGKILL). Start it again with`;
        expect(cluster.starter.output()).toContain(text);
      }
    });
    expect(cluster.starter.child.exitCode).toBeNull();
    cluster.starter.child.kill("SIGTERM");
    expect(await exitStatusOf(cluster.starter)).toBe(0);
  });

  it("exits on its own SIGTERM even if a node is paused", async () => {
    cluster = await RealCluster.start({ flags: ["--shards", "8"] });
    const pids = ["n1", "n2", "n3"].map((id) => cluster.pidOf(id));
    cluster.signal("n2", "SIGSTOP");
    cluster.starter.child.kill("SIGTERM");
    // The paused node is killed without a checkpoint.
    expect(await exitStatusOf(cluster.starter)).toBe(1);
    for (const pid of pids) expect(() => process.kill(pid, 0)).toThrow(/ESRCH/);
  });
});

describe("cachectl and the working directory", () => {
  it("do not affect a node's configuration", async () => {
    cluster = await RealCluster.start({ nodes: 1, flags: ["--shards", "4"] });
    const folder = mkdtempSync(join(tmpdir(), "holdfast-elsewhere-"));
    try {
      cluster.signal("n1", "SIGTERM");
      await eventually(() => expect(cluster.starter.output()).toContain("n1 has ended"));
      cluster.restart("n1", folder);
      await cluster.untilHealthy();
      expect(await ctl(["losses"])).toBeInstanceOf(Array);
      expect(await ctl(["namespace", "get", "default"])).toMatchObject({
        name: "default",
        config: { eviction: "adaptive", max_bytes_pct: 100, write_concern: "async" },
      });
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
