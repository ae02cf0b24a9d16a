// A data directory's format version: which releases may open it, and the error for others.
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { formatStore, openLogStore } from "../../src/platform/level-log-store.js";
import { readFormat } from "../../src/platform/store-format.js";
import type { StoreBatch } from "../../src/ports/log-store.js";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "holdfast-format-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const entry = (index: number) => ({ index, bytes: Uint8Array.of(index) });

/** Writes batches in one process, and returns how many entries the next process finds. */
async function write(...batches: StoreBatch[]): Promise<number> {
  const opened = await openLogStore(directory);
  for (const batch of batches) {
    await new Promise<void>((resolve, reject) => {
      opened.store.write(batch, (error) => (error === undefined ? resolve() : reject(error)));
    });
  }
  await opened.close();
  const reopened = await openLogStore(directory);
  await reopened.close();
  return reopened.stored.entries.length;
}

const markIsFile = (): boolean => statSync(join(directory, "durable-mark")).isFile();

it("keeps the first release's format until the version is raised", async () => {
  await write({ version: 1, entries: [entry(1)] });
  expect(readFormat(directory)).toBe(1);
  expect(markIsFile()).toBe(true);
});

it("locks out the first release after the raise, and keeps all data", async () => {
  const entryCount = await write({ entries: [entry(1)] }, { version: 2, entries: [entry(2)] });
  expect(entryCount).toBe(2);
  expect(readFormat(directory)).toBe(2);
  expect(markIsFile()).toBe(false);
  expect(await write({ entries: [entry(3)] })).toBe(3);
  expect(readFormat(directory)).toBe(2);
});

it("is readable by the first release again if the raise is rolled back", async () => {
  await write(
    { version: 2, entries: [entry(1), entry(2)] },
    { version: 1, truncateFrom: 2, entries: [] },
  );
  expect(readFormat(directory)).toBe(1);
  expect(markIsFile()).toBe(true);
});

it("still notices that durable batches are missing", async () => {
  await write({ version: 2, entries: [entry(1)] }, { entries: [entry(2)] });
  const savedMark = readFileSync(join(directory, "durable-mark", "batch"));
  rmSync(join(directory, "raft"), { recursive: true });
  const opened = await openLogStore(directory);
  await opened.close();
  writeFileSync(join(directory, "durable-mark", "batch"), savedMark);
  await expect(openLogStore(directory)).rejects.toThrow(/synced write batches .* are missing/);
});

it("rejects a later release's directory without suggesting its deletion", async () => {
  await write({ version: 2, entries: [entry(1)] });
  writeFileSync(join(directory, "durable-mark", "format"), "cluster version 99\n");
  const refused = { name: "DataDirectoryError", problem: "newer" };
  for (const open of [openLogStore, formatStore]) {
    const opening = open(directory);
    await expect(opening).rejects.toMatchObject(refused);
    await expect(opening).rejects.toThrow(/has cluster version 99.*start a newer release/);
    await expect(opening).rejects.not.toThrow(/damaged|move|remove|delete/);
  }
});
