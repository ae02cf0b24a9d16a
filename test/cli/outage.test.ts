// CLI output when a cluster has lost quorum or a required part: the problem comes first, and stale
// state is never shown as current.
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { clusterHealth } from "../../cli/output/health.js";
import type { ClusterStatus, NodeView } from "../../src/sdk/index.js";
import { FakeCluster } from "../sdk/fake-cluster.js";
import { onVirtualTime } from "../virtual-time.js";
import { cachectl, cachectlJson } from "./run-cachectl.js";

onVirtualTime();

let cluster: FakeCluster;
let at: readonly string[];

beforeEach(async () => {
  cluster = await FakeCluster.start();
  at = ["--endpoints", cluster.endpoints.join(",")];
});

afterEach(() => cluster[Symbol.asyncDispose]());

describe("without a majority", () => {
  beforeEach(async () => {
    cluster.leader = undefined;
    await cluster.node("n2").stop();
    await cluster.node("n3").stop();
  });

  it("status starts with the problem and shows no dead node as active", async () => {
    const { code, out } = await cachectl([...at, "status"]);
    expect(code).toBe(0);
    expect(out).toMatch(/^health +unhealthy: 0 of 6 shards serve\n.*\n +no Raft leader/);
    expect(out).toContain("showing node n1's view from 3m ago");
    expect(out).toMatch(/\nn1 +ACTIVE .* 0 of 2 /);
    expect(out).toMatch(/\nn3 +unreachable +– /);
    const { json } = await cachectlJson([...at, "status"]);
    expect(json).toMatchObject({
      shards: { total: 6, serving: 0, underReplicated: 6, unserved: [0, 1, 2, 3, 4, 5] },
      asOf: { node: "n1", confirmed: false, leaderlessMs: 180_000 },
    });
  });

  it.each([
    "namespace list",
    "namespace get default",
    "node list",
    "shard list",
    "shard show 1",
    "operation list",
    "rebalance plan",
    "history",
    "losses",
  ])("%s starts with a staleness warning, on stderr in JSON mode", async (line) => {
    const staleWarning = /^Possibly stale: no leader; showing node n1's view from 3m ago\.\n\n/;
    const human = await cachectl([...at, ...line.split(" ")]);
    expect([human.code, human.out]).toEqual([0, expect.stringMatching(staleWarning)]);
    const machine = await cachectlJson([...at, ...line.split(" ")]);
    expect([machine.code, machine.err]).toEqual([
      0,
      expect.stringMatching(/^cachectl: Possibly stale: no leader; .*\n$/),
    ]);
  });

  it("no shard is shown as serving", async () => {
    const { json } = await cachectlJson([...at, "shard", "list"]);
    expect(json).toHaveLength(6);
    for (const shard of json as object[]) expect(shard).toMatchObject({ state: "not-serving" });
  });

  it("raft status reports how many voters respond and how many are needed", async () => {
    const { code, out } = await cachectl([...at, "raft", "status"]);
    expect([code, out]).toEqual([
      0,
      expect.stringMatching(/^No leader: 1 of 3 voters respond, but a quorum requires 2\./),
    ]);
  });

  it("health exits with 1 and the reason", async () => {
    const { code, out } = await cachectl([...at, "health"]);
    expect([code, out]).toEqual([1, expect.stringMatching(/^unhealthy: 0 of 6 shards serve; /)]);
    expect(await cachectlJson([...at, "health"])).toMatchObject({
      code: 1,
      json: { healthy: false, shards: { serving: 0 } },
    });
  });
});

describe("health", () => {
  it("exits with 0 when all shards are serving and fully replicated", async () => {
    const { code, out } = await cachectl([...at, "health"]);
    expect([code, out]).toEqual([0, "healthy: 6 of 6 shards serve\n"]);
  });

  it("exits with 1 and the reason, in the same format, when no node is reachable", async () => {
    for (const node of cluster.nodes) await node.stop();
    const { code, json } = await cachectlJson([...at, "health"]);
    expect([code, json]).toEqual([
      1,
      {
        healthy: false,
        summary: expect.stringMatching(/no node can be reached/),
        shards: null,
      },
    ]);
  });

  const node = (id: string, pid: number | null = 1) => ({ id, pid, state: "ACTIVE" }) as NodeView;
  const status = (
    shards: Partial<ClusterStatus["shards"]>,
    nodes: readonly NodeView[] = [node("n1"), node("n2"), node("n3")],
    lostVotes: readonly string[] = [],
  ) => {
    const healthy = { total: 8, serving: 8, underReplicated: 0, unserved: [], shortOfCopies: [] };
    const votes = { voters: [], silentVoters: [], lostVotes };
    const all = { leader: "n1", nodes, shards: { ...healthy, ...shards }, copies: 2, ...votes };
    return clusterHealth(all as unknown as ClusterStatus);
  };

  it("names the shards that do not serve or lack a replica", () => {
    expect(status({ serving: 5, unserved: [0, 1, 7] })).toMatchObject({
      isHealthy: false,
      summary: "5 of 8 shards serve, not 0–1, 7",
    });
    expect(status({ underReplicated: 1, shortOfCopies: [3] })).toMatchObject({
      isHealthy: false,
      summary: "8 of 8 shards serve; 1 of 8 lacks a copy: 3",
    });
  });

  it("names the shards that have only a standby", () => {
    const { problems } = status({ underReplicated: 2, shortOfCopies: [3, 4], standbyOnly: [3] });
    expect(problems).toEqual([
      "2 of 8 lack a copy: 3–4",
      "shard 3 has only a standby: a failover there loses the items that change until a backup has caught up",
    ]);
  });

  it("fails when a node is down, even if its shards are fully replicated", () => {
    expect(status({}, [node("n1"), node("n2"), node("n3", null)])).toMatchObject({
      isHealthy: false,
      isFlawless: false,
      summary: "8 of 8 shards serve; n3 does not answer",
    });
  });

  it("names a voter that lost its vote and explains how to restore it", () => {
    const { isHealthy, isFlawless, summary } = status({}, undefined, ["n3"]);
    expect([isHealthy, isFlawless]).toEqual([true, false]);
    expect(summary).toMatch(/n3 has no vote.*after it has joined.*raft remove n3.*raft promote n3/);
  });

  it("passes for a single node without backups, and fails before bootstrap", () => {
    expect(status({ underReplicated: 8 }, [node("n1")])).toMatchObject({
      isHealthy: true,
      summary: "8 of 8 shards serve; single node, so shards are not replicated",
    });
    expect(status({ total: 0, serving: 0 }, [])).toMatchObject({ isHealthy: false });
  });
});
