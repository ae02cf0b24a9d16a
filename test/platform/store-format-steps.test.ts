// A crash at each step of changing a data directory's format version.
import fs, { mkdtempSync, rmSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { openLogStore } from "../../src/platform/level-log-store.js";
import { changeFormat, readFormat } from "../../src/platform/store-format.js";
import { SyncCounter } from "../../src/platform/sync-counter.js";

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

it("closes the durable mark before replacing it, and only once if that fails", async () => {
  const directory = mkdtempSync(join(tmpdir(), "holdfast-steps-"));
  const opened = await openLogStore(directory);
  const close = vi.spyOn(SyncCounter.prototype, "close");
  onTestFinished(() => {
    close.mockRestore();
    rmSync(directory, { recursive: true });
  });
  const raise = (done: (error: unknown) => void): void =>
    opened.store.write({ version: 2, entries: [] }, done);
  expect(await new Promise((done) => withSteps(0, () => raise(done)))).toBeDefined();
  expect(close).toHaveBeenCalledTimes(1);
  // A store accepts no write after a failed one.
  expect(await new Promise(raise)).toBeDefined();
  await opened.close();
  expect([readFormat(directory), close.mock.calls.length]).toEqual([1, 1]);
});
