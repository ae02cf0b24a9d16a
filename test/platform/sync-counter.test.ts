// The store's durable mark persists the last number across restarts and ignores torn writes.
import { mkdtempSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { SyncCounter } from "../../src/platform/sync-counter.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-mark-"));
const path = join(folder, "mark");
afterAll(() => rmSync(folder, { recursive: true }));

/** Reads the mark as a newly started process would. */
function readAgain(): number {
  const mark = new SyncCounter(path);
  const number = mark.read();
  mark.close();
  return number;
}

it("returns the last written number", () => {
  const mark = new SyncCounter(path);
  for (const number of [1, 77, 2 ** 40]) {
    mark.write(number);
    expect(mark.read()).toBe(number);
    expect(readAgain()).toBe(number);
  }
  mark.close();
});

it("returns 0 after a torn write", () => {
  truncateSync(path, 11);
  expect(readAgain()).toBe(0);
});
