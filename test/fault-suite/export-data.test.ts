// `export rdb --from-data` on the data directory of a simulated node.
import { cpSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { Stage } from "../../jepsen-like/scenarios/directed/fixture/stage.js";
import {
  jobs,
  knobsWith,
  prepare,
} from "../../jepsen-like/scenarios/directed/persistence/durable-parts.js";
import { openCheckpoints } from "../../src/platform/checkpoint-file.js";
import { JournalDirectory } from "../../src/platform/journal-directory.js";
import { formatStore, openLogStore } from "../../src/platform/level-log-store.js";
import type { StoreBatch } from "../../src/ports/log-store.js";
import { adoptJournal } from "../../src/server/node/adopt-journal.js";
import { DataExport } from "../../src/workers/exporter/from-data.js";
import { RdbExport } from "../../src/workers/exporter/rdb-export.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-export-data-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function singleNode() {
  const knobs = { ...directedKnobs(1), ...knobsWith(1), nodes: 1, voters: 1 };
  const stage = new Stage({ seed: 1, knobs });
  stage.boot();
  prepare(stage).put("last");
  return { stage, node: stage.primary(0) };
}

/** Shuts the node down, and copies its disk into a real data directory. */
async function stopAndCopyData({ stage, node }: ReturnType<typeof singleNode>): Promise<string> {
  const { disk } = node;
  node.close();
  stage.until("its exit", () => !node.running);
  const data = mkdtempSync(join(folder, "data-"));
  const storeId = await formatStore(data);
  const log = await openLogStore(data);
  await new Promise((done) => log.store.write(disk.read() as StoreBatch, done));
  await log.close();
  const checkpoints = await openCheckpoints(data);
  const parts = [...disk.checkpointParts];
  const summary = parts.pop();
  if (summary !== undefined) {
    const contents = { parts: () => parts, summary: () => summary };
    await new Promise((done) => checkpoints.write(contents, done));
  }
  const from = { data: mkdtempSync(join(folder, "journal-")), storeId: disk.storeId };
  const files = new JournalDirectory(from.data);
  for (const bytes of disk.journal.contents()) {
    const file = files.create();
    files.append(file, bytes);
    files.close(file);
  }
  await adoptJournal(from, { data, storeId });
  return data;
}

async function runExport(data: string, allowsDamage: boolean) {
  using target = new RdbExport(join(folder, "dump.rdb"), {
    namespaces: [jobs],
    dialect: "Redis",
    signal: new AbortController().signal,
    onProgress: () => undefined,
  });
  await new DataExport([data], target, allowsDamage).run();
  return { keys: target.keys, warnings: [...target.warnings] };
}

it("reads the checkpoint of an open shard", async () => {
  expect(await runExport(await stopAndCopyData(singleNode()), false)).toEqual({
    keys: 25,
    // The copy has a new store ID, so the export cannot tell whose replica it is.
    warnings: [expect.stringContaining("may be outdated")],
  });
});

it("reads the directories of a machine's other processes", async () => {
  const second = await stopAndCopyData(singleNode());
  const first = join(folder, "machine");
  cpSync(second, first, { recursive: true, filter: (path) => !/(copies|journal)$/.test(path) });
  await expect(runExport(first, false)).rejects.toThrow("no usable checkpoint");
  renameSync(second, join(first, "n1-2"));
  expect((await runExport(first, false)).keys).toBe(25);
});

it("reads the journal of a shard that awaited recovery at the shutdown", async () => {
  const { stage, node } = singleNode();
  stage.kill(node);
  node.disk.journal.flipBit(50);
  node.boot();
  stage.runFor(8000);
  expect(stage.shard(0).recovery).toBeDefined();
  const data = await stopAndCopyData({ stage, node });
  await expect(runExport(data, false)).rejects.toThrow(/corrupt at byte/);
  expect((await runExport(data, true)).keys).toBe(24);
});
