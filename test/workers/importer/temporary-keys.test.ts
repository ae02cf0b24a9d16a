// Imports of large collections beside the temporary keys of interrupted and running imports.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import type { KeyCommand } from "../../../src/redis/rdb/key-content.js";
import { clusterAsRedis, clusterOf } from "../../../src/workers/importer/cluster-side.js";
import { writeKey } from "../../../src/workers/importer/key-writer.js";
import type { RedisServer } from "../../../src/workers/importer/redis-server.js";
import { tempKeyOf } from "../../../src/workers/importer/temporary-keys.js";
import { startTwoNodes, type TwoNodes } from "../../support/two-nodes.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-temporary-keys-"));
const file = join(folder, "dump.rdb");
const list = Buffer.from("list");
/** The list fills two thirds of its namespace. */
const length = 50;
let cluster: TwoNodes;
let server: RedisServer;

function writeList(key: Uint8Array, beforeEnd?: () => Promise<unknown>): Promise<string> {
  async function* parts(): AsyncIterable<KeyCommand> {
    for (let at = 0; at < length; at++) yield ["RPUSH", "x".repeat(100_000)];
    await beforeEnd?.();
  }
  return writeKey(server, key, { expiresAt: undefined, parts: parts() }, "if-absent");
}

beforeAll(async () => {
  cluster = await startTwoNodes();
  await cluster.run("namespace create jobs eviction=none one_slot=true max_bytes=8mb --wait");
  const header = { namespace: "jobs", term: 0, configVersion: 0 };
  server = clusterAsRedis(clusterOf(cluster.cache), header);
  await writeList(list);
  await cluster.run(`export rdb ${file}`);
});
beforeEach(async () => {
  await server.call(list, "DEL", list);
});
afterAll(async () => {
  server.close();
  await cluster[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

it("waits for the memory of an interrupted import", async () => {
  const abandoned = tempKeyOf(list);
  await writeList(abandoned);
  await server.call(abandoned, "PEXPIRE", abandoned, 1500);
  await cluster.run(`import ${file}`);
  expect(await server.call(list, "LLEN", list)).toBe(length);
});

it("leaves the key of a running import alone", async () => {
  await writeList(list, async () => {
    expect((await cluster.attempt(`import ${file}`)).out).toContain("OOM");
  });
  expect(await server.call(list, "LLEN", list)).toBe(length);
});

it("needs no memory for a collection that was imported already", async () => {
  expect([await writeList(list), await writeList(list)]).toEqual(["written", "kept"]);
});

it("stores nothing if its key is gone before the last part", async () => {
  const deleteAll = async (): Promise<void> => {
    const { keys } = await server.scan(0n, "COUNT", 10_000);
    for (const key of keys) await server.call(key, "DEL", key);
  };
  await expect(writeList(list, deleteAll)).rejects.toThrow("evicted");
  expect(await server.call(list, "EXISTS", list)).toBe(0);
});
