// Every command against a fake cluster: exit code, documented JSON output and table output.
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { FakeCluster } from "../sdk/fake-cluster.js";
import { Refusal } from "../sdk/fake-node.js";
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

describe("status and node list", () => {
  it("summarize the cluster, sort nodes by id and omit a dead node's pid", async () => {
    await cluster.node("n3").stop();
    const { code, json, err } = await cachectlJson([...at, "status"]);
    expect([code, err]).toEqual([0, ""]);
    expect(Object.keys(json as object)).toEqual([
      "clusterId",
      "leader",
      "term",
      "mapVersion",
      "nodes",
      "shards",
      "version",
      "nextVersion",
      "nextVersionWaitsFor",
      "lostVotes",
      "redisRejections",
    ]);
    expect(json).toMatchObject({
      leader: "n1",
      term: 4,
      mapVersion: 100,
      shards: { total: 6, serving: 6, underReplicated: 0 },
    });
    const { nodes } = json as { nodes: object[] };
    expect(nodes[2]).toEqual({
      id: "n3",
      address: cluster.node("n3").address,
      httpAddress: "",
      pid: null,
      region: "here",
      zone: "a",
      state: "ACTIVE",
      incarnation: 1,
      raftRole: "follower",
      primaries: 2,
      backups: 2,
    });
    expect((await cachectlJson(["node", "list", ...at])).json).toEqual(nodes);
  });

  it("name the nodes that block the next cluster version", async () => {
    cluster.version = {
      clusterVersion: 10,
      nextVersion: 11,
      nextVersionWaitsFor: ["n2 runs an older release", "n3 cannot be reached"],
    };
    expect((await cachectlJson([...at, "status"])).json).toMatchObject({ nextVersion: 11 });
    const { out } = await cachectl([...at, "status"]);
    expect(out).toMatch(
      /\nupgrade +version 11 is blocked: n2 runs an older release, n3 cannot be reached\n/,
    );
  });

  it("report null for an unknown leader", async () => {
    cluster.leader = undefined;
    expect((await cachectlJson([...at, "status"])).json).toMatchObject({ leader: null });
    expect((await cachectl([...at, "status"])).out).toMatch(/leader +none/);
  });

  it("print tables, in colour only on a terminal without NO_COLOR", async () => {
    const plain = await cachectl([...at, "status"]);
    expect(plain.out).toMatch(/^health +healthy\ncluster +f{32}\nleader +n1 \(term 4\)\n/);
    expect(plain.out).toMatch(/\nNODE +STATE +RAFT +ADDRESS.*\n(?:.*\n)?n1 +ACTIVE +leader /);
    const colour = "\u001b[";
    expect(plain.out).not.toContain(colour);
    expect((await cachectl([...at, "status"], { isTerminal: true })).out).toContain(colour);
    const env = { NO_COLOR: "1" };
    expect((await cachectl([...at, "status"], { isTerminal: true, env })).out).not.toContain(
      colour,
    );
  });
});

describe("shard", () => {
  it("list returns every shard in the documented format", async () => {
    const { code, json } = await cachectlJson([...at, "shard", "list"]);
    expect(code).toBe(0);
    expect((json as object[])[1]).toEqual({
      id: 1,
      slots: [2730, 5460],
      epoch: 11,
      configVersion: 11,
      primary: "n2",
      backups: ["n3"],
      inSync: ["n2", "n3"],
      state: "serving",
    });
    expect((await cachectl([...at, "shard", "list"])).out).toMatch(/ 1 +2730–5460 +serving +n2/);
  });

  it("show prints one shard, and exits with 3 if it does not exist", async () => {
    const output = await cachectlJson([...at, "shard", "show", "1"]);
    expect(output.json).toMatchObject({ id: 1, primary: "n2", takeover: "clean", joining: [] });
    const none = await cachectlJson([...at, "shard", "show", "99"]);
    expect(none.code).toBe(3);
    expect(none.json).toEqual({
      error: { code: "NOT_FOUND", outcome: "refused", message: "shard 99 not found" },
    });
    expect((await cachectl([...at, "shard", "show", "one"])).code).toBe(2);
  });

  it("failover hands over, and --wait waits for the new primary", async () => {
    const { code, json } = await cachectlJson([...at, "shard", "failover", "1", "--wait"]);
    expect(code).toBe(0);
    expect(json).toMatchObject({ shard: 1, index: 101, result: { primary: "n3", epoch: 101 } });
    expect((await cachectl([...at, "shard", "failover", "77"])).code).toBe(3);
  });
});

