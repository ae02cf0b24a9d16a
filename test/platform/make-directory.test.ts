// Directories are created recursively, and failures are reported immediately.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { makeDirectory } from "../../src/platform/make-directory.js";

const base = mkdtempSync(join(tmpdir(), "holdfast-directory-"));
afterAll(() => rmSync(base, { recursive: true, force: true }));

it("creates missing parents and accepts an existing directory", () => {
  const path = join(base, "a", "b", "c");
  makeDirectory(path);
  makeDirectory(path);
  expect(existsSync(path)).toBe(true);
});

it("names a file that blocks the path", () => {
  const file = join(base, "file");
  writeFileSync(file, "");
  expect(() => makeDirectory(join(file, "below"))).toThrow(`${file} is not a directory`);
});

it("fails immediately on a file system that cannot create directories", (context) => {
  if (!existsSync("/proc/self")) context.skip("no /proc here");
  expect(() => makeDirectory("/proc/holdfast/data")).toThrow(/ENOENT|EACCES|EPERM/);
});
