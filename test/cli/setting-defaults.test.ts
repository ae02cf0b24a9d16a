// What an omitted size and a duration without a unit mean, wherever people type settings.
import { afterAll, beforeAll, expect, it } from "vitest";
import { clusterSettingNames, parseClusterSettings } from "../../src/model/cluster-settings.js";
import { settingRows } from "../../src/model/namespace-config.js";
import { type CacheClient, connect } from "../../src/sdk/index.js";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { cachectl } from "./run-cachectl.js";

let node: OneNode;
let client: CacheClient;

beforeAll(async () => {
  node = await startOneNode({ flags: { memory: "4gb" } });
  client = await connect({ endpoints: [node.address], timeoutMs: 60_000 });
});
afterAll(async () => {
  await client.close();
  await node[Symbol.asyncDispose]();
});

const run = (line: string, input = "") =>
  cachectl(["--endpoints", node.address, "--timeout", "60s", ...line.split(" ")], { input });

async function sizeOf(name: string): Promise<string> {
  const { maxBytes, maxBytesPct } = (await client.admin.namespace(name)).config;
  return maxBytesPct === 100 ? "auto" : `${maxBytes / 2 ** 20}mb`;
}

const sizes = [
  [{}, "auto"],
  [{ origin: "read_through", write_policy: "write_through" }, "auto"],
  [{ max_bytes: "8mb" }, "8mb"],
  [{ eviction: "none" }, "64mb"],
  [{ eviction: "volatile-lru" }, "64mb"],
  [{ origin: "read_through", write_policy: "write_behind" }, "64mb"],
  [{ balance: "auto" }, "64mb"],
] as const;

it.each(sizes.map(([settings, size], at) => ({ settings, size, at })))(
  "gives a new namespace with $settings the size $size",
  async ({ settings, size, at }) => {
    await client.admin.createNamespace(`created${at}`, settings);
    const policy = JSON.stringify({ namespaces: { [`applied${at}`]: settings } });
    await run("apply -f -", policy);
    expect([await sizeOf(`created${at}`), await sizeOf(`applied${at}`)]).toEqual([size, size]);
    for (const line of ["diff -f -", "diff -f - --force"]) {
      expect(await run(line, policy)).toMatchObject({ code: 0, out: "", err: "" });
    }
  },
);

it("applies a policy without resizing a namespace of the former default size", async () => {
  await client.admin.createNamespace("former", { max_bytes: "64mb" });
  for (const line of ["apply -f -", "apply -f - --force"]) {
    expect(await run(line, "namespaces: { former: {} }")).toMatchObject({ out: "no changes\n" });
  }
});

const needsUnit = expect.stringContaining('"3600" needs a unit');
const durations = settingRows.flatMap(([, { kind, name }]) =>
  kind === "ms" && !name.endsWith("_ms") ? name : [],
);

it.each(durations)("requires a unit for %s", async (name) => {
  const refused = { code: 2, err: needsUnit };
  expect(await run(`namespace create new ${name}=3600`)).toMatchObject(refused);
  expect(await run(`namespace set default ${name}=3600`)).toMatchObject(refused);
  expect(await run("apply -f -", `namespaces: { new: { ${name}: 3600 } }`)).toMatchObject(refused);
  const change = client.admin.setNamespace("default", { [name]: "3600" });
  await expect(change).rejects.toMatchObject({ message: needsUnit });
  const action = { kind: "set-policy", namespace: "default", config: { [name]: "3600" } };
  const response = await fetch(`http://${node.httpAddress}/console/action`, {
    method: "POST",
    headers: { "content-type": "application/json", origin: `http://${node.httpAddress}` },
    body: JSON.stringify({ ...action, requestId: crypto.randomUUID(), version: 0 }),
  });
  expect(await response.json()).toMatchObject({ error: { message: needsUnit } });
});

it("requires a unit for every duration of the cluster, and of a command", async () => {
  const takesDuration = (name: string): boolean => {
    const typed = parseClusterSettings({ [name]: "3s" });
    return "change" in typed && Object.values(typed.change).includes(3000);
  };
  const settings = clusterSettingNames.filter(takesDuration);
  expect(settings).toContain("lease");
  const lines = ["set k v --ttl 3600", "ttl k 3600", "status --timeout 3600"];
  for (const line of [...lines, ...settings.map((name) => `cluster set ${name}=3600`)]) {
    expect(await run(line)).toMatchObject({ code: 2, err: needsUnit });
  }
});

it("needs no unit for zero, a number, or a setting whose name has one", async () => {
  expect((await run("namespace set default ttl_grace=0 near_max_ttl_ms=3600")).code).toBe(0);
  await client.admin.setNamespace("default", { ttl_max: 3600 });
  const { config } = await client.admin.namespace("default");
  expect(config).toMatchObject({ ttlMaxMs: 3600, nearMaxTtlMs: 3600 });
});
