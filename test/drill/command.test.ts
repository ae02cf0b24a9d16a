// `cachectl drill` on a secured node: its roles, settings, files and cleanup.
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { DrillResult } from "../../src/drill/report/drill-result.js";
import { cachectl, cachectlJson, type TerminalOptions } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { type SecureNode, startSecureNode } from "../security/secure-node.js";

let secure: SecureNode;
let folder: string;

const grantsByUser = {
  tester: [
    { role: "operator", namespaces: "*" },
    { role: "writer", namespaces: "drill-*" },
  ],
  operator: [{ role: "operator", namespaces: "*" }],
  writer: [{ role: "writer", namespaces: "*" }],
} as const;

beforeAll(async () => {
  secure = await startSecureNode();
  folder = mkdtempSync(join(tmpdir(), "holdfast-drill-"));
  for (const [name, grants] of Object.entries(grantsByUser)) {
    await secure.admin.admin.users.create(name, grants);
    const { cert, key } = await secure.authority.issue({ kind: "user", name });
    const flags = ["--endpoints", secure.node.address, "--ca", secure.authority.ca];
    const env = { XDG_CONFIG_HOME: folder };
    await cachectl(["profile", "add", name, ...flags, "--cert", cert, "--key", key], { env });
  }
});

afterAll(async () => {
  rmSync(folder, { recursive: true });
  await secure[Symbol.asyncDispose]();
});

async function drill(user: string, flags: readonly string[], options: TerminalOptions = {}) {
  const args = ["--profile", user, "--timeout", "60s", "drill", "--rate", "2000", ...flags];
  const run = await cachectlJson(args, { env: { XDG_CONFIG_HOME: folder }, ...options });
  return { ...run, result: run.json as DrillResult };
}

async function scratchNamespaces() {
  const all = await secure.admin.admin.namespaces();
  return all.filter(({ name }) => name.startsWith("drill-"));
}

function untilCreated() {
  return eventually(async () => {
    const [scratch] = await scratchNamespaces();
    if (scratch === undefined) throw new Error("no scratch namespace yet");
    return scratch;
  });
}

it("passes, writes its files, and touches no other namespace", async () => {
  await secure.admin.namespace("default").set("set:0", "mine");
  const [report, history] = [join(folder, "drill.html"), join(folder, "drill.jsonl")];
  const files = ["--report", report, "--history", history];
  const { code, result } = await drill("tester", ["--duration", "2s", ...files]);
  expect([code, result]).toMatchObject([0, { verdict: "passed", errors: 0, leftNamespace: null }]);
  expect(result.unchangedItems).toEqual({ kept: 256, total: 256 });
  expect(result.operations).toBeLessThan((2000 * result.durationMs) / 1000 + 1000);
  expect(readFileSync(report, "utf8")).toContain("Passed: no guarantee was broken");
  expect(readFileSync(history, "utf8").trim().split("\n")).toHaveLength(2 * result.operations);
  expect(await scratchNamespaces()).toEqual([]);
  expect(String(Buffer.from((await secure.admin.namespace("default").get("set:0")) ?? []))).toBe(
    "mine",
  );
});

it.each([
  ["SIGINT", 130, "lfu", "lfu"],
  ["SIGTERM", 143, "none", "adaptive"],
] as const)("copies only safe settings, and cleans up after %s", async (signal, code, from, to) => {
  const like = `like-${from}`;
  const copied = { write_concern: "insync", read_mode: "bounded", eviction: from };
  const linked = from !== "none" && { link: "deletes", ttl_max: "1m" };
  const others = { ttl_default: "1s", origin_rate: "1", max_bytes: "1mb", ...linked };
  await secure.admin.admin.createNamespace(like, { ...copied, ...others });
  const created = untilCreated();
  const interruption = created.then(() => signal);
  const run = await drill("tester", ["--like", like], { interruption });
  expect([run.code, run.result]).toMatchObject([code, { interrupted: true }]);
  const { config } = await secure.admin.admin.namespace("default");
  const { writeConcern, readMode, eviction, link, ttlDefaultMs } = (await created).config;
  expect([writeConcern, readMode, eviction]).toEqual(["insync", "bounded", to]);
  expect([link, ttlDefaultMs]).toEqual([config.link, config.ttlDefaultMs]);
  expect(await scratchNamespaces()).toEqual([]);
});

it("raises no alarm when its items are evicted", async () => {
  const { admin } = secure.admin;
  const interruption = untilCreated().then(async ({ name }) => {
    const total = async () => (await admin.namespaceStats({ name })).stats[0];
    await eventually(async () => expect((await total())?.hits).toBeGreaterThan(500));
    await admin.setNamespace(name, { max_items: "100" });
    await eventually(async () => expect((await total())?.items).toBeLessThan(200));
    return "SIGINT" as const;
  });
  const { result } = await drill("tester", [], { interruption });
  expect(result.verdict).toBe("passed");
  expect(Object.keys(result.lostWrites)).toEqual(["eviction"]);
  expect(result.unchangedItems.kept).toBeLessThan(result.unchangedItems.total);
});

it.each(["operator", "writer"])("names the roles that a mere %s lacks", async (user) => {
  const { code, err } = await drill(user, []);
  expect(code).toBe(4);
  expect(err).toContain("a drill needs the roles operator on * and writer on drill-*");
  expect(await scratchNamespaces()).toEqual([]);
});

it("rejects bad arguments before it starts", async () => {
  const report = join(folder, "unwritten.html");
  for (const [flags, code, message] of [
    [["--report", join(folder, "missing/drill.html")], 2, "ENOENT"],
    [["--report", report, "--history", report], 2, "different files"],
    [["--duration", "2d"], 2, "at most 24h"],
    [["--like", "missing", "--report", report], 3, "missing"],
  ] as const) {
    const run = await drill("tester", flags);
    expect([run.code, run.err]).toEqual([code, expect.stringContaining(message)]);
  }
  expect(existsSync(report)).toBe(false);
});
