// The admin client against fake nodes: any node can respond, and a change is applied once.
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { CacheClient } from "../../../src/sdk/index.js";
import { onVirtualTime } from "../../virtual-time.js";
import { FakeCluster } from "../fake-cluster.js";
import { type FakeNode, Refusal } from "../fake-node.js";

onVirtualTime();

let cluster: FakeCluster;
let client: CacheClient;

beforeEach(async () => {
  cluster = await FakeCluster.start();
  client = new CacheClient({ endpoints: cluster.endpoints });
});

afterEach(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});

describe("a query", () => {
  it("is served by any node, with the first hung and the second dead", async () => {
    cluster.node("n1").hung = true;
    await cluster.node("n2").stop();
    cluster.leader = undefined;
    const startedAt = performance.now();
    const status = await client.admin.status();
    expect(performance.now() - startedAt).toBeLessThan(1000);
    expect(status).toMatchObject({ leader: null, term: 4, answeredBy: "n3" });
    expect(status.nodes.map(({ id, pid }) => [id, pid])).toEqual([
      ["n1", null],
      ["n2", null],
      ["n3", 1002],
    ]);
  });

  it("with an invalid timeout is rejected, regardless of the clock", async () => {
    const invalidTimeout = { timeoutMs: Number.NaN };
    const invalid = { code: "INVALID_ARGUMENT" };
    await expect(client.admin.status(invalidTimeout)).rejects.toMatchObject(invalid);
    await expect(client.admin.flushNamespace("default", invalidTimeout)).rejects.toMatchObject(
      invalid,
    );
    await expect(client.admin.raftStatus("n1", { timeoutMs: -1 })).rejects.toMatchObject(invalid);
    expect(await client.admin.status({ timeoutMs: Number.POSITIVE_INFINITY })).toBeDefined();
  });

  it("without a response fails definitely", async () => {
    for (const node of cluster.nodes) node.hung = true;
    await expect(client.admin.status({ timeoutMs: 400 })).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
      outcome: "refused",
    });
  });

  it("is not retried elsewhere after a permanent refusal", async () => {
    await expect(client.admin.namespace("nope")).rejects.toMatchObject({
      code: "UNKNOWN_NAMESPACE",
    });
    const calls = cluster.nodes.flatMap((node) => node.calls);
    expect(calls.filter(({ method }) => method === "getNamespace")).toHaveLength(1);
  });
});

describe("a change", () => {
  it("is retried elsewhere with the same request id and applied once", async () => {
    const handle = cluster.applyChange.bind(cluster);
    const ids: string[] = [];
    cluster.applyChange = (requestId, apply) => {
      ids.push(requestId);
      const index = handle(requestId, apply);
      // The change is applied, but the first response is lost.
      if (ids.length === 1) throw new Refusal("INDETERMINATE", "lost");
      return index;
    };
    const { index } = await client.admin.createNamespace("users", { eviction: "lfu" });
    expect(ids).toHaveLength(2);
    expect(new Set(ids).size).toBe(1);
    expect(index).toBe(101);
    expect(await client.admin.namespace("users")).toMatchObject({
      configVersion: 101,
      config: { eviction: "lfu", maxBytes: 64 * 1024 * 1024 },
    });
  });

  it("that conflicts is returned to the caller", async () => {
    let calls = 0;
    cluster.applyChange = () => {
      calls++;
      throw new Refusal("CONFLICT", "it changed");
    };
    await expect(client.admin.flushNamespace("default")).rejects.toMatchObject({
      code: "CONFLICT",
    });
    expect(calls).toBe(1);
  });

  it("that flushes is done when every shard has done it", async () => {
    cluster.isEffective = false;
    const early = client.admin.flushNamespace("default", { timeoutMs: 1000 });
    await expect(early).rejects.toMatchObject({ code: "INDETERMINATE" });
    await client.admin.flushNamespace("default", { wait: false });
    cluster.isEffective = true;
    await client.admin.flushNamespace("default");
  });

  it("is retried until its deadline while there is no leader", async () => {
    let calls = 0;
    cluster.applyChange = () => {
      calls++;
      throw new Refusal("NO_LEADER", "no leader");
    };
    const change = client.admin.flushNamespace("default", { timeoutMs: 700 });
    await expect(change).rejects.toMatchObject({ code: "NO_LEADER", outcome: "refused" });
    expect(calls).toBeGreaterThan(2);
  });

  it("is not sent to hung nodes, so that the others' refusal is definite", async () => {
    const [live, ...hung] = cluster.nodes;
    for (const node of hung) node.hung = true;
    cluster.applyChange = () => {
      throw new Refusal("NO_LEADER", "no leader");
    };
    const change = client.admin.flushNamespace("default", { timeoutMs: 1500 });
    await expect(change).rejects.toMatchObject({ code: "NO_LEADER", outcome: "refused" });
    const changes = (node: FakeNode | undefined) =>
      node?.calls.filter(({ method }) => method === "flushNamespace").length;
    expect(changes(live)).toBeGreaterThan(1);
    expect(hung.map(changes)).toEqual([0, 0]);
  });

  it("fails with a node's error in preference to a connection error", async () => {
    cluster.applyChange = () => {
      for (const node of cluster.nodes) setImmediate(() => void node.stop());
      throw new Refusal("NO_LEADER", "no leader");
    };
    const change = client.admin.flushNamespace("default", { timeoutMs: 1500 });
    const text = expect.stringContaining("no leader");
    await expect(change).rejects.toMatchObject({ message: text });
  });
});
