// The LevelDB Raft log: the LogStore contract, directory identity, locking and corruption
// detection.
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Level } from "level";
import { expect, it, vi } from "vitest";
import { Random } from "../../src/base/random.js";
import { DataDirectoryError } from "../../src/platform/data-directory-error.js";
import { checkLevelFiles } from "../../src/platform/level-files.js";
import {
  formatStore,
  type OpenLogStore,
  openLogStore,
} from "../../src/platform/level-log-store.js";
import type { LogStore, StoreBatch } from "../../src/ports/log-store.js";
import { describeLogStore } from "../conformance/log-store.js";

type Scratch = Disposable & { readonly path: string };

function scratch(): Scratch {
  const path = mkdtempSync(join(tmpdir(), "holdfast-store-"));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}

function writeBatch(store: LogStore, batch: StoreBatch): Promise<void> {
  return new Promise((resolve, reject) => {
    store.write(batch, (error) => (error === undefined ? resolve() : reject(error)));
  });
}

describeLogStore("LevelDB", async () => {
  const directory = scratch();
  let opened: OpenLogStore | undefined;
  const close = async () => {
    await opened?.close();
    opened = undefined;
  };
  return {
    open: async () => {
      opened = await openLogStore(directory.path);
      return opened;
    },
    settle: async () => {
      if (opened !== undefined) await writeBatch(opened.store, { entries: [] });
    },
    close,
    [Symbol.asyncDispose]: async () => {
      await close();
      directory[Symbol.dispose]();
    },
  };
});

/** A closed store with 40 batches of entries. It was opened twice, so every kind of file exists. */
async function populateStore(directory: string): Promise<void> {
  for (const first of [1, 21]) {
    const { store, close } = await openLogStore(directory);
    for (let index = first; index < first + 20; index++) {
      const bytes = new Uint8Array(2000).map((_, i) => (i * index) % 251);
      await writeBatch(store, { entries: [{ index, bytes }], hardState: Uint8Array.of(index) });
    }
    await close();
  }
}

function filesOf(directory: string): string[] {
  return readdirSync(join(directory, "raft"))
    .filter((name) => /^MANIFEST|\.log$|\.ldb$/.test(name))
    .map((name) => join(directory, "raft", name));
}

/** Opens a damaged copy and describes the outcome. */
async function outcomeOf(directory: string): Promise<"refused" | "whole" | "lost"> {
  try {
    const { stored, close } = await openLogStore(directory);
    await close();
    const isIntact = stored.entries.every(({ index, bytes }) =>
      bytes.every((byte, i) => byte === (i * index) % 251),
    );
    return isIntact && stored.entries.length === 40 && stored.hardState?.[0] === 40
      ? "whole"
      : "lost";
  } catch (error) {
    expect(error, String(error)).toMatchObject({ name: "CacheError", code: "CORRUPT" });
    return "refused";
  }
}

it("keeps its identity over restarts and gives a new one to an emptied directory", async () => {
  using directory = scratch();
  const id = await formatStore(directory.path);
  expect(id).toMatch(/^[0-9a-f]{32}$/);
  expect(await formatStore(directory.path)).toBe(id);
  const opened = await openLogStore(directory.path);
  expect(opened.storeId).toBe(id);
  await writeBatch(opened.store, { entries: [] });
  await opened.close();
  rmSync(join(directory.path, "raft"), { recursive: true });
  const emptied = await formatStore(directory.path);
  expect(emptied).not.toBe(id);
  const reopened = await openLogStore(directory.path);
  expect(reopened.storeId).toBe(emptied);
  await reopened.close();
});

it("restores the identity file from the store, and refuses that of another store", async () => {
  using directory = scratch();
  const id = await formatStore(directory.path);
  rmSync(join(directory.path, "store-id"));
  expect(await formatStore(directory.path)).toBe(id);
  writeFileSync(join(directory.path, "store-id"), `${"0".repeat(32)}\n`);
  await expect(openLogStore(directory.path)).rejects.toMatchObject({ code: "CORRUPT" });
});

it("reports the directory when it is locked", async () => {
  using directory = scratch();
  const holder = await openLogStore(directory.path);
  const second = await openLogStore(directory.path).catch((error: unknown) => error);
  expect(second).toBeInstanceOf(DataDirectoryError);
  expect(second).toMatchObject({ problem: "locked" });
  expect((second as Error).message).toContain(directory.path);
  await holder.close();
  await (await openLogStore(directory.path)).close();
});

it("reports the directory when it cannot be created", async () => {
  using directory = scratch();
  const file = join(directory.path, "file");
  writeFileSync(file, "");
  const error = await openLogStore(join(file, "data")).catch((reason: unknown) => reason);
  expect(error).toMatchObject({ name: "DataDirectoryError", problem: "unusable" });
  expect((error as Error).message).toContain(join(file, "data"));
});

it.skipIf(!existsSync("/dev/full"))("reports the directory when the disk is full", async () => {
  using directory = scratch();
  symlinkSync("/dev/full", join(directory.path, "durable-mark"));
  const error = await openLogStore(directory.path).catch((reason: unknown) => reason);
  expect(error).toMatchObject({
    name: "DataDirectoryError",
    message: expect.stringMatching(`^cannot use ${directory.path}: ENOSPC`),
  });
});

