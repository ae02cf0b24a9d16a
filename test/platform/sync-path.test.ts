// Files are flushed through a writable descriptor, as Windows requires, and no failure is hidden.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, expect, it, vi } from "vitest";
import { syncPathBlocking } from "../../src/platform/sync-path.js";

const folder = fs.mkdtempSync(join(tmpdir(), "holdfast-sync-"));
const file = join(folder, "file");
fs.writeFileSync(file, "ab");
afterAll(() => fs.rmSync(folder, { recursive: true }));
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

function replaceSync(sync: (descriptor: number) => void): void {
  vi.spyOn(fs, "fsyncSync").mockImplementation(sync);
  syncBuiltinESMExports();
}

it("opens a file for writing without truncating it", () => {
  replaceSync((descriptor) => fs.writeSync(descriptor, "x"));
  syncPathBlocking(file);
  expect(fs.readFileSync(file, "utf8")).toBe("xb");
});

it("tolerates an unsupported sync only for a directory", () => {
  replaceSync(() => {
    throw Object.assign(new Error("unsupported"), { code: "EINVAL" });
  });
  expect(() => syncPathBlocking(folder)).not.toThrow();
  expect(() => syncPathBlocking(file)).toThrow("unsupported");
});
