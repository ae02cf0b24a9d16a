// Batch loaders that modify their array of keys, written in sloppy-mode JavaScript.
import { expect, it, onTestFinished, vi } from "vitest";
import { text } from "../../../src/sdk/index.js";
import { FakeCache } from "../../../src/sdk/testing.js";

const ids = ["30", "4", "100", "7"];
const chunks = "var out = []; while (keys.length) out.push(...keys.splice(0, 3).map(row));";

it.each([
  ["leaves them", "return keys.map(row)", 1],
  ["sorts a copy", "[...keys].sort(); return keys.map(row)", 1],
  ["consumes them in chunks", `${chunks} return out`, 1],
  ["converts them", "for (i in keys) keys[i] = +keys[i]; return keys.map(row)", 1],
  ["sorts them", "return keys.sort().map(row)", 2],
  ["sorts them as numbers", "return keys.sort((a, b) => a - b).map(row)", 2],
  ["sorts them afterwards", "var out = keys.map(row); keys.sort(); return out", 2],
  ["sorts them indirectly", "return [].sort.call(keys).map(row)", 2],
  ["sorts and consumes them", `keys.sort(); ${chunks} return out`, 2],
  ["converts and sorts them", "for (i in keys) keys[i] = +keys[i]; return keys.sort().map(row)", 5],
  ["pops them", "var out = []; while (keys.length) out.push(row(keys.pop())); return out", 5],
  ["reverses them", "return keys.reverse().map(row)", 6],
  ["rotates them", "keys.push(keys.shift()); return keys.map(row)", 6],
])("gives each key its own row if the loader %s", async (_, body, calls) => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  const run = new Function("keys", "row", `var i; ${body}`);
  const row = (id: unknown) => `row ${id}`;
  const loader = vi.fn((keys: readonly string[]) => run(keys, row) as string[]);
  const items = new FakeCache().namespace("default", { codec: text });
  const given = [...ids];
  expect(await items.getOrLoadMany(given, loader)).toEqual(ids.map(row));
  expect(await items.getMany(ids)).toEqual(ids.map(row));
  expect([given, loader.mock.calls.length]).toEqual([ids, calls]);
});

it("passes an ordinary array, and calls a loader once if its sort changes nothing", async () => {
  const loader = vi.fn((keys: readonly string[]) =>
    (structuredClone(keys) && (keys as string[])).sort(),
  );
  const items = new FakeCache().namespace("default", { codec: text });
  expect(await items.getOrLoadMany(["a", "b"], loader)).toEqual(["a", "b"]);
  expect(loader.mock.calls).toStrictEqual([[["a", "b"], expect.anything()]]);
});
