// A node's Raft log on a disk that refuses writes for a while.
import { mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import files from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { Level } from "level";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { openLogStore, requireUnlocked } from "../../src/platform/level-log-store.js";
import { OutOfSpaceError, requireWritten } from "../../src/platform/sequential-writer.js";
import type { LogStore, StoreBatch, StoreError } from "../../src/ports/log-store.js";
import { startupExitCode } from "../../src/server/config/flags.js";
import { openNodeStore } from "../../src/server/node/open-store.js";
import { eventually } from "../eventually.js";

let data = "";
const full = new Error("IO error: No space left on device");
const quota = Object.assign(new Error("unknown"), { errno: -constants.errno.EDQUOT });
const retrying = { retriesWrites: true };

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), "holdfast-retries-"));
});

afterEach(() => {
  repair();
  rmSync(data, { recursive: true, force: true });
});

function repair(): void {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
}

const entries = (...indexes: number[]) =>
  indexes.map((index) => ({ index, bytes: Uint8Array.of(index) }));

function write(store: LogStore, batch: StoreBatch): Promise<StoreError | undefined> {
  return new Promise((done) => store.write(batch, done));
}

/** @param isStored whether the batch reaches the disk although it fails */
function failNextBatch(isStored = false): void {
  const { batch } = Level.prototype;
  async function fail(this: Level, ...args: unknown[]): Promise<never> {
    if (isStored) await Reflect.apply(batch, this, args);
    throw full;
  }
  vi.spyOn(Level.prototype, "batch").mockImplementationOnce(fail as never);
}

/** LevelDB's own method, so that an attempt which fails does not hold the lock. */
function failOpens() {
  const prototype = Level.prototype as unknown as { _open(options: object): Promise<void> };
  const { _open: open } = prototype;
  return vi.spyOn(prototype, "_open").mockImplementation(function (this: Level, options) {
    return this.location === join(data, "raft") ? Promise.reject(full) : open.call(this, options);
  });
}

it.each([false, true])(
  "repeats a failed batch with its removals (stored: %s)",
  async (isStored) => {
    const { store, close } = await openLogStore(data, retrying);
    await write(store, { entries: entries(1, 2, 3, 4, 5) });
    failNextBatch(isStored);
    const batch = { entries: entries(3), truncateFrom: 3, purgeTo: 1, nodeId: "n1" as never };
    expect(await write(store, batch)).toBeUndefined();
    expect(store.failure).toBeUndefined();
    await close();
    const again = await openLogStore(data);
    await again.close();
    expect(again.stored).toMatchObject({ entries: entries(2, 3), nodeId: "n1" });
  },
);

it("keeps later writes pending and the directory locked, and says why", async () => {
  const { store, close } = await openLogStore(data, retrying);
  failNextBatch();
  const opens = failOpens();
  const done: number[] = [];
  const writes = [1, 2].map((at) =>
    write(store, { entries: entries(at) }).then(() => done.push(at)),
  );
  await eventually(() => expect(opens.mock.calls.length).toBeGreaterThan(1));
  expect([store.failure, done]).toEqual([full.message, []]);
  await expect(requireUnlocked(data)).rejects.toMatchObject({ problem: "locked" });
  repair();
  await Promise.all(writes);
  expect(done).toEqual([1, 2]);
  await close();
  await requireUnlocked(data);
});

it("gives up when it is closed", async () => {
  const { store, close } = await openLogStore(data, retrying);
  failNextBatch();
  const written = write(store, { entries: entries(1) });
  await close();
  expect(await written).toEqual({ message: full.message });
});

it("gives up if synced batches are missing after the failure", async () => {
  const { store, close } = await openLogStore(data, retrying);
  await write(store, { entries: entries(1) });
  const logs = readdirSync(join(data, "raft")).filter((name) => name.endsWith(".log"));
  for (const name of logs) truncateSync(join(data, "raft", name));
  truncateSync(join(data, "durable-mark"));
  failNextBatch();
  expect((await write(store, { entries: entries(2) }))?.message).toContain("are missing");
  await close();
});

it("starts although the database that serves as its lock is damaged", async () => {
  await (await openLogStore(data, retrying)).close();
  writeFileSync(join(data, "raft", "guard", "CURRENT"), "damaged");
  await (await openLogStore(data, retrying)).close();
});

it("waits for room at the start, and finally fails with a code that is retried", async () => {
  await (await openLogStore(data)).close();
  failOpens();
  vi.spyOn(files, "writeFile").mockRejectedValue(quota);
  syncBuiltinESMExports();
  const error = await openNodeStore(data, () => undefined, 0).catch((reason: unknown) => reason);
  expect([error, startupExitCode(error)]).toMatchObject([{ problem: "full" }, 1]);
  const print = vi.fn(repair);
  await (await openNodeStore(data, print)).close();
  expect(print).toHaveBeenCalledOnce();
});

it("does not wait at the start if the disk has room", async () => {
  await (await openLogStore(data)).close();
  failOpens();
  const opening = openNodeStore(data, expect.unreachable);
  await expect(opening).rejects.toMatchObject({ problem: "unusable" });
});

it("recognizes an exceeded quota by its number", async () => {
  await expect(requireWritten(Promise.reject(quota), 1)).rejects.toThrow(OutOfSpaceError);
});