it("rejects a store truncated at any point, unless nothing is lost", async () => {
  using directory = scratch();
  await populateStore(join(directory.path, "whole"));
  const files = filesOf(join(directory.path, "whole"));
  expect(files.length).toBeGreaterThanOrEqual(3);
  for (const file of files) {
    const size = statSync(file).size;
    for (const keep of [0, 3, Math.floor(size / 2), size - 500, size - 1]) {
      if (keep < 0 || keep >= size) continue;
      const copy = join(directory.path, "copy");
      cpSync(join(directory.path, "whole"), copy, { recursive: true });
      truncateSync(file.replace(join(directory.path, "whole"), copy), keep);
      expect(await outcomeOf(copy), `${file} cut to ${keep} of ${size}`).not.toBe("lost");
      rmSync(copy, { recursive: true });
    }
  }
});

it("rejects a store with any flipped bit, unless nothing is lost", async () => {
  using directory = scratch();
  await populateStore(join(directory.path, "whole"));
  const random = new Random(20);
  const outcomes = { refused: 0, whole: 0 };
  for (const file of filesOf(join(directory.path, "whole"))) {
    const bytes = readFileSync(file);
    if (bytes.length === 0) continue;
    for (let round = 0; round < 25; round++) {
      const copy = join(directory.path, "copy");
      cpSync(join(directory.path, "whole"), copy, { recursive: true });
      const flipped = Buffer.from(bytes);
      const at = random.between(0, bytes.length - 1);
      flipped[at] = (flipped[at] ?? 0) ^ (1 << random.between(0, 7));
      writeFileSync(file.replace(join(directory.path, "whole"), copy), flipped);
      const outcome = await outcomeOf(copy);
      expect(outcome, `${file} flipped at ${at}`).not.toBe("lost");
      if (outcome !== "lost") outcomes[outcome]++;
      rmSync(copy, { recursive: true });
    }
  }
  expect(outcomes.refused).toBeGreaterThan(outcomes.whole);
});

it("never reverts to an older vote after any bit flip in a small store", async () => {
  using directory = scratch();
  const [store, copy] = [join(directory.path, "store"), join(directory.path, "copy")];
  // Each open compacts the previous writes into a table, which then has a vote and a filter.
  for (const vote of [1, 2, 3]) {
    const opened = await openLogStore(store);
    const entries = vote === 1 ? [{ index: 1, bytes: Uint8Array.of(7) }] : [];
    await writeBatch(opened.store, { entries, hardState: Uint8Array.of(vote) });
    await opened.close();
  }
  await (await openLogStore(store)).close();
  const files = filesOf(store);
  const newest = files
    .filter((file) => file.endsWith(".ldb"))
    .toSorted()
    .at(-1);
  let opened = 0;
  for (const file of files) {
    const intact = readFileSync(file);
    const blocksEnd = file === newest ? intact.length - footerBytes : 0;
    for (let bit = 0; bit < intact.length * 8; bit++) {
      const at = bit >>> 3;
      // Elsewhere the check skips more, and opening is slow, so test only one bit in 41.
      if (at >= blocksEnd && bit % 41 !== 0) continue;
      const damaged = Buffer.from(intact);
      damaged[at] = (damaged[at] ?? 0) ^ (1 << (bit & 7));
      writeFileSync(file, damaged);
      if (isRefused(join(store, "raft"))) continue;
      opened++;
      cpSync(store, copy, { recursive: true });
      expect([3, "refused"], `${file}, bit ${bit & 7} of byte ${at}`).toContain(await voteIn(copy));
      rmSync(copy, { recursive: true });
    }
    writeFileSync(file, intact);
  }
  expect(opened).toBeGreaterThan(0);
});

/** The SSTable footer, which is mostly padding. */
const footerBytes = 48;

function isRefused(directory: string): boolean {
  try {
    checkLevelFiles(directory);
    return false;
  } catch {
    return true;
  }
}

async function voteIn(directory: string): Promise<number | "refused" | undefined> {
  try {
    const { stored, close } = await openLogStore(directory);
    await close();
    return stored.hardState?.[0];
  } catch {
    return "refused";
  }
}

it("opens a log that ends inside a batch that was never acknowledged", async () => {
  using directory = scratch();
  await populateStore(directory.path);
  const log = filesOf(directory.path).find((file) => file.endsWith(".log"));
  const torn = Buffer.from([1, 2, 3, 4, 200, 0, 1, 9, 9, 9]);
  writeFileSync(log ?? "", torn, { flag: "a" });
  expect(await outcomeOf(directory.path)).toBe("whole");
});

it("writes nothing after its first error, and reopens with the earlier batches", async () => {
  using directory = scratch();
  const { store, close } = await openLogStore(directory.path);
  const append = (index: number) =>
    writeBatch(store, { entries: [{ index, bytes: Uint8Array.of(index) }] });
  await append(1);
  const batch = vi.spyOn(Level.prototype, "batch").mockRejectedValueOnce(new Error("disk full"));
  const results = await Promise.allSettled([writeBatch(store, { entries: [] }), append(2)]);
  batch.mockRestore();
  results.push(...(await Promise.allSettled([append(3)])));
  await close();
  expect(results).toEqual(Array(3).fill({ status: "rejected", reason: { message: "disk full" } }));
  const reopened = await openLogStore(directory.path);
  await reopened.close();
  expect(reopened.stored.entries.map(({ index }) => index)).toEqual([1]);
});

it.skipIf(process.platform === "win32")("hides a new log from other users", async () => {
  using directory = scratch();
  await formatStore(directory.path);
  expect(statSync(join(directory.path, "raft")).mode & 0o777).toBe(0o700);
});
