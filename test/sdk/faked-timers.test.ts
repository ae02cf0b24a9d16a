// The fake cache must work when a test runner replaces timers, ticks and microtasks.
import { afterEach, expect, it, vi } from "vitest";
import { text } from "../../src/sdk/index.js";
import { FakeCache } from "../../src/sdk/testing.js";

afterEach(() => vi.unstubAllGlobals());

/** Fakes everything that Jest does by default. No pending callback ever runs. */
function fakeAll(): void {
  const never = () => ({ unref: () => undefined });
  for (const name of ["queueMicrotask", "setTimeout", "setInterval", "setImmediate"]) {
    vi.stubGlobal(name, never);
  }
  vi.spyOn(process, "nextTick").mockImplementation(() => undefined);
}

it("works while timers are faked", async () => {
  const items = new FakeCache().namespace("default", { codec: text });
  const load = vi.fn(async () => "loaded");
  fakeAll();
  try {
    await items.set("a", "1");
    expect(await items.getMany(["a", "b"])).toEqual(["1", undefined]);
    const callers = Array.from({ length: 5 }, () => items.getOrLoad("c", load));
    expect(new Set(await Promise.all(callers))).toEqual(new Set(["loaded"]));
    expect(load).toHaveBeenCalledTimes(1);
    expect((await items.invalidateKeys(["a"])).shards).toHaveLength(1);
  } finally {
    vi.mocked(process.nextTick).mockRestore();
  }
});
