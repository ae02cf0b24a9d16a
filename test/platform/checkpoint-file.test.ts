// Checkpoint files are written atomically, and each part is read back unchanged.
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import { openCheckpoints } from "../../src/platform/checkpoint-file.js";
import type { Checkpoints } from "../../src/ports/checkpoints.js";

let folder: string;
const path = () => join(folder, "copies");

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "holdfast-copies-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

async function write(...parts: readonly string[]): Promise<string | undefined> {
  const store = await openCheckpoints(folder);
  return new Promise((done) => {
    const summary = () => utf8(parts.at(-1) ?? "");
    store.write({ parts: () => parts.slice(0, -1).map(utf8), summary }, (error) =>
      done(error?.message),
    );
  });
}

/** Returns every part except the last, and the final status. */
function read(store: Checkpoints, max = Number.POSITIVE_INFINITY) {
  const parts: string[] = [];
  return new Promise<{ parts: string[]; error: string | undefined }>((done) => {
    store.read(
      (part) => parts.push(Buffer.from(part).toString()) < max,
      (error) => done({ parts, error: error?.message }),
    );
  });
}

const summaryOf = ({ summary }: Checkpoints) => summary && Buffer.from(summary).toString();

it("reads the summary on opening, and then the other parts in order", async () => {
  expect(summaryOf(await openCheckpoints(folder))).toBeUndefined();
  expect(await write("one", "two".repeat(100_000), "the summary")).toBeUndefined();
  const store = await openCheckpoints(folder);
  expect(summaryOf(store)).toBe("the summary");
  expect(await read(store)).toEqual({ parts: ["one", "two".repeat(100_000)], error: undefined });
  expect(await read(store, 1)).toEqual({ parts: ["one"], error: undefined });
  expect(readdirSync(folder)).toEqual(["copies"]);
});

it("reports a corrupt part and returns those before it", async () => {
  await write("one", "two", "the summary");
  const bytes = readFileSync(path());
  bytes[8 + 3 + 8] = 0;
  writeFileSync(path(), bytes);
  const { parts, error } = await read(await openCheckpoints(folder));
  expect(parts).toEqual(["one"]);
  expect(error).toBe("damaged at byte 11");
});

it("treats a truncated file as absent", async () => {
  await write("one", "the summary");
  truncateSync(path(), readFileSync(path()).length - 1);
  const store = await openCheckpoints(folder);
  expect(summaryOf(store)).toBeUndefined();
  expect(store.damage).toBe("the file is truncated");
});

it("frees the old file's space first, and leaves nothing of an unfinished one", async () => {
  await write("old", "old summary");
  const store = await openCheckpoints(folder);
  function* parts(): Generator<Uint8Array> {
    yield utf8("new");
    throw new Error("out of luck");
  }
  const error = await new Promise((done) => store.write({ parts, summary: () => utf8("") }, done));
  expect(error).toEqual({ message: "out of luck" });
  expect(readdirSync(folder)).toEqual([]);
});

it("reads parts of any length across block boundaries", async () => {
  const sizes = [1, 4 * 1024 * 1024, 0, 9_000_000, ...Array.from({ length: 500 }, (_, k) => k * 7)];
  const parts = sizes.map((size, k) => String.fromCharCode(97 + (k % 26)).repeat(size));
  expect(await write(...parts, "the summary")).toBeUndefined();
  const restored = await read(await openCheckpoints(folder));
  expect(restored.error).toBeUndefined();
  expect(restored.parts.length).toBe(parts.length);
  expect(restored.parts.every((part, k) => part === parts[k])).toBe(true);
});

it.skipIf(process.platform === "win32")("is private, even after an interrupted write", async () => {
  writeFileSync(`${path()}.new`, "", { mode: 0o644 });
  await write("item", "summary");
  expect(statSync(path()).mode & 0o777).toBe(0o600);
});