describe("namespace", () => {
  it("create --queue: explicit settings override the preset", async () => {
    const args = ["namespace", "create", "jobs", "--queue", "redis_db=1", "trusted_outage=5m"];
    const { json } = await cachectlJson([...at, ...args, "--dry-run"]);
    const queue = { one_slot: true, eviction: "none", write_concern: "insync", redis_db: 1 };
    expect(json).toMatchObject({ config: { ...queue, trusted_outage: 300_000 } });
  });

  it.each([
    [[], true],
    [["eviction=lru"], false],
  ])("create --queue %j: durable is %s", async (given, durable) => {
    const { out, err } = await cachectl([...at, "namespace", "create", "q", "--queue", ...given]);
    expect(out.includes("durable: true")).toBe(durable);
    expect(err).toContain(durable ? "--queue sets durable=true" : "cannot set durable=true");
  });

  it.each([
    ["durable=true", "eviction=none"],
    ["link=deletes", "ttl_max=1h"],
    ["origin_adaptive=true", "origin_concurrency=8"],
  ])("set %s: accepted if the namespace already has %s", async (change, present) => {
    await cachectl([...at, "namespace", "create", "users"]);
    const set = [...at, "namespace", "set", "users"];
    expect((await cachectl([...set, change])).code).toBe(2);
    await cachectl([...set, present]);
    expect((await cachectl([...set, change])).code).toBe(0);
  });

  it("create, get, set, flush and delete", async () => {
    const created = await cachectlJson(
      [...at, "namespace", "create", "users"].concat([
        "eviction=lfu",
        "max_bytes=8mb",
        "write_concern=insync",
        "--wait",
      ]),
    );
    expect(created.code).toBe(0);
    expect(created.json).toMatchObject({
      name: "users",
      configVersion: 101,
      generation: 1,
      config: { eviction: "lfu", max_bytes: 8_388_608, write_concern: "insync" },
    });
    const got = await cachectlJson([...at, "namespace", "get", "users"]);
    expect(Object.keys(got.json as object)).toEqual([
      "name",
      "configVersion",
      "generation",
      "config",
    ]);
    const set = await cachectlJson([...at, "namespace", "set", "users", "max_bytes=16mb"]);
    expect(set.json).toMatchObject({ config: { eviction: "lfu", max_bytes: 16_777_216 } });
    const change = [...at, "namespace", "set", "users", "ttl_max=1h", "eviction=lfu"];
    expect((await cachectl(change)).out).toBe("updated namespace users\n    ttl_max: none → 1h\n");
    expect((await cachectl(change)).out).toBe("no changes\n");
    const flushed = await cachectlJson([...at, "namespace", "flush", "users"]);
    expect(flushed.json).toMatchObject({ name: "users", generation: 2 });
    const list = await cachectlJson([...at, "namespace", "list"]);
    expect((list.json as { name: string }[]).map(({ name }) => name)).toEqual(["default", "users"]);
    expect((await cachectlJson([...at, "namespace", "delete", "users"])).json).toMatchObject({
      name: "users",
      deleted: true,
    });
    expect((await cachectl([...at, "namespace", "get", "users"])).code).toBe(3);
  });

  it("exits with 1 if a committed change does not take effect in time", async () => {
    cluster.isEffective = false;
    const args = [...at, "namespace", "create", "users", "--wait", "--timeout", "300ms"];
    const { code, err } = await cachectl(args);
    expect(code).toBe(1);
    expect(err).toMatch(/shards to apply version 101 of namespace users; .* \[DEADLINE_EXCEEDED\]/);
    expect(cluster.namespaces.has("users")).toBe(true);
  });

  it("warns that a small item limit is approximate", async () => {
    const { code, err } = await cachectl([...at, "namespace", "create", "tiny", "max_items=1"]);
    expect([code, err]).toEqual([0, expect.stringMatching(/one_slot=true/)]);
  });

  it("exits with 1 for a duplicate and 3 for an unknown namespace", async () => {
    const again = await cachectl([...at, "namespace", "create", "default"]);
    expect([again.code, again.err]).toEqual([
      1,
      expect.stringMatching(/^cachectl: namespace default exists; .* \[NAMESPACE_EXISTS\]\n$/),
    ]);
    for (const verb of ["get", "flush", "delete"]) {
      expect((await cachectl([...at, "namespace", verb, "nope"])).code).toBe(3);
    }
  });

  it("with --dry-run previews the result and changes nothing", async () => {
    const args = [...at, "namespace", "create", "users", "ttl_default=10m", "--dry-run"];
    const { code, json } = await cachectlJson(args);
    expect(code).toBe(0);
    expect(json).toMatchObject({ dryRun: true, config: { ttl_default: 600_000 } });
    expect(cluster.namespaces.has("users")).toBe(false);
  });
});

