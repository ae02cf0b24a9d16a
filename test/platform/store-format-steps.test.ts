// A crash at each step of changing a data directory's format version.
import fs, { mkdtempSync, rmSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { openLogStore } from "../../src/platform/level-log-store.js";
import { changeFormat, readFormat } from "../../src/platform/store-format.js";

/** Runs `work`, letting only `steps` disk changes succeed. Returns whether it completed. */
function withSteps(steps: number, work: () => void): boolean {
  let left = steps;
  const spies = (["mkdirSync", "renameSync", "rmSync", "writeFileSync"] as const).map((name) => {
    const real = fs[name];
    return vi.spyOn(fs, name).mockImplementation((...args: readonly unknown[]): never => {
      if (left-- <= 0) throw new Error("the process has ended");
      return Reflect.apply(real, fs, args) as never;
    });
  });
  syncBuiltinESMExports();
  try {
    work();
    return true;
  } catch {
    return false;
  } finally {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
  }
}

it.each([
  [1, 2],
  [2, 1],
])("a change from version %i to %i survives a crash at any step", async (from, to) => {
  let steps = 0;
  for (let isDone = false; !isDone; steps++) {
    const directory = mkdtempSync(join(tmpdir(), "holdfast-steps-"));
    await (await openLogStore(directory)).close();
    changeFormat(directory, from);
    isDone = withSteps(steps, () => changeFormat(directory, to));
    expect([from, to], `after ${steps} steps`).toContain(readFormat(directory));
    await (await openLogStore(directory)).close();
    changeFormat(directory, to);
    expect(readFormat(directory)).toBe(to);
    rmSync(directory, { recursive: true });
  }
  expect(steps).toBeGreaterThan(2);
});
