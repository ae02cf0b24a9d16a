// The launcher's files, and its handling of flags that only apply to a new cluster.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { openLogStore } from "../../../src/platform/level-log-store.js";
import { banner, exitNotice } from "../../../src/server/local/banner.js";
import {
  type ClusterSpec,
  planCluster,
  prepareCluster,
} from "../../../src/server/local/cluster-plan.js";

let data: string;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), "holdfast-plan-"));
});
afterEach(() => rmSync(data, { recursive: true, force: true }));

const request = (overrides: Partial<ClusterSpec> = {}): ClusterSpec => ({
  nodes: 1,
  shards: undefined,
  data,
  basePort: 15_101,
  memory: undefined,
  leaseMs: undefined,
  ...overrides,
});

async function prepare(overrides: Partial<ClusterSpec>) {
  const requested = request(overrides);
  const ignored = await prepareCluster(requested, planCluster(requested));
  const read = (id: string) => JSON.parse(readFileSync(join(data, id, "config.json"), "utf8"));
  return { ignored, read };
}

it("creation-time settings persist, and a later flag for one is reported", async () => {
  expect(existsSync(join(data, "n1"))).toBe(false);
  planCluster(request());
  expect(existsSync(join(data, "n1"))).toBe(false);
  const first = await prepare({ shards: 8, leaseMs: 2000 });
  expect(first.ignored).toEqual([]);
  expect(first.read("n1")).toMatchObject({ shards: 8, leaseMs: 2000, memory: "1gb" });
  const second = await prepare({ shards: 16, leaseMs: 500, memory: "256mb", nodes: 2 });
  const notice = `is ignored: the cluster in ${data} was made with`;
  expect(second.ignored).toEqual([
    `--shards 16 ${notice} 8; to create a new cluster, use another --data`,
    `--lease-ms 500 ${notice} 2000; to create a new cluster, use another --data`,
  ]);
  for (const id of ["n1", "n2"]) {
    expect(second.read(id)).toMatchObject({ shards: 8, leaseMs: 2000, memory: "256mb" });
  }
  expect((await prepare({})).ignored).toEqual([]);
});

it("flags override a file written before the cluster exists", async () => {
  mkdirSync(join(data, "n1"));
  writeFileSync(join(data, "n1", "config.json"), JSON.stringify({ zone: "z1", leaseMs: 3000 }));
  const first = await prepare({ shards: 8, leaseMs: 500 });
  expect(first.ignored).toEqual([]);
  expect(first.read("n1")).toMatchObject({ zone: "z1", shards: 8, leaseMs: 500 });
});

it("an invalid file is rejected before anything is written", async () => {
  mkdirSync(join(data, "n2"));
  const path = join(data, "n2", "config.json");
  const text = '{"zone": ""}';
  writeFileSync(path, text);
  await expect(prepare({ nodes: 2 })).rejects.toThrow(`${path}: zone is empty`);
  expect(readFileSync(path, "utf8")).toBe(text);
  expect(existsSync(join(data, "n1"))).toBe(false);
});

it("a running cluster's files are not modified", async () => {
  const first = await prepare({ nodes: 2 });
  const running = await openLogStore(join(data, "n2"));
  const refusal = `${join(data, "n2")} is in use by another process`;
  await expect(prepare({ nodes: 2, basePort: 15_201 })).rejects.toThrow(refusal);
  await running.close();
  for (const id of ["n1", "n2"]) expect(first.read(id).listen).toMatch(/^127.0.0.1:151/);
});

it("the banner counts the nodes that are alive", () => {
  const nodes = planCluster(request({ nodes: 3 }));
  const info = { shards: 64, seconds: 1, data, basePort: 15_101, started: 3 };
  expect(banner({ ...info, nodes })).toContain("3 nodes, 64 shards");
  const alive = banner({ ...info, nodes: nodes.slice(0, 2) });
  expect(alive).toContain("2 of 3 nodes, 64 shards");
  expect(alive).not.toContain("127.0.0.1:15103");
});

it("the exit notice suggests a restart, or an empty store if the old one is corrupt", () => {
  const [node] = planCluster(request());
  if (node === undefined) throw new Error("no node was planned");
  const start = `npx holdfast --config ${node.config}`;
  expect(exitNotice(node, "killed by SIGKILL", false)).toContain(`Start it again with\n  ${start}`);
  const damaged = exitNotice(node, "MANIFEST is damaged", true);
  expect(damaged).toContain(`mv ${node.directory} "$old" && mkdir`);
  expect(damaged).toContain("rejoin with an empty one as a learner");
  expect(damaged).not.toContain("Start it again");
});
