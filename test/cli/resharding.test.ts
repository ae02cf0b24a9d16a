// Resharding commands against a fake cluster: the operations they start, waiting and output.
import { afterEach, beforeEach, describe, expect, it } from "vitest";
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

describe("shard move", () => {
  it("waits and shows the result, or returns the operation id immediately", async () => {
    const moved = await cachectlJson([...at, "shard", "move", "1", "--to", "n3"]);
    expect(moved.code).toBe(0);
    expect(moved.json).toMatchObject({ id: 1, kind: "move", to: "n3", phase: "done" });
    const started = await cachectlJson([...at, "shard", "move", "1", "--to", "n3", "--detach"]);
    expect(started.json).toEqual({ operation: 2, index: 102 });
  });

  it("is idempotent for the same request id", async () => {
    const move = [...at, "shard", "move", "1", "--to", "n3", "--detach", "--request-id", "mine"];
    await cachectlJson(move);
    await cachectlJson(move);
    expect(cluster.operations).toHaveLength(1);
  });

  it("needs a target", async () => {
    expect((await cachectl([...at, "shard", "move", "1"])).code).toBe(2);
  });
});

describe("shard split", () => {
  it("splits at the midpoint or a given slot, and names the new shard", async () => {
    const { code, json } = await cachectlJson([...at, "shard", "split", "1"]);
    expect(code).toBe(0);
    expect(json).toMatchObject({ kind: "split", shard: 1, at: 8192, into: 4, phase: "done" });
    const result = await cachectl([...at, "shard", "split", "1", "--at", "77"]);
    expect(result.out).toContain("shard 1 → 1, 4");
    expect(cluster.operations.at(-1)).toMatchObject({ at: 77 });
  });

  it("rejects an invalid slot", async () => {
    const { code, err } = await cachectl([...at, "shard", "split", "1", "--at", "16384"]);
    expect([code, err]).toEqual([2, expect.stringContaining("from 1 to 16383")]);
  });
});

describe("shard merge", () => {
  it("waits for completion and reports which shard was renumbered", async () => {
    const { code, json } = await cachectlJson([...at, "shard", "merge", "0", "1"]);
    expect(code).toBe(0);
    expect(json).toMatchObject({ kind: "merge", shard: 0, other: 1, renumbered: 3, phase: "done" });
    const { out } = await cachectl([...at, "shard", "merge", "0", "1"]);
    expect(out).toContain("shards 0, 1 → 0; shard 3 is now shard 1");
  });
});

describe("node", () => {
  it("drain and remove wait until the node is empty", async () => {
    const drained = await cachectlJson([...at, "node", "drain", "n2"]);
    expect(drained.json).toMatchObject({ kind: "drain", node: "n2", phase: "done" });
    const removed = await cachectl([...at, "node", "remove", "n2"]);
    expect([removed.code, removed.out]).toEqual([0, expect.stringContaining("was removed from")]);
    expect((await cachectl([...at, "node", "remove", "n9"])).code).toBe(3);
  });

  it("add gives a node its share", async () => {
    const { code, json } = await cachectlJson([...at, "node", "add", "n3"]);
    expect(code).toBe(0);
    expect(json).toMatchObject({ kind: "rebalance", phase: "done" });
  });

  it("add explains that a node is partitioned, and gives only applicable advice", async () => {
    cluster.fenced.add("n3");
    const { code, err } = await cachectl([...at, "--timeout", "300ms", "node", "add", "n3"]);
    expect(code).toBe(1);
    expect(err).toContain("the leader cannot reach n3; start it or check its log");
  });
});

it.each(["status", "node list"])("%s says what to do about a fenced node", async (line) => {
  cluster.fenced.add("n3");
  const { out } = await cachectl([...at, ...line.split(" ")]);
  expect(out.match(/^FENCED: .*/gm)).toEqual([expect.stringContaining("cachectl node remove n3")]);
});

it("rebalance plan shows moves, bytes and balance without starting anything", async () => {
  const { json } = await cachectlJson([...at, "rebalance", "plan"]);
  expect(json).toEqual({
    moves: [{ shard: 1, from: "n1", to: "n3", what: "copy", items: 7, bytes: 2048 }],
    nodes: [{ node: "n3", copies: [1, 2], primaries: [0, 0] }],
    bytes: 2048,
  });
  const { out } = await cachectl([...at, "rebalance", "plan"]);
  expect(out).toMatch(/1 +n1 +n3 +replica +7 +2kb/);
  expect(cluster.operations).toEqual([]);
});