describe("items", () => {
  it("support set, get, ttl and delete", async () => {
    const set = await cachectlJson([...at, "set", "k", "hello", "--ttl", "10m", "--tag", "t"]);
    expect(set).toMatchObject({ code: 0, json: { status: "STORED", key: "k", achieved: 2 } });
    const got = await cachectlJson([...at, "get", "k"]);
    expect(got.json).toMatchObject({
      status: "HIT",
      key: "k",
      value: "hello",
      encoding: "utf8",
      ttlMs: 600_000,
    });
    expect((await cachectl([...at, "get", "k"])).out).toBe("hello");
    expect((await cachectl([...at, "get", "k"], { isTerminal: true })).out).toBe("hello\n");
    expect((await cachectlJson([...at, "ttl", "k"])).json).toEqual({
      status: "HIT",
      key: "k",
      ttlMs: 600_000,
    });
    expect((await cachectl([...at, "ttl", "k"])).out).toBe("10m\n");
    expect((await cachectlJson([...at, "ttl", "k", "none"])).json).toMatchObject({
      status: "TOUCHED",
      ttlMs: null,
    });
    expect((await cachectlJson([...at, "delete", "k", "other"])).json).toEqual({
      deleted: 1,
      keys: [
        { key: "k", existed: true },
        { key: "other", existed: false },
      ],
    });
  });

  it("prompt before removing a healthy node", async () => {
    const remove = await cachectl([...at, "node", "remove", "n3"], { confirms: false });
    expect([remove.code, remove.err]).toEqual([2, expect.stringMatching(/^n3 is healthy/)]);
  });

  it.each([
    ["namespace users", false, "kept"],
    ["shards 1 2", false, "kept"],
    ["namespace users", true, "deleted"],
    ["namespace users", undefined, "deleted"],
    ["namespace", false, "deleted"],
    ["a namespace", false, "deleted"],
  ])("in `delete %s`, with the answer %s, are %s", async (line, confirms, outcome) => {
    const keys = line.split(" ");
    for (const key of keys) await cachectl([...at, "set", key, "kept"]);
    const run = await cachectl(
      [...at, "delete", ...keys],
      confirms === undefined ? {} : { confirms },
    );
    expect(run.code).toBe(outcome === "kept" ? 2 : 0);
    if (confirms)
      expect(run.err).toMatch(/namespace delete users`\?\nDelete .*"namespace", "users"/);
    for (const key of keys) {
      expect((await cachectl([...at, "get", key])).out.trim() || "deleted").toBe(outcome);
    }
  });

  it("are invalidated by tag in one namespace, which is named, or in all", async () => {
    await cachectl([...at, "namespace", "create", "users"]);
    const args = [...at, "set", "42", "Ada", "--tag", "org:7", "--namespace", "users"];
    const store = () => cachectl(args);
    const exists = async () => (await cachectl([...at, "get", "42", "-n", "users"])).code === 0;
    await store();
    const invalidate = [...at, "invalidate", "--tag", "org:7"];
    expect((await cachectlJson(invalidate)).json).toMatchObject({ namespace: "default" });
    expect(await exists()).toBe(true);
    expect((await cachectl([...invalidate, "-n", "users"])).out).toMatch(/in namespace users;/);
    expect(await exists()).toBe(false);
    await store();
    const everywhere = await cachectl([...invalidate, "--all-namespaces"]);
    expect([everywhere.code, everywhere.out]).toEqual([
      0,
      expect.stringMatching(/^invalidated tag "org:7" in namespaces default, .*users.*;/),
    ]);
    expect(await exists()).toBe(false);
    expect((await cachectl([...invalidate, "--all-namespaces", "-n", "users"])).code).toBe(2);
    expect((await cachectl([...at, "invalidate", "k", "--all-namespaces"])).code).toBe(2);
  });

  it("that are missing exit with 3 and still print one JSON value", async () => {
    const get = await cachectlJson([...at, "get", "k"]);
    expect(get).toMatchObject({ code: 3, json: { status: "MISS", key: "k", value: null } });
    expect(get.err).toContain("no such key in namespace default");
    expect(await cachectlJson([...at, "ttl", "k"])).toMatchObject({
      code: 3,
      json: { status: "MISS", ttlMs: null },
    });
    expect((await cachectl([...at, "get", "k", "--namespace", "nope"])).code).toBe(3);
  });

  it("are read from stdin with -, and printed as base64 if binary", async () => {
    await cachectl([...at, "set", "k", "-"], { input: "from stdin" });
    expect((await cachectl([...at, "get", "k"])).out).toBe("from stdin");
    const value = Buffer.from([0xff, 0xfe]);
    cluster.items.set("default/b", { value, version: 1, ttlMs: undefined, tags: [] });
    expect((await cachectlJson([...at, "get", "b"])).json).toMatchObject({
      value: "//4=",
      encoding: "base64",
    });
  });

  it("exit with 1 on a failed condition", async () => {
    await cachectl([...at, "set", "k", "1"]);
    const second = await cachectlJson([...at, "set", "k", "2", "--if-absent"]);
    expect(second).toMatchObject({ code: 1, json: { status: "CONDITION_NOT_MET", version: 1 } });
  });

  it("exit with 4 on an indeterminate outcome", async () => {
    for (const node of cluster.nodes) {
      node.intercept = () => new Refusal("INDETERMINATE", "the answer was lost");
    }
    const set = await cachectlJson([...at, "set", "k", "1", "--timeout", "300ms"]);
    expect(set).toMatchObject({
      code: 4,
      json: { error: { code: "INDETERMINATE", outcome: "indeterminate" } },
    });
  });

  it("are invalidated by key, by tag and all together, with a receipt", async () => {
    await cachectl([...at, "set", "a", "1", "--tag", "t"]);
    const { code, json } = await cachectlJson([...at, "invalidate", "--tag", "t"]);
    expect(code).toBe(0);
    expect((json as { shards: object[] }).shards[0]).toMatchObject({
      shard: 0,
      slots: [0, 2729],
      achieved: 2,
      outcome: "DONE",
    });
    expect((await cachectl([...at, "get", "a"])).code).toBe(3);
    expect((await cachectlJson([...at, "invalidate", "a"])).json).toMatchObject({
      appliedMs: { n1: 1, n2: 2 },
    });
    expect((await cachectl([...at, "invalidate", "--all"])).out).toMatch(
      /^invalidated all items in namespace default;.* shards 0–5;/,
    );
    const traced = await cachectl([...at, "invalidation", "trace", "n1.0.1"]);
    expect(traced.out).toMatch(/near caches +web-1 3 ms/);
    expect(traced.out).toMatch(/n1 1 ms, n2 pending/);
    expect((await cachectl([...at, "invalidate"])).code).toBe(2);
    expect((await cachectl([...at, "invalidate", "k", "--all"])).code).toBe(2);
  });
});

describe("history, losses and raft status", () => {
  it("give empty lists as [], exit 0", async () => {
    for (const verb of ["history", "losses"]) {
      expect(await cachectlJson([...at, verb])).toMatchObject({ code: 0, json: [] });
      expect((await cachectl([...at, verb])).out).toMatch(/^no (?:events|losses recorded)\n$/);
      expect(JSON.parse((await cachectl([...at, verb, "--json"])).out)).toEqual([]);
    }
  });

  it("return rows in the documented format", async () => {
    cluster.failOver("n1", "n2");
    const time = 1_700_000_000_000;
    const kept = { clean: false, keptThrough: 900, time };
    cluster.losses.push({ shard: 3, fromEpoch: 13, toEpoch: 101, ...kept });
    cluster.losses.push({ shard: 0, fromEpoch: 10, toEpoch: 101, clean: true, lostCount: 0 });
    expect((await cachectlJson([...at, "history"])).json).toEqual([
      {
        index: 101,
        time: 1_700_000_000_000,
        kind: "failover",
        shards: [0, 3],
        from: "n1",
        to: "n2",
        reason: "n1 is gone",
        by: "",
      },
    ]);
    expect((await cachectlJson([...at, "losses"])).json).toEqual([
      {
        shard: 3,
        fromEpoch: 13,
        toEpoch: 101,
        clean: false,
        lostCount: "unknown",
        time,
        isEmptied: false,
      },
      {
        shard: 0,
        fromEpoch: 10,
        toEpoch: 101,
        clean: true,
        lostCount: 0,
        time: null,
        isEmptied: false,
      },
    ]);
    const losses = (await cachectl([...at, "losses"])).out;
    expect(losses).toMatch(
      /\n2023-11-1\d \d\d:\d\d:20[+-]\d\d:\d\d +3 +13 +101 +unclean +unknown\n/,
    );
    expect(losses).toContain("unknown: recent writes that had not been replicated may be lost.");
  });

  it("show each node's Raft state and which nodes do not respond", async () => {
    await cluster.node("n2").stop();
    const { code, json } = await cachectlJson([...at, "raft", "status"]);
    expect(code).toBe(0);
    expect(json).toMatchObject([
      { node: "n1", role: "leader", term: 4, leader: "n1", commitIndex: 100 },
      { node: "n2", error: expect.stringContaining("ECONNREFUSED") },
      { node: "n3", role: "follower", stateHash: "abcd" },
    ]);
    expect((await cachectl([...at, "raft", "status"])).out).toMatch(/n2 +unreachable/);
  });
});