describe("a repeated command", () => {
  beforeEach(() => {
    cluster.isConverged = true;
  });

  it("succeeds if the cluster is balanced or the node already has its share", async () => {
    expect(await cachectl([...at, "rebalance", "apply"])).toMatchObject({
      code: 0,
      out: "nothing to move among the active nodes\n",
    });
    expect((await cachectlJson([...at, "rebalance", "apply"])).json).toMatchObject({ moves: 0 });
    const added = await cachectlJson([...at, "node", "add", "n3"]);
    expect([added.code, added.json]).toMatchObject([0, { node: "n3", moves: 0 }]);
  });

  it("has the same JSON fields as a command that moves something", async () => {
    const fieldsOf = async (node: string): Promise<string[]> => {
      const { json } = await cachectlJson([...at, "shard", "move", "1", "--to", node]);
      return Object.keys(json as object).sort();
    };
    expect(await fieldsOf("n2")).toEqual(await fieldsOf("n3"));
  });

  it("attaches to the operation in progress", async () => {
    cluster.operations.push({ id: 7, kind: "rebalance", phase: "moving", endedAt: 0 });
    const apply = [...at, "rebalance", "apply", "--detach"];
    expect(await cachectl(apply)).toMatchObject({
      code: 0,
      out: "operation 7 is already running; `cachectl operation watch 7` waits for it\n",
    });
  });

  it("succeeds if the shard or its primary is already on the target", async () => {
    const move = [...at, "shard", "move", "1", "--to", "n2"];
    expect(await cachectl(move)).toMatchObject({ code: 0, out: "shard 1 is already on n2\n" });
    // An unknown source node is still an error.
    expect((await cachectl([...move, "--from", "n9"])).code).toBe(3);
    const failover = [...at, "shard", "failover", "1", "--to", "n2", "--wait"];
    expect(await cachectlJson(failover)).toMatchObject({
      code: 0,
      json: { shard: 1, result: { primary: "n2" } },
    });
  });

  it("can cancel a cancelled operation, but not a completed one", async () => {
    cluster.operations.push({ id: 1, kind: "drain", node: "n1", phase: "moving", endedAt: 0 });
    cluster.operations.push({ id: 2, kind: "drain", node: "n2", phase: "done", endedAt: 9 });
    for (const _ of [1, 2]) {
      expect((await cachectl([...at, "operation", "cancel", "1"])).code).toBe(0);
    }
    expect((await cachectl([...at, "operation", "cancel", "2"])).code).toBe(1);
  });
});

describe("operation", () => {
  it("list, show and watch report progress, and cancel stops it", async () => {
    const inFlight = { phase: "moving", step: "copying", endedAt: 0, reason: "why not" };
    cluster.operations.push({ id: 1, kind: "move", shard: 5, ...inFlight });
    const { json } = await cachectlJson([...at, "operation", "list"]);
    expect(json).toMatchObject([{ id: 1, shard: 5, step: "copying", underWay: true }]);
    expect((await cachectl([...at, "operation", "show", "1"])).out).toMatch(
      /phase +moving: copying/,
    );
    expect((await cachectl([...at, "operation", "cancel", "1"])).code).toBe(0);
    const watched = await cachectl([...at, "operation", "watch", "1"]);
    expect([watched.code, watched.err]).toEqual([1, expect.stringContaining("was aborted: asked")]);
  });

  it("says how to finish an aborted rebalance", async () => {
    const outcome = "2 of 5 moves were given up";
    cluster.operations.push({ id: 1, kind: "rebalance", phase: "aborted", endedAt: 9, outcome });
    const { code, err } = await cachectl([...at, "operation", "watch", "1"]);
    expect(code).toBe(1);
    expect(err).toMatch(/given up; see `cachectl operation show 1`.*`cachectl rebalance apply`/);
  });

  it("is half done when half of its shards have moved, however small they are", async () => {
    const progress = { moves: 14, movesTotal: 28, bytes: 0, bytesTotal: 56 };
    cluster.operations.push({ id: 1, kind: "drain", phase: "moving", endedAt: 0, progress });
    const large = { moves: 1, movesTotal: 2, bytes: 3 * 2 ** 30, bytesTotal: 4 * 2 ** 30 };
    cluster.operations.push({ id: 2, kind: "drain", phase: "moving", endedAt: 0, progress: large });
    const { out } = await cachectl([...at, "operation", "list"]);
    expect(out).toMatch(/ 49%\n.* 74%\n/);
  });

  it("reports an unknown id as not found and a non-numeric one as a usage error", async () => {
    expect((await cachectl([...at, "operation", "show", "9"])).code).toBe(3);
    expect((await cachectl([...at, "operation", "show", "x"])).code).toBe(2);
  });
});

describe("an operation whose progress cannot be read", () => {
  const run = (line: string) => {
    cluster.reportsProgress = false;
    return cachectl([...at, "--timeout", "300ms", ...line.split(" ")]);
  };

  it.each(["shard move 1 --to n3", "shard split 1", "node drain n3", "node remove n3"])(
    "makes `%s` indeterminate",
    async (line) => {
      const { code, err } = await run(line);
      expect(err).toMatch(/no quorum.*`cachectl operation watch 1`.*\[INDETERMINATE\]/);
      expect([code, cluster.operations.length]).toEqual([4, 1]);
    },
  );

  it("fails `operation watch`, which changes nothing", async () => {
    expect((await run("operation watch 1")).code).toBe(1);
  });
});
